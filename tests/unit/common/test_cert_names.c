/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests which names in a certificate match a cluster name. */
#include <string.h>

#include "common/base/array.h"
#include "common/base/cert_names.h"
#include "tests/unit/support/unit.h"

static enum cert_names_match match(const char *cluster)
{
    static const char *const names[] = {"Alpha", "beta.example", "*.gamma", "ALPHA"};

    return cert_names_match(names, ARRAY_COUNT(names), cluster, strlen(cluster));
}

TEST(exact_match_is_distinguished_from_case_insensitive_match)
{
    assert_int_equal(match("Alpha"), CERT_NAMES_EXACT);
    assert_int_equal(match("alpha"), CERT_NAMES_SAME);
    assert_int_equal(match("BETA.example"), CERT_NAMES_SAME);
}

TEST(only_the_first_certificate_name_can_match_exactly)
{
    assert_int_equal(match("ALPHA"), CERT_NAMES_SAME);
    assert_int_equal(match("beta.example"), CERT_NAMES_SAME);
}

TEST(partial_names_do_not_match)
{
    assert_int_equal(match(""), CERT_NAMES_OTHER);
    assert_int_equal(match("Alph"), CERT_NAMES_OTHER);
    assert_int_equal(match("Alpha "), CERT_NAMES_OTHER);
    assert_int_equal(match("beta"), CERT_NAMES_OTHER);
    assert_int_equal(match("a.gamma"), CERT_NAMES_OTHER);
    assert_int_equal(cert_names_match(NULL, 0, "Alpha", 5), CERT_NAMES_OTHER);
    assert_int_equal(cert_names_match((const char *const[]){"Alpha"}, 1, "Alpha\0", 6), CERT_NAMES_OTHER);
}
