/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/config/config_internal.h"

#define PREFIX "nodelist.node."
#define NODE_ID_ADVICE "give every node a unique nodeid, 1 to 65535"

/* ---- the list ---- */

/* Splits "nodelist.node.N.KEY": stores N and returns KEY. Returns NULL for any other name. */
static const char *split_key(const char *name, uint32_t *position)
{
    const char *at = name + strlen(PREFIX);
    uint64_t number = 0;

    if (*at < '0' || *at > '9')
        return NULL;
    for (; *at >= '0' && *at <= '9'; at++) {
        number = number * 10 + (uint64_t)(*at - '0');
        if (number > UINT32_MAX)
            return NULL;
    }
    if (*at != '.')
        return NULL;
    *position = (uint32_t)number;
    return at + 1;
}

/*
 * Parses the link number L in "ringL_addr". Like upstream, accepts a minus sign. Returns false for any other
 * key.
 */
static bool split_ring(const char *key, uint32_t *link)
{
    bool is_negative;
    uint32_t number = 0;
    const char *digits;

    if (strncmp(key, "ring", 4) != 0)
        return false;
    key += 4;
    is_negative = *key == '-';
    key += is_negative;
    for (digits = key; *key >= '0' && *key <= '9'; key++)
        number = number > UINT32_MAX / 10 - 1 ? UINT32_MAX / 10 : number * 10 + (uint32_t)(*key - '0');
    *link = is_negative ? 0 - number : number;
    return key > digits && strcmp(key, "_addr") == 0;
}

/*
 * Returns the node with this position, and adds it if it is new. Keys are read in sorted order, so only the
 * last node can match. Returns NULL if there are too many nodes, or if memory runs out.
 */
static struct core_node *node_at(struct config_reading *r, uint32_t position)
{
    struct core_config *config = r->config;
    struct core_node *larger;

    if (config->node_count > 0 && config->nodes[config->node_count - 1].position == position)
        return &config->nodes[config->node_count - 1];
    if (config->node_count > CORE_NODES_MAX)
        return NULL;
    larger = reallocarray(config->nodes, config->node_count + 1, sizeof(*larger));
    if (larger == NULL) {
        r->no_memory = true;
        return NULL;
    }
    config->nodes = larger;
    larger[config->node_count] = (struct core_node){.position = position, .votes = 1};
    return &larger[config->node_count++];
}

static void read_node_key(struct config_reading *r, struct core_node *node, const char *name, const char *key)
{
    uint64_t number;
    uint32_t link;

    if (strcmp(key, "nodeid") == 0 && cmap_store_number(r->keys, name, CMAP_U32, &number)) {
        node->id = (uint32_t)number;
    } else if (strcmp(key, "quorum_votes") == 0 && cmap_store_number(r->keys, name, CMAP_U32, &number)) {
        node->votes = (uint32_t)number;
    } else if (strcmp(key, "name") == 0) {
        node->name = config_text(r, name);
    } else if (split_ring(key, &link)) {
        if (link < CORE_LINKS_MAX) {
            node->address_texts[link] = config_text(r, name);
            r->config->links[link].exists = true;
        } else if (!r->link_is_too_high || link > r->highest_link) {
            r->link_is_too_high = true;
            r->highest_link = link;
        }
    }
}

void config_read_nodes(struct config_reading *r)
{
    struct cmap_value value;

    for (const char *name = cmap_store_next(r->keys, PREFIX, "", &value); name != NULL;
         name = cmap_store_next(r->keys, PREFIX, name, &value)) {
        uint32_t position;
        const char *key = split_key(name, &position);
        struct core_node *node = key == NULL ? NULL : node_at(r, position);
        if (node == NULL)
            continue;
        node->key_count++;
        read_node_key(r, node, name, key);
    }
    if (r->config->node_count > CORE_NODES_MAX)
        config_fail(r, CONF_STAGE_READ, NULL, "the protocol does not allow more",
                    "the nodelist has more than %d nodes", CORE_NODES_MAX);
}

/* ---- finding this host in the node list (docs/spec/corosync-conf.md section 5.1) ---- */

/*
 * Returns whether `text` equals the first `length` characters of `name`. With `cut_text`, only the part of
 * `text` before its first dot is compared.
 */
static bool matches(const char *text, const char *name, size_t length, bool cut_text)
{
    size_t text_length;

    if (text == NULL)
        return false;
    text_length = cut_text ? strcspn(text, ".") : strlen(text);
    return text_length > 0 && text_length == length && memcmp(text, name, length) == 0;
}

