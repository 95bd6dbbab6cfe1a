/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/array.h"
#include "common/base/env_file.h"
#include "tests/unit/support/unit.h"

TEST(environment_file_is_parsed_as_systemd_does)
{
    static const char *const rows[][2] = {
        {"", "unset"},          {"#A=1\nAB=2\nBA=3\nA", "unset"}, {"A=1\nA=\n", ""},
        {"A=1\n  A = 2", "2"},  {"A=\"-x 'y'\"\n", "-x 'y'"},     {"A='1\n2'\n", "1 2"},
        {"A=1 \\\n2\n", "1 2"}, {"A=1 # don't\nA=2\n", "2"},      {"A=\"123456789", "1234567"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        char value[8] = "unset";

        env_file_get(rows[i][0], "A", value, sizeof(value));
        assert_string_equal(value, rows[i][1]);
    }
}
