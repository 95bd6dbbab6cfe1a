/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/daemon/real_time.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/log/log.h"

#define NICE_HIGHEST (-20)

/* The process lists of the root group in cgroup v1 (cpu controller) and v2. We simply try both. */
static const char *const root_groups[] = {"/sys/fs/cgroup/cpu/tasks", "/sys/fs/cgroup/cgroup.procs"};

/* Moves this process into the root control group. Returns 0, or errno. */
static int move_to_root_group(void)
{
    int error = 0;

    for (size_t i = 0; i < ARRAY_COUNT(root_groups); i++) {
        int fd = open(root_groups[i], O_WRONLY | O_CLOEXEC);

        error = fd >= 0 && write(fd, "0", 1) == 1 ? 0 : errno; /* "0" means this process */
        if (fd >= 0)
            close(fd);
        if (error == 0) {
            log_line(LOG_INFO, "Moved into the root control group");
            return 0;
        }
    }
    return error;
}

void real_time_move_to_root_group(void)
{
    int error = move_to_root_group();

    if (error != 0)
        log_line(LOG_WARNING, "Cannot move into the root control group: %s", strerror(error));
}

static int set_policy(int policy, int priority, bool is_inherited)
{
    struct sched_param parameters = {.sched_priority = priority};
    int flags = is_inherited ? 0 : SCHED_RESET_ON_FORK;

    return sched_setscheduler(0, policy | flags, &parameters) == 0 ? 0 : errno;
}

#ifdef Q_SANITIZED
/*
 * Returns to ordinary priority. At exit, LeakSanitizer starts a helper and spins until that is done. A helper
 * that has not inherited real-time priority cannot run meanwhile, and neither can other programs, until the
 * kernel steps in after about a second.
 */
static void leave_real_time(void)
{
    (void)set_policy(SCHED_OTHER, 0, false);
}
#endif

int real_time_set(bool is_inherited)
{
#ifdef Q_SANITIZED
    (void)atexit(leave_real_time);
#endif
    return set_policy(SCHED_RR, sched_get_priority_max(SCHED_RR), is_inherited);
}

/*
 * Falls back to the highest ordinary priority. The policy is set first, because SCHED_RESET_ON_FORK also
 * keeps children from inheriting the nice value.
 */
static int set_highest_ordinary(bool is_inherited)
{
    int error = set_policy(SCHED_OTHER, 0, is_inherited);

    if (error != 0)
        return error;
    return setpriority(PRIO_PROCESS, 0, NICE_HIGHEST) == 0 ? 0 : errno;
}

void real_time_request(const struct real_time_params *params)
{
    int error = real_time_set(params->is_inherited);
    int priority = sched_get_priority_max(SCHED_RR);
    int ordinary_error;

    if (error != 0 && params->may_change_group && move_to_root_group() == 0)
        error = real_time_set(params->is_inherited);
    if (error == 0)
        return;
    ordinary_error = set_highest_ordinary(params->is_inherited);
    if (ordinary_error == 0)
        log_line(LOG_WARNING,
                 "Real-time priority %d (SCHED_RR) was denied: %s. Running at the highest ordinary priority "
                 "instead; %s",
                 priority, strerror(error), params->consequence);
    else
        log_line(LOG_WARNING,
                 "Real-time priority %d (SCHED_RR) was denied: %s, and so was the highest ordinary priority: "
                 "%s. Running at ordinary priority; %s",
                 priority, strerror(error), strerror(ordinary_error), params->consequence);
}
