/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/array.h"
#include "common/base/env_file.h"
#include "tests/unit/support/unit.h"

TEST(environment_file_is_parsed_as_systemd_does)
{
    static const char *const rows[][2] = {
        {"", "unset"},
        {"#A=1\nAB=2\nBA=3\nA", "unset"},
        {"A=1\nA=\n", ""},
        {"A=1\n  A = 2", "2"},
        {"A=\"-x 'y'\"\n", "-x 'y'"},
        {"A='1\n2'\n", "1 2"},
        {"A=1 \\\n2\n", "1 2"},
        {"A=1 # don't\nA=2\n", "2"},
        {"A=\"123456789", "1234567"},
        {"A=\"\\\"a b\\\"\"", "\"a b\""},
        {"A=\"a\\ b\"", "a\\ b"},
        {"A=a\\ b\\\\\nB=1", "a b\\"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        char value[8] = "unset";

        env_file_get(rows[i][0], "A", value, sizeof(value));
        assert_string_equal(value, rows[i][1]);
    }
}

TEST(an_assignment_that_systemd_skips_is_quoted)
{
    static const char *const rows[][2] = {
        {"export AB=\"-d\"\r\n", "export AB=\"-d\""},
        {"AB=1\n\r\n  declare -x AB=2", "declare -x AB=2"},
        {"\xef\xbb\xbf"
         "AB=1\n",
         "\xef\xbb\xbf"
         "AB=1"},
        {"ab = 1\n", "ab = 1"},
        {"AB=1\nexport AB\n", NULL},
        {"export AB=\"\"\n", NULL},
        {"# export AB=1\n; export AB=1\n\xef\xbb\xbf# AB=1", NULL},
        {"OLD_AB=1\nC=\"\nexport AB=1\"\nAB =1", NULL},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        char line[32];

        assert_int_equal(env_file_find_skipped(rows[i][0], "AB", line, sizeof(line)), rows[i][1] != NULL);
        if (rows[i][1] != NULL)
            assert_string_equal(line, rows[i][1]);
    }
}
