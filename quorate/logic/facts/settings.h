/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares corosync.conf with the running corosync, key by key, in the sections totem, nodelist, quorum and
 * logging. Keys are named as in cmap. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_SETTINGS_H
#define QUORATE_QUORATE_LOGIC_SETTINGS_H

#include <stddef.h>

#include "common/base/conf_reader.h"
#include "quorate/logic/facts/facts.h"

/* Adds a key, unless it is outside the compared sections. Clears is_complete if there is no room. */
void settings_add(struct settings_facts *settings, const char *key, const char *value);

/* Parses a corosync.conf into zeroed `settings`. They are complete unless the text has a syntax error. */
void settings_read_file(const void *text, size_t size, struct settings_facts *settings);

/*
 * Reads the next node section into `node`. The ID is 0 if it is not set, and the name defaults to the first
 * address. Returns false if there are no more nodes.
 */
bool settings_read_node(struct conf_reader *reader, struct node_facts *node);

/* Returns the key after `key`, or NULL at the end. Pass NULL to get the first key. */
const char *settings_next(const struct settings_facts *settings, const char *key);

/*
 * Returns a key's value, or "" if it is not set. If the key is set twice, the last value counts, as in
 * corosync.
 */
const char *settings_get(const struct settings_facts *settings, const char *key);

/* A key whose value in the file differs from corosync's. The strings are borrowed, and may be secrets. */
struct setting_difference {
    const char *key, *written, *used;
    bool needs_restart; /* a reload has been tried, and has had no effect */
    bool is_deleted;    /* only corosync has the key */
};

/*
 * Finds the next difference between `file` and the running corosync. Both sets of settings must be complete.
 * Zero `one` before the first call. Returns false if there are no more differences.
 */
bool settings_next_difference(const struct facts *facts, const struct settings_facts *file,
                              struct setting_difference *one);

/*
 * Finds a difference outside the logging section. Returns false if there is none, or if either set of
 * settings is incomplete.
 */
bool settings_differ(const struct facts *facts, struct setting_difference *difference);

/*
 * Returns the key of a device timeout that is below 1000 ms, and so was probably meant in seconds. Returns
 * NULL if the running configuration has none.
 */
const char *settings_find_short_timeout(const struct facts *facts);

#endif
