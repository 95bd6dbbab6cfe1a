/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The key/value map (docs/spec/corosync-ipc.md section 5). It holds typed values, sorted by name, and offers
 * iterators and trackers of changes. Pure. The daemon has one live map, and reads each new configuration into
 * another map.
 *
 * Iterators and trackers belong to a struct cmap_client. Each connection has such a client, and so does each
 * part of the core that tracks keys. Release all clients with cmap_client_fini() before freeing the map.
 * Handle numbers are never reused. A handle that was removed, or that belongs to another client, gives
 * BAD_HANDLE.
 *
 * There are no callbacks. Notifications are appended to a struct cmap_changes, in the order in which they
 * must be sent. It holds each change once, with its old and new value, and a notice for each matching
 * tracker. Code that reacts by changing more keys does so afterwards, so changes never nest (section 11 no.
 * 1).
 *
 * If a change fails, the map and the list of changes stay as they were. Lookups take logarithmic time. A
 * change takes additional time for each of its trackers.
 */
#ifndef QUORATE_CORE_CMAP_STORE_H
#define QUORATE_CORE_CMAP_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/cmap/cs_error.h"
#include "core/cmap/name_tree.h"
#include "core/cmap/value.h"

/* Beyond these limits the answer is CS_ERROR_NO_RESOURCES; the upstream daemon grows until memory runs
 * out. */
#define CMAP_KEYS_MAX 65536
/* The limit on the total size of all names and values. */
#define CMAP_BYTES_MAX (32u << 20)
#define CMAP_HANDLES_PER_CLIENT_MAX 4096 /* iterators and trackers */

/* The flags that say what a tracker follows. DELETE, MODIFY and ADD also name the kind of a change. */
enum cmap_track { CMAP_ON_DELETE = 1, CMAP_ON_MODIFY = 2, CMAP_ON_ADD = 4, CMAP_ON_PREFIX = 8 };

struct cmap_change {
    enum cmap_track event; /* DELETE, MODIFY or ADD */
    /* The key's name. The same allocation, which the list of changes owns, also holds both values. */
    char *name;
    struct cmap_value new_value; /* of type CMAP_NONE if the key was deleted */
    struct cmap_value old_value; /* of type CMAP_NONE if the key is new */
};

struct cmap_notice {
    uint64_t client_id;
    uint64_t cookie;
    size_t change_index;
};

struct cmap_changes {
    struct cmap_change *items;
    size_t count, capacity;
    struct cmap_notice *notices; /* ascending by change_index */
    size_t notice_count, notice_capacity;
};

struct cmap_handle; /* an iterator or a tracker */

struct cmap_client {
    uint64_t id;                  /* chosen by the owner; appears in notices */
    struct cmap_handle **handles; /* ascending by number */
    size_t handle_count, handle_capacity;
};

struct cmap_store {
    struct name_tree items;
    size_t byte_count;
    /* While votequorum runs, some of the keys quorum.* are read-only for clients. */
    bool votequorum_runs;
    struct name_tree tracked; /* names that are tracked */
    /* The number of tracked names of each length. */
    uint32_t tracked_by_length[CMAP_NAME_MAX + 1];
    size_t handle_count;  /* the total over all clients */
    uint64_t last_handle; /* the number that was given out last */
};

void cmap_changes_init(struct cmap_changes *changes);
void cmap_changes_fini(struct cmap_changes *changes);
/* Empties the list of changes for its next use. */
void cmap_changes_reset(struct cmap_changes *changes);

void cmap_store_init(struct cmap_store *store);
/* Frees the map. All its clients must have been released with cmap_client_fini(). */
void cmap_store_fini(struct cmap_store *store);

/* ---- for the daemon, which may change every key; changes may be NULL if there are no trackers ---- */

/*
 * Sets a key. Text is stored up to its terminator or its size. Setting the same value changes nothing. Fails
 * with INVALID_PARAM for an invalid value, NAME_TOO_LONG for any invalid name, NO_RESOURCES or NO_MEMORY.
 */
enum cs_error cmap_store_set(struct cmap_store *store, const char *name, struct cmap_value value,
                             struct cmap_changes *changes);
enum cs_error cmap_store_set_text(struct cmap_store *store, const char *name, const char *text,
                                  struct cmap_changes *changes);
/* Sets a key to `number`, truncated to the integer type `type`. */
enum cs_error cmap_store_set_number(struct cmap_store *store, const char *name, enum cmap_type type,
                                    uint64_t number, struct cmap_changes *changes);
/* Deletes a key. Fails with NOT_EXIST if there is no such key. */
enum cs_error cmap_store_delete(struct cmap_store *store, const char *name, struct cmap_changes *changes);
/*
 * Adds `step` to an integer key, wrapping around on overflow. Fails with NOT_EXIST, or with INVALID_PARAM if
 * the key is not an integer.
 */
enum cs_error cmap_store_adjust(struct cmap_store *store, const char *name, int32_t step,
                                struct cmap_changes *changes);

