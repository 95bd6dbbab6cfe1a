/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/array.h"

#include <stdlib.h>
#include <string.h>

#define CAPACITY_MIN 16

bool array_grow(void *items, size_t *capacity, size_t item_size)
{
    size_t wanted = *capacity > 0 ? 2 * *capacity : CAPACITY_MIN;
    void *array;

    memcpy(&array, items, sizeof(array)); /* memcpy, because *items may be a pointer of any type */
    array = realloc(array, wanted * item_size);
    if (array == NULL)
        return false;
    memcpy(items, &array, sizeof(array));
    *capacity = wanted;
    return true;
}

void array_insert(void *items, size_t *count, size_t item_size, size_t index)
{
    char *at = (char *)items + index * item_size;

    memmove(at + item_size, at, ((*count)++ - index) * item_size);
    memset(at, 0, item_size);
}

void array_remove(void *items, size_t *count, size_t item_size, size_t index)
{
    char *at = (char *)items + index * item_size;

    memmove(at, at + item_size, (--*count - index) * item_size);
}
