/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether a node that enrols is the one that was invited, and is in the cluster that has the name. */
#include <string.h>

#include "certs/logic/claim.h"
#include "common/base/array.h"
#include "tests/unit/support/unit.h"

static void a_name_must_mean_this_node_and_no_other(void **state)
{
    static const struct {
        const char *own, *others, *host, *invited;
        bool fits;
    } cases[] = {
        {"n1/", "n2/", "n1/", "n2", false},
        {"n1/", "n2/", "n1/", "n10", false},
        {"n1/", "n2/", "", "N1.example.org", true},
        {"n1.example.org/", "n2.example.org/", "", "n1", true},
        {"db.east/", "db.west/", "db/", "db", false},
        {"db.east/", "db.west/", "db/", "db.west", false},
        {"db/", "db.west/", "db/", "db.west", false},
        {"db/", "db.west/", "db/", "db", true},
        {"n1/", "n2/", "n2/", "n2", false},
        {"10.0.0.1/", "10.0.0.2/", "castor/", "castor", true},
        {"10.0.0.1/", "10.0.0.2/", "castor/", "pollux", false},
        {"10.0.0.1/", "", "", "10.0.0", false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct claim claim = {0};

        strcpy(claim.names, cases[i].own);
        strcpy(claim.other_names, cases[i].others);
        strcpy(claim.host_name, cases[i].host);
        if (claim_is_node(&claim, cases[i].invited) != cases[i].fits)
            fail_msg("%s, invited as %s", cases[i].own, cases[i].invited);
    }
}

enum { CONNECTED = 1, SERVED = 2, VOUCHED = 4, ANOTHER = 8, UPSTREAM = 16, KEYLESS = 32, TOGETHER = 64 };

/* The arbiter knows n1 at the address "one", whose ring has the addresses a and b, and the key k. */
static enum claim_verdict judge(const char *node, const char *from, const char *addresses, const char *key,
                                int flags)
{
    struct claim_ring ring = {"a/b/", "k"};
    const struct claim_record known = {"n1", "one", &ring, {{1}}, 1};
    const struct claim_holders holders = {.records = &known,
                                          .record_count = flags & UPSTREAM ? 0 : 1,
                                          .has_certificates = flags & UPSTREAM || !(flags & ANOTHER),
                                          .is_connected = flags & CONNECTED,
                                          .served = {{flags & UPSTREAM ? 0 : 1}},
                                          .seen_at = "one/"};
    struct claim claim = {.has_device = flags & SERVED, .is_served = flags & SERVED};
    struct claim_record wanted = {
        node, "", &claim.ring, {{flags & ANOTHER ? 2 : 1}}, flags & TOGETHER ? 1 : 2};
    struct cluster_identity identity;

    strcpy(ring.key, flags & KEYLESS ? "" : "k");
    strcpy(wanted.from, from);
    strcpy(claim.ring.addresses, addresses);
    strcpy(claim.ring.key, key);
    return claim_check(&claim, &wanted, flags & VOUCHED, &holders, &identity);
}

static void the_same_cluster_is_recognised(void **state)
{
    (void)state;
    assert_int_equal(judge("n3", "new", "a/b/c/", "k", 0), CLAIM_FITS);
    assert_int_equal(judge("n3", "new", "a/b/c/", "", KEYLESS), CLAIM_FITS);
    assert_int_equal(judge("n1", "new", "c/b/", "k", CONNECTED), CLAIM_FITS);
    assert_int_equal(judge("n1", "one", "a/b/", "replaced", 0), CLAIM_FITS);
    assert_int_equal(judge("n3", "new", "x/y/", "replaced", CONNECTED | SERVED), CLAIM_FITS);
    assert_int_equal(judge("n1", "new", "x/y/", "k", VOUCHED), CLAIM_FITS);
    assert_int_equal(judge("n2", "two", "", "", CONNECTED | TOGETHER), CLAIM_FITS);
    assert_int_equal(judge("n1", "one", "a/b/", "k", UPSTREAM), CLAIM_FITS);
    assert_int_equal(judge("n3", "new", "one/new/", "k", UPSTREAM), CLAIM_FITS);
}

static void a_second_cluster_is_refused(void **state)
{
    (void)state;
    assert_int_equal(judge("n2", "new", "x/y/", "k", TOGETHER), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n2", "new", "a/b/", "other", 0), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n1", "new", "a/b/", "", KEYLESS), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("m1", "new", "", "", 0), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n1", "new", "x/y/", "k", UPSTREAM | ANOTHER), CLAIM_NAME_TAKEN);
    /* Both are behind one router. */
    assert_int_equal(judge("n1", "one", "x/y/", "other", 0), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n1", "one", "a/b/", "other", CONNECTED), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n1", "one", "x/y/", "k", UPSTREAM | CONNECTED), CLAIM_NAME_TAKEN);
}

static void another_identity_is_only_for_a_successor(void **state)
{
    (void)state;
    assert_int_equal(judge("n1", "new", "x/y/", "other", ANOTHER), CLAIM_FITS);
    assert_int_equal(judge("n1", "new", "x/y/", "other", ANOTHER | CONNECTED), CLAIM_NAME_TAKEN);
    assert_int_equal(judge("n2", "two", "a/b/", "k", ANOTHER), CLAIM_OTHER_IDENTITY);
    assert_int_equal(judge("n2", "two", "a/b/", "k", ANOTHER | VOUCHED), CLAIM_OTHER_IDENTITY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_must_mean_this_node_and_no_other),
        cmocka_unit_test(the_same_cluster_is_recognised),
        cmocka_unit_test(a_second_cluster_is_refused),
        cmocka_unit_test(another_identity_is_only_for_a_successor),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
