/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how the arbiter hands enrolment connections to its helper program, without ever waiting for it. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "qnetd/server/enrolment.h"
#include "tests/unit/support/unit.h"

static char dir[PATH_MAX], program[sizeof(dir) + 16], word[] = "none";
static struct settings settings = {.enrol_program = program, .nss.dir = word, .nss.nickname = word};
static struct enrolment enrolment;

static int set_up(void **state)
{
    const char *parent = getenv("TMPDIR"); /* /tmp may be mounted with noexec */
    FILE *file;

    (void)state;
    snprintf(dir, sizeof(dir), "%s/test_enrolment.XXXXXX", parent != NULL ? parent : "/tmp");
    assert_non_null(mkdtemp(dir));
    snprintf(program, sizeof(program), "%s/program", dir);
    file = fopen(program, "w");
    assert_non_null(file);
    fputs("#!/bin/sh\nexec sleep 10 >/dev/null 2>&1\n", file);
    assert_int_equal(fclose(file), 0);
    return chmod(program, 0700);
}

static int tear_down(void **state)
{
    (void)state;
    unlink(program);
    return rmdir(dir);
}

GROUP_FIXTURE(set_up, tear_down);

static enum q_err pass_on(void)
{
    return enrolment_pass_on(&enrolment, STDIN_FILENO, "a peer", 1);
}

TEST(enrolment_helper_is_reused_and_never_blocks_the_arbiter)
{
    int channel;

    enrolment_init(&enrolment, &settings);
    assert_int_equal(pass_on(), Q_OK);
    channel = enrolment.channel;
    assert_int_equal(pass_on(), Q_OK);
    assert_int_equal(enrolment.channel, channel);
    /* The helper reads nothing, so its socket fills up. The arbiter must then fail instead of blocking. */
    for (unsigned i = 0; i < 10000 && pass_on() == Q_OK; i++)
        continue;
    assert_int_equal(pass_on(), Q_ERR_AGAIN);
    enrolment_end(&enrolment);
    assert_int_equal(pass_on(), Q_OK);
    enrolment_end(&enrolment);
}

TEST(crashed_enrolment_helper_is_restarted_only_after_a_delay)
{
    static char dying[] = "/bin/false";
    enum q_err err;

    settings.enrol_program = dying;
    enrolment_init(&enrolment, &settings);
    do {
        err = pass_on();
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    } while (enrolment.channel >= 0); /* until the helper's death is noticed */
    assert_int_equal(err, Q_ERR_AGAIN);
    enrolment.started_ms -= ENROLMENT_RESTART_MS;
    (void)pass_on();
    assert_true(enrolment.channel >= 0);
    enrolment_end(&enrolment);
}

TEST(missing_enrolment_helper_is_reported)
{
    static char missing[] = "/nowhere/program";

    if (getenv("Q_EMULATOR") != NULL)
        skip(); /* under qemu-user, a failed exec is not reported */
    settings.enrol_program = missing;
    enrolment_init(&enrolment, &settings);
    assert_int_equal(pass_on(), Q_ERR_IO);
    assert_int_equal(condition_at(0)->code, CONDITION_ENROLMENT);
    enrolment_end(&enrolment);
}
