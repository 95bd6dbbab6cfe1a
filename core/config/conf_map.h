/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys that configuration files define (docs/spec/corosync-conf.md section 3), and where each was set, so
 * that later errors about a value can still name file and line. Pure. One map per reading of the files: the
 * main file first, then those of uidgid.d in the order of their names. At start its keys become the daemon's
 * own; at a reload they are compared with those.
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
 * Adds the keys of one file. Errors go into the report (as CONF_STAGE_READ), and the key concerned is left
 * out. Q_ERR_AGAIN: facts are missing; start again with an empty map and report when they are known.
 * Q_ERR_NO_MEMORY.
 */
enum q_err conf_map_read(struct conf_map *map, const char *file_name, const void *text, size_t size,
                         bool is_uidgid_file, struct conf_facts *facts, struct conf_report *report);

/*
 * Returns the file and line where a key was last set. The file is NULL if the key came from no file, or if
 * `map` or `key` is NULL.
 */
struct conf_place conf_map_place(const struct conf_map *map, const char *key);

#endif