static bool find_by_name(struct config_reading *r, const char *name, size_t length, bool cut_text)
{
    for (size_t i = 0; i < r->config->node_count; i++) {
        const struct core_node *node = &r->config->nodes[i];
        if (matches(node->name, name, length, cut_text) ||
            matches(node->address_texts[0], name, length, cut_text)) {
            r->config->local_index = i;
            return true;
        }
    }
    return false;
}

/* Looks for the host's name in the node list, dropping one domain label at a time (steps 1 to 3). */
static bool find_by_node_name(struct config_reading *r)
{
    const char *name = r->facts->node_name;
    size_t length = strlen(name);

    for (;;) {
        if (find_by_name(r, name, length, false))
            return true;
        while (length > 0 && name[length - 1] != '.')
            length--;
        if (length == 0)
            break;
        length--;
    }
    return find_by_name(r, name, strcspn(name, "."), true);
}

/* Looks for this host's addresses in the node list, by their names and in numeric form (step 4). */
static bool find_by_local_addresses(struct config_reading *r)
{
    size_t wanted_count = r->facts->wanted_count;

    for (size_t i = 0; i < r->facts->local_count; i++)
        conf_facts_ask(r->facts, CONF_FACT_HOST_NAME, r->facts->local[i].text);
    if (r->facts->wanted_count > wanted_count)
        return true; /* not known yet: the configuration will be read again */
    for (size_t i = 0; i < r->facts->local_count; i++) {
        const char *number = r->facts->local[i].text;
        const struct conf_fact *fact = conf_facts_ask(r->facts, CONF_FACT_HOST_NAME, number);
        const char *name = fact != NULL && fact->found ? fact->text : NULL;
        if (name != NULL &&
            (find_by_name(r, name, strlen(name), false) || find_by_name(r, name, strcspn(name, "."), false)))
            return true;
        if (find_by_name(r, number, strlen(number), false))
            return true;
    }
    return false;
}

static bool is_local(const struct conf_facts *facts, const struct conf_fact *fact)
{
    for (size_t i = 0; fact != NULL && i < fact->address_count; i++)
        for (size_t j = 0; j < facts->local_count; j++)
            if (conf_address_equal(&fact->addresses[i], &facts->local[j]))
                return true;
    return false;
}

/* Resolves the names in the node list, and picks the first node with an address of this host (step 5). */
static void find_by_listed_names(struct config_reading *r)
{
    struct core_config *config = r->config;

    for (size_t i = 0; i < config->node_count; i++) {
        const char *const texts[] = {config->nodes[i].name, config->nodes[i].address_texts[0]};
        for (size_t j = 0; j < ARRAY_COUNT(texts); j++) {
            const struct conf_fact *fact =
                texts[j] == NULL ? NULL : conf_facts_ask(r->facts, CONF_FACT_ADDRESSES, texts[j]);
            if (config->local_index == SIZE_MAX && is_local(r->facts, fact))
                config->local_index = i;
        }
    }
    /*
     * Discard the match while lookups are pending, because an earlier node may yet turn out to be this host.
     */
    if (r->facts->wanted_count > 0)
        config->local_index = SIZE_MAX;
}

/* Returns whether any node has a name or a ring0_addr, by which a host could recognise itself. */
static bool has_names(const struct core_config *config)
{
    for (size_t i = 0; i < config->node_count; i++) {
        if (config->nodes[i].name != NULL || config->nodes[i].address_texts[0] != NULL)
            return true;
    }
    return false;
}

void config_find_local_node(struct config_reading *r)
{
    /* Without names no lookup can help, and a silent name server would block the start for ever. */
    if (!has_names(r->config))
        return;
    if (!find_by_node_name(r) && !find_by_local_addresses(r))
        find_by_listed_names(r);
}

/* ---- ids ---- */

static const char *node_key(const struct core_node *node, const char *key, char name[CMAP_NAME_MAX + 1])
{
    snprintf(name, CMAP_NAME_MAX + 1, PREFIX "%u.%s", node->position, key);
    return name;
}

/* Derives a node ID from an IPv4 address, for udp and udpu. Returns false if there is no IPv4 address. */
static bool generate_id(struct config_reading *r, struct core_node *node, const struct conf_address *address)
{
    const char *clear = cmap_store_text(r->keys, "totem.clear_node_high_bit");

    if (address == NULL || address->family != 4)
        return false;
    node->id = (uint32_t)address->bytes[0] << 24 | (uint32_t)address->bytes[1] << 16 |
               (uint32_t)address->bytes[2] << 8 | address->bytes[3];
    if (clear != NULL && strcmp(clear, "yes") == 0)
        node->id &= 0x7fffffff;
    node->id_is_generated = true;
    return true;
}

