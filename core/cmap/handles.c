/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/cmap/store_internal.h"

/* ---- the handles of a client ---- */

/* Creates a handle for the client. Fails with NO_RESOURCES if it has too many, or with NO_MEMORY. */
static enum cs_error handle_add(struct cmap_store *store, struct cmap_client *client,
                                enum cmap_handle_kind kind, struct cmap_handle **handle)
{
    if (client->handle_count >= CMAP_HANDLES_PER_CLIENT_MAX)
        return CS_ERROR_NO_RESOURCES;
    if (!ARRAY_HAS_ROOM(client->handles, client->handle_count, client->handle_capacity) ||
        (*handle = malloc(sizeof(**handle))) == NULL)
        return CS_ERROR_NO_MEMORY;
    **handle = (struct cmap_handle){.kind = kind, .number = ++store->last_handle, .client = client};
    client->handles[client->handle_count++] = *handle;
    store->handle_count++;
    return CS_ERROR_OK;
}

static size_t handle_place(const struct cmap_client *client, uint64_t number)
{
    size_t i;

    ARRAY_BISECT(i, client->handle_count, client->handles[i]->number < number);
    return i;
}

static void handle_free(struct cmap_store *store, struct cmap_handle *handle)
{
    struct cmap_client *client = handle->client;
    struct cmap_tracked *tracked = handle->tracked;

    if (tracked != NULL)
        TAILQ_REMOVE(&tracked->trackers, handle, in_tracked);
    if (tracked != NULL && TAILQ_EMPTY(&tracked->trackers)) {
        store->tracked_by_length[strlen(tracked->name)]--;
        name_tree_remove(&store->tracked, &tracked->node);
        free(tracked);
    }
    ARRAY_REMOVE(client->handles, client->handle_count, handle_place(client, handle->number));
    store->handle_count--;
    free(handle->prefix);
    free(handle);
}

static struct cmap_handle *handle_find(const struct cmap_client *client, uint64_t number,
                                       enum cmap_handle_kind kind)
{
    size_t i = handle_place(client, number);
    struct cmap_handle *handle = i < client->handle_count ? client->handles[i] : NULL;

    return handle != NULL && handle->number == number && handle->kind == kind ? handle : NULL;
}

/* ---- iterators ---- */

enum cs_error cmap_iterator_add(struct cmap_store *store, struct cmap_client *client, const char *prefix,
                                uint64_t *handle)
{
    struct cmap_handle *iterator;
    enum cs_error error = handle_add(store, client, CMAP_HANDLE_ITERATOR, &iterator);

    if (error != CS_ERROR_OK)
        return error;
    iterator->prefix = strdup(prefix);
    if (iterator->prefix == NULL) {
        handle_free(store, iterator);
        return CS_ERROR_NO_MEMORY;
    }
    *handle = iterator->number;
    return CS_ERROR_OK;
}

enum cs_error cmap_iterator_next(struct cmap_store *store, struct cmap_client *client, uint64_t handle,
                                 const char **name, struct cmap_value *value)
{
    struct cmap_handle *iterator = handle_find(client, handle, CMAP_HANDLE_ITERATOR);
    const char *next;

    if (iterator == NULL)
        return CS_ERROR_BAD_HANDLE;
    next = cmap_store_next(store, iterator->prefix, iterator->last, value);
    if (next == NULL)
        return CS_ERROR_NO_SECTIONS;
    memcpy(iterator->last, next, strlen(next) + 1);
    *name = iterator->last;
    return CS_ERROR_OK;
}

enum cs_error cmap_iterator_remove(struct cmap_store *store, struct cmap_client *client, uint64_t handle)
{
    struct cmap_handle *iterator = handle_find(client, handle, CMAP_HANDLE_ITERATOR);

    if (iterator == NULL)
        return CS_ERROR_BAD_HANDLE;
    handle_free(store, iterator);
    return CS_ERROR_OK;
}

/* ---- trackers ---- */

static struct cmap_tracked *tracked_get(struct cmap_store *store, const char *name)
{
    struct cmap_tracked *tracked = (struct cmap_tracked *)name_tree_find(&store->tracked, name);
    size_t length = strlen(name);

    if (tracked != NULL)
        return tracked;
    tracked = calloc(1, sizeof(*tracked) + length + 1);
    if (tracked == NULL)
        return NULL;
    memcpy(tracked->name, name, length + 1);
    TAILQ_INIT(&tracked->trackers);
    tracked->node.name = tracked->name;
    name_tree_add(&store->tracked, &tracked->node);
    store->tracked_by_length[length]++;
    return tracked;
}

enum cs_error cmap_tracker_add(struct cmap_store *store, struct cmap_client *client, const char *name,
                               uint32_t bits, uint64_t cookie, uint64_t *handle)
{
    const uint32_t known = CMAP_ON_DELETE | CMAP_ON_MODIFY | CMAP_ON_ADD | CMAP_ON_PREFIX;
    struct cmap_handle *tracker;
    enum cs_error error;

    assert(strlen(name) <= CMAP_NAME_MAX);
    if ((bits & ~known) != 0)
        return CS_ERROR_INVALID_PARAM;
    error = handle_add(store, client, CMAP_HANDLE_TRACKER, &tracker);
    if (error != CS_ERROR_OK)
        return error;
    tracker->tracked = tracked_get(store, name);
    if (tracker->tracked == NULL) {
        handle_free(store, tracker);
        return CS_ERROR_NO_MEMORY;
    }
    tracker->bits = bits;
    tracker->cookie = cookie;
    TAILQ_INSERT_TAIL(&tracker->tracked->trackers, tracker, in_tracked);
    *handle = tracker->number;
    return CS_ERROR_OK;
}

enum cs_error cmap_tracker_remove(struct cmap_store *store, struct cmap_client *client, uint64_t handle,
                                  uint64_t *cookie)
{
    struct cmap_handle *tracker = handle_find(client, handle, CMAP_HANDLE_TRACKER);

    if (tracker == NULL)
        return CS_ERROR_BAD_HANDLE;
    *cookie = tracker->cookie;
    handle_free(store, tracker);
    return CS_ERROR_OK;
}

/* ---- clients ---- */

void cmap_client_init(struct cmap_client *client, uint64_t id)
{
    *client = (struct cmap_client){.id = id};
}

void cmap_client_fini(struct cmap_store *store, struct cmap_client *client)
{
    while (client->handle_count > 0)
        handle_free(store, client->handles[client->handle_count - 1]);
    free(client->handles);
    cmap_client_init(client, client->id);
}
