/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/one_line.h"
#include "tests/unit/support/unit.h"

#define NBSP "\302\240"
#define COPY(text) ((char[]){text})

TEST(blanks_of_any_kind_are_trimmed_only_from_the_ends)
{
    assert_string_equal(one_line_trim(COPY(ONE_LINE_BOM " \tx y" NBSP "z" NBSP "\342\200\213 \r\n")),
                        "x y" NBSP "z");
    assert_string_equal(one_line_trim(COPY(NBSP " \n")), "");
    assert_string_equal(one_line_trim(COPY("")), "");
}

TEST(letter_that_shares_a_byte_with_a_blank_is_kept)
{
    assert_string_equal(one_line_trim(COPY("\303\240 voil\303\240")), "\303\240 voil\303\240");
    assert_int_equal(one_line_odd_blank(NBSP, 1).size, 0);
    assert_int_equal(one_line_find_odd_blank("\340\202\240").size, 0); /* an overlong U+00A0 */
}

TEST(only_the_byte_order_mark_and_the_non_breaking_space_have_names)
{
    assert_string_equal(one_line_find_odd_blank("x" ONE_LINE_BOM).name, "a byte order mark (BOM, U+FEFF)");
    assert_string_equal(one_line_find_odd_blank("x" NBSP).name, "a non-breaking space (U+00A0)");
    assert_string_equal(one_line_find_odd_blank("x\342\200\213").name, "an invisible character (U+200B)");
}

TEST(password_loses_only_its_line_end_and_a_byte_order_mark)
{
    assert_string_equal(one_line_password(COPY(ONE_LINE_BOM " x" NBSP " \r\nmore\n")), " x" NBSP " ");
    assert_string_equal(one_line_password(COPY("x")), "x");
}
