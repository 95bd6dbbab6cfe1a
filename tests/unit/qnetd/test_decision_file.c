/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests that the log of decisions survives a restart, and what becomes of a damaged or full file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "qnetd/server/decision_file.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

#define NAME "Lab \"DB\" \\ K\xc3\xb6ln"

static char *dir;
static struct decision_file file;
static struct decisions decisions;

static void start(void)
{
    file = (struct decision_file){0};
    decision_file_open(&file, dir);
    decisions.earlier = &file.earlier;
}

static void stop(void)
{
    decision_file_close(&file, &decisions);
    decisions_fini(&decisions);
}

static void restart(void)
{
    stop();
    start();
}

static int set_up(void **state)
{
    (void)state;
    dir = test_dir_make();
    start();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    stop();
    test_dir_remove(dir);
    return 0;
}

FIXTURE(set_up, tear_down);

static void decide(int64_t wall_ms, const char *text)
{
    decisions_add(&decisions, wall_ms, (struct wire_bytes){(const uint8_t *)NAME, strlen(NAME)},
                  "rule=lowest_id winners=1", text);
}

TEST(entries_survive_several_restarts_unchanged_and_only_once)
{
    const struct decision *first;

    decide(1000, "first");
    decision_file_save(&file, &decisions);
    restart();
    decide(2000, "second");
    restart();
    restart();
    assert_int_equal(file.earlier.newest_seq, 2);
    assert_int_equal(decisions.newest_seq, 0);
    first = decisions_first_earlier(&decisions);
    assert_int_equal(first->wall_ms, 1000);
    assert_int_equal(first->cluster_name.size, strlen(NAME));
    assert_memory_equal(first->cluster_name.data, NAME, strlen(NAME));
    assert_string_equal(first->cause, "rule=lowest_id winners=1");
    assert_string_equal(first->text, "first");
    assert_string_equal(decisions_after(&file.earlier, first->seq)->text, "second");
}

TEST(idle_arbiter_writes_nothing)
{
    decision_file_save(&file, &decisions);
    restart();
    assert_int_equal(access(file.path, F_OK), -1);
}

TEST(line_that_a_power_failure_has_truncated_costs_only_itself)
{
    test_write_text(file.path,
                    "\n{\"time_ms\":1,\"cluster\":\"a\",\"cause\":\"\",\"text\":\"whole\",\"new\":1}\n[]"
                    "\n{\"time_ms\":2,\"cluster\":\"a\",\"cause\":\"\",\"text\":\"cut");
    decide(3, "later");
    restart();
    assert_int_equal(file.earlier.newest_seq, 2);
    assert_string_equal(decisions_after(&file.earlier, 0)->text, "whole");
    assert_string_equal(decisions_after(&file.earlier, 1)->text, "later");
}

TEST(new_entries_displace_the_oldest_of_earlier_runs)
{
    decide(1, "first");
    decide(2, "second");
    restart();
    for (int i = 1; i < DECISIONS_KEPT; i++)
        decide(3, "new");
    assert_string_equal(decisions_first_earlier(&decisions)->text, "second");
    decide(3, "new");
    assert_null(decisions_first_earlier(&decisions));
    decisions_fini(&decisions);
}

TEST(full_file_is_still_read_after_it_was_renamed)
{
    static char text[900];
    char *old_path = test_path(dir, "decisions" SAVED_LOG_OLD);

    memset(text, 'x', sizeof(text) - 1);
    decide(1, "first");
    do {
        for (int i = 0; i < 50; i++)
            decide(1, text);
        restart();
        assert_true(file.earlier.newest_seq < DECISIONS_KEPT);
    } while (access(old_path, F_OK) != 0);
    free(old_path);
    decide(2, "last");
    restart();
    assert_string_equal(decisions_after(&file.earlier, file.earlier.newest_seq - 1)->text, "last");
    assert_string_equal(decisions_first_earlier(&decisions)->text, "first");
}
