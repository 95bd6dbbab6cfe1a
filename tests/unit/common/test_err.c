/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/err.h"
#include "tests/unit/support/unit.h"

TEST(every_error_code_has_a_distinct_text)
{
    for (int a = Q_OK; a >= Q_ERR_EXPIRED; a--) {
        assert_string_not_equal(q_err_text((enum q_err)a), "unknown error");
        for (int b = Q_OK; b > a; b--)
            assert_string_not_equal(q_err_text((enum q_err)a), q_err_text((enum q_err)b));
    }
}

TEST(unknown_error_code_has_a_fallback_text)
{
    assert_string_equal(q_err_text((enum q_err) - 1000), "unknown error");
}

TEST(terminal_escapes_in_an_error_message_are_replaced)
{
    struct q_failure why;

    q_fail(&why, Q_ERR_IO, "Cannot remove %s.\n", "\033]0;\xc3\xa4\a\xc2\x9b");
    assert_string_equal(why.text, "Cannot remove ?]0;\xc3\xa4???.\n");
}
