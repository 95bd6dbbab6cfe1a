/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how the device supervises real voter processes, while the core is absent or hangs. */
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "qdevice/voter/watch.h"
#include "tests/unit/support/unit.h"

#define NS_PER_MS UINT64_C(1000000)
#define DEADLINE_MS 20000
#define LOOK_MS 5

static struct voter_watch watch;
static qb_loop_t *loop;
static uint64_t carried_out;
static bool core_hung;
static pid_t former; /* the voter that is to be replaced */
static bool (*wanted)(void);
static uint64_t until_ms;

static void on_carried_out(void *context, uint64_t sequence)
{
    (void)context;
    carried_out = sequence;
}

static void on_core_hung(void *context, bool hung)
{
    (void)context;
    core_hung = hung;
}

static void on_failed(void *context)
{
    (void)context;
    fail_msg("no voter can be started");
}

static void look(void *data)
{
    qb_loop_timer_handle handle;

    (void)data;
    if (wanted() || clock_monotonic_ms() >= until_ms) {
        qb_loop_stop(loop);
        return;
    }
    qb_loop_timer_add(loop, QB_LOOP_LOW, LOOK_MS * NS_PER_MS, NULL, look, &handle);
}

static void run_until(bool (*condition)(void))
{
    wanted = condition;
    until_ms = clock_monotonic_ms() + DEADLINE_MS;
    look(NULL);
    if (!condition())
        qb_loop_run(loop);
    assert_true(condition());
}

static bool has_answered(void)
{
    return watch.supervisor.report.number == watch.supervisor.command.number &&
           watch.supervisor.owes_since_ms == 0;
}

static bool is_another_that_answers(void)
{
    return watch.voter.pid != former && has_answered();
}

/* Waits for the process, unless it has been reaped already, and returns whether it is gone. */
static bool has_ended(pid_t pid)
{
    waitpid(pid, NULL, 0);
    return kill(pid, 0) != 0;
}

static void tell(uint64_t sequence, enum agent_cast cast)
{
    struct voting_command command = {.sequence = sequence,
                                     .cast = cast,
                                     .poll = true,
                                     .ring_id = {1, 4},
                                     .until_ms = AGENT_NEVER,
                                     .poll_ms = 3600000};

    voter_watch_tell(&watch, &command);
}

static void on_report(void *context)
{
    (void)context;
}

static int setup(void **state)
{
    static const struct voter_watch_handlers handlers = {.on_carried_out = on_carried_out,
                                                         .on_core_hung = on_core_hung,
                                                         .on_report = on_report,
                                                         .on_failed = on_failed};

    (void)state;
    carried_out = 0;
    core_hung = false;
    if (voter_watch_start(&watch, "Test", "/nonexistent/lock") != Q_OK)
        return -1;
    loop = qb_loop_create();
    assert_int_equal(voter_watch_attach(&watch, loop, &handlers, NULL), Q_OK);
    return loop != NULL ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    voter_watch_stop(&watch, DEADLINE_MS);
    qb_loop_destroy(loop);
    return 0;
}

FIXTURE(setup, teardown);

TEST(completed_command_is_reported_to_the_caller)
{
    tell(3, AGENT_CAST_NOTHING);
    run_until(has_answered);
    assert_int_equal(carried_out, 3);
}

TEST(vote_not_accepted_by_votequorum_is_not_reported_as_cast)
{
    tell(3, AGENT_CAST_NO);
    run_until(has_answered);
    assert_int_equal(watch.supervisor.report.cast, AGENT_CAST_NO);
    assert_int_equal(watch.supervisor.report.accepted, AGENT_CAST_NOTHING);
    assert_int_equal(carried_out, 0);
}

TEST(voter_that_dies_is_replaced)
{
    tell(3, AGENT_CAST_YES);
    run_until(has_answered);
    former = watch.voter.pid;
    kill(former, SIGKILL);
    run_until(is_another_that_answers);
    assert_int_equal(watch.supervisor.report.cast, AGENT_CAST_YES);
    assert_true(has_ended(former));
}

TEST(shutdown_kills_a_voter_frozen_by_sigstop)
{
    pid_t pid = watch.voter.pid;

    kill(pid, SIGSTOP);
    voter_watch_stop(&watch, 50);
    assert_true(has_ended(pid));
    qb_loop_destroy(loop);
    assert_int_equal(setup(state), 0);
}

/*
 * A socket that poses as a hung corosync: it listens, but never answers. It is in a separate network
 * namespace, where no other test finds it.
 */
static int hung_core = -1;

static int setup_beside_hung_core(void **state)
{
    static const struct sockaddr_un votequorum = {.sun_family = AF_UNIX, .sun_path = "\0votequorum"};

    if (unshare(CLONE_NEWNET) != 0)
        return setup(state);
    hung_core = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(hung_core, (const struct sockaddr *)&votequorum, sizeof(votequorum)), 0);
    /* Each voter connects twice, and none of them may be refused. */
    assert_int_equal(listen(hung_core, SOMAXCONN), 0);
    return setup(state);
}

static bool is_hung(void)
{
    return core_hung;
}

static bool is_not_hung(void)
{
    return !core_hung;
}

TEST_WITH(corosync_counts_as_hung_if_it_blocks_every_voter, setup_beside_hung_core, teardown)
{
    if (hung_core < 0)
        skip(); /* needs root */
    tell(3, AGENT_CAST_NO);
    run_until(is_hung);
    close(hung_core);
    tell(4, AGENT_CAST_NOTHING); /* as the agent does when the core has ended */
    run_until(is_not_hung);
}

static pid_t orphan;

static bool orphan_has_ended(void)
{
    return waitpid(orphan, NULL, WNOHANG) != 0;
}

/*
 * The core hangs, and then the agent and the core are killed. If the replacement voter survived, it would
 * keep casting NO.
 */
TEST_WITH(orphaned_replacement_voter_exits, setup_beside_hung_core, teardown)
{
    if (hung_core < 0)
        skip(); /* needs root */
    tell(3, AGENT_CAST_NO);
    run_until(is_hung);
    orphan = watch.successor.pid;
    assert_true(orphan > 0);
    /* A successor that was refused would have reported by now, and would not be waiting for the core. */
    assert_int_equal(poll(&(struct pollfd){.fd = watch.successor.fd, .events = POLLIN}, 1, 100), 0);
    qb_loop_poll_del(loop, watch.successor.fd);
    close(watch.successor.fd);
    watch.successor = VOTER_NONE;
    close(hung_core);
    run_until(orphan_has_ended);
}

TEST(corosync_counts_as_hung_if_it_refuses_the_voter)
{
    tell(3, AGENT_CAST_YES);
    run_until(is_hung);
    tell(4, AGENT_CAST_NOTHING);
    run_until(is_not_hung);
}
