/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the command line of corosync-core: upstream's options, their long names, and paths that must still
 * work after a change of directory.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/well_known.h"
#include "core/settings.h"
#include "tests/unit/support/unit.h"

static struct core_settings settings;

/* Parses a command line whose arguments are separated by blanks. */
static enum q_err parse(const char *line)
{
    static char copy[512];
    char *argv[16] = {(char *)"corosync-core"};
    int argc = 1;
    char *rest = copy, *word;

    snprintf(copy, sizeof(copy), "%s", line);
    while ((word = strsep(&rest, " ")) != NULL) {
        if (*word != '\0')
            argv[argc++] = word;
    }
    return core_settings_parse(&settings, argc, argv);
}

TEST(empty_command_line_gives_the_default_settings)
{
    assert_int_equal(parse(""), Q_OK);
    assert_int_equal(settings.command, CORE_RUN);
    assert_false(settings.foreground);
    assert_string_equal(settings.config_file, COROSYNC_CONF);
    assert_string_equal(settings.lock_file, Q_RUNDIR "/corosync.pid");
}

TEST(upstream_options_are_accepted_in_short_and_long_form)
{
    assert_int_equal(parse("-f -c /a/b.conf -l /c/d.pid"), Q_OK);
    assert_true(settings.foreground);
    assert_string_equal(settings.config_file, "/a/b.conf");
    assert_string_equal(settings.lock_file, "/c/d.pid");
    assert_int_equal(parse("--foreground --config-file=/a/b.conf --lock-file /c/d.pid"), Q_OK);
    assert_true(settings.foreground);
    assert_string_equal(settings.config_file, "/a/b.conf");
    assert_string_equal(settings.lock_file, "/c/d.pid");
    assert_int_equal(parse("-t"), Q_OK);
    assert_int_equal(settings.command, CORE_TEST);
    assert_int_equal(parse("-f --test -c /x"), Q_OK);
    assert_int_equal(settings.command, CORE_TEST);
    assert_string_equal(settings.config_file, "/x");
    assert_int_equal(parse("-v"), Q_OK);
    assert_int_equal(settings.command, CORE_SHOW_VERSION);
    assert_int_equal(parse("--help"), Q_OK);
    assert_int_equal(settings.command, CORE_SHOW_HELP);
}

TEST(positional_arguments_are_ignored)
{
    assert_int_equal(parse("-t extra words"), Q_OK);
    assert_int_equal(settings.command, CORE_TEST);
}

TEST(options_that_upstream_rejects_are_rejected)
{
    static const char *const lines[] = {"-p", "-r", "-P x", "-c", "--nothing"};

    for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
        assert_int_equal(parse(lines[i]), Q_ERR_INVALID);
}

TEST(relative_paths_are_made_absolute)
{
    char *directory = getcwd(NULL, 0), expected[4096];

    assert_non_null(directory);
    assert_int_equal(parse("-c some/file.conf -l file.pid"), Q_OK);
    snprintf(expected, sizeof(expected), "%s/some/file.conf", directory);
    assert_string_equal(settings.config_file, expected);
    snprintf(expected, sizeof(expected), "%s/file.pid", directory);
    assert_string_equal(settings.lock_file, expected);
    free(directory);
}
