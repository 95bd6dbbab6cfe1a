/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the key/value map: shared by store.c (values), handles.c (clients, iterators and trackers) and
 * changes.c (notifications).
 */
#ifndef QUORATE_CORE_CMAP_STORE_INTERNAL_H
#define QUORATE_CORE_CMAP_STORE_INTERNAL_H

#include <sys/queue.h>

#include "core/cmap/store.h"

enum cmap_handle_kind { CMAP_HANDLE_ITERATOR, CMAP_HANDLE_TRACKER };

/* A tracked name with its trackers, oldest first. */
struct cmap_tracked {
    struct name_node node;
    TAILQ_HEAD(, cmap_handle) trackers;
    char name[];
};

struct cmap_handle {
    enum cmap_handle_kind kind;
    uint64_t number; /* identifies the handle to the client; never 0 */
    struct cmap_client *client;
    /* For iterators only. */
    char *prefix;
    char last[CMAP_NAME_MAX + 1]; /* the key that was returned last, or "" */
    /* For trackers only. */
    struct cmap_tracked *tracked;
    TAILQ_ENTRY(cmap_handle) in_tracked;
    uint32_t bits;
    uint64_t cookie;
};

/*
 * Appends a copy of the change to `changes`, with a notice for each tracker. Does nothing if the key has no
 * trackers. On CS_ERROR_NO_MEMORY, `changes` is unchanged, and the caller must not make the change.
 */
enum cs_error cmap_changes_record(const struct cmap_store *store, struct cmap_changes *changes,
                                  const char *name, enum cmap_track event, struct cmap_value new_value,
                                  struct cmap_value old_value);

#endif
