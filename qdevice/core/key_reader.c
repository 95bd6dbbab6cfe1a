/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/core/key_reader.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include "common/base/array.h"
#include "common/daemon/real_time.h"
#include "common/os/thread.h"

static const char *const prefixes_read[] = {"quorum.",
                                            "system.state_dir",
                                            "totem.cluster_name",
                                            "totem.config_version",
                                            "totem.clear_node_high_bit",
                                            "nodelist.",
                                            "logging.",
                                            "runtime.votequorum.this_node_id",
                                            "runtime.config.totem."};

/*
 * Converts the error from reading a key. If the key has just been deleted, the result is Q_OK, since a
 * notification will follow. Any other error gives Q_ERR_AGAIN, so that the key is not taken for deleted.
 */
static enum q_err not_read(cs_error_t result)
{
    return result == CS_ERR_NOT_EXIST ? Q_OK : Q_ERR_AGAIN;
}

static enum q_err add_text(cmap_handle_t cmap, const char *name, struct keys *keys)
{
    enum q_err err;
    char *text;
    cs_error_t result = cmap_get_string(cmap, name, &text);

    if (result != CS_OK)
        return not_read(result);
    err = keys_add_text(keys, name, text, strlen(text));
    free(text);
    return err;
}

static enum q_err add_number(cmap_handle_t cmap, const char *name, enum key_type type, struct keys *keys)
{
    union {
        uint8_t u8;
        uint16_t u16;
        uint32_t u32;
        uint64_t u64;
    } value;
    size_t size = sizeof(value);
    uint64_t number;
    cs_error_t result = cmap_get(cmap, name, &value, &size, NULL);

    if (result != CS_OK)
        return not_read(result);
    if (type == KEY_U8)
        number = value.u8;
    else if (type == KEY_U16)
        number = value.u16;
    else if (type == KEY_U32)
        number = value.u32;
    else
        number = value.u64;
    return keys_add_number(keys, name, type, number);
}

static enum q_err add_key(cmap_handle_t cmap, const char *name, cmap_value_types_t type, struct keys *keys)
{
    switch (type) {
    case CMAP_VALUETYPE_STRING:
        return add_text(cmap, name, keys);
    case CMAP_VALUETYPE_UINT8:
        return add_number(cmap, name, KEY_U8, keys);
    case CMAP_VALUETYPE_UINT16:
        return add_number(cmap, name, KEY_U16, keys);
    case CMAP_VALUETYPE_UINT32:
        return add_number(cmap, name, KEY_U32, keys);
    case CMAP_VALUETYPE_UINT64:
        return add_number(cmap, name, KEY_U64, keys);
    case CMAP_VALUETYPE_INT8:
    case CMAP_VALUETYPE_INT16:
    case CMAP_VALUETYPE_INT32:
    case CMAP_VALUETYPE_INT64:
    case CMAP_VALUETYPE_FLOAT:
    case CMAP_VALUETYPE_DOUBLE:
    case CMAP_VALUETYPE_BINARY:
        break;
    }
    return keys_add_number(keys, name, KEY_OTHER, 0);
}

static bool read_prefix(cmap_handle_t cmap, const char *prefix, struct keys *keys)
{
    char name[CMAP_KEYNAME_MAXLEN + 1];
    cmap_iter_handle_t iteration;
    cmap_value_types_t type;
    enum q_err err = Q_OK;
    cs_error_t result = cmap_iter_init(cmap, prefix, &iteration);

    if (result != CS_OK)
        return false;
    do {
        result = cmap_iter_next(cmap, iteration, name, NULL, &type);
        if (result == CS_OK)
            err = add_key(cmap, name, type, keys);
    } while (result == CS_OK && err == Q_OK);
    cmap_iter_finalize(cmap, iteration);
    return err == Q_OK && result == CS_ERR_NO_SECTIONS;
}

bool key_reader_read(cmap_handle_t cmap, struct keys *keys)
{
    for (size_t i = 0; i < ARRAY_COUNT(prefixes_read); i++)
        if (!read_prefix(cmap, prefixes_read[i], keys))
            return false;
    return true;
}

static void *read_and_report(void *data)
{
    struct key_reader *reader = data;

    /* The lease follows corosync's timeouts, so a busy machine must not delay reading new ones. */
    if (real_time_set(false) != 0)
        (void)setpriority(PRIO_PROCESS, 0, PRIO_MIN);
    reader->is_complete = key_reader_read(reader->cmap, &reader->keys);
    (void)eventfd_write(reader->done_fd, 1);
    return NULL;
}

void key_reader_start(struct key_reader *reader, cmap_handle_t cmap)
{
    reader->is_busy = true;
    reader->cmap = cmap;
    keys_init(&reader->keys);
    reader->has_thread = thread_start(&reader->thread, read_and_report, reader);
    if (!reader->has_thread)
        (void)read_and_report(reader);
}

bool key_reader_finish(struct key_reader *reader, struct keys *keys)
{
    eventfd_t count;

    if (reader->has_thread)
        pthread_join(reader->thread, NULL);
    (void)eventfd_read(reader->done_fd, &count);
    reader->is_busy = false;
    *keys = reader->keys;
    return reader->is_complete;
}
