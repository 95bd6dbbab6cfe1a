/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the heuristics worker with a real event loop: commands that misbehave, and the cleanup after a run.
 */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "common/os/clock.h"
#include "qdevice/heuristics/heuristics.h"
#include "tests/unit/support/unit.h"

#define NS_PER_MS UINT64_C(1000000)
#define DEADLINE_MS 20000
#define COMMANDS_MAX 2
#define MARK "897614" /* an unusual sleep time that marks our processes */

struct fixture {
    qb_loop_t *loop;
    struct heuristics *heuristics;
    struct heuristics_exec execs[COMMANDS_MAX];
    char names[COMMANDS_MAX][2];
    char lines[COMMANDS_MAX][300];
    struct heuristics_config config;
    unsigned results;
    enum agent_run run;
    uint64_t sequence;
    enum wire_heuristics result;
    uint64_t until_ms;
    bool (*condition)(struct fixture *);
    bool met;
};

/* ---- the fixture ---- */

static void on_result(void *context, enum agent_run run, uint64_t sequence, enum wire_heuristics result)
{
    struct fixture *f = context;

    f->results++;
    f->run = run;
    f->sequence = sequence;
    f->result = result;
}

static int setup(void **state)
{
    static const struct heuristics_handlers handlers = {.on_result = on_result};
    struct fixture *f = calloc(1, sizeof(*f));

    if (f == NULL || heuristics_new(false, 64, &f->heuristics) != Q_OK)
        return -1;
    f->loop = qb_loop_create();
    /* A long interval prevents retries of failed commands, which would look like leftover processes. */
    f->config = (struct heuristics_config){.mode = HEURISTICS_SYNC,
                                           .timeout_ms = 10000,
                                           .sync_timeout_ms = 10000,
                                           .interval_ms = 100 * DEADLINE_MS,
                                           .execs = f->execs};
    *state = f;
    return heuristics_attach(f->heuristics, f->loop, &handlers, f) == Q_OK ? 0 : -1;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    heuristics_free(f->heuristics);
    qb_loop_destroy(f->loop);
    free(f);
    return 0;
}

FIXTURE(setup, teardown);

static void on_tick(void *data)
{
    struct fixture *f = data;
    qb_loop_timer_handle handle;

    f->met = f->condition(f);
    if (f->met || clock_monotonic_ms() >= f->until_ms)
        qb_loop_stop(f->loop);
    else
        qb_loop_timer_add(f->loop, QB_LOOP_LOW, 10 * NS_PER_MS, f, on_tick, &handle);
}

/* Runs the loop until the condition is true. */
static bool wait_for(struct fixture *f, bool (*condition)(struct fixture *), uint64_t deadline_ms)
{
    f->condition = condition;
    f->until_ms = clock_monotonic_ms() + deadline_ms;
    on_tick(f);
    if (!f->met && clock_monotonic_ms() < f->until_ms)
        qb_loop_run(f->loop);
    return f->met;
}

static bool one_result(struct fixture *f)
{
    return f->results >= 1;
}

static bool two_results(struct fixture *f)
{
    return f->results >= 2;
}

static void command(struct fixture *f, const char *line)
{
    uint32_t i = f->config.exec_count++;

    snprintf(f->names[i], sizeof(f->names[i]), "%c", (char)('a' + i));
    snprintf(f->lines[i], sizeof(f->lines[i]), "%s", line);
    f->execs[i] = (struct heuristics_exec){f->names[i], f->lines[i]};
}

static void configure(struct fixture *f)
{
    assert_int_equal(heuristics_configure(f->heuristics, &f->config), Q_OK);
}

/* Runs the commands once; returns the result. */
static enum wire_heuristics run(struct fixture *f)
{
    f->results = 0;
    heuristics_run(f->heuristics, AGENT_RUN_CONNECT, 7);
    assert_true(wait_for(f, one_result, DEADLINE_MS));
    assert_int_equal(f->run, AGENT_RUN_CONNECT);
    assert_int_equal(f->sequence, 7);
    return f->result;
}

