/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads configuration files into cmap keys (docs/spec/corosync-conf.md section 3). It remembers where each
 * key was set, so that later errors can name the file and line. Pure.
 *
 * All files go into one map: first the main file, then the files in uidgid.d, sorted by name. At startup, the
 * map's keys become the daemon's live keys. At a reload, they are compared with the live keys.
 */
#ifndef QUORATE_CORE_CONFIG_CONF_MAP_H
#define QUORATE_CORE_CONFIG_CONF_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/conf_facts.h"
#include "core/config/conf_report.h"

/* The longest full name, "SECTION_PATH.NAME". The dot counts even if the path is empty. */
#define CONF_PATH_MAX 254

struct conf_map {
    struct cmap_store keys;
    struct name_tree origins;
    char **file_names;
    size_t file_count;
};

void conf_map_init(struct conf_map *map);
void conf_map_fini(struct conf_map *map);

/*
 * Adds the keys of one file. An invalid key is left out, and its error is added to the report (as
 * CONF_STAGE_READ). Returns Q_ERR_AGAIN if facts about the host are missing; look them up, and start over
 * with an empty map and report. May also fail with Q_ERR_NO_MEMORY.
 */
enum q_err conf_map_read(struct conf_map *map, const char *file_name, const void *text, size_t size,
                         bool is_uidgid_file, struct conf_facts *facts, struct conf_report *report);

/*
 * Returns the file and line where a key was last set. The file is NULL if the key came from no file, or if
 * `map` or `key` is NULL.
 */
struct conf_place conf_map_place(const struct conf_map *map, const char *key);

#endif
