/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Arrays that grow as items are appended: a pointer to the items, their count, and a capacity, in the
 * structure that owns and frees them. Pure, but for memory.
 */
#ifndef QUORATE_COMMON_ARRAY_H
#define QUORATE_COMMON_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Makes room for one more item behind `count` others, if there is none. False without memory: the array is as
 * it was. `items` is the pointer to the first item, `capacity` a size_t; both may change.
 */
#define ARRAY_HAS_ROOM(items, count, capacity)                                                               \
    ((count) < (capacity) || array_grow(&(items), &(capacity), sizeof(*(items))))

/* Doubles the capacity of the array that *items, a pointer to objects of that size, points to. */
bool array_grow(void *items, size_t *capacity, size_t item_size);

#endif
