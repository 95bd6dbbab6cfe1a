/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the voter's protocol, and its NO at a deadline or without the agent. With no corosync, all polls
 * fail.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "common/base/array.h"
#include "common/os/clock.h"
#include "qdevice/voter/voter.h"
#include "tests/unit/support/unit.h"

#define DEADLINE_MS 20000
#define NEVER_MS 3600000 /* a poll interval so long that the voter never repeats a poll */

static struct voter voter;

static int setup(void **state)
{
    (void)state;
    return voter_start(&voter, "Test", "/nonexistent/lock") == Q_OK ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    voter_stop(&voter, DEADLINE_MS);
    return 0;
}

FIXTURE(setup, teardown);

static void wait_readable(void)
{
    struct pollfd readable = {.fd = voter.fd, .events = POLLIN};

    assert_int_equal(poll(&readable, 1, DEADLINE_MS), 1);
}

static struct voting_report hear(void)
{
    struct voting_report report;

    wait_readable();
    assert_int_equal(voter_hear(&voter, &report), Q_OK);
    return report;
}

static struct voting_command command(uint64_t sequence, enum agent_cast cast)
{
    return (struct voting_command){.number = sequence,
                                   .sequence = sequence,
                                   .cast = cast,
                                   .poll = true,
                                   .ring_id = {1, 4},
                                   .until_ms = clock_monotonic_ms() + NEVER_MS,
                                   .poll_ms = NEVER_MS};
}

static void tell(struct voting_command what)
{
    assert_int_equal(voter_tell(&voter, &what), Q_OK);
}

/* Skips the reports about earlier commands. Those can queue up, because the voter retries a failed NO. */
static struct voting_report hear_about(uint64_t number)
{
    struct voting_report report = hear();

    while (report.number < number)
        report = hear();
    return report;
}

/* Casts YES, and gives it this deadline only then, so that a busy machine cannot make it expire too soon. */
static struct voting_report let_yes_expire(uint64_t until_ms)
{
    struct voting_command yes = command(2, AGENT_CAST_YES);
    struct voting_report report;

    tell(command(1, AGENT_CAST_YES));
    assert_int_equal(hear().cast, AGENT_CAST_YES);
    yes.poll = false;
    yes.until_ms = until_ms;
    tell(yes);
    report = hear();
    return report.cast == AGENT_CAST_YES ? hear() : report;
}

TEST(command_to_cast_nothing_is_confirmed_without_polling)
{
    struct voting_report report;

    tell(command(1, AGENT_CAST_NOTHING));
    report = hear();
    assert_int_equal(report.number, 1);
    assert_int_equal(report.sequence, 1);
    assert_int_equal(report.polled_wall_ms, 0);
    assert_int_equal(voter_hear(&voter, &report), Q_ERR_AGAIN);
}

/* The voter answers, but reports that the command was not carried out. */
TEST(failed_poll_is_reported_as_not_accepted)
{
    struct voting_report report;

    tell(command(5, AGENT_CAST_YES));
    report = hear();
    assert_int_equal(report.number, 5);
    assert_int_equal(report.sequence, 0);
    assert_int_equal(report.accepted, AGENT_CAST_NOTHING);
    assert_int_equal(report.cast, AGENT_CAST_YES);
    assert_int_not_equal(report.result, 1); /* 1 is CS_OK */
}

TEST(yes_vote_turns_into_no_at_its_deadline)
{
    uint64_t until_ms = clock_monotonic_ms() + 300;
    struct voting_report report = let_yes_expire(until_ms);

    assert_int_equal(report.cast, AGENT_CAST_NO);
    assert_int_equal(report.number, 2);
    assert_true(clock_monotonic_ms() >= until_ms);
}

TEST(already_expired_yes_command_casts_no)
{
    struct voting_command yes = command(1, AGENT_CAST_YES);

    yes.until_ms = clock_monotonic_ms() - 1;
    tell(yes);
    assert_int_equal(hear().cast, AGENT_CAST_NO);
}

