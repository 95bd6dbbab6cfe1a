/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the heap of deadlines against a linear search for the earliest entry. */
#include "common/base/deadline_heap.h"
#include "tests/unit/support/unit.h"

#define ENTRIES 200

static struct deadline_heap heap;
static struct deadline entries[ENTRIES];

static int prepare(void **state)
{
    (void)state;
    deadline_heap_init(&heap);
    assert_int_equal(deadline_heap_reserve(&heap, ENTRIES), Q_OK);
    for (int i = 0; i < ENTRIES; i++)
        deadline_init(&entries[i], i);
    return 0;
}

static int finish(void **state)
{
    (void)state;
    deadline_heap_fini(&heap);
    return 0;
}

GROUP_FIXTURE(prepare, finish);

/* Finds the earliest entry by linear search. In a tie, the entry that was set first wins. */
static struct deadline *earliest(void)
{
    struct deadline *best = NULL;

    for (int i = 0; i < ENTRIES; i++)
        if (entries[i].index != 0 && (best == NULL || entries[i].at_ms < best->at_ms ||
                                      (entries[i].at_ms == best->at_ms && entries[i].order < best->order)))
            best = &entries[i];
    return best;
}

static void check_places(void)
{
    for (size_t i = 0; i < heap.count; i++)
        assert_int_equal(heap.entries[i]->index, i + 1);
    assert_ptr_equal(deadline_heap_first(&heap), earliest());
}

TEST(empty_heap_has_no_first_deadline)
{
    assert_null(deadline_heap_first(&heap));
    deadline_set(&heap, &entries[0], DEADLINE_NEVER);
    assert_null(deadline_heap_first(&heap));
    deadline_clear(&heap, &entries[0]);
    assert_null(deadline_heap_first(&heap));
}

TEST(setting_a_deadline_to_never_removes_it_from_the_heap)
{
    deadline_set(&heap, &entries[0], 5);
    deadline_set(&heap, &entries[1], 9);
    deadline_set(&heap, &entries[0], DEADLINE_NEVER);
    assert_int_equal(entries[0].index, 0);
    assert_ptr_equal(deadline_heap_first(&heap), &entries[1]);
    deadline_clear(&heap, &entries[1]);
}

TEST(equal_deadlines_come_in_the_order_they_were_set)
{
    for (int i = ENTRIES; i-- > 0;)
        deadline_set(&heap, &entries[i], 1000);
    for (int i = ENTRIES; i-- > 0;) {
        assert_ptr_equal(deadline_heap_first(&heap), &entries[i]);
        deadline_clear(&heap, &entries[i]);
    }
}

TEST(setting_the_same_deadline_again_changes_nothing)
{
    deadline_set(&heap, &entries[0], 1000);
    deadline_set(&heap, &entries[1], 1000);
    deadline_set(&heap, &entries[0], 1000);
    assert_ptr_equal(deadline_heap_first(&heap), &entries[0]);
    deadline_clear(&heap, &entries[0]);
    deadline_clear(&heap, &entries[1]);
}

/* Makes thousands of random changes, with few distinct times so that there are many ties. */
TEST(first_entry_is_always_the_earliest)
{
    uint32_t random = 12345;

    for (int round = 0; round < 20000; round++) {
        struct deadline *entry;

        random = random * 1664525u + 1013904223u;
        entry = &entries[(random >> 8) % ENTRIES];
        if ((random >> 28) < 5)
            deadline_clear(&heap, entry);
        else
            deadline_set(&heap, entry, (random >> 16) % 64);
        assert_ptr_equal(deadline_heap_first(&heap), earliest());
        if (round % 100 == 0)
            check_places();
    }
    while (deadline_heap_first(&heap) != NULL) {
        check_places();
        deadline_clear(&heap, deadline_heap_first(&heap));
    }
}

TEST(heap_grows_to_the_reserved_capacity)
{
    struct deadline_heap small;

    deadline_heap_init(&small);
    for (size_t n = 1; n <= ENTRIES; n++) {
        assert_int_equal(deadline_heap_reserve(&small, n), Q_OK);
        deadline_set(&small, &entries[n - 1], n);
    }
    for (size_t n = 1; n <= ENTRIES; n++) {
        assert_ptr_equal(deadline_heap_first(&small), &entries[n - 1]);
        deadline_clear(&small, &entries[n - 1]);
    }
    deadline_heap_fini(&small);
}
