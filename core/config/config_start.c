/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/config_start.h"

#include <stdlib.h>
#include <string.h>

#include "core/config/conf_values.h"

/* ---- priority ---- */

bool config_priority_number(const char *priority, int32_t *number)
{
    uint64_t value;

    if (priority[0] == '\0') {
        *number = 0; /* upstream also reads an empty value as 0 */
        return true;
    }
    if (!conf_parse_integer(priority, CMAP_I32, &value))
        return false;
    *number = (int32_t)value;
    return true;
}

static void check_priority(const struct core_config *config, const struct conf_map *map,
                           struct conf_report *report)
{
    const char *priority = config->system.priority;
    int32_t number;

    if (priority == NULL || strcmp(priority, "max") == 0 || strcmp(priority, "min") == 0 ||
        config_priority_number(priority, &number))
        return;
    conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, "system.priority"),
                    "use max, min or a nice value", "system.priority cannot be \"%s\"", priority);
}

/* Checks the range of netmtu. This is stricter than upstream's daemon, which starts with 100 or 70000. */
static void check_netmtu(const struct core_config *config, const struct conf_map *map,
                         struct conf_report *report)
{
    uint32_t netmtu = config->totem.netmtu;

    if (netmtu < TOTEM_NETMTU_MIN || netmtu > TOTEM_NETMTU_MAX)
        conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, "totem.netmtu"), NULL,
                        "totem.netmtu cannot be %u; use %d to %d", netmtu, TOTEM_NETMTU_MIN,
                        TOTEM_NETMTU_MAX);
}

/*
 * Needed with libknet 1.25 and 1.31. With a hash but no cipher, libknet uses a value that it has not
 * initialised, and whether a ring forms is a matter of luck. Upstream's corosync happens to be lucky and our
 * core mostly is not. A clear error is better than links that never come up.
 */
static void check_cipher(const struct core_config *config, const struct conf_map *map,
                         struct conf_report *report)
{
    bool is_set = cmap_store_text(&map->keys, "totem.crypto_cipher") != NULL;

    if (strcmp(config->crypto_hash, "none") == 0 || strcmp(config->crypto_cipher, "none") != 0)
        return;
    conf_report_add(report, LOG_ERR, CONF_STAGE_READ,
                    conf_map_place(map, is_set ? "totem.crypto_cipher" : "totem.crypto_hash"),
                    "set crypto_cipher to aes256 on all nodes",
                    "totem.crypto_hash without crypto_cipher does not work reliably with libknet");
}

/* ---- votequorum ---- */

void config_votequorum(const struct core_config *config, const struct cmap_store *keys,
                       struct votequorum_config *votequorum,
                       struct votequorum_config_node nodes[CORE_NODES_MAX])
{
    votequorum_config_read(votequorum, keys);
    for (size_t i = 0; i < config->node_count; i++)
        nodes[i] = (struct votequorum_config_node){config->nodes[i].id, config->nodes[i].votes};
    votequorum->node_id = config->local_index == SIZE_MAX ? 0 : config->nodes[config->local_index].id;
    votequorum->nodes = nodes;
    votequorum->node_count = config->node_count;
}

static void check_votequorum(const struct core_config *config, const struct conf_map *map,
                             struct conf_report *report)
{
    struct votequorum_config_node nodes[CORE_NODES_MAX];
    struct votequorum_config votequorum;
    struct votequorum_settings settings;
    struct votequorum_complaints complaints = {.texts = {NULL}};
    enum q_err err;

    config_votequorum(config, &map->keys, &votequorum, nodes);
    votequorum_settings_init(&settings);
    err = votequorum_settings_start(&settings, &votequorum, &complaints);
    report->no_memory |= err == Q_ERR_NO_MEMORY;
    for (size_t i = 0; complaints.texts[i] != NULL; i++)
        conf_report_add(report, i == 0 && err == Q_ERR_INVALID ? LOG_ERR : LOG_WARNING, CONF_STAGE_SERVICE,
                        (struct conf_place){.file = conf_map_place(map, "quorum.provider").file},
                        i == 0 ? complaints.remedy : NULL, "%s", complaints.texts[i]);
    votequorum_settings_fini(&settings);
}

void config_start_check(const struct core_config *config, const struct conf_map *map,
                        struct conf_report *report)
{
    const char *provider = config->quorum_provider;

    check_netmtu(config, map, report);
    check_cipher(config, map, report);
    check_priority(config, map, report);
    if (config->transport != CORE_TRANSPORT_KNET && config->links[0].local.family == 0)
        conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, "totem.transport"),
                        "give every node a ring0_addr, or use knet",
                        "udp and udpu use only link 0, and this node has no address on it");
    if (provider != NULL && strcmp(provider, "corosync_votequorum") != 0)
        conf_report_add(report, LOG_ERR, CONF_STAGE_SERVICE, conf_map_place(map, "quorum.provider"),
                        "use corosync_votequorum, the only provider", "quorum.provider cannot be \"%s\"",
                        provider);
    else if (provider != NULL)
        check_votequorum(config, map, report);
}
