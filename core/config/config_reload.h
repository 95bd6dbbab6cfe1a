/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides how the configuration is reloaded (docs/spec/corosync-conf.md section 9): which changes take
 * effect, which are ignored, and which are refused. Pure. The order of a reload is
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
 * An error before config_reload_begin refuses everything: the daemon's settings and keys stay unchanged, and
 * config_reload_end publishes the reason. The upstream daemon changes keys and settings one by one.
 */
#ifndef QUORATE_CORE_CONFIG_CONFIG_RELOAD_H
#define QUORATE_CORE_CONFIG_CONFIG_RELOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "core/config/core_config.h"

/*
 * Resets the keys that a reload cannot change to their values in effect, with a warning for each. Fails with
 * Q_ERR_NO_MEMORY.
 */
enum q_err config_reload_keep_fixed(struct conf_map *map, const struct cmap_store *live,
                                    struct conf_report *report);

/*
 * Checks whether a reload may replace `now` with `next`. This includes the checks of config_start.h. On
 * Q_ERR_INVALID, the report says why not.
 */
enum q_err config_reload_check(const struct core_config *now, const struct core_config *next,
                               const struct conf_map *next_map, struct conf_report *report);

/*
 * Updates the running daemon's keys from the new files, including the derived keys. Deletions come first. If
 * memory runs out half way, old and new keys stay mixed until the next reload.
 */
enum cs_error config_reload_apply(struct cmap_store *live, struct conf_map *map,
                                  const struct core_config *next, struct cmap_changes *changes);

/* Sets the keys that tell clients that a reload is in progress. Call it before config_reload_apply(). */
enum cs_error config_reload_begin(struct cmap_store *live, struct cmap_changes *changes);

/*
 * Sets the keys that tell clients how a reload ended. `result` is OK with a NULL `reason`, or INVALID_PARAM
 * with a reason for the administrator.
 */
enum cs_error config_reload_end(struct cmap_store *live, enum cs_error result, const char *reason,
                                struct cmap_changes *changes);

#endif