static enum wire_heuristics run_with_timeout(struct fixture *f, uint32_t timeout_ms)
{
    uint32_t usual_ms = f->config.timeout_ms;
    enum wire_heuristics result;

    f->config.timeout_ms = timeout_ms;
    configure(f);
    result = run(f);
    f->config.timeout_ms = usual_ms;
    configure(f);
    return result;
}

/* Few but long commands, because some machines take a long time to start a process. */
#define LONG_COMMANDS 8
#define LONG_COMMAND_SIZE 60000

TEST(command_list_larger_than_the_socket_buffer_is_run_completely)
{
    static struct heuristics_exec execs[LONG_COMMANDS];
    static char names[LONG_COMMANDS][8];
    static char line[LONG_COMMAND_SIZE] = "/bin/true ";
    struct fixture *f = *state;

    memset(line + strlen(line), 'x', sizeof(line) - 1 - strlen(line));
    for (uint32_t i = 0; i < LONG_COMMANDS; i++) {
        snprintf(names[i], sizeof(names[i]), "c%u", i);
        execs[i] = (struct heuristics_exec){names[i], line};
    }
    f->config.execs = execs;
    f->config.exec_count = LONG_COMMANDS;
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
    execs[LONG_COMMANDS - 1].command = (char *)"/bin/false";
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_FAIL);
}

/* ---- processes ---- */

/* Calls `visit` for every process, with its parent and command line; returns the sum of the results. */
static int each_process(int (*visit)(pid_t pid, pid_t parent, const char *name, const char *arguments))
{
    DIR *directory = opendir("/proc");
    struct dirent *entry;
    int sum = 0;

    assert_non_null(directory);
    while ((entry = readdir(directory)) != NULL) {
        char path[300], line[512] = "", arguments[4096] = "";
        pid_t pid = (pid_t)atoi(entry->d_name);
        char *name, *rest;
        size_t size;
        FILE *file;

        if (pid <= 0)
            continue;
        snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
        file = fopen(path, "r");
        if (file == NULL)
            continue;
        size = fread(line, 1, sizeof(line) - 1, file);
        fclose(file);
        line[size] = '\0';
        name = strchr(line, '(');
        rest = strrchr(line, ')');
        if (name == NULL || rest == NULL || rest[2] == 'Z')
            continue;
        *rest = '\0';
        snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
        file = fopen(path, "r");
        if (file != NULL) {
            size = fread(arguments, 1, sizeof(arguments) - 1, file);
            fclose(file);
            for (size_t i = 0; i < size; i++)
                arguments[i] = arguments[i] == '\0' ? ' ' : arguments[i];
        }
        sum += visit(pid, (pid_t)atoi(rest + 4), name + 1, arguments);
    }
    closedir(directory);
    return sum;
}

static char mark[32];

static int choose_mark(void **state)
{
    (void)state;
    snprintf(mark, sizeof(mark), MARK "%d", (int)getpid());
    return 0;
}

GROUP_FIXTURE(choose_mark, NULL);

static int is_marked(pid_t pid, pid_t parent, const char *name, const char *arguments)
{
    (void)pid;
    (void)parent;
    return strcmp(name, "sleep") == 0 && strstr(arguments, mark) != NULL;
}

static bool none_left(struct fixture *f)
{
    (void)f;
    return each_process(is_marked) == 0;
}

static bool some_left(struct fixture *f)
{
    return !none_left(f);
}

static int is_worker(pid_t pid, pid_t parent, const char *name, const char *arguments)
{
    (void)arguments;
    return parent == getpid() && strcmp(name, "qdevice-heur") == 0 ? (int)pid : 0;
}

static bool has_worker(struct fixture *f)
{
    (void)f;
    return each_process(is_worker) > 0;
}

/* Returns the worker's PID. It has to wait, because the worker sets its name only after it has started. */
static int worker(struct fixture *f)
{
    assert_true(wait_for(f, has_worker, DEADLINE_MS));
    return each_process(is_worker);
}

