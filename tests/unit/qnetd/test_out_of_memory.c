/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests which failed allocations abort the arbiter, and which cost only a connection or an answer. The
 * program is linked with malloc(), calloc() and realloc() wrapped.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/control/json.h"
#include "common/daemon/daemon.h"
#include "qnetd/status/status.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

static struct driver driver;
static struct wire_message message;
static char child_stderr[1024];

DRIVER_FIXTURE(driver);

/* ---- failing allocations ---- */

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *old, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__wrap_realloc(void *old, size_t size);

/* Each allocation counts this down, and the allocation that reaches 0 fails. */
static volatile unsigned countdown;

static bool fails(void)
{
    return countdown > 0 && --countdown == 0;
}

void *__wrap_malloc(size_t size)
{
    return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size)
{
    return fails() ? NULL : __real_calloc(count, size);
}

void *__wrap_realloc(void *old, size_t size)
{
    return fails() ? NULL : __real_realloc(old, size);
}

/* Ends the countdown. Returns whether an allocation has failed. */
static bool end_countdown(void)
{
    bool has_failed = countdown == 0;

    countdown = 0;
    return has_failed;
}

/* ---- steps ---- */

/* Passes `message` from slot 1 to the arbiter, while the nth allocation fails. Returns whether one failed. */
static bool step_failing(unsigned nth)
{
    struct arbiter_event event = {.type = ARBITER_EV_MESSAGE,
                                  .now_ms = driver.now_ms,
                                  .conn = driver.generation[1] << 32 | 1,
                                  .u.message.message = &message};

    countdown = nth;
    arbiter_step(driver.arbiter, &event, &driver.actions);
    return end_countdown();
}

/* Lets node 1 join, and makes `message` its report of a ring with this many nodes. */
static void prepare_report(uint32_t node_count)
{
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    memset(&message, 0, sizeof(message));
    message.type = WIRE_NODE_LIST;
    message.present =
        WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE) | WIRE_HAS(WIRE_TLV_RING_ID);
    message.u.node_list.list_type = WIRE_LIST_MEMBERSHIP;
    message.u.node_list.ring_id = (struct wire_ring_id){1, 8};
    message.u.node_list.node_count = node_count;
    for (uint32_t i = 0; i < node_count; i++)
        message.u.node_list.nodes[i].node_id = i + 1;
}

/* Gives the list of actions enough room for a step, as it has in a daemon that has run for a while. */
static void reserve_actions(void)
{
    actions_add(&driver.actions);
    assert_non_null(q_buf_reserve(&driver.actions.data, 4096));
    actions_reset(&driver.actions);
}

static const struct arbiter_action *find_action(enum arbiter_action_type type)
{
    for (size_t i = 0; i < driver.actions.count; i++) {
        const struct arbiter_action *action = actions_at(&driver.actions, i);

        if (action->type == type)
            return action;
    }
    return NULL;
}

/* ---- what aborts ---- */

