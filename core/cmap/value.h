/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules for names and typed values in the key/value map (docs/spec/corosync-ipc.md section 5.1). Pure. A
 * struct cmap_value does not own its bytes. Numbers are in the host's byte order. Stored text ends with one
 * NUL byte, which is included in its size.
 */
#ifndef QUORATE_CORE_CMAP_VALUE_H
#define QUORATE_CORE_CMAP_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CMAP_NAME_MIN 3
#define CMAP_NAME_MAX 255
#define CMAP_VALUE_MAX 16384 /* bytes, before a missing terminator is added */

/* The types of values. libcmap and the IPC messages use the same numbers. */
enum cmap_type {
    CMAP_NONE = 0, /* no value: before a key is created, and after it is deleted */
    CMAP_I8 = 1,
    CMAP_U8 = 2,
    CMAP_I16 = 3,
    CMAP_U16 = 4,
    CMAP_I32 = 5,
    CMAP_U32 = 6,
    CMAP_I64 = 7,
    CMAP_U64 = 8,
    CMAP_FLOAT = 9,
    CMAP_DOUBLE = 10,
    CMAP_TEXT = 11,
    CMAP_BINARY = 12
};

struct cmap_value {
    enum cmap_type type;
    size_t size;
    const void *bytes; /* may be NULL if size is 0 */
};

/* Returns whether the name has 3 to 255 characters, all out of A-Z a-z 0-9 . _ - / : */
bool cmap_name_is_valid(const char *name);

/* Returns the size of a value of this type, or 0 for text, binary and unknown types. */
size_t cmap_type_size(enum cmap_type type);
bool cmap_type_is_integer(enum cmap_type type);
/* Returns whether the type is a signed integer. */
bool cmap_type_is_signed(enum cmap_type type);

/*
 * Returns whether a value may be stored. It must have a known type, and at most CMAP_VALUE_MAX bytes. A
 * number must have exactly its type's size. Text may have a NUL byte only at its end.
 */
bool cmap_value_is_valid(const struct cmap_value *value);
bool cmap_value_equal(const struct cmap_value *a, const struct cmap_value *b);

/* Room for a number of any type. */
union cmap_number {
    uint8_t u8;
    uint16_t u16;
    uint32_t u32;
    uint64_t u64;
    float flt;
    double dbl;
};

/* Returns the low bytes of `number` as a value of an integer type, stored in `room`. */
struct cmap_value cmap_integer(union cmap_number *room, enum cmap_type type, uint64_t number);
/* Like cmap_integer(), with storage that lasts until the end of the enclosing block. */
#define CMAP_INTEGER(type, number) cmap_integer(&(union cmap_number){0}, type, number)
/* Returns a value that points to `text`. Its size does not count the terminator. */
struct cmap_value cmap_text(const char *text);
/* Returns the number in an integer value, sign-extended if its type is signed. */
int64_t cmap_value_signed(const struct cmap_value *value);
uint64_t cmap_value_unsigned(const struct cmap_value *value);

#endif