/* Adds a command, with each # replaced by a sleep time that is unique to this test run. */
static void marked_command(struct fixture *f, const char *format)
{
    char line[300];
    size_t size = 0;

    for (const char *c = format; *c != '\0'; c++)
        size += (size_t)(*c == '#' ? snprintf(line + size, sizeof(line) - size, "%s", mark)
                                   : snprintf(line + size, sizeof(line) - size, "%c", *c));
    command(f, line);
}

/* ---- tests ---- */

TEST(run_passes_when_all_commands_succeed)
{
    struct fixture *f = *state;

    command(f, "/bin/true");
    command(f, "/usr/bin/test -e /dev/null");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
}

TEST(one_failing_command_fails_the_run_and_kills_the_others)
{
    struct fixture *f = *state;

    marked_command(f, "/bin/sleep #");
    command(f, "/bin/false");
    configure(f);
    assert_int_equal(run_with_timeout(f, 10 * DEADLINE_MS), WIRE_HEURISTICS_FAIL);
    /* The run did not wait for its timeout, and the command that was still running has been killed. */
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}

TEST(run_fails_if_a_command_cannot_be_executed)
{
    struct fixture *f = *state;

    command(f, "/nonexistent/program");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_FAIL);
}

TEST(run_fails_if_a_command_dies_from_a_signal)
{
    struct fixture *f = *state;

    command(f, "/bin/sh -c \"kill -KILL $$\"");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_FAIL);
}

TEST(command_that_times_out_fails_the_run_and_is_killed)
{
    struct fixture *f = *state;
    uint64_t start_ms = clock_monotonic_ms();

    marked_command(f, "/bin/sleep #");
    configure(f);
    assert_int_equal(run_with_timeout(f, 300), WIRE_HEURISTICS_FAIL);
    assert_true(clock_monotonic_ms() - start_ms >= 300);
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}

TEST(command_that_ignores_sigterm_is_still_killed)
{
    struct fixture *f = *state;

    marked_command(f, "/bin/sh -c \"trap '' TERM; /bin/sleep #; /bin/sleep #\"");
    configure(f);
    assert_int_equal(run_with_timeout(f, 300), WIRE_HEURISTICS_FAIL);
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}

TEST(background_children_of_a_command_are_killed_after_the_run)
{
    struct fixture *f = *state;

    marked_command(f, "/bin/sh -c \"/bin/sleep # & (/bin/sleep # &) ; /bin/sleep 0.3; exit 0\"");
    configure(f);
    assert_int_equal(run_with_timeout(f, 5000), WIRE_HEURISTICS_PASS);
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}

TEST(children_that_call_setsid_are_killed_after_the_run)
{
    struct fixture *f = *state;

    marked_command(
        f, "/bin/sh -c \"setsid /bin/sleep # & setsid /bin/sh -c 'setsid /bin/sleep # & /bin/sleep #' & "
           "/bin/sleep 0.3; exit 0\"");
    configure(f);
    assert_int_equal(run_with_timeout(f, 5000), WIRE_HEURISTICS_PASS);
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}

TEST(command_with_endless_output_still_times_out)
{
    struct fixture *f = *state;

    command(f, "/usr/bin/yes heuristics");
    command(f, "/usr/bin/yes heuristics");
    configure(f);
    assert_int_equal(run_with_timeout(f, 500), WIRE_HEURISTICS_FAIL);
}

/* The test captures stderr, where warnings go until the log is opened. */
TEST(last_output_line_of_a_failed_command_is_logged)
{
    struct fixture *f = *state;
    char text[4096];
    FILE *log = tmpfile();
    int former = dup(STDERR_FILENO);
    enum wire_heuristics result;
    size_t size;

    command(f, "/bin/sh -c \"echo first; echo the disk is gone >&2; exit 3\"");
    configure(f);
    assert_non_null(log);
    dup2(fileno(log), STDERR_FILENO);
    result = run(f);
    dup2(former, STDERR_FILENO);
    close(former);
    rewind(log);
    size = fread(text, 1, sizeof(text) - 1, log);
    text[size] = '\0';
    fclose(log);
    assert_int_equal(result, WIRE_HEURISTICS_FAIL);
    assert_non_null(strstr(text, "exec_a exited with status 3: the disk is gone"));
}