/* Runs a function in a child, which exits with its result. Fills child_stderr and returns the wait status. */
static int run_child(bool (*function)(unsigned), unsigned argument)
{
    FILE *log = tmpfile();
    pid_t pid;
    int status;

    assert_non_null(log);
    pid = fork();
    if (pid == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        signal(SIGABRT, SIG_DFL);
        dup2(fileno(log), STDERR_FILENO);
        _exit(function(argument));
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    rewind(log);
    child_stderr[fread(child_stderr, 1, sizeof(child_stderr) - 1, log)] = '\0';
    fclose(log);
    return status;
}

static bool has_aborted(int status)
{
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
}

TEST(each_failed_allocation_in_a_decision_aborts_before_the_step_returns)
{
    unsigned nth = 1;
    int status;

    prepare_report(2);
    while (has_aborted(status = run_child(step_failing, nth))) {
        assert_non_null(strstr(child_stderr, "Out of memory; aborting\n"));
        nth++;
    }
    /* The step has returned only because it makes fewer than `nth` allocations. */
    assert_int_equal(status, 0);
    assert_true(nth > 5);
}

static void on_stop(void *context)
{
    (void)context;
    fputs("Stopping\n", stderr);
}

static void on_exit_of_daemon(void)
{
    on_stop(NULL);
}

static void on_tick(void *context)
{
    (void)context;
    _exit(step_failing(1));
}

static int run_loop(void)
{
    atexit(on_exit_of_daemon);
    if (daemon_loop_new((struct daemon_handlers){.stop = on_stop, .tick = on_tick}) != NULL)
        daemon_loop_run();
    return EXIT_FAILURE;
}

static bool run_daemon(unsigned unused)
{
    const struct daemon_program program = {.name = "test_out_of_memory", .run = run_loop};
    const struct daemon_options options = {.command = SETTINGS_RUN, .foreground = true};

    (void)unused;
    return daemon_main(&program, &options, Q_OK, "") != EXIT_SUCCESS;
}

TEST(daemon_without_memory_logs_and_aborts_without_a_clean_shutdown)
{
    prepare_report(2);
    assert_true(has_aborted(run_child(run_daemon, 0)));
    assert_non_null(strstr(child_stderr, "crit    Out of memory; aborting."));
    assert_null(strstr(child_stderr, "Stopping"));
}

/* ---- what fails softly ---- */

TEST(node_list_over_the_limit_is_refused_before_anything_is_allocated)
{
    struct arbiter_settings settings = driver.settings;
    const struct arbiter_action *reply;

    settings.nodes_per_cluster_max = 2;
    driver_init_with(&driver, &settings, true);
    prepare_report(3);
    reserve_actions();
    assert_false(step_failing(1));
    reply = find_action(ARBITER_ACT_SEND);
    assert_non_null(reply);
    assert_true(wire_decode(actions_bytes(&driver.actions, reply->data), reply->data.size, &message));
    assert_int_equal(message.type, WIRE_SERVER_ERROR);
}

TEST(preinit_without_memory_closes_only_that_connection)
{
    driver_connect(&driver, 1);
    driver_connect(&driver, 2);
    message.type = WIRE_PREINIT;
    message.present = WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
    message.u.preinit.cluster_name = (struct wire_bytes){(const uint8_t *)"C", 1};
    reserve_actions();
    assert_true(step_failing(1));
    assert_non_null(find_action(ARBITER_ACT_CLOSE));
    assert_int_equal(arbiter_client_count(driver.arbiter), 1);
}

TEST(init_that_cannot_be_held_for_etcd_is_refused)
{
    struct arbiter_settings settings = driver.settings;

    settings.shared = true;
    driver_init_with(&driver, &settings, false);
    driver_connect(&driver, 1);
    driver_preinit(&driver, 1, "C");
    message.type = WIRE_INIT;
    message.present = WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_RING_ID) |
                      WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) |
                      WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM);
    message.u.init = (struct wire_init){.node_id = 1, .heartbeat_ms = 8000};
    reserve_actions();
    assert_true(step_failing(1));
    assert_non_null(find_action(ARBITER_ACT_SEND));
    assert_null(find_action(ARBITER_ACT_ACQUIRE));
}

TEST(roster_without_memory_omits_the_absent_node_and_adds_it_later)
{
    struct roster_arrival arrival = {{(const uint8_t *)"C", 1}, 1, "n1", "10.0.0.1:1", .is_verified = true};
    struct roster_cluster *cluster;
    struct roster roster;

    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    roster_init(&roster, NULL, false);
    cluster = roster_join(&roster, &arrival)->cluster;
    countdown = 1;
    roster_configure(&roster, driver.arbiter, cluster);
    assert_true(end_countdown());
    assert_null(cluster->nodes->next);
    roster_configure(&roster, driver.arbiter, cluster);
    assert_non_null(cluster->nodes->next);
    roster_fini(&roster);
}

TEST(json_list_without_memory_fails_instead_of_being_partial)
{
    const struct settings settings = {0};
    const struct status_source source = {.arbiter = driver.arbiter, .settings = &settings};
    struct q_buf whole = {0};
    unsigned failures = 0;
    bool has_failed = true;

    json_set_alloc_funcs(__wrap_malloc, free);
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_membership(&driver, 1, "1,2", 1, 8, WIRE_HEURISTICS_PASS);
    status_list_json(&source, (struct wire_bytes){0}, 0, UINT64_MAX, &whole);
    for (unsigned nth = 1; has_failed; nth++) {
        struct q_buf answer = {0};

        countdown = nth;
        status_list_json(&source, (struct wire_bytes){0}, 0, UINT64_MAX, &answer);
        has_failed = end_countdown();
        if (answer.failed) {
            failures++;
        } else {
            assert_int_equal(answer.size, whole.size);
            assert_memory_equal(q_buf_bytes(&answer), q_buf_bytes(&whole), whole.size);
        }
        q_buf_fini(&answer);
    }
    assert_true(failures > 100);
    q_buf_fini(&whole);
}
