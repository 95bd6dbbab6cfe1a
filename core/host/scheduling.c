/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/scheduling.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/capability.h>

#include "common/daemon/real_time.h"
#include "common/log/log.h"
#include "core/config/config_start.h"

static void set_nice(const char *priority)
{
    int32_t nice_value = 0;

    if (priority == NULL)
        return;
    if (strcmp(priority, "max") == 0)
        nice_value = -20;
    else if (strcmp(priority, "min") == 0)
        nice_value = 19;
    else if (!config_priority_number(priority, &nice_value))
        return;
    if (nice_value == 0)
        return;
    if (setpriority(PRIO_PROCESS, 0, nice_value) != 0)
        log_line(LOG_WARNING, "system.priority %d is not in effect: %s. Give corosync CAP_SYS_NICE",
                 (int)nice_value, strerror(errno));
}

void scheduling_apply(const struct core_system *settings)
{
    struct real_time_params params = {.is_inherited = true, /* libknet's threads need it too */
                                      .may_change_group = settings->move_to_root_cgroup == CORE_CGROUP_AUTO,
                                      .consequence = "on a busy machine tokens may come late"};

    if (settings->move_to_root_cgroup == CORE_CGROUP_YES)
        real_time_move_to_root_group();
    if (settings->sched_rr)
        real_time_request(&params);
    else
        set_nice(settings->priority);
}

/*
 * Returns whether the process has CAP_IPC_LOCK, which lifts the limit on locked memory. Without it, a process
 * that locks all its memory could not map any more once it reaches the limit.
 */
static bool may_lock_all(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {{0}};

    return syscall(SYS_capget, &header, data) == 0 &&
           (data[CAP_TO_INDEX(CAP_IPC_LOCK)].effective & CAP_TO_MASK(CAP_IPC_LOCK)) != 0;
}

void scheduling_lock_memory(void)
{
    struct rlimit unlimited = {RLIM_INFINITY, RLIM_INFINITY};

    if (setrlimit(RLIMIT_MEMLOCK, &unlimited) != 0 && !may_lock_all()) {
        log_line(LOG_WARNING,
                 "Swapping can stall this node, because RLIMIT_MEMLOCK cannot be raised: %s. Set "
                 "LimitMEMLOCK=infinity for the service",
                 strerror(errno));
        return;
    }
    /*
     * Lock later mappings page by page on first use, because thread stacks and client buffers are mostly
     * empty.
     */
    if (mlockall(MCL_CURRENT) != 0 || mlockall(MCL_FUTURE | MCL_ONFAULT) != 0)
        log_line(LOG_WARNING,
                 "Swapping can stall this node, because mlockall failed: %s. Check free memory, and that "
                 "corosync has CAP_IPC_LOCK",
                 strerror(errno));
}
