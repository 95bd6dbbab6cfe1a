/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/config/config_internal.h"

/*
 * Checks that need the whole configuration (docs/spec/corosync-conf.md section 8, step 4), in the upstream
 * daemon's order.
 */

#define PING_TIMEOUT_MS_MIN 30

/* Reports an error about a key of the link. The formatted text follows the key's name. */
__attribute__((format(printf, 5, 6))) static void fail_about_link(struct config_reading *r, size_t link,
                                                                  const char *key, const char *advice,
                                                                  const char *format, ...)
{
    char name[CMAP_NAME_MAX + 1];
    char problem[CONF_FINDING_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(problem, sizeof(problem), format, arguments);
    va_end(arguments);
    snprintf(name, sizeof(name), "totem.interface.%zu.%s", link, key);
    config_fail(r, CONF_STAGE_READ, name, advice, "%s %s", name, problem);
}

static void fail_without_own_address(struct config_reading *r, size_t link)
{
    config_fail(r, CONF_STAGE_READ, NULL, "give every node an address on every link",
                "link %zu is configured, but this node has no ring%zu_addr", link, link);
}

/*
 * Refuses a ping timeout below the minimum. libknet accepts shorter timeouts, but then declares healthy links
 * dead, because its own thread does not run that often.
 */
static void check_ping_timeout(struct config_reading *r, size_t link)
{
    const struct core_link *l = &r->config->links[link];

    if (l->knet_ping_timeout_is_set && l->knet_ping_timeout_ms < PING_TIMEOUT_MS_MIN)
        fail_about_link(r, link, "knet_ping_timeout", "leave it out, and knet_ping_interval too",
                        "is %u ms, below the minimum of %d", l->knet_ping_timeout_ms, PING_TIMEOUT_MS_MIN);
}

static bool check_interfaces_exist(struct config_reading *r)
{
    bool any = r->link_is_too_high;

    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        any |= r->config->links[link].exists;
    if (!any)
        config_fail(r, CONF_STAGE_READ, NULL, "list the nodes and their ring0_addr in nodelist { node { } }",
                    "no node has an address");
    else if (r->config->local_index == SIZE_MAX) {
        r->report->transient_count += r->facts->no_answer;
        config_fail(r, CONF_STAGE_READ, NULL,
                    "give one node this host's name, or one of its addresses as ring0_addr",
                    "this host (%s) is missing from the nodelist", r->facts->node_name);
    } else if (r->link_is_too_high)
        config_fail(r, CONF_STAGE_READ, NULL, "number the links from 0 to 7",
                    "a linknumber or ringN_addr names link %u", r->highest_link);
    return r->report->error_count == 0;
}

static bool is_multicast(const struct conf_address *address)
{
    return address->family == 6 ? address->bytes[0] == 0xff : (address->bytes[0] & 0xf0) == 0xe0;
}

static void check_udp_link(struct config_reading *r, size_t link)
{
    const struct core_link *l = &r->config->links[link];

    if (l->multicast_text == NULL)
        fail_about_link(
            r, link, "mcastaddr",
            "set it, or have it derived from totem.cluster_name and this node's address on the link",
            "is missing");
    else if (l->port == 0)
        fail_without_own_address(r, link);
    else if (!l->is_broadcast && l->multicast.family != l->local.family)
        fail_about_link(r, link, "mcastaddr", "use IPv4 for both, or IPv6",
                        "is %s, but this node's address is %s", l->multicast.text, l->local.text);
    else if (!l->is_broadcast && !is_multicast(&l->multicast))
        fail_about_link(r, link, "mcastaddr", "use an address in 239.0.0.0/8 or ff00::/8",
                        "is %s, outside the multicast range", l->multicast.text);
}

static void check_link(struct config_reading *r, size_t link)
{
    const struct core_link *l = &r->config->links[link];

    if (r->config->transport == CORE_TRANSPORT_UDP)
        check_udp_link(r, link);
    else if (l->port == 0)
        fail_without_own_address(r, link);
    if (l->ttl != 1 && r->config->transport != CORE_TRANSPORT_UDP)
        fail_about_link(r, link, "ttl", "leave it out", "is %d, which needs the udp transport", l->ttl);
    if (l->knet_priority > 1 && r->config->transport != CORE_TRANSPORT_KNET)
        fail_about_link(r, link, "knet_link_priority", "leave it out",
                        "is %d, which needs the knet transport", l->knet_priority);
    if (r->config->transport == CORE_TRANSPORT_KNET)
        check_ping_timeout(r, link);
}

static void check_version(struct config_reading *r)
{
    const char *key = "totem.version";
    const char *advice = "write \"version: 2\" in section totem";
    uint64_t version;

    if (!cmap_store_number(r->keys, key, CMAP_U32, &version))
        config_fail(r, CONF_STAGE_READ, key, advice, "%s is missing", key);
    else if (version != 2)
        config_fail(r, CONF_STAGE_READ, key, advice, "%s cannot be %u", key, (unsigned)version);
}

/* ---- links and nodes ---- */

static size_t count_links(const struct core_config *config, size_t *first)
{
    size_t count = 0;

    for (size_t link = CORE_LINKS_MAX; link-- > 0;)
        if (config->links[link].exists) {
            *first = link;
            count++;
        }
    return count;
}

static void check_names(struct config_reading *r)
{
    for (size_t i = 0; i < r->config->node_count; i++) {
        char key[CMAP_NAME_MAX + 1];
        if (r->config->nodes[i].name != NULL)
            continue;
        snprintf(key, sizeof(key), "nodelist.node.%u.name", r->config->nodes[i].position);
        config_fail(r, CONF_STAGE_READ, key, "set name to the host name in every node section",
                    "%s is missing, and is needed with several links", key);
        return;
    }
}

static void check_member_counts(struct config_reading *r, size_t first)
{
    for (size_t link = first + 1; link < CORE_LINKS_MAX; link++)
        if (r->config->links[link].exists &&
            r->config->links[link].member_count != r->config->links[first].member_count) {
            config_fail(r, CONF_STAGE_READ, NULL, "give every node an address on every link",
                        "ring%zu_addr is set for %zu of the nodes, but ring%zu_addr for %zu", first,
                        r->config->links[first].member_count, link, r->config->links[link].member_count);
            return;
        }
}

static void check_families(struct config_reading *r, size_t link)
{
    const struct conf_address *first = NULL;

    for (size_t i = 0; i < r->config->node_count; i++) {
        const struct core_node *node = &r->config->nodes[i];
        char key[CMAP_NAME_MAX + 1];
        if (node->addresses[link].family == 0)
            continue;
        if (first == NULL)
            first = &node->addresses[link];
        if (first->family == node->addresses[link].family)
            continue;
        snprintf(key, sizeof(key), "nodelist.node.%u.ring%zu_addr", node->position, link);
        config_fail(r, CONF_STAGE_READ, key, "use IPv4 or IPv6 for all nodes of a link",
                    "%s is %s, but another node has %s", key, node->addresses[link].text, first->text);
        return;
    }
}

static void check_duplicate_ids(struct config_reading *r)
{
    const struct core_node *nodes = r->config->nodes;

    for (size_t i = 0; i < r->config->node_count; i++)
        for (size_t j = i + 1; j < r->config->node_count; j++) {
            char key[CMAP_NAME_MAX + 1];
            if (nodes[i].id == 0 || nodes[i].id != nodes[j].id)
                continue;
            snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", nodes[j].position);
            config_fail(r, CONF_STAGE_READ, key, "give every node a unique nodeid",
                        "%s is %u, and so is nodelist.node.%u.nodeid", key, nodes[i].id, nodes[i].position);
            return;
        }
}

static void check_link_mode(struct config_reading *r)
{
    const char *mode = cmap_store_text(r->keys, "totem.link_mode");

    if (mode != NULL && strcmp(mode, "passive") != 0 && strcmp(mode, "active") != 0 &&
        strcmp(mode, "rr") != 0)
        config_fail_word(r, CONF_STAGE_READ, "totem.link_mode", mode, "use passive, active or rr");
}

static void check_transport(struct config_reading *r, size_t link_count)
{
    struct core_config *config = r->config;
    const char *transport = cmap_store_text(r->keys, "totem.transport");

    if (config->transport == CORE_TRANSPORT_KNET)
        return;
    if (link_count > 1)
        config_fail(r, CONF_STAGE_READ, "totem.transport", "use knet, or one ring0_addr per node",
                    "totem.transport is %s, which supports one link, not %zu", transport, link_count);
    if (strcmp(config->crypto_cipher, "none") != 0 || strcmp(config->crypto_hash, "none") != 0)
        config_fail(r, CONF_STAGE_READ, "totem.transport", "use knet",
                    "totem.transport is %s, which cannot encrypt or authenticate", transport);
}

void config_check(struct config_reading *r)
{
    struct core_config *config = r->config;
    size_t first = 0;
    size_t link_count;

    if (!check_interfaces_exist(r))
        return;
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        if (config->links[link].exists)
            check_link(r, link);
    check_version(r);
    totem_config_check(&config->totem, r->keys, r->map, r->report);
    link_count = count_links(config, &first);
    if (link_count > 1) {
        check_names(r);
        check_member_counts(r, first);
    }
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        check_families(r, link);
    check_duplicate_ids(r);
    check_link_mode(r);
    check_transport(r, link_count);
}
