/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/config/config_internal.h"

#define PREFIX "totem.interface."

static const char *link_key(size_t link, const char *key, char name[CMAP_NAME_MAX + 1])
{
    snprintf(name, CMAP_NAME_MAX + 1, PREFIX "%zu.%s", link, key);
    return name;
}

static uint64_t number_or(struct config_reading *r, size_t link, const char *key, enum cmap_type type,
                          uint64_t otherwise)
{
    char name[CMAP_NAME_MAX + 1];
    uint64_t number;

    return cmap_store_number(r->keys, link_key(link, key, name), type, &number) ? number : otherwise;
}

/* ---- this node's own addresses ---- */

/*
 * Resolves `text`, and stores the result in *address and a copy of the text in *kept_text. Reports an error
 * if the text does not resolve. Does nothing if it is NULL, or has not been looked up yet.
 */
static void set_address(struct config_reading *r, const char *key, const char *text,
                        struct conf_address *address, const char **kept_text)
{
    bool is_wanted = true;
    const struct conf_address *found = text != NULL ? config_resolve(r, text, &is_wanted) : NULL;

    if (found != NULL) {
        *address = *found;
        *kept_text = config_keep(r, text);
    } else if (!is_wanted) {
        config_fail_address(r, key, text);
    }
}

void config_read_local_addresses(struct config_reading *r)
{
    const struct core_node *node;

    if (r->config->local_index == SIZE_MAX)
        return;
    node = &r->config->nodes[r->config->local_index];
    for (size_t link = 0; link < CORE_LINKS_MAX; link++) {
        struct core_link *l = &r->config->links[link];
        char key[CMAP_NAME_MAX + 1];
        snprintf(key, sizeof(key), "nodelist.node.%u.ring%zu_addr", node->position, link);
        set_address(r, key, node->address_texts[link], &l->local, &l->local_text);
    }
}

/* ---- interface sections ---- */

/* Finds the links that have keys in an interface section. With udp, a link also needs a bind address. */
static void find_sections(struct config_reading *r)
{
    struct cmap_value value;

    for (const char *name = cmap_store_next(r->keys, PREFIX, "", &value); name != NULL;
         name = cmap_store_next(r->keys, PREFIX, name, &value)) {
        char bind_key[CMAP_NAME_MAX + 1];
        char *end;
        unsigned long link = strtoul(name + strlen(PREFIX), &end, 10);
        if (end == name + strlen(PREFIX) || *end != '.')
            continue;
        if (r->config->transport == CORE_TRANSPORT_UDP &&
            (link >= CORE_LINKS_MAX || r->config->links[link].local.family == 0) &&
            cmap_store_text(r->keys, link_key(link, "bindnetaddr", bind_key)) == NULL)
            continue;
        if (link >= CORE_LINKS_MAX) {
            r->highest_link =
                r->link_is_too_high && r->highest_link > link ? r->highest_link : (uint32_t)link;
            r->link_is_too_high = true;
        } else {
            r->section_is_used[link] = true;
            r->config->links[link].exists = true;
        }
    }
}

static void warn_of_old_keys(struct config_reading *r)
{
    struct cmap_value value;
    bool has_nodelist = r->config->node_count > 0;
    char name[CMAP_NAME_MAX + 1];

    for (size_t link = 0; link < CORE_LINKS_MAX; link++) {
        const char *member;
        if (cmap_store_text(r->keys, link_key(link, "bindnetaddr", name)) != NULL && has_nodelist)
            config_warn(r, name, "remove it",
                        "%s is ignored wherever the nodelist gives this node an address", name);
        link_key(link, "member.", name);
        member = cmap_store_next(r->keys, name, "", &value);
        if (member != NULL)
            config_warn(r, member, "list the nodes only in the nodelist", "%s is obsolete, and is ignored",
                        member);
    }
}

static void read_section(struct config_reading *r, size_t link)
{
    struct core_link *l = &r->config->links[link];
    char name[CMAP_NAME_MAX + 1];
    const char *text;

    text = cmap_store_text(r->keys, link_key(link, "bindnetaddr", name));
    if (l->local.family == 0)
        set_address(r, name, text, &l->local, &l->local_text);
    text = cmap_store_text(r->keys, link_key(link, "mcastaddr", name));
    set_address(r, name, text, &l->multicast, &l->multicast_text);
    text = cmap_store_text(r->keys, link_key(link, "broadcast", name));
    l->is_broadcast = text != NULL && strcmp(text, "yes") == 0;
    text = cmap_store_text(r->keys, link_key(link, "knet_transport", name));
    l->is_sctp = text != NULL && strcmp(text, "sctp") == 0;
    if (l->is_sctp && r->config->transport == CORE_TRANSPORT_KNET)
        config_warn(r, name, "replace this link with one that uses udp",
                    "with sctp, the ring is not secure, even if it is encrypted");
    if (text != NULL && !l->is_sctp && strcmp(text, "udp") != 0)
        config_fail_word(r, CONF_STAGE_READ, name, text, "use udp or sctp");
}

