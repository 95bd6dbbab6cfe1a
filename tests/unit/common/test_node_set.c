/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks node sets against bit masks, over all subsets of a few IDs, and checks their text. */
#include <stdlib.h>
#include <string.h>

#include "common/base/node_set.h"
#include "tests/unit/support/unit.h"

#define IDS 6
#define MASKS (1u << IDS)

/* The IDs include extreme values, to catch code that treats an ID as an index or as signed. */
static const uint32_t id_of[IDS] = {1, 2, 7, 0x7fffffff, 0x80000000, UINT32_MAX};

static struct node_set sets[MASKS]; /* indexed by a mask over id_of */

static int make_sets(void **state)
{
    (void)state;
    for (uint32_t mask = 0; mask < MASKS; mask++) {
        uint32_t ids[2 * IDS];
        size_t count = 0;

        /* List the IDs in descending order and twice each, so that the set must sort and deduplicate them. */
        for (uint32_t i = IDS; i-- > 0;)
            for (int twice = 0; twice < 2; twice++)
                if ((mask >> i & 1) != 0)
                    ids[count++] = id_of[i];
        node_set_init(&sets[mask]);
        node_set_assign(&sets[mask], ids, count);
    }
    return 0;
}

static int free_sets(void **state)
{
    (void)state;
    for (uint32_t mask = 0; mask < MASKS; mask++)
        node_set_fini(&sets[mask]);
    return 0;
}

GROUP_FIXTURE(make_sets, free_sets);

static uint32_t mask_of(const struct node_set *set)
{
    uint32_t mask = 0;

    for (uint32_t i = 0; i < set->count; i++) {
        uint32_t bit = 0;

        assert_true(i == 0 || set->ids[i] > set->ids[i - 1]);
        while (bit < IDS && id_of[bit] != set->ids[i])
            bit++;
        assert_true(bit < IDS);
        mask |= 1u << bit;
    }
    return mask;
}

TEST(set_is_sorted_and_deduplicated_for_any_input_order)
{
    for (uint32_t mask = 0; mask < MASKS; mask++) {
        assert_int_equal(mask_of(&sets[mask]), mask);
        for (uint32_t i = 0; i < IDS; i++)
            assert_int_equal(node_set_has(&sets[mask], id_of[i]), mask >> i & 1);
        assert_false(node_set_has(&sets[mask], 3));
        assert_false(node_set_has(&sets[mask], 0));
    }
}

TEST(equal_overlap_and_subset_agree_with_a_bit_mask_model)
{
    for (uint32_t a = 0; a < MASKS; a++)
        for (uint32_t b = 0; b < MASKS; b++) {
            assert_int_equal(node_set_equal(&sets[a], &sets[b]), a == b);
            assert_int_equal(node_set_overlap(&sets[a], &sets[b]), (a & b) != 0);
            assert_int_equal(node_set_is_subset(&sets[a], &sets[b]), (a & ~b) == 0);
        }
}

TEST(union_and_intersection_are_correct_and_leave_the_operand_unchanged)
{
    struct node_set set;

    node_set_init(&set);
    for (uint32_t a = 0; a < MASKS; a++)
        for (uint32_t b = 0; b < MASKS; b++) {
            node_set_copy(&set, &sets[a]);
            node_set_unite(&set, &sets[b]);
            assert_int_equal(mask_of(&set), a | b);
            node_set_copy(&set, &sets[a]);
            node_set_intersect(&set, &sets[b]);
            assert_int_equal(mask_of(&set), a & b);
            assert_int_equal(mask_of(&sets[b]), b);
        }
    node_set_fini(&set);
}

TEST(adding_an_element_twice_adds_it_once)
{
    struct node_set set;

    node_set_init(&set);
    for (int twice = 0; twice < 2; twice++)
        for (uint32_t i = 0; i < IDS; i++)
            node_set_add(&set, id_of[i]);
    assert_int_equal(mask_of(&set), MASKS - 1);
    node_set_fini(&set);
}

TEST(move_transfers_the_ids_and_empties_the_source)
{
    struct node_set from;
    struct node_set to;

    node_set_init(&from);
    node_set_init(&to);
    node_set_copy(&from, &sets[5]);
    node_set_copy(&to, &sets[2]);
    node_set_move(&to, &from);
    assert_int_equal(mask_of(&to), 5);
    assert_int_equal(from.count, 0);
    assert_null(from.ids);
    node_set_fini(&to);
    node_set_fini(&from);
}

TEST(lowest_and_highest_compare_ids_as_unsigned)
{
    assert_int_equal(node_set_lowest(&sets[0]), 0);
    assert_int_equal(node_set_highest(&sets[0]), 0);
    assert_int_equal(node_set_lowest(&sets[1u << 3 | 1u << 4]), 0x7fffffff);
    assert_true(node_set_highest(&sets[1u << 3 | 1u << 4]) == 0x80000000);
    assert_true(node_set_highest(&sets[MASKS - 1]) == UINT32_MAX);
}

TEST(set_is_formatted_as_its_ids_or_as_none)
{
    char text[64];

    node_set_text(&sets[0], text, sizeof(text));
    assert_string_equal(text, "none");
    node_set_text(&sets[7], text, sizeof(text));
    assert_string_equal(text, "1,2,7");
    node_set_text(&sets[MASKS - 1], text, sizeof(text));
    assert_string_equal(text, "1,2,7,2147483647,2147483648,4294967295");
}

/*
 * For every buffer size from sizeof("none") up, the text is terminated and has only whole IDs. It ends in
 * "..." if any IDs are missing.
 */
TEST(truncated_text_ends_in_an_ellipsis)
{
    const char *whole = "1,2,7,2147483647,2147483648,4294967295";

    for (size_t size = sizeof("none"); size <= strlen(whole) + 2; size++) {
        char *text = malloc(size); /* no spare bytes, so a sanitizer catches any overflow */

        assert_non_null(text);
        node_set_text(&sets[MASKS - 1], text, size);
        assert_true(strlen(text) < size);
        if (size > strlen(whole)) {
            assert_string_equal(text, whole);
        } else {
            size_t kept = strlen(text) - strlen("...");

            assert_string_equal(text + kept, "...");
            assert_memory_equal(text, whole, kept);
            assert_true(kept == 0 || whole[kept] == ',');
        }
        free(text);
    }
}
