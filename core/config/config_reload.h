/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A configuration that is read again while the daemon runs (docs/spec/corosync-conf.md section 9): which
 * changes take effect, which are ignored, and which are refused. Pure. The order of a
 * reload is
 *
 *     conf_map_read               the files
 *     config_reload_keep_fixed    reverts the keys that cannot change
 *     core_config_read            as at the start
 *     config_reload_check         refuses what cannot change
 *     stack_check_reload          refuses what another member must refuse
 *     ... log and transport apply it, or the shell rolls them back ...
 *     config_reload_begin
 *     config_reload_apply         the keys
 *     config_reload_end(..., CS_ERROR_OK, NULL)
 *
 * An error before config_reload_begin refuses everything: the daemon continues unchanged, its keys show that,
 * and config_reload_end publishes the reason. The upstream daemon changes keys and settings one by one.
 */
#ifndef QUORATE_CORE_CONFIG_CONFIG_RELOAD_H
#define QUORATE_CORE_CONFIG_CONFIG_RELOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "core/config/core_config.h"

/* Resets fixed keys to the value that is in effect, with a warning for each. Q_ERR_NO_MEMORY. */
enum q_err config_reload_keep_fixed(struct conf_map *map, const struct cmap_store *live,
                                    struct conf_report *report);

/* Q_ERR_INVALID: refused, the errors say why. Includes what would be refused at start (config_start.h). */
enum q_err config_reload_check(const struct core_config *now, const struct core_config *next,
                               const struct conf_map *next_map, struct conf_report *report);

/*
 * Makes the live keys those of the map and those that the daemon derives: first deletions, then new and
 * changed ones. A failure half way (memory) leaves a mixture, which the next reload repairs.
 */
enum cs_error config_reload_apply(struct cmap_store *live, struct conf_map *map,
                                  const struct core_config *next, struct cmap_changes *changes);

/*
 * The keys by which clients follow a reload; `begin` before config_reload_apply. result: OK or INVALID_PARAM,
 * with the reason for the administrator, else NULL.
 */
enum cs_error config_reload_begin(struct cmap_store *live, struct cmap_changes *changes);
enum cs_error config_reload_end(struct cmap_store *live, enum cs_error result, const char *reason,
                                struct cmap_changes *changes);

#endif
