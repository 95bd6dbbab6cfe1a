/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/printable.h"
#include "tests/unit/support/unit.h"

static const char *shown(const void *bytes, size_t size)
{
    static char text[64];

    assert_true(printable_text(bytes, size, text, sizeof(text)));
    return text;
}

TEST(printable_utf8_is_left_unchanged)
{
    assert_string_equal(shown("my cluster_1", 12), "my cluster_1");
    assert_string_equal(shown("", 0), "");
    assert_string_equal(shown("K\303\266ln \342\202\254 \360\237\230\200", 14),
                        "K\303\266ln \342\202\254 \360\237\230\200");
}

TEST(control_characters_and_backslashes_are_escaped)
{
    assert_string_equal(shown("a\nb\0c\x7f\x1b[2J", 10), "a\\x0ab\\x00c\\x7f\\x1b[2J");
    assert_string_equal(shown("a\\x", 3), "a\\\\x");
    assert_string_equal(shown("\302\205", 2), "\\xc2\\x85"); /* a C1 control */
}

TEST(undoubling_restores_backslashes_but_no_control_character)
{
    char text[32];

    printable_text("\\\\a\\x41\n\\", 9, text, sizeof(text));
    assert_string_equal(printable_undouble(text), "\\\\a\\x41\\x0a\\");
}

TEST(invalid_utf8_is_escaped)
{
    assert_string_equal(shown("\377\200", 2), "\\xff\\x80");
    assert_string_equal(shown("\303", 1), "\\xc3");
    assert_string_equal(shown("\300\257", 2), "\\xc0\\xaf");                   /* an overlong encoding */
    assert_string_equal(shown("\340\237\277", 3), "\\xe0\\x9f\\xbf");          /* an overlong encoding */
    assert_string_equal(shown("\355\240\200", 3), "\\xed\\xa0\\x80");          /* a surrogate */
    assert_string_equal(shown("\364\220\200\200", 4), "\\xf4\\x90\\x80\\x80"); /* above U+10FFFF */
    assert_string_equal(shown("\360\217\277\277", 4), "\\xf0\\x8f\\xbf\\xbf");
}

TEST(truncated_text_ends_in_an_ellipsis)
{
    char text[8];

    assert_false(printable_text("abcdefgh", 8, text, sizeof(text)));
    assert_string_equal(text, "abcd...");
    assert_true(printable_text("abcdefg", 7, text, sizeof(text)));
    assert_string_equal(text, "abcdefg");
    assert_false(printable_text("ab\n\n", 4, text, sizeof(text)));
    assert_string_equal(text, "ab...");
    assert_false(printable_text("abc", 3, text, 3));
    assert_string_equal(text, "..");
    assert_false(printable_text("abc", 3, text, 1));
    assert_string_equal(text, "");
}

TEST(text_with_control_characters_or_invalid_utf8_is_not_plain)
{
    assert_true(printable_is_plain("a\\b", 3));
    assert_true(printable_is_plain("", 0));
    assert_false(printable_is_plain("a\tb", 3));
    assert_false(printable_is_plain("a\200", 2));
}

TEST(terminal_control_characters_are_replaced_by_question_marks)
{
    char text[] = "a\033]0;x\007\tb\302\233c\233d\303\274\\\n", line[sizeof(text)];

    memcpy(line, text, sizeof(text));
    printable_disarm(text, sizeof(text) - 1, true);
    assert_string_equal(text, "a?]0;x?\tb??c?d\303\274\\\n");
    printable_disarm(line, sizeof(line) - 1, false);
    assert_string_equal(line, "a?]0;x??b??c?d\303\274\\?");
}