void config_read_interfaces(struct config_reading *r)
{
    warn_of_old_keys(r);
    find_sections(r);
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        if (r->section_is_used[link])
            read_section(r, link);
}

/* ---- defaults ---- */

/* Sets the multicast group that udp derives from the cluster's name (docs/spec/totem-wire.md). */
static void generate_multicast(struct config_reading *r, size_t link)
{
    struct core_link *l = &r->config->links[link];
    uint16_t id = 0;

    for (const char *c = r->config->cluster_name; *c != '\0'; c++)
        id = (uint16_t)(id * 2 + (uint16_t)(signed char)*c);
    id = (uint16_t)(id + link);
    memset(&l->multicast, 0, sizeof(l->multicast));
    l->multicast.family = l->local.family;
    if (l->local.family == 6) {
        const uint8_t bytes[16] = {0xff, 0x15, [14] = (uint8_t)(id >> 8), [15] = (uint8_t)id};
        memcpy(l->multicast.bytes, bytes, sizeof(bytes));
        snprintf(l->multicast.text, sizeof(l->multicast.text), "ff15::%x", id);
    } else {
        const uint8_t bytes[4] = {239, 192, (uint8_t)(id >> 8), (uint8_t)(id % 255)};
        memcpy(l->multicast.bytes, bytes, sizeof(bytes));
        snprintf(l->multicast.text, sizeof(l->multicast.text), "239.192.%d.%d", id >> 8, id % 255);
    }
    l->multicast_text = config_keep(r, l->multicast.text);
}

static void set_multicast_default(struct config_reading *r, size_t link)
{
    struct core_link *l = &r->config->links[link];

    if (r->config->transport != CORE_TRANSPORT_UDP || l->local.family == 0)
        return;
    if (l->is_broadcast) {
        l->multicast =
            (struct conf_address){.family = 4, .bytes = {255, 255, 255, 255}, .text = "255.255.255.255"};
        l->multicast_text = config_keep(r, l->multicast.text);
    } else if (l->multicast_text == NULL && r->config->cluster_name != NULL) {
        generate_multicast(r, link);
    }
}

static void set_knet_defaults(struct config_reading *r, size_t link)
{
    struct core_link *l = &r->config->links[link];
    uint32_t token_ms = r->config->totem.token_ms;
    uint64_t interval_ms = number_or(r, link, "knet_ping_interval", CMAP_U32, 0);
    uint64_t timeout_ms = number_or(r, link, "knet_ping_timeout", CMAP_U32, 0);
    uint64_t precision = number_or(r, link, "knet_ping_precision", CMAP_U32, 0);
    uint64_t pong_count = number_or(r, link, "knet_pong_count", CMAP_U32, 0);

    l->knet_priority = (uint8_t)number_or(r, link, "knet_link_priority", CMAP_U8, 1);
    l->knet_pong_count = pong_count != 0 ? (uint32_t)pong_count : 2;
    l->knet_ping_precision = precision != 0 ? (uint32_t)precision : 2048;
    l->knet_ping_timeout_is_set = timeout_ms != 0;
    l->knet_ping_timeout_ms = timeout_ms != 0 ? (uint32_t)timeout_ms : token_ms / l->knet_pong_count;
    l->knet_ping_interval_ms =
        interval_ms != 0 ? (uint32_t)interval_ms : (uint32_t)(token_ms / (2 * (uint64_t)l->knet_pong_count));
}

void config_set_link_defaults(struct config_reading *r)
{
    for (size_t link = 0; link < CORE_LINKS_MAX; link++) {
        struct core_link *l = &r->config->links[link];
        bool has_port = l->local.family != 0 || r->section_is_used[link];
        uint16_t port;
        if (!l->exists)
            continue;
        port = (uint16_t)number_or(r, link, "mcastport", CMAP_U16, 0);
        if (port == 0 && has_port)
            port = (uint16_t)(CORE_PORT_DEFAULT + (l->is_broadcast ? 2 * link : link));
        l->port = port;
        l->ttl = (uint8_t)number_or(r, link, "ttl", CMAP_U8, 1);
        set_multicast_default(r, link);
        set_knet_defaults(r, link);
    }
}
