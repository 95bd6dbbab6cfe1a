/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A set of configuration keys with typed values, as read from cmap in one go. Pure; filled by key_reader.c
 * and by tests, read by device_config.c. Keys keep the order in which they were added (cmap's own order,
 * which is that of the node list).
 */
#ifndef QUORATE_QDEVICE_LOGIC_CONFIG_KEYS_H
#define QUORATE_QDEVICE_LOGIC_CONFIG_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

#define KEYS_MAX 8192       /* the most keys in a set */
#define KEYS_TEXT_MAX 65536 /* the longest value, in bytes */

enum key_type { KEY_TEXT, KEY_U8, KEY_U16, KEY_U32, KEY_U64, KEY_OTHER };

struct key {
    char *name;
    enum key_type type;
    uint64_t number; /* the value, for KEY_U8 to KEY_U64 */
    char *text;      /* the value, for KEY_TEXT */
};

struct keys {
    struct key *items;
    size_t count;
    size_t capacity;
};

void keys_init(struct keys *keys);
void keys_fini(struct keys *keys);
/* Adds a key, with copies of its name and text. Fails with Q_ERR_LIMIT or Q_ERR_NO_MEMORY. */
enum q_err keys_add_text(struct keys *keys, const char *name, const char *text, size_t size);
enum q_err keys_add_number(struct keys *keys, const char *name, enum key_type type, uint64_t number);

/*
 * Reads a key's value; NULL or false if it is absent. A key of another type counts as absent
 * (docs/spec/qdevice-daemon.md section 5.1).
 */
const char *keys_text(const struct keys *keys, const char *name);
bool keys_number(const struct keys *keys, const char *name, enum key_type type, uint64_t *number);

#endif