TEST(extending_the_deadline_causes_no_extra_poll)
{
    struct voting_command yes = command(1, AGENT_CAST_YES);
    uint64_t polled_ms;
    struct voting_report report;

    yes.until_ms = clock_monotonic_ms() + DEADLINE_MS;
    tell(yes);
    polled_ms = hear().polled_wall_ms;
    yes = command(2, AGENT_CAST_YES);
    yes.poll = false;
    tell(yes);
    report = hear();
    assert_int_equal(report.number, 2);
    assert_int_equal(report.polled_wall_ms, polled_ms);
}

TEST(voter_casts_yes_again_at_once_when_an_expired_deadline_is_extended)
{
    struct voting_command yes = command(3, AGENT_CAST_YES);

    assert_int_equal(let_yes_expire(clock_monotonic_ms() + 300).cast, AGENT_CAST_NO);
    yes.poll = false;
    tell(yes);
    assert_int_equal(hear_about(3).cast, AGENT_CAST_YES);
}

TEST(vote_is_repeated_at_the_poll_interval)
{
    struct voting_command no = command(1, AGENT_CAST_NO);

    no.poll_ms = 50;
    tell(no);
    for (int i = 0; i < 4; i++)
        assert_int_equal(hear().cast, AGENT_CAST_NO);
}

TEST(latest_of_several_queued_commands_wins)
{
    for (uint64_t i = 1; i <= 20; i++)
        tell(command(i, i % 2 == 1 ? AGENT_CAST_YES : AGENT_CAST_NO));
    assert_int_equal(hear_about(20).cast, AGENT_CAST_NO);
}

TEST(voter_exits_on_the_end_command)
{
    tell((struct voting_command){.end = true});
    assert_int_equal(waitpid(voter.pid, NULL, 0), voter.pid);
    assert_int_equal(voter_tell(&voter, &(struct voting_command){.sequence = 1}), Q_ERR_CLOSED);
}

TEST(voter_exits_when_the_device_closes_its_socket)
{
    tell(command(1, AGENT_CAST_YES));
    hear();
    close(voter.fd);
    voter.fd = -1;
    /* Without corosync, the voter has no vote to withdraw, and exits. */
    assert_int_equal(waitpid(voter.pid, NULL, 0), voter.pid);
    assert_int_equal(voter_start(&voter, "Test", "/nonexistent/lock"), Q_OK);
}

TEST(death_of_the_voter_is_reported_as_a_closed_connection)
{
    struct voting_report report;

    kill(voter.pid, SIGKILL);
    wait_readable();
    assert_int_equal(voter_hear(&voter, &report), Q_ERR_CLOSED);
    assert_int_equal(voter_tell(&voter, &(struct voting_command){.sequence = 1}), Q_ERR_CLOSED);
}

TEST(voter_ignores_sigterm_sigint_and_sighup)
{
    tell(command(1, AGENT_CAST_NO));
    hear(); /* its signal handling is set up by now */
    kill(voter.pid, SIGTERM);
    kill(voter.pid, SIGINT);
    kill(voter.pid, SIGHUP);
    tell(command(2, AGENT_CAST_NO));
    assert_int_equal(hear().number, 2);
}

/* Makes close_range() fail for good, as on Linux before 5.9 or under an old seccomp profile. */
static bool disable_close_range(void)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_close_range, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {ARRAY_COUNT(filter), filter};

    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/*
 * A voter that kept the daemon's descriptors would keep its connections open after the daemon's death.
 * This case must stay the last one, because its seccomp filter cannot be removed.
 */
TEST_WITH(voter_closes_inherited_descriptors_even_without_close_range, NULL, teardown)
{
    struct pollfd other_end = {.events = POLLIN};
    int ends[2], high;

    if (!disable_close_range())
        skip();
    assert_int_equal(pipe(ends), 0);
    /* Leave one descriptor with a lower number than the voter's socket, and one with a higher number. */
    high = fcntl(ends[1], F_DUPFD, 100);
    assert_int_equal(setup(NULL), 0);
    close(ends[1]);
    close(high);
    other_end.fd = ends[0];
    assert_int_equal(poll(&other_end, 1, DEADLINE_MS), 1);
    close(ends[0]);
}
