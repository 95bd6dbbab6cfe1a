/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "tests/unit/support/unit.h"

/* Returns how many lines are logged when a condition cycles through `count` texts. The log goes to stderr. */
static int lines_for_sentences(int count)
{
    FILE *log = tmpfile();
    int saved = dup(STDERR_FILENO), lines = 0;

    assert_true(log != NULL && dup2(fileno(log), STDERR_FILENO) >= 0);
    for (int i = 0; i < 1000; i++)
        condition_set(CONDITION_VOTER, LOG_WARNING, "problem %d", i % count);
    condition_clear(CONDITION_VOTER);
    condition_clear(CONDITION_VOTER);
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    close(saved);
    rewind(log);
    for (int c; (c = fgetc(log)) != EOF;)
        lines += c == '\n';
    fclose(log);
    return lines;
}

TEST(repeated_condition_does_not_flood_the_log)
{
    assert_int_equal(lines_for_sentences(1), 2);
    assert_int_equal(lines_for_sentences(2), 3);
    assert_in_range(lines_for_sentences(1000), 3, 20);
}

TEST(condition_expires_unless_it_is_set_again)
{
    condition_set(CONDITION_ETCD, LOG_WARNING, "over");
    condition_set(CONDITION_GROUP, LOG_WARNING, "old");
    condition_expire(CONDITION_ETCD, 0);
    condition_expire(CONDITION_GROUP, 0);
    condition_set(CONDITION_GROUP, LOG_CRIT, "new");
    conditions_tick();
    assert_string_equal(condition_at(0)->text, "new");
    assert_string_equal(condition_at(0)->severity, "problem");
    assert_null(condition_at(1));
}

TEST(each_code_has_a_name_that_parses_back_to_the_code)
{
    for (enum condition_code code = 0; code < CONDITION_CODE_COUNT; code++) {
        assert_non_null(condition_code_name(code));
        assert_int_equal(condition_code_parse(condition_code_name(code)), code);
    }
    assert_int_equal(condition_code_parse("from_a_newer_daemon"), CONDITION_NONE);
}
