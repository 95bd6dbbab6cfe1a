/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/cmap/value.h"

#include <assert.h>
#include <string.h>

bool cmap_name_is_valid(const char *name)
{
    static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/:";
    size_t size = strnlen(name, CMAP_NAME_MAX + 1);

    return size >= CMAP_NAME_MIN && size <= CMAP_NAME_MAX && strspn(name, allowed) == size;
}

size_t cmap_type_size(enum cmap_type type)
{
    static const uint8_t sizes[] = {
        [CMAP_I8] = 1,  [CMAP_U8] = 1,  [CMAP_I16] = 2, [CMAP_U16] = 2,   [CMAP_I32] = 4,
        [CMAP_U32] = 4, [CMAP_I64] = 8, [CMAP_U64] = 8, [CMAP_FLOAT] = 4, [CMAP_DOUBLE] = 8};

    return (size_t)type < sizeof(sizes) ? sizes[type] : 0;
}

bool cmap_type_is_signed(enum cmap_type type)
{
    return type == CMAP_I8 || type == CMAP_I16 || type == CMAP_I32 || type == CMAP_I64;
}

bool cmap_type_is_integer(enum cmap_type type)
{
    return type >= CMAP_I8 && type <= CMAP_U64;
}

bool cmap_value_is_valid(const struct cmap_value *value)
{
    const char *end;

    if (value->type <= CMAP_NONE || value->type > CMAP_BINARY || value->size > CMAP_VALUE_MAX)
        return false;
    if (value->type == CMAP_BINARY)
        return true;
    if (value->type != CMAP_TEXT)
        return value->size == cmap_type_size(value->type);
    if (value->size == 0)
        return true;
    end = memchr(value->bytes, '\0', value->size);
    return end == NULL || end == (const char *)value->bytes + value->size - 1;
}

bool cmap_value_equal(const struct cmap_value *a, const struct cmap_value *b)
{
    return a->type == b->type && a->size == b->size &&
           (a->size == 0 || memcmp(a->bytes, b->bytes, a->size) == 0);
}

/*
 * Converts between wide and narrow integers through the types themselves, so that the byte order does not
 * matter.
 */

struct cmap_value cmap_integer(union cmap_number *room, enum cmap_type type, uint64_t number)
{
    size_t size = cmap_type_size(type);

    assert(cmap_type_is_integer(type));
    if (size == 1)
        room->u8 = (uint8_t)number;
    else if (size == 2)
        room->u16 = (uint16_t)number;
    else if (size == 4)
        room->u32 = (uint32_t)number;
    else
        room->u64 = number;
    return (struct cmap_value){type, size, room};
}

struct cmap_value cmap_text(const char *text)
{
    return (struct cmap_value){CMAP_TEXT, strlen(text), text};
}

uint64_t cmap_value_unsigned(const struct cmap_value *value)
{
    union cmap_number number;
    size_t size = value->size;

    assert(cmap_type_is_integer(value->type) && size == cmap_type_size(value->type));
    memcpy(&number, value->bytes, size);
    if (size == 1)
        return number.u8;
    if (size == 2)
        return number.u16;
    return size == 4 ? number.u32 : number.u64;
}

int64_t cmap_value_signed(const struct cmap_value *value)
{
    uint64_t number = cmap_value_unsigned(value);
    uint64_t sign = cmap_type_is_signed(value->type) ? UINT64_C(1) << (8 * value->size - 1) : 0;

    return (int64_t)((number ^ sign) - sign); /* extends the sign bit */
}
