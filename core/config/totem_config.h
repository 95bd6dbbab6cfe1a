/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring's timers and limits: the values set by the keys totem.*, the values derived from them, and
 * defaults for the rest (docs/spec/totem-protocol.md section 4, docs/spec/corosync-conf.md section 4). Pure.
 * Read from a configuration's keys at start and reload, and from the daemon's live keys whenever a client has
 * changed one of them.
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
 * Reads all settings except netmtu, which is left unchanged. `node_count` is the number of listed nodes on
 * link 0. Keys of the wrong type count as not set.
 */
void totem_config_read(struct totem_settings *settings, const struct cmap_store *keys, size_t node_count);

/*
 * Checks the settings, and reports errors in upstream's order. `map` supplies their files and lines; it is
 * NULL for values that clients have set.
 */
void totem_config_check(const struct totem_settings *settings, const struct cmap_store *keys,
                        const struct conf_map *map, struct conf_report *report);

/*
 * Updates the settings after a client has changed the running daemon's keys. If the new values are invalid,
 * it returns Q_ERR_INVALID with the reason in the report, and keeps the old settings. Upstream's daemon
 * reports such values too, but uses them anyway.
 */
enum q_err totem_config_update(struct totem_settings *settings, const struct cmap_store *keys,
                               size_t node_count, struct conf_report *report);

bool totem_config_equal(const struct totem_settings *a, const struct totem_settings *b);

/* Sets the keys runtime.config.totem.*, except the links' keys. Fails with NO_MEMORY or NO_RESOURCES. */
enum cs_error totem_config_publish(const struct totem_settings *settings, struct cmap_store *keys,
                                   struct cmap_changes *changes);

#endif
