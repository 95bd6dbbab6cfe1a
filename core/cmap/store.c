/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/cmap/store.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/cmap/store_internal.h"

struct item {
    struct name_node node;   /* must be first, because nodes are cast to items */
    struct cmap_value value; /* owns its bytes */
    char name[];
};

static const struct cmap_value no_value = {.type = CMAP_NONE};

static struct item *find(const struct cmap_store *store, const char *name)
{
    return (struct item *)name_tree_find(&store->items, name);
}

void cmap_store_init(struct cmap_store *store)
{
    memset(store, 0, sizeof(*store));
}

static void item_free(struct cmap_store *store, struct item *item)
{
    store->byte_count -= strlen(item->name) + item->value.size;
    free((void *)item->value.bytes);
    free(item);
}

void cmap_store_fini(struct cmap_store *store)
{
    assert(store->handle_count == 0 && store->tracked.count == 0);
    while (store->items.root != NULL) {
        struct item *item = (struct item *)store->items.root;
        name_tree_remove(&store->items, &item->node);
        item_free(store, item);
    }
    assert(store->byte_count == 0);
    cmap_store_init(store);
}

/* ---- setting ---- */

/* Replaces the value's bytes with an allocated copy. Text gets exactly one terminator. */
static enum cs_error copy_bytes(struct cmap_value *value)
{
    size_t size = value->size;
    char *bytes;

    if (value->type == CMAP_TEXT) {
        size = strnlen(value->bytes == NULL ? "" : value->bytes, size);
        value->size = size + 1;
    }
    bytes = malloc(size + 1);
    if (bytes == NULL)
        return CS_ERROR_NO_MEMORY;
    if (size > 0)
        memcpy(bytes, value->bytes, size);
    bytes[size] = '\0';
    value->bytes = bytes;
    return CS_ERROR_OK;
}

static bool has_room(const struct cmap_store *store, const struct item *item, const char *name, size_t size)
{
    size_t freed = item == NULL ? 0 : item->value.size;
    size_t added = size + (item == NULL ? strlen(name) : 0);

    if (item == NULL && store->items.count >= CMAP_KEYS_MAX)
        return false;
    return store->byte_count - freed + added <= CMAP_BYTES_MAX;
}

/* Stores the value in `item`, or in a new item if that is NULL. On success the map owns the value's bytes. */
static enum cs_error put_item(struct cmap_store *store, struct item *item, const char *name,
                              struct cmap_value value, struct cmap_changes *changes)
{
    struct item *added = NULL;
    enum cs_error error;

    if (!has_room(store, item, name, value.size))
        return CS_ERROR_NO_RESOURCES;
    if (item == NULL)
        item = added = calloc(1, sizeof(*item) + strlen(name) + 1);
    if (item == NULL)
        return CS_ERROR_NO_MEMORY;
    error = cmap_changes_record(store, changes, name, added != NULL ? CMAP_ON_ADD : CMAP_ON_MODIFY, value,
                                item->value);
    if (error != CS_ERROR_OK) {
        free(added);
        return error;
    }
    if (added != NULL) {
        item->node.name = strcpy(item->name, name);
        name_tree_add(&store->items, &item->node);
        store->byte_count += strlen(name);
    }
    store->byte_count = store->byte_count - item->value.size + value.size;
    free((void *)item->value.bytes);
    item->value = value;
    return CS_ERROR_OK;
}

enum cs_error cmap_store_set(struct cmap_store *store, const char *name, struct cmap_value value,
                             struct cmap_changes *changes)
{
    struct item *item = find(store, name);
    enum cs_error error;

    if (!cmap_value_is_valid(&value))
        return CS_ERROR_INVALID_PARAM;
    if (item == NULL && !cmap_name_is_valid(name))
        return CS_ERROR_NAME_TOO_LONG;
    error = copy_bytes(&value);
    if (error != CS_ERROR_OK)
        return error;
    if (item != NULL && cmap_value_equal(&item->value, &value)) {
        free((void *)value.bytes);
        return CS_ERROR_OK;
    }
    error = put_item(store, item, name, value, changes);
    if (error != CS_ERROR_OK)
        free((void *)value.bytes);
    return error;
}

