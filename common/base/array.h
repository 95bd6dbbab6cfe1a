/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Helpers for growable arrays. The owning struct holds the pointer, the count and the capacity, and frees the
 * items. No I/O.
 */
#ifndef QUORATE_COMMON_BASE_ARRAY_H
#define QUORATE_COMMON_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Grows the array if it has no room for one more item, which changes `items` and `capacity` (a size_t).
 * Evaluates to false if out of memory; the array is then unchanged.
 */
#define ARRAY_HAS_ROOM(items, count, capacity)                                                               \
    ((count) < (capacity) || array_grow(&(items), &(capacity), sizeof(*(items))))

/* Doubles an array's capacity. `items` is the address of the array's pointer. False if out of memory. */
bool array_grow(void *items, size_t *capacity, size_t item_size);

/* The number of items in an array of fixed size. */
#define ARRAY_COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The size of an array of char. The compiler refuses a pointer, whose size would cut a text short. */
/* clang-format off */
#define CHAR_ARRAY_SIZE(array) _Generic(&(array), char (*)[sizeof(array)]: sizeof(array))
/* clang-format on */

/* Inserts a zeroed item at `index` (at most `count`), and increments `count`. False if out of memory. */
#define ARRAY_INSERT(items, count, capacity, index)                                                          \
    (ARRAY_HAS_ROOM(items, count, capacity) && (array_insert(items, &(count), sizeof(*(items)), index), true))
void array_insert(void *items, size_t *count, size_t item_size, size_t index);

/* Removes the item at `index`; the others keep their order. */
#define ARRAY_REMOVE(items, count, index) array_remove(items, &(count), sizeof(*(items)), index)
void array_remove(void *items, size_t *count, size_t item_size, size_t index);

/*
 * Binary search in a sorted array: sets the size_t variable `index` to the first index for which the
 * expression `is_before` is false, or to `count`.
 */
#define ARRAY_BISECT(index, count, is_before)                                                                \
    for (size_t low_ = 0, high_ = (count); (index) = low_ + (high_ - low_) / 2, low_ < high_;)               \
    (is_before) ? (low_ = (index) + 1) : (high_ = (index))

#endif