/* Gets a key's value, whose bytes are valid until the map changes. Fails with NOT_EXIST. */
enum cs_error cmap_store_get(const struct cmap_store *store, const char *name, struct cmap_value *value);
/* Returns a key's text, or NULL if the key is missing or has another type. */
const char *cmap_store_text(const struct cmap_store *store, const char *name);

/* Gets a key's number. Returns false if the key is missing or has another type. */
bool cmap_store_number(const struct cmap_store *store, const char *name, enum cmap_type type,
                       uint64_t *number);

/*
 * Returns the first key after `after` ("" to start) that begins with `prefix`, or NULL at the end. The name
 * and value are valid until the map changes. Needs no handle, and the map may change between calls.
 */
const char *cmap_store_next(const struct cmap_store *store, const char *prefix, const char *after,
                            struct cmap_value *value);

/*
 * Deletes the keys with this prefix, except those for which `stays` returns true. `stays` may be NULL. May
 * fail with NO_MEMORY.
 */
enum cs_error cmap_store_prune(struct cmap_store *store, const char *prefix,
                               bool (*stays)(const void *context, const char *name), const void *context,
                               struct cmap_changes *changes);
/* Returns whether the map has the key. Can be passed to cmap_store_prune() as `stays`. */
bool cmap_store_has(const void *store, const char *name);

/* A helper for setting several keys with cmap_write(), so that the caller checks for errors only once. */
struct cmap_writer {
    struct cmap_store *store;
    struct cmap_changes *changes;
    enum cs_error error; /* starts as OK; keeps the first error, but NO_MEMORY overrides others */
};

void cmap_write(struct cmap_writer *writer, struct cmap_value value, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- for clients ---- */

void cmap_client_init(struct cmap_client *client, uint64_t id);
/* Removes the client's iterators and trackers. */
void cmap_client_fini(struct cmap_store *store, struct cmap_client *client);

/*
 * Returns whether only root may change this key. That applies to the keys on which cluster programs, such as
 * the device, rely. They name files that root opens and commands that root runs, or they admit users or
 * decide votes.
 */
bool cmap_is_for_root(const char *name);
/*
 * Returns whether half of the map's keys or bytes are used. Clients other than root may then add nothing, so
 * that room is left for root and the daemon.
 */
bool cmap_store_is_half_full(const struct cmap_store *store);
/* Returns whether clients are forbidden to change the key (docs/spec/corosync-ipc.md section 5.8). */
bool cmap_store_is_read_only(const struct cmap_store *store, const char *name);

/* Like cmap_store_set(), but fails with ACCESS for a read-only key. */
enum cs_error cmap_client_set(struct cmap_store *store, const char *name, struct cmap_value value,
                              struct cmap_changes *changes);

/* Like cmap_store_delete(), but fails with ACCESS for a read-only key. */
enum cs_error cmap_client_delete(struct cmap_store *store, const char *name, struct cmap_changes *changes);

/* Like cmap_store_adjust(), but fails with ACCESS for a read-only key. */
enum cs_error cmap_client_adjust(struct cmap_store *store, const char *name, int32_t step,
                                 struct cmap_changes *changes);
/*
 * Like cmap_store_get(), but fails with INVALID_PARAM if the value exceeds the client's buffer of `room`
 * bytes. A `room` of 0 means that the client wants only the type and the size.
 */
enum cs_error cmap_client_get(const struct cmap_store *store, const char *name, uint64_t room,
                              struct cmap_value *value);

/* Creates an iterator over the keys with this prefix. Fails with NO_RESOURCES or NO_MEMORY. */
enum cs_error cmap_iterator_add(struct cmap_store *store, struct cmap_client *client, const char *prefix,
                                uint64_t *handle);
/*
 * Gets the iterator's next key. The name and value are valid until the next call, or until the map changes.
 * Fails with BAD_HANDLE, or with NO_SECTIONS if there are no more keys.
 */
enum cs_error cmap_iterator_next(struct cmap_store *store, struct cmap_client *client, uint64_t handle,
                                 const char **name, struct cmap_value *value);
enum cs_error cmap_iterator_remove(struct cmap_store *store, struct cmap_client *client, uint64_t handle);

/*
 * Creates a tracker. `bits` are from enum cmap_track; any other bit fails with INVALID_PARAM. An empty name
 * matches all keys with CMAP_ON_PREFIX, and no key without it.
 */
enum cs_error cmap_tracker_add(struct cmap_store *store, struct cmap_client *client, const char *name,
                               uint32_t bits, uint64_t cookie, uint64_t *handle);
/* Removes a tracker, and stores its cookie in *cookie. Fails with BAD_HANDLE. */
enum cs_error cmap_tracker_remove(struct cmap_store *store, struct cmap_client *client, uint64_t handle,
                                  uint64_t *cookie);

/*
 * Checks the result of a write by the core itself, and exits if memory has run out (alloc.h). Other errors
 * are ignored, so if clients have filled the map, the key is simply not set.
 */
void cmap_require_memory(enum cs_error error);

#endif
