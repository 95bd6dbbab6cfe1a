/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "tests/unit/support/unit.h"

/* A log that has not been opened writes to stderr. */
static int lines_for_sentences(int count)
{
    FILE *log = tmpfile();
    int saved = dup(STDERR_FILENO), lines = 0;

    assert_true(log != NULL && dup2(fileno(log), STDERR_FILENO) >= 0);
    for (int i = 0; i < 1000; i++)
        condition_set("code", LOG_WARNING, "problem %d", i % count);
    condition_clear("code");
    condition_clear("code");
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    close(saved);
    rewind(log);
    for (int c; (c = fgetc(log)) != EOF;)
        lines += c == '\n';
    fclose(log);
    return lines;
}

TEST(only_begin_and_end_are_logged)
{
    assert_int_equal(lines_for_sentences(1), 2);
    assert_int_equal(lines_for_sentences(2), 3);
    assert_in_range(lines_for_sentences(1000), 3, 20);
}

TEST(one_expires_unless_it_is_set_again)
{
    condition_set("first", LOG_WARNING, "over");
    condition_set("second", LOG_WARNING, "old");
    condition_expire("first", 0);
    condition_expire("second", 0);
    condition_set("second", LOG_CRIT, "new");
    conditions_tick();
    assert_string_equal(condition_at(0)->text, "new");
    assert_string_equal(condition_at(0)->severity, "problem");
    assert_null(condition_at(1));
}