TEST(new_run_cancels_the_previous_run)
{
    struct fixture *f = *state;

    marked_command(f, "/bin/sleep #");
    configure(f);
    heuristics_run(f->heuristics, AGENT_RUN_CONNECT, 6);
    f->config.exec_count = 0;
    command(f, "/bin/true");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
    assert_true(wait_for(f, none_left, DEADLINE_MS));
    assert_int_equal(f->results, 1);
}

TEST(disabling_heuristics_during_a_run_leaves_no_warning)
{
    struct fixture *f = *state;

    command(f, "/bin/sleep " MARK);
    assert_int_equal(heuristics_configure(f->heuristics, &f->config), Q_OK);
    heuristics_run(f->heuristics, AGENT_RUN_MEMBERSHIP, 1);
    f->config.mode = HEURISTICS_OFF;
    f->config.exec_count = 0;
    assert_int_equal(heuristics_configure(f->heuristics, &f->config), Q_OK);
    assert_true(wait_for(f, one_result, DEADLINE_MS));
    assert_null(condition_at(0));
}

TEST(mode_on_runs_the_commands_periodically)
{
    struct fixture *f = *state;

    f->config.mode = HEURISTICS_ON;
    f->config.interval_ms = 50;
    command(f, "/bin/true");
    configure(f);
    assert_true(wait_for(f, two_results, DEADLINE_MS));
    assert_int_equal(f->run, AGENT_RUN_REGULAR);
    assert_int_equal(f->sequence, 0);
    assert_int_equal(f->result, WIRE_HEURISTICS_PASS);
}

TEST(killed_worker_is_replaced)
{
    struct fixture *f = *state;
    int former;

    marked_command(f, "/bin/sh -c \"setsid /bin/sleep # & /bin/sleep #\"");
    configure(f);
    heuristics_run(f->heuristics, AGENT_RUN_MEMBERSHIP, 8);
    assert_true(wait_for(f, some_left, DEADLINE_MS));
    former = worker(f);
    kill(former, SIGKILL);
    assert_true(wait_for(f, one_result, DEADLINE_MS));
    assert_int_equal(f->sequence, 8);
    assert_int_equal(f->result, WIRE_HEURISTICS_FAIL);
    assert_int_not_equal(worker(f), former);
    /* The dead worker's processes are killed, and the new worker has the same commands. */
    assert_true(wait_for(f, none_left, DEADLINE_MS));
    assert_int_equal(run_with_timeout(f, 300), WIRE_HEURISTICS_FAIL);
    f->config.exec_count = 0;
    command(f, "/bin/true");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
}

TEST(stopped_worker_is_replaced)
{
    struct fixture *f = *state;
    int former;

    command(f, "/bin/true");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
    former = worker(f);
    kill(former, SIGSTOP);
    assert_int_equal(run_with_timeout(f, 300), WIRE_HEURISTICS_FAIL);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
    assert_int_not_equal(worker(f), former);
}

TEST(commands_inherit_no_extra_file_descriptors)
{
    struct fixture *f = *state;

    /* The four descriptors are 0 to 2, and the one with which ls reads the directory. */
    command(f, "/bin/sh -c \"test $(ls /proc/self/fd | wc -l) -eq 4\"");
    configure(f);
    assert_int_equal(run(f), WIRE_HEURISTICS_PASS);
}

TEST(shutdown_kills_all_running_commands)
{
    struct fixture *f = *state;

    marked_command(f, "/bin/sh -c \"setsid /bin/sleep # & /bin/sleep # & /bin/sleep #\"");
    configure(f);
    heuristics_run(f->heuristics, AGENT_RUN_MEMBERSHIP, 8);
    assert_true(wait_for(f, some_left, DEADLINE_MS));
    heuristics_free(f->heuristics);
    f->heuristics = NULL;
    assert_true(wait_for(f, none_left, DEADLINE_MS));
}
