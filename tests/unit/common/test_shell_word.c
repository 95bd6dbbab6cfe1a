/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/shell_word.h"
#include "common/os/capture.h"
#include "tests/unit/support/unit.h"

TEST(a_shell_reads_each_word_back_unchanged)
{
    static const char *const texts[] = {"alpha", "Lab DB", "",     "$(echo x)",  "`echo x`",
                                        "it's",  "a\"b",   "a\\b", "*",          "~",
                                        "a;b",   "#a",     "-x",   "K\303\266ln"};

    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        char script[600], expected[64];
        const char *argv[] = {"sh", "-c", script, NULL};
        struct capture run = {.argv = argv, .timeout_ms = 60000, .cancel_fd = -1};

        snprintf(script, sizeof(script), "printf '<%%s>' %s", shell_word(texts[i]).text);
        snprintf(expected, sizeof(expected), "<%s>", texts[i]);
        assert_int_equal(capture_run(&run), Q_OK);
        assert_int_equal(run.output.size, strlen(expected));
        assert_memory_equal(q_buf_bytes(&run.output), expected, strlen(expected));
        q_buf_fini(&run.output);
    }
}

TEST(only_operands_that_look_like_options_get_two_dashes)
{
    assert_string_equal(shell_word("-x").text, "'-x'");
    assert_string_equal(shell_operand("alpha").text, "alpha");
    assert_string_equal(shell_operand("-x").text, "-- '-x'");
    assert_string_equal(shell_operands("Lab DB", "n1").text, "'Lab DB' n1");
    assert_string_equal(shell_operands("alpha", "-x").text, "-- alpha '-x'");
    assert_string_equal(shell_operands("-x", "-y").text, "-- '-x' '-y'");
}

TEST(a_text_that_does_not_fit_is_replaced_as_a_whole)
{
    char text[sizeof(struct shell_word) + 1] = "";

    memset(text, 'a', sizeof(text) - 2);
    assert_string_equal(shell_word(text).text, text);
    text[sizeof(text) - 2] = 'a';
    assert_string_equal(shell_word(text).text, "NAME");
}
