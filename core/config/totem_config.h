/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring's timers and limits: the values set by the keys of totem., those derived from them, and defaults
 * for the rest (docs/spec/totem-protocol.md section 4, docs/spec/corosync-conf.md section 4). Pure. Read from
 * a configuration's keys at start and reload, and from the daemon's live keys whenever a client has changed
 * one of them.
 */
#ifndef QUORATE_CORE_CONFIG_TOTEM_CONFIG_H
#define QUORATE_CORE_CONFIG_TOTEM_CONFIG_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/conf_report.h"
#include "core/totem/settings.h"

struct conf_map;

/*
 * All but netmtu, which stays. node_count: members of link 0 in the node list. Keys of the wrong type count
 * as not set.
 */
void totem_config_read(struct totem_settings *settings, const struct cmap_store *keys, size_t node_count);

/*
 * Adds an error for each broken rule, in the upstream daemon's order; without a map (values set by clients)
 * the findings have no place.
 */
void totem_config_check(const struct totem_settings *settings, const struct cmap_store *keys,
                        const struct conf_map *map, struct conf_report *report);

/*
 * Applies keys of the running daemon that a client has changed. Q_ERR_INVALID: a rule is broken, the report
 * says which, and the settings stay as they are (the upstream daemon reports it too, but uses the values).
 */
enum q_err totem_config_update(struct totem_settings *settings, const struct cmap_store *keys,
                               size_t node_count, struct conf_report *report);

bool totem_config_equal(const struct totem_settings *a, const struct totem_settings *b);

/* The keys runtime.config.totem.*, except those of links. NO_MEMORY, NO_RESOURCES. */
enum cs_error totem_config_publish(const struct totem_settings *settings, struct cmap_store *keys,
                                   struct cmap_changes *changes);

#endif
