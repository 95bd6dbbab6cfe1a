/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/config_reload.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "core/config/config_start.h"

#define ERROR_MESSAGE "config.reload_error_message" /* the same key as in corosync 3.1.9 and later */

#define RECREATE "restart corosync on all nodes, or with knet add a new link and then remove this one"

/* These keys are read only at startup, so a reload cannot change them. */
static const char *const fixed_keys[] = {
    "totem.version",
    "totem.threads",
    "totem.ip_version",
    "totem.rrp_mode",
    "totem.netmtu",
    "totem.transport",
    "totem.cluster_name",
    "totem.link_mode",
    "totem.knet_compression_level",
    "totem.knet_compression_model",
    "totem.knet_compression_threshold",
    "quorum.provider",
    "quorum.wait_for_all",
    "quorum.last_man_standing",
    "quorum.last_man_standing_window",
    "quorum.auto_tie_breaker",
    "quorum.auto_tie_breaker_node",
    "quorum.allow_downscale",
    "quorum.expected_votes_tracking",
    "system.move_to_root_cgroup",
    "system.allow_knet_handle_fallback",
    "system.sched_rr",
    "system.priority",
    "system.qb_ipc_type",
    "system.state_dir",
};

/*
 * A reload deletes a key with one of these prefixes, unless the key is in the new files or is derived from
 * them.
 */
static const char *const swept_prefixes[] = {
    "logging.",
    "totem.",
    "nodelist.",
    "quorum.",
    "nozzle.",
    "uidgid.config.",
    "runtime.config.totem.interface.",
};

/* Reports why a reload is refused, at the key's line. */
#define fail(report, map, key, advice, ...)                                                                  \
    conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, key), advice, __VA_ARGS__)

/* ---- fixed keys ---- */

static enum q_err keep_fixed(struct conf_map *map, const struct cmap_store *live, const char *key,
                             struct conf_report *report)
{
    struct cmap_value now = {.type = CMAP_NONE};
    struct cmap_value next = {.type = CMAP_NONE};
    enum cs_error error;

    cmap_store_get(live, key, &now);
    cmap_store_get(&map->keys, key, &next);
    if (cmap_value_equal(&now, &next))
        return Q_OK;
    conf_report_add(report, LOG_WARNING, CONF_STAGE_READ, conf_map_place(map, key),
                    "restart corosync to apply the change", "%s keeps its previous value at a reload", key);
    error = now.type == CMAP_NONE ? cmap_store_delete(&map->keys, key, NULL)
                                  : cmap_store_set(&map->keys, key, now, NULL);
    return error == CS_ERROR_OK ? Q_OK : Q_ERR_NO_MEMORY;
}

enum q_err config_reload_keep_fixed(struct conf_map *map, const struct cmap_store *live,
                                    struct conf_report *report)
{
    for (size_t i = 0; i < ARRAY_COUNT(fixed_keys); i++) {
        enum q_err err = keep_fixed(map, live, fixed_keys[i], report);
        if (err != Q_OK)
            return err;
    }
    return Q_OK;
}

/* ---- what is refused ---- */

/* Refuses to change the address of an existing node on an existing link. */
static void check_addresses(const struct core_config *now, const struct core_config *next,
                            const struct conf_map *map, struct conf_report *report)
{
    for (size_t i = 0; i < next->node_count; i++) {
        const struct core_node *node = &next->nodes[i];
        const struct core_node *before = core_config_node(now, node->id);
        for (size_t link = 0; before != NULL && link < CORE_LINKS_MAX; link++) {
            char key[CMAP_NAME_MAX + 1];
            if (node->addresses[link].family == 0 || before->addresses[link].family == 0 ||
                conf_address_equal(&node->addresses[link], &before->addresses[link]))
                continue;
            snprintf(key, sizeof(key), "nodelist.node.%u.ring%zu_addr", node->position, link);
            fail(report, map, key, RECREATE, "a reload cannot change %s from %s to %s", key,
                 before->addresses[link].text, node->addresses[link].text);
        }
    }
}

static void check_link_text(struct conf_report *report, const struct conf_map *map, size_t link,
                            const char *key, const char *before, const char *after)
{
    char name[CMAP_NAME_MAX + 1];

    if (strcmp(before, after) == 0)
        return;
    snprintf(name, sizeof(name), "totem.interface.%zu.%s", link, key);
    fail(report, map, name, RECREATE, "a reload cannot change %s from %s to %s", name, before, after);
}

static void check_link_number(struct conf_report *report, const struct conf_map *map, size_t link,
                              const char *key, unsigned before, unsigned after)
{
    char name[CMAP_NAME_MAX + 1];

    if (before == after)
        return;
    snprintf(name, sizeof(name), "totem.interface.%zu.%s", link, key);
    fail(report, map, name, RECREATE, "a reload cannot change %s from %u to %u", name, before, after);
}

