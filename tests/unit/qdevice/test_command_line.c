/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the parser of heuristics commands. It handles quotes as a shell does, but expands nothing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "qdevice/logic/config/command_line.h"
#include "tests/unit/support/unit.h"

/* Returns the parsed arguments in brackets, as in "[ls][-l]", or "error N" if the text is invalid. */
static const char *parsed(const char *text)
{
    static char result[1024];
    struct command_line line;
    enum q_err err = command_line_parse(&line, text);

    if (err != Q_OK) {
        snprintf(result, sizeof(result), "error %d", (int)err);
        return result;
    }
    result[0] = '\0';
    for (size_t i = 0; i < line.count; i++) {
        strcat(result, "[");
        strcat(result, line.arguments[i]);
        strcat(result, "]");
    }
    assert_null(line.arguments[line.count]);
    command_line_fini(&line);
    return result;
}

TEST(command_is_split_at_blanks_and_ends_at_a_newline)
{
    assert_string_equal(parsed("  /bin/ping\t-c 1  10.0.0.1 "), "[/bin/ping][-c][1][10.0.0.1]");
    assert_string_equal(parsed("a\vb\fc\rd"), "[a][b][c][d]");
    assert_string_equal(parsed("/bin/true\n/bin/false"), "[/bin/true]");
}

TEST(quotes_and_backslashes_group_words_as_in_a_shell)
{
    assert_string_equal(parsed("sh -c \"a b\" 'c d'"), "[sh][-c][a b][c d]");
    assert_string_equal(parsed("x\"y z\"'1 2'w"), "[xy z1 2w]");
    assert_string_equal(parsed("a \"\\\"\\\\\\n\""), "[a][\"\\\\n]");
    assert_string_equal(parsed("a '\\\"'"), "[a][\\\"]");
    assert_string_equal(parsed("a\\ b c\\\"d"), "[a b][c\"d]");
}

/* Upstream's device drops an empty argument, and all arguments after it. */
TEST(empty_quoted_argument_is_preserved)
{
    assert_string_equal(parsed("a \"\" '' b"), "[a][][][b]");
}

TEST(shell_variables_and_metacharacters_are_not_expanded)
{
    assert_string_equal(parsed("a $HOME * `b` $(c) ; d | e > f"),
                        "[a][$HOME][*][`b`][$(c)][;][d][|][e][>][f]");
}

TEST(empty_command_or_unterminated_quote_is_rejected)
{
    static const char *const malformed[] = {"",    "  \t ", "\n/bin/true", "a \"b",     "a 'b",
                                            "a\\", "\"\"",  "'' a",        "a \"b\n\"", "a \\\nb"};
    char refused[32];

    snprintf(refused, sizeof(refused), "error %d", (int)Q_ERR_INVALID);
    for (size_t i = 0; i < ARRAY_COUNT(malformed); i++)
        assert_string_equal(parsed(malformed[i]), refused);
}

TEST(too_many_arguments_are_refused)
{
    char text[2 * (COMMAND_LINE_ARGUMENTS_MAX + 1) + 1];
    struct command_line line;

    for (int i = 0; i <= COMMAND_LINE_ARGUMENTS_MAX; i++)
        memcpy(text + 2 * i, "a ", 3);
    assert_int_equal(command_line_parse(&line, text), Q_ERR_LIMIT);
    text[2 * COMMAND_LINE_ARGUMENTS_MAX] = '\0';
    assert_int_equal(command_line_parse(&line, text), Q_OK);
    assert_int_equal(line.count, COMMAND_LINE_ARGUMENTS_MAX);
    command_line_fini(&line);
}

/* Parses every string of six of these characters. The sanitizers check for memory errors. */
TEST(parser_is_memory_safe_for_all_short_inputs)
{
    static const char letters[] = "a \"'\\\n";
    char text[7];

    for (int number = 0; number < 6 * 6 * 6 * 6 * 6 * 6; number++) {
        struct command_line line;
        int rest = number;

        for (int i = 0; i < 6; i++, rest /= 6)
            text[i] = letters[rest % 6];
        text[6] = '\0';
        if (command_line_parse(&line, text) == Q_OK)
            command_line_fini(&line);
    }
}
