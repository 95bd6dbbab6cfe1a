/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the checks of an enrolling node: it must be the invited node, and must belong to the cluster that
 * already uses the cluster name.
 */
#include <string.h>

#include "certs/logic/enrollee.h"
#include "common/base/array.h"
#include "tests/unit/support/unit.h"

TEST(invited_name_must_match_the_enrolling_node_unambiguously)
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

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct enrollee enrollee = {0};

        strcpy(enrollee.names, cases[i].own);
        strcpy(enrollee.other_names, cases[i].others);
        strcpy(enrollee.host_name, cases[i].host);
        if (enrollee_is_node(&enrollee, cases[i].invited) != cases[i].fits)
            fail_msg("%s, invited as %s", cases[i].own, cases[i].invited);
    }
}

enum { CONNECTED = 1, SERVED = 2, VOUCHED = 4, ANOTHER = 8, UPSTREAM = 16, KEYLESS = 32, TOGETHER = 64 };

/*
 * Checks an enrolment at an arbiter that knows n1 from address "one", with ring addresses a and b and key k.
 */
static enum enrollee_verdict judge(const char *node, const char *from, const char *addresses, const char *key,
                                   int flags)
{
    struct enrollee_ring ring = {"a/b/", "k"};
    const struct enrolment_record known = {"n1", "one", &ring, {{1}}, 1};
    const struct name_users holders = {.records = &known,
                                       .record_count = flags & UPSTREAM ? 0 : 1,
                                       .has_certificates = flags & UPSTREAM || !(flags & ANOTHER),
                                       .is_connected = flags & CONNECTED,
                                       .served = {{flags & UPSTREAM ? 0 : 1}},
                                       .seen_at = "one/"};
    struct enrollee enrollee = {.has_device = flags & SERVED, .is_served = flags & SERVED};
    struct enrolment_record wanted = {
        node, "", &enrollee.ring, {{flags & ANOTHER ? 2 : 1}}, flags & TOGETHER ? 1 : 2};
    struct cluster_identity identity;

    strcpy(ring.key, flags & KEYLESS ? "" : "k");
    strcpy(wanted.from, from);
    strcpy(enrollee.ring.addresses, addresses);
    strcpy(enrollee.ring.key, key);
    return enrollee_check(&enrollee, &wanted, flags & VOUCHED, &holders, &identity);
}

TEST(node_of_the_already_enrolled_cluster_is_accepted)
{
    assert_int_equal(judge("n3", "new", "a/b/c/", "k", 0), ENROLLEE_FITS);
    assert_int_equal(judge("n3", "new", "a/b/c/", "", KEYLESS), ENROLLEE_FITS);
    assert_int_equal(judge("n1", "new", "c/b/", "k", CONNECTED), ENROLLEE_FITS);
    assert_int_equal(judge("n1", "one", "a/b/", "replaced", 0), ENROLLEE_FITS);
    assert_int_equal(judge("n3", "new", "x/y/", "replaced", CONNECTED | SERVED), ENROLLEE_FITS);
    assert_int_equal(judge("n1", "new", "x/y/", "k", VOUCHED), ENROLLEE_FITS);
    assert_int_equal(judge("n2", "two", "", "", CONNECTED | TOGETHER), ENROLLEE_FITS);
    assert_int_equal(judge("n1", "one", "a/b/", "k", UPSTREAM), ENROLLEE_FITS);
    assert_int_equal(judge("n3", "new", "one/new/", "k", UPSTREAM), ENROLLEE_FITS);
}

TEST(node_of_a_second_cluster_with_the_same_name_is_rejected)
{
    assert_int_equal(judge("n2", "new", "x/y/", "k", TOGETHER), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n2", "new", "a/b/", "other", 0), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n1", "new", "a/b/", "", KEYLESS), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("m1", "new", "", "", 0), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n1", "new", "x/y/", "k", UPSTREAM | ANOTHER), ENROLLEE_NAME_TAKEN);
    /* The second cluster connects from the same address, as if both were behind one router. */
    assert_int_equal(judge("n1", "one", "x/y/", "other", 0), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n1", "one", "a/b/", "other", CONNECTED), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n1", "one", "x/y/", "k", UPSTREAM | CONNECTED), ENROLLEE_NAME_TAKEN);
}

TEST(new_cluster_identity_is_accepted_only_if_it_replaces_a_disconnected_cluster)
{
    assert_int_equal(judge("n1", "new", "x/y/", "other", ANOTHER), ENROLLEE_FITS);
    assert_int_equal(judge("n1", "new", "x/y/", "other", ANOTHER | CONNECTED), ENROLLEE_NAME_TAKEN);
    assert_int_equal(judge("n2", "two", "a/b/", "k", ANOTHER), ENROLLEE_OTHER_IDENTITY);
    assert_int_equal(judge("n2", "two", "a/b/", "k", ANOTHER | VOUCHED), ENROLLEE_OTHER_IDENTITY);
}