/* Refuses changes for which an existing link would need new sockets. */
static void check_links(const struct core_config *now, const struct core_config *next,
                        const struct conf_map *map, struct conf_report *report)
{
    if (now->ip_dscp != next->ip_dscp)
        fail(report, map, "totem.ip_dscp", "change it while the daemon is stopped",
             "a reload cannot change totem.ip_dscp from %d to %d", now->ip_dscp, next->ip_dscp);
    for (size_t link = 0; link < CORE_LINKS_MAX; link++) {
        const struct core_link *before = &now->links[link];
        const struct core_link *after = &next->links[link];

        if (!before->exists || !after->exists)
            continue;
        check_link_text(report, map, link, "knet_transport", before->is_sctp ? "sctp" : "udp",
                        after->is_sctp ? "sctp" : "udp");
        check_link_number(report, map, link, "mcastport", before->port, after->port);
        if (now->transport != CORE_TRANSPORT_UDP)
            continue;
        if (!conf_address_equal(&before->multicast, &after->multicast))
            check_link_text(report, map, link, "mcastaddr", before->multicast.text, after->multicast.text);
        check_link_number(report, map, link, "ttl", before->ttl, after->ttl);
    }
}

/* Refuses to change this node's ID. */
static void check_local_node(const struct core_config *now, const struct core_config *next,
                             const struct conf_map *map, struct conf_report *report)
{
    const struct core_node *local = &now->nodes[now->local_index];
    const struct core_node *same_place = &next->nodes[next->local_index];
    char key[CMAP_NAME_MAX + 1];

    if (same_place->id == local->id)
        return;
    snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", same_place->position);
    fail(report, map, key, "stop the daemon, change the list everywhere, and start it again",
         "the nodeid of this node cannot change from %u to %u while it runs", local->id, same_place->id);
}

enum q_err config_reload_check(const struct core_config *now, const struct core_config *next,
                               const struct conf_map *next_map, struct conf_report *report)
{
    check_local_node(now, next, next_map, report);
    check_addresses(now, next, next_map, report);
    check_links(now, next, next_map, report);
    if (report->error_count == 0)
        config_start_check(next, next_map, report);
    if (report->no_memory)
        return Q_ERR_NO_MEMORY;
    return report->error_count > 0 ? Q_ERR_INVALID : Q_OK;
}

/* ---- the keys ---- */

enum cs_error config_reload_apply(struct cmap_store *live, struct conf_map *map,
                                  const struct core_config *next, struct cmap_changes *changes)
{
    enum cs_error error = core_config_publish(next, &map->keys, NULL);
    struct cmap_value value;

    for (size_t i = 0; i < ARRAY_COUNT(swept_prefixes) && error == CS_ERROR_OK; i++)
        error = cmap_store_prune(live, swept_prefixes[i], cmap_store_has, &map->keys, changes);
    for (const char *name = cmap_store_next(&map->keys, "", "", &value); name != NULL && error == CS_ERROR_OK;
         name = cmap_store_next(&map->keys, "", name, &value))
        /* Never publish the secret key. Clients could read it, and it would end up in support reports. */
        if (strcmp(name, "totem.key") != 0)
            error = cmap_store_set(live, name, value, changes);
    return error;
}

enum cs_error config_reload_begin(struct cmap_store *live, struct cmap_changes *changes)
{
    enum cs_error error =
        cmap_store_set_number(live, "config.totemconfig_reload_in_progress", CMAP_U8, 1, changes);

    if (error == CS_ERROR_OK)
        error = cmap_store_delete(live, ERROR_MESSAGE, changes);
    if (error != CS_ERROR_OK && error != CS_ERROR_NOT_EXIST)
        return error;
    return cmap_store_set_number(live, "config.reload_in_progress", CMAP_U8, 1, changes);
}

enum cs_error config_reload_end(struct cmap_store *live, enum cs_error result, const char *reason,
                                struct cmap_changes *changes)
{
    struct cmap_writer w = {live, changes, CS_ERROR_OK};

    cmap_write(&w, CMAP_INTEGER(CMAP_I32, result), "config.reload_status");
    if (reason != NULL)
        cmap_write(&w, cmap_text(reason), ERROR_MESSAGE);
    cmap_write(&w, CMAP_INTEGER(CMAP_U8, 0), "config.totemconfig_reload_in_progress");
    cmap_write(&w, CMAP_INTEGER(CMAP_U8, 0), "config.reload_in_progress");
    return w.error;
}
