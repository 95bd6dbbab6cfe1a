/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests when memory is locked, depending on limits and capabilities, in children that drop privileges. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/capability.h>

#include "core/host/scheduling.h"
#include "tests/unit/support/unit.h"

#define LIMIT ((rlim_t)1 << 30)

/* AddressSanitizer makes mlockall() do nothing. */
#if defined(__SANITIZE_ADDRESS__)
#define CAN_LOCK false
#elif defined(__has_feature)
#define CAN_LOCK (!__has_feature(address_sanitizer))
#else
#define CAN_LOCK true
#endif

enum outcome { LOCKED, UNLOCKED, IMPOSSIBLE };

/* Drops all capabilities except `kept`. */
static bool drop_all_but(unsigned kept)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {{0}};

    data[CAP_TO_INDEX(kept)].permitted = CAP_TO_MASK(kept);
    data[CAP_TO_INDEX(kept)].effective = CAP_TO_MASK(kept);
    return syscall(SYS_capset, &header, data) == 0;
}

static long locked_kib(void)
{
    FILE *file = fopen("/proc/self/status", "re");
    char line[256];
    long kib = -1;

    while (file != NULL && fgets(line, sizeof(line), file) != NULL && sscanf(line, "VmLck: %ld", &kib) != 1)
        continue;
    if (file != NULL)
        fclose(file);
    return kib;
}

/*
 * Tries to lock memory in a child that has only this capability, and a finite RLIMIT_MEMLOCK of up to 1 GiB.
 */
static enum outcome lock_with(unsigned capability)
{
    struct rlimit limit = {LIMIT, LIMIT}, present;
    int status = 0;
    pid_t pid;

    if (locked_kib() < 0)
        skip_for_lack_of("VmLck in /proc/self/status");
    pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        if (setrlimit(RLIMIT_MEMLOCK, &limit) != 0 && getrlimit(RLIMIT_MEMLOCK, &present) == 0)
            limit = (struct rlimit){present.rlim_max, present.rlim_max};
        if (setrlimit(RLIMIT_MEMLOCK, &limit) != 0 || limit.rlim_max == RLIM_INFINITY ||
            !drop_all_but(capability))
            _exit(IMPOSSIBLE);
        scheduling_lock_memory();
        _exit(locked_kib() > 0 ? LOCKED : UNLOCKED);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return (enum outcome)WEXITSTATUS(status);
}

TEST(memory_is_locked_with_only_cap_ipc_lock)
{
    enum outcome outcome;

    outcome = lock_with(CAP_IPC_LOCK);
    if (outcome == IMPOSSIBLE || !CAN_LOCK)
        skip();
    assert_int_equal(outcome, LOCKED);
}

TEST(memory_is_not_locked_under_an_rlimit_without_privileges)
{
    enum outcome outcome;

    outcome = lock_with(CAP_KILL);
    if (outcome == IMPOSSIBLE)
        skip();
    assert_int_equal(outcome, UNLOCKED);
}
