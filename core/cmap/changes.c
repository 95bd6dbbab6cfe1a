/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/cmap/store_internal.h"

void cmap_changes_init(struct cmap_changes *changes)
{
    memset(changes, 0, sizeof(*changes));
}

void cmap_changes_reset(struct cmap_changes *changes)
{
    for (size_t i = 0; i < changes->count; i++)
        free(changes->items[i].name);
    changes->count = 0;
    changes->notice_count = 0;
}

void cmap_changes_fini(struct cmap_changes *changes)
{
    cmap_changes_reset(changes);
    free(changes->items);
    free(changes->notices);
    cmap_changes_init(changes);
}

static bool add_notice(struct cmap_changes *changes, const struct cmap_handle *tracker)
{
    if (!ARRAY_HAS_ROOM(changes->notices, changes->notice_count, changes->notice_capacity))
        return false;
    changes->notices[changes->notice_count++] =
        (struct cmap_notice){tracker->client->id, tracker->cookie, changes->count};
    return true;
}

/* Adds a notice for each tracker of the key `name` or, with `as_prefix`, of the prefix `name`. */
static bool add_notices(const struct cmap_store *store, struct cmap_changes *changes, const char *name,
                        enum cmap_track event, bool as_prefix)
{
    const struct cmap_tracked *tracked = (struct cmap_tracked *)name_tree_find(&store->tracked, name);

    if (tracked == NULL)
        return true;
    for (const struct cmap_handle *tracker = TAILQ_FIRST(&tracked->trackers); tracker != NULL;
         tracker = TAILQ_NEXT(tracker, in_tracked))
        if (((tracker->bits & CMAP_ON_PREFIX) != 0) == as_prefix && (tracker->bits & event) != 0 &&
            !add_notice(changes, tracker))
            return false;
    return true;
}

/*
 * Adds the notices for a change: first for the trackers of the exact key, then for the trackers of its
 * prefixes, from the longest to the shortest (docs/spec/corosync-ipc.md section 5.7).
 */
static bool collect_notices(const struct cmap_store *store, struct cmap_changes *changes, const char *name,
                            enum cmap_track event)
{
    size_t length = strlen(name);
    char prefix[CMAP_NAME_MAX + 1];

    memcpy(prefix, name, length + 1);
    if (!add_notices(store, changes, name, event, false))
        return false;
    for (size_t i = length + 1; i-- > 0;) {
        prefix[i] = '\0';
        if (store->tracked_by_length[i] > 0 && !add_notices(store, changes, prefix, event, true))
            return false;
    }
    return true;
}

static struct cmap_value copy_value(char *to, const struct cmap_value *value)
{
    return (struct cmap_value){value->type, value->size,
                               value->size > 0 ? memcpy(to, value->bytes, value->size) : NULL};
}

static bool add_change(struct cmap_changes *changes, const char *name, enum cmap_track event,
                       const struct cmap_value *new_value, const struct cmap_value *old_value)
{
    size_t size = strlen(name) + 1;
    char *copy;

    if (!ARRAY_HAS_ROOM(changes->items, changes->count, changes->capacity) ||
        (copy = malloc(size + new_value->size + old_value->size)) == NULL)
        return false;
    changes->items[changes->count++] =
        (struct cmap_change){event, memcpy(copy, name, size), copy_value(copy + size, new_value),
                             copy_value(copy + size + new_value->size, old_value)};
    return true;
}

enum cs_error cmap_changes_record(const struct cmap_store *store, struct cmap_changes *changes,
                                  const char *name, enum cmap_track event, struct cmap_value new_value,
                                  struct cmap_value old_value)
{
    size_t notice_count;

    if (changes == NULL || store->tracked.count == 0)
        return CS_ERROR_OK;
    notice_count = changes->notice_count;
    if (!collect_notices(store, changes, name, event) ||
        (changes->notice_count > notice_count && !add_change(changes, name, event, &new_value, &old_value))) {
        changes->notice_count = notice_count;
        return CS_ERROR_NO_MEMORY;
    }
    return CS_ERROR_OK;
}
