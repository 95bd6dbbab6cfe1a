/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last checks before a configuration takes effect, at start, at a reload and with -t: the priority of the
 * process, the ring's limits and cipher, and whether votequorum can work with its settings
 * (docs/spec/corosync-conf.md sections 6.3 and 7.3). The upstream daemon's -t omits them and accepts
 * configurations with which it cannot start. Pure. Also converts a configuration into votequorum's settings.
 */
#ifndef QUORATE_CORE_CONFIG_CONFIG_START_H
#define QUORATE_CORE_CONFIG_CONFIG_START_H

#include "core/config/core_config.h"
#include "core/config/votequorum_config.h"

/*
 * Adds an error to the report for anything that would prevent startup, and a warning for each conflict that
 * is resolved automatically. Call it only for a configuration that was read without errors.
 */
void config_start_check(const struct core_config *config, const struct conf_map *map,
                        struct conf_report *report);

/* Parses `priority` as a decimal nice value. Returns false for "max", "min" and invalid text. */
bool config_priority_number(const char *priority, int32_t *number);

/*
 * Builds votequorum's configuration from `keys` and from the nodes in `config`. Its strings point into
 * `keys`. The caller must fill in stored_expected_votes.
 */
void config_votequorum(const struct core_config *config, const struct cmap_store *keys,
                       struct votequorum_config *votequorum,
                       struct votequorum_config_node nodes[CORE_NODES_MAX]);

#endif
