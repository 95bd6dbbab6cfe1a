/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests real-time priority: what a process and its children get, and what is logged. The tests run in child
 * processes that have dropped privileges.
 */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/capability.h>

#include "common/daemon/real_time.h"
#include "core/host/scheduling.h"
#include "tests/unit/support/unit.h"

static bool limit_rights(rlim_t nice_limit)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};
    struct rlimit nice_rlimit = {nice_limit, nice_limit}, nothing = {0, 0};

    return setrlimit(RLIMIT_NICE, &nice_rlimit) == 0 && setrlimit(RLIMIT_RTPRIO, &nothing) == 0 &&
           syscall(SYS_capset, &header, none) == 0;
}

/* Runs `work` in a child and returns its exit status; `text` gets what the child wrote to stderr. */
static int in_child(void (*work)(void), char *text, size_t size)
{
    int ends[2], status = 0;
    size_t used = 0;
    ssize_t got;
    pid_t pid;

    assert_int_equal(pipe(ends), 0);
    pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        dup2(ends[1], STDERR_FILENO);
        work();
        _exit(0);
    }
    close(ends[1]);
    while ((got = read(ends[0], text + used, size - 1 - used)) > 0 || (got < 0 && errno == EINTR))
        used += got > 0 ? (size_t)got : 0;
    text[used] = '\0';
    close(ends[0]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

#define IMPOSSIBLE 77

static void start_core_without_any_right(void)
{
    struct core_system settings = {.sched_rr = true, .move_to_root_cgroup = CORE_CGROUP_NO};

    if (!limit_rights(0))
        _exit(IMPOSSIBLE);
    scheduling_apply(&settings);
}

TEST(log_reports_that_both_real_time_and_nice_priority_were_denied)
{
    char text[2048];

    if (in_child(start_core_without_any_right, text, sizeof(text)) == IMPOSSIBLE)
        skip();
    assert_non_null(strstr(text, "priority 99 (SCHED_RR) was denied"));
    assert_non_null(strstr(text, "so was the highest ordinary priority"));
    assert_null(strstr(text, "instead"));
}

static const struct real_time_params params = {.consequence = "it will be late"};

/* Runs `is_good` in a child of this process, and exits with status 2 if it returns false. */
static void check_child(bool (*is_good)(void))
{
    int status = 0;
    pid_t pid = fork();

    if (pid == 0)
        _exit(is_good() ? 0 : 1);
    if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0)
        _exit(2);
}

static bool is_ordinary(void)
{
    return sched_getscheduler(0) == SCHED_OTHER && getpriority(PRIO_PROCESS, 0) == 0;
}

static void ask_with_a_right_to_nice_values(void)
{
    if (!limit_rights(40))
        _exit(IMPOSSIBLE);
    real_time_request(&params);
    if (getpriority(PRIO_PROCESS, 0) != -20)
        _exit(1);
    check_child(is_ordinary);
}

TEST(denied_real_time_falls_back_to_the_highest_nice_priority)
{
    char text[2048];
    int status;

    status = in_child(ask_with_a_right_to_nice_values, text, sizeof(text));
    if (status == IMPOSSIBLE)
        skip();
    assert_int_equal(status, 0);
    assert_non_null(strstr(text, "Running at the highest ordinary priority instead; it will be late"));
}

static void ask_with_all_rights(void)
{
    if (real_time_set(false) != 0)
        _exit(IMPOSSIBLE);
    real_time_request(&params);
    if ((sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) != SCHED_RR)
        _exit(1);
    check_child(is_ordinary);
}

TEST(child_processes_do_not_inherit_real_time_priority)
{
    char text[2048];
    int status;

    status = in_child(ask_with_all_rights, text, sizeof(text));
    if (status == IMPOSSIBLE)
        skip();
    assert_int_equal(status, 0);
    assert_string_equal(text, "");
}

#ifdef Q_SANITIZED
static void exit_with_policy(void)
{
    _exit(sched_getscheduler(0) & ~SCHED_RESET_ON_FORK);
}

static void exit_from_real_time(void)
{
    atexit(exit_with_policy); /* registered early, as the leak check is */
    if (real_time_set(false) != 0)
        _exit(IMPOSSIBLE);
    exit(0);
}

TEST(real_time_priority_is_dropped_before_the_leak_check_at_exit)
{
    char text[2048];
    int status = in_child(exit_from_real_time, text, sizeof(text));

    if (status == IMPOSSIBLE)
        skip();
    assert_int_equal(status, SCHED_OTHER);
}
#endif
