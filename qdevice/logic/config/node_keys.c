/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/config/node_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX "nodelist.node."

/*
 * Splits a key nodelist.node.POSITION.NAME. Returns POSITION, with its length in *length, and points *name at
 * NAME. Returns NULL for any other key.
 */
static const char *position_of(const char *key, size_t *length, const char **name)
{
    const char *position = key + strlen(PREFIX);
    const char *dot;

    if (strncmp(key, PREFIX, strlen(PREFIX)) != 0)
        return NULL;
    dot = strchr(position, '.');
    if (dot == NULL || dot == position)
        return NULL;
    *length = (size_t)(dot - position);
    *name = dot + 1;
    return position;
}

static bool marks_node(const char *name)
{
    return strcmp(name, "ring0_addr") == 0 || strcmp(name, "name") == 0;
}

/* Derives a node ID from a dotted IPv4 address. Returns 0 if the text is not such an address. */
static uint32_t id_from_address(const char *address, bool clear_high_bit)
{
    uint32_t id = 0;

    for (int part = 0; part < 4; part++) {
        char *end;
        unsigned long value = strtoul(address, &end, 10);
        char follower = part < 3 ? '.' : '\0';

        if (end == address || *address < '0' || *address > '9' || value > 255 || *end != follower)
            return 0;
        id = id << 8 | (uint32_t)value;
        address = end + 1;
    }
    return clear_high_bit ? id & INT32_MAX : id;
}

static bool sub_number(const struct keys *keys, const char *position, size_t length, const char *name,
                       uint64_t *number)
{
    char key[256];

    snprintf(key, sizeof(key), PREFIX "%.*s.%s", (int)length, position, name);
    return keys_number(keys, key, KEY_U32, number);
}

static uint32_t node_id(const struct keys *keys, const char *position, size_t length)
{
    const char *clear = keys_text(keys, "totem.clear_node_high_bit");
    const char *address;
    uint64_t number = 0;
    char key[256];

    if (sub_number(keys, position, length, "nodeid", &number))
        return (uint32_t)number;
    snprintf(key, sizeof(key), PREFIX "%.*s.ring0_addr", (int)length, position);
    address = keys_text(keys, key);
    return address != NULL ? id_from_address(address, clear != NULL && strcmp(clear, "yes") == 0) : 0;
}

static bool is_known(const struct wire_node_info *nodes, uint32_t count, uint32_t id)
{
    for (uint32_t i = 0; i < count; i++)
        if (nodes[i].node_id == id)
            return true;
    return false;
}

enum q_err node_keys_parse(const struct keys *keys, struct wire_node_info **nodes, uint32_t *count,
                           struct q_failure *why)
{
    struct wire_node_info *list = calloc(WIRE_NODES_MAX, sizeof(*list));
    uint32_t found = 0;

    if (list == NULL)
        return Q_ERR_NO_MEMORY;
    for (size_t i = 0; i < keys->count; i++) {
        uint64_t data_center = 0;
        const char *position, *name;
        size_t length;
        uint32_t id;

        position = position_of(keys->items[i].name, &length, &name);
        if (position == NULL || !marks_node(name))
            continue;
        id = node_id(keys, position, length);
        if (id == 0) {
            free(list);
            return q_fail(why, Q_ERR_INVALID, "nodelist.node.%.*s has no nodeid: set one", (int)length,
                          position);
        }
        if (is_known(list, found, id) || found == WIRE_NODES_MAX)
            continue;
        sub_number(keys, position, length, "datacenterid", &data_center);
        list[found].node_id = id;
        list[found++].data_center_id = (uint32_t)data_center;
    }
    if (found == 0) {
        free(list);
        return q_fail(why, Q_ERR_INVALID, "there is no nodelist: a quorum device needs one");
    }
    *nodes = list;
    *count = found;
    return Q_OK;
}

const char *node_keys_name(const struct keys *keys, uint32_t id)
{
    const char *address = "";

    for (size_t i = 0; i < keys->count; i++) {
        const char *position, *name, *value;
        size_t length;

        position = position_of(keys->items[i].name, &length, &name);
        if (position == NULL || !marks_node(name) || node_id(keys, position, length) != id)
            continue;
        value = keys_text(keys, keys->items[i].name);
        if (value != NULL && strcmp(name, "name") == 0)
            return value;
        if (value != NULL)
            address = value;
    }
    return address;
}

bool node_keys_find_unequal_votes(const struct keys *keys, struct node_votes *found)
{
    for (size_t i = 0; i < keys->count; i++) {
        const char *position, *name;
        size_t length;
        char key[256];

        position = position_of(keys->items[i].name, &length, &name);
        if (position == NULL || !marks_node(name) ||
            !sub_number(keys, position, length, "quorum_votes", &found->votes) || found->votes == 1)
            continue;
        snprintf(key, sizeof(key), PREFIX "%.*s.name", (int)length, position);
        found->name = keys_text(keys, key);
        found->node_id = node_id(keys, position, length);
        return true;
    }
    return false;
}