enum cs_error cmap_store_set_text(struct cmap_store *store, const char *name, const char *text,
                                  struct cmap_changes *changes)
{
    return cmap_store_set(store, name, cmap_text(text), changes);
}

enum cs_error cmap_store_set_number(struct cmap_store *store, const char *name, enum cmap_type type,
                                    uint64_t number, struct cmap_changes *changes)
{
    return cmap_store_set(store, name, CMAP_INTEGER(type, number), changes);
}

enum cs_error cmap_store_delete(struct cmap_store *store, const char *name, struct cmap_changes *changes)
{
    struct item *item = find(store, name);
    enum cs_error error;

    if (item == NULL)
        return CS_ERROR_NOT_EXIST;
    error = cmap_changes_record(store, changes, item->name, CMAP_ON_DELETE, no_value, item->value);
    if (error != CS_ERROR_OK)
        return error;
    name_tree_remove(&store->items, &item->node);
    item_free(store, item);
    return CS_ERROR_OK;
}

enum cs_error cmap_store_adjust(struct cmap_store *store, const char *name, int32_t step,
                                struct cmap_changes *changes)
{
    struct item *item = find(store, name);

    if (item == NULL)
        return CS_ERROR_NOT_EXIST;
    if (!cmap_type_is_integer(item->value.type))
        return CS_ERROR_INVALID_PARAM;
    return cmap_store_set_number(store, name, item->value.type,
                                 cmap_value_unsigned(&item->value) + (uint64_t)(int64_t)step, changes);
}

void cmap_write(struct cmap_writer *writer, struct cmap_value value, const char *format, ...)
{
    /* One spare byte keeps an overlong name from being truncated to a valid length. */
    char name[CMAP_NAME_MAX + 2];
    enum cs_error error;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(name, sizeof(name), format, arguments);
    va_end(arguments);
    error = cmap_store_set(writer->store, name, value, writer->changes);
    if (writer->error == CS_ERROR_OK || error == CS_ERROR_NO_MEMORY)
        writer->error = error;
}

enum cs_error cmap_store_prune(struct cmap_store *store, const char *prefix,
                               bool (*stays)(const void *context, const char *name), const void *context,
                               struct cmap_changes *changes)
{
    enum cs_error error = CS_ERROR_OK;
    struct cmap_value value;
    const char *next = cmap_store_next(store, prefix, "", &value);

    while (next != NULL && error == CS_ERROR_OK) {
        const char *name = next;

        next = cmap_store_next(store, prefix, name, &value);
        if (stays == NULL || !stays(context, name))
            error = cmap_store_delete(store, name, changes);
    }
    return error;
}

/* ---- getting ---- */

bool cmap_store_has(const void *store, const char *name)
{
    return find(store, name) != NULL;
}

enum cs_error cmap_store_get(const struct cmap_store *store, const char *name, struct cmap_value *value)
{
    const struct item *item = find(store, name);

    if (item == NULL)
        return CS_ERROR_NOT_EXIST;
    *value = item->value;
    return CS_ERROR_OK;
}

const char *cmap_store_text(const struct cmap_store *store, const char *name)
{
    const struct item *item = find(store, name);

    return item == NULL || item->value.type != CMAP_TEXT ? NULL : item->value.bytes;
}

bool cmap_store_number(const struct cmap_store *store, const char *name, enum cmap_type type,
                       uint64_t *number)
{
    const struct item *item = find(store, name);

    if (item == NULL || item->value.type != type)
        return false;
    *number = cmap_value_unsigned(&item->value);
    return true;
}

const char *cmap_store_next(const struct cmap_store *store, const char *prefix, const char *after,
                            struct cmap_value *value)
{
    const struct name_node *node;

