/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the revocation list: which certificates it matches, and its file format. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certs/logic/revocations.h"
#include "common/base/array.h"
#include "common/base/text.h"
#include "tests/unit/support/unit.h"

/* Adds a revocation. An `identity` of 0 matches clusters of any identity. */
static void add_revocation(struct revocations *list, int64_t until_ms, const char *cluster, const char *node,
                           uint8_t identity)
{
    struct revocation one = {.until_ms = until_ms, .narrow = identity != 0};

    strcpy(one.cluster, cluster);
    strcpy(one.node, node);
    memset(one.identity.bytes, identity, sizeof(one.identity.bytes));
    assert_int_equal(revocations_add(list, &one), Q_OK);
}

static bool is_revoked(const struct revocations *list, int64_t made_ms, const char *cluster, const char *node,
                       uint8_t identity)
{
    struct revocation_subject subject = {.cluster = cluster, .made_ms = made_ms, .node = node};

    memset(subject.identity.bytes, identity, sizeof(subject.identity.bytes));
    return revocations_when(list, &subject) != 0;
}

static void assert_there_and_back(const struct revocations *list)
{
    struct revocations again;
    struct q_buf text, twice;

    q_buf_init(&text);
    q_buf_init(&twice);
    revocations_encode(list, &text);
    assert_int_equal(revocations_decode(q_buf_bytes(&text), text.size, &again), Q_OK);
    revocations_encode(&again, &twice);
    assert_int_equal(text.size, twice.size);
    assert_memory_equal(q_buf_bytes(&text), q_buf_bytes(&twice), text.size);
    revocations_fini(&again);
    for (size_t size = 0; size < text.size; size++)
        assert_int_equal(revocations_decode(q_buf_bytes(&text), size, &again), Q_ERR_INVALID);
    q_buf_fini(&text);
    q_buf_fini(&twice);
}

TEST(revoking_a_cluster_covers_only_its_earlier_certificates)
{
    struct revocations list = {0};

    add_revocation(&list, 110, "alpha", "", 0);
    assert_true(is_revoked(&list, 1, "alpha", "n1", 0));
    assert_true(is_revoked(&list, 110, "ALPHA", "", 1));    /* the arbiter ignores case */
    assert_false(is_revoked(&list, 111, "alpha", "n1", 0)); /* issued after the revocation */
    assert_false(is_revoked(&list, 5, "beta", "n1", 0));
    assert_there_and_back(&list);
    revocations_fini(&list);
}

TEST(revocation_can_be_limited_to_one_node_or_one_cluster_identity)
{
    struct revocations list = {0};

    add_revocation(&list, 110, "alpha", "n 1", 0);
    add_revocation(&list, 120, "alpha", "", 1);
    assert_true(is_revoked(&list, 110, "alpha", "n 1", 2));
    assert_true(is_revoked(&list, 110, "alpha", "N 1", 2));
    assert_false(is_revoked(&list, 111, "alpha", "n 1", 2));
    assert_true(is_revoked(&list, 120, "alpha", "n2", 1));
    assert_false(is_revoked(&list, 120, "alpha", "n2", 2));
    assert_false(is_revoked(&list, 120, "alpha", "n2", 0));
    assert_there_and_back(&list);
    revocations_fini(&list);
}

TEST(redundant_revocations_are_dropped_from_the_list)
{
    struct revocations list = {0};

    add_revocation(&list, 110, "alpha", "n1", 0);
    add_revocation(&list, 109, "alpha", "n1", 0);
    add_revocation(&list, 110, "alpha", "n1", 1);
    assert_int_equal(list.count, 1);
    add_revocation(&list, 111, "alpha", "n1", 0);
    assert_int_equal(list.count, 1);
    add_revocation(&list, 111, "alpha", "n2", 0);
    add_revocation(&list, 112, "alpha", "", 1);
    add_revocation(&list, 7, "beta", "", 0);
    assert_int_equal(list.count, 4);
    add_revocation(&list, 111, "Alpha", "", 0); /* replaces the entries for n1 and n2 */
    assert_int_equal(list.count, 3);
    add_revocation(&list, 112, "alpha", "", 0);
    assert_int_equal(list.count, 2);
    assert_there_and_back(&list);
    revocations_fini(&list);
}

/* This must also hold in the same millisecond, and after a clock that was ahead has been corrected. */
TEST(certificate_issued_after_a_revocation_is_not_revoked)
{
    struct revocations list = {0};

    assert_int_equal(revocations_next_ms(&list, 100), 100);
    add_revocation(&list, 110, "alpha", "", 0);
    add_revocation(&list, 105, "beta", "", 0);
    for (int64_t now_s = 90; now_s < 130; now_s++) {
        assert_true(revocations_next_ms(&list, now_s) >= now_s);
        assert_false(is_revoked(&list, revocations_next_ms(&list, now_s), "alpha", "n1", 0));
    }
    assert_int_equal(revocations_next_ms(&list, 111), 111);
    revocations_fini(&list);
}

TEST(adding_to_a_full_revocation_list_fails)
{
    struct revocation one = {.until_ms = 1, .cluster = "alpha"};
    struct revocations list = {0};

    for (unsigned i = 0; i <= REVOCATIONS_MAX; i++) {
        snprintf(one.node, sizeof(one.node), "n%u", i);
        assert_int_equal(revocations_add(&list, &one), i < REVOCATIONS_MAX ? Q_OK : Q_ERR_LIMIT);
    }
    assert_int_equal(list.count, REVOCATIONS_MAX);
    revocations_fini(&list);
}

TEST(malformed_revocation_list_is_rejected)
{
    static const char *const lines[] = {
        "until 05 * /alpha\n",
        "until 0 * /alpha\n",
        "until -5 * /alpha\n",
        "until  5 * /alpha\n",
        "until 5 * /\n",
        "until 5 * alpha\n",
        "until 5 * n1/a/b\n",
        "until 5 ** /alpha\n",
        "until 5 *  n1/alpha\n",
        "until 99999999999999999999 * /alpha\n",
        "until 5 00000000-0000-0000-0000-000000000000 /alpha\n",
        "until 5 01010101-0101-0101-0101-01010101010 /alpha\n",
        "since 5 * /alpha\n",
        "until 5 * n1234567890123456789012345678901234567890123456789012345678901234/alpha\n",
        "until 5 * /alpha",
        "\n"};
    struct revocations list;
    char text[256];

    assert_int_equal(revocations_decode((const uint8_t *)"", 0, &list), Q_ERR_INVALID);
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
        snprintf(text, sizeof(text), "quorate-revocations 3\n%send\n", lines[i]);
        if (revocations_decode((const uint8_t *)text, strlen(text), &list) != Q_ERR_INVALID)
            fail_msg("accepted: %s", lines[i]);
        assert_null(list.items);
    }
}

TEST(decoding_compares_no_entries_and_stops_at_the_limit)
{
    struct revocations list;
    struct q_buf text = {0};

    for (size_t count = REVOCATIONS_MAX; count <= REVOCATIONS_MAX + 1; count++) {
        q_buf_reset(&text);
        text_append(&text, "quorate-revocations 3\n");
        for (size_t i = 0; i < count; i++)
            text_append(&text, "until 5 * /alpha\n");
        text_append(&text, "end\n");
        assert_int_equal(revocations_decode(q_buf_bytes(&text), text.size, &list),
                         count == REVOCATIONS_MAX ? Q_OK : Q_ERR_LIMIT);
        assert_int_equal(list.count, count == REVOCATIONS_MAX ? count : 0);
        revocations_fini(&list);
    }
    q_buf_fini(&text);
}