static void fail_without_id(struct config_reading *r, const struct core_node *node)
{
    char name[CMAP_NAME_MAX + 1];

    node_key(node, "nodeid", name);
    config_fail(r, CONF_STAGE_READ, name, NODE_ID_ADVICE,
                "%s is missing or 0, which works only with udp or udpu and an IPv4 address", name);
}

static void read_local_id(struct config_reading *r)
{
    struct core_node *node = &r->config->nodes[r->config->local_index];
    const struct conf_address *address = NULL;

    if (node->id != 0)
        return;
    if (r->config->transport == CORE_TRANSPORT_KNET) {
        fail_without_id(r, node);
        return;
    }
    for (size_t link = 0; link < CORE_LINKS_MAX && address == NULL; link++)
        if (r->config->links[link].local.family != 0)
            address = &r->config->links[link].local;
    if (address != NULL && !generate_id(r, node, address))
        fail_without_id(r, node);
}

void config_read_node_ids(struct config_reading *r)
{
    uint64_t number;

    if (cmap_store_number(r->keys, "totem.nodeid", CMAP_U32, &number))
        config_warn(r, "totem.nodeid", "give nodeid in the node's section of the nodelist",
                    "totem.nodeid is %u, but is ignored", (unsigned)number);
    if (r->config->local_index != SIZE_MAX)
        read_local_id(r);
}

/* ---- members of links ---- */

static bool check_knet_id(struct config_reading *r, const struct core_node *node)
{
    char name[CMAP_NAME_MAX + 1];

    node_key(node, "nodeid", name);
    if (node->id == 0)
        fail_without_id(r, node);
    else if (node->id > UINT16_MAX)
        config_fail(r, CONF_STAGE_READ, name, NODE_ID_ADVICE, "%s is %u, too large for knet", name, node->id);
    return node->id != 0 && node->id <= UINT16_MAX;
}

static void read_member(struct config_reading *r, struct core_node *node, size_t link)
{
    const char *text = node->address_texts[link];
    char name[CMAP_NAME_MAX + 1];
    char key[32];
    const struct conf_address *address;
    bool is_wanted;

    if (r->config->transport == CORE_TRANSPORT_KNET && !check_knet_id(r, node))
        return;
    address = config_resolve(r, text, &is_wanted);
    if (is_wanted)
        return;
    if (node->id == 0 && !generate_id(r, node, address)) {
        fail_without_id(r, node);
        return;
    }
    if (address == NULL) {
        snprintf(key, sizeof(key), "ring%zu_addr", link);
        config_fail_address(r, node_key(node, key, name), text);
        return;
    }
    node->addresses[link] = *address;
    r->config->links[link].member_count++;
}

static bool is_loopback(const struct conf_address *address)
{
    static const uint8_t loopback6[16] = {[15] = 1};

    return address->family == 6 ? memcmp(address->bytes, loopback6, sizeof(loopback6)) == 0
                                : address->family == 4 && address->bytes[0] == 127;
}

/*
 * Warns of nodes with a loopback address. This happens because Debian's installer writes "127.0.1.1 HOST"
 * into /etc/hosts. If all nodes are on loopback, the cluster is taken for a test, and there is no warning.
 */
static void warn_of_loopback(struct config_reading *r, size_t link)
{
    const struct core_config *config = r->config;
    size_t loopback_count = 0;

    for (size_t i = 0; i < config->node_count; i++)
        loopback_count += is_loopback(&config->nodes[i].addresses[link]);
    for (size_t i = 0; i < config->node_count && loopback_count < config->links[link].member_count; i++) {
        const struct core_node *node = &config->nodes[i];
        char name[CMAP_NAME_MAX + 1];
        char key[32];

        if (!is_loopback(&node->addresses[link]))
            continue;
        snprintf(key, sizeof(key), "ring%zu_addr", link);
        config_warn(r, node_key(node, key, name),
                    "correct the name in /etc/hosts, or write the node's address here",
                    "%s %s of node %u is %s, a loopback address that only reaches this host itself", key,
                    node->address_texts[link], node->id, node->addresses[link].text);
    }
}

void config_read_members(struct config_reading *r)
{
    for (size_t i = 0; i < r->config->node_count; i++)
        for (size_t link = 0; link < CORE_LINKS_MAX; link++)
            if (r->config->nodes[i].address_texts[link] != NULL)
                read_member(r, &r->config->nodes[i], link);
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        warn_of_loopback(r, link);
}