    /* Keys with the prefix are adjacent, starting where the prefix itself would be. */
    if (strcmp(after, prefix) < 0 || after[0] == '\0')
        node = name_tree_from(&store->items, prefix);
    else
        node = name_tree_after(&store->items, after);
    if (node == NULL || strncmp(node->name, prefix, strlen(prefix)) != 0)
        return NULL;
    *value = ((const struct item *)node)->value;
    return node->name;
}

/* ---- operations for clients ---- */

bool cmap_is_for_root(const char *name)
{
    static const char *const prefixes[] = {"cfg.",     "config.",   "internal_configuration.",
                                           "logging.", "nodelist.", "nozzle.",
                                           "pload.",   "quorum.",   "resources.",
                                           "runtime.", "system.",   "totem.",
                                           "uidgid."};

    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

bool cmap_store_is_half_full(const struct cmap_store *store)
{
    return store->items.count >= CMAP_KEYS_MAX / 2 || store->byte_count >= CMAP_BYTES_MAX / 2;
}

bool cmap_store_is_read_only(const struct cmap_store *store, const char *name)
{
    static const char *const prefixes[] = {
        "internal_configuration.", "runtime.services.", "runtime.config.", "runtime.totem.",
        "uidgid.config.",          "system.",           "nodelist."};
    static const char *const names[] = {"config.reload_in_progress",
                                        "config.totemconfig_reload_in_progress",
                                        "totem.clear_node_high_bit",
                                        "totem.cluster_name",
                                        "totem.crypto_cipher",
                                        "totem.crypto_hash",
                                        "totem.crypto_model",
                                        "totem.ip_dscp",
                                        "totem.ip_version",
                                        "totem.key",
                                        "totem.keyfile",
                                        "totem.knet_compression_level",
                                        "totem.knet_compression_model",
                                        "totem.knet_compression_threshold",
                                        "totem.link_mode",
                                        "totem.netmtu",
                                        "totem.nodeid",
                                        "totem.rrp_mode",
                                        "totem.secauth",
                                        "totem.threads",
                                        "totem.transport",
                                        "totem.version"};
    static const char *const votequorum_names[] = {
        "quorum.allow_downscale",       "quorum.auto_tie_breaker",
        "quorum.auto_tie_breaker_node", "quorum.expected_votes_tracking",
        "quorum.last_man_standing",     "quorum.last_man_standing_window",
        "quorum.wait_for_all"};

    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    for (size_t i = 0; i < ARRAY_COUNT(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    for (size_t i = 0; store->votequorum_runs && i < ARRAY_COUNT(votequorum_names); i++)
        if (strcmp(name, votequorum_names[i]) == 0)
            return true;
    return false;
}

enum cs_error cmap_client_set(struct cmap_store *store, const char *name, struct cmap_value value,
                              struct cmap_changes *changes)
{
    return cmap_store_is_read_only(store, name) ? CS_ERROR_ACCESS
                                                : cmap_store_set(store, name, value, changes);
}

enum cs_error cmap_client_delete(struct cmap_store *store, const char *name, struct cmap_changes *changes)
{
    return cmap_store_is_read_only(store, name) ? CS_ERROR_ACCESS : cmap_store_delete(store, name, changes);
}

enum cs_error cmap_client_adjust(struct cmap_store *store, const char *name, int32_t step,
                                 struct cmap_changes *changes)
{
    return cmap_store_is_read_only(store, name) ? CS_ERROR_ACCESS
                                                : cmap_store_adjust(store, name, step, changes);
}

enum cs_error cmap_client_get(const struct cmap_store *store, const char *name, uint64_t room,
                              struct cmap_value *value)
{
    enum cs_error error = cmap_store_get(store, name, value);

    if (error == CS_ERROR_OK && room > 0 && room < value->size)
        return CS_ERROR_INVALID_PARAM;
    return error;
}

void cmap_require_memory(enum cs_error error)
{
    q_require_memory(error != CS_ERROR_NO_MEMORY);
}
