/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The core as a process: opening its parts in order, closing them in reverse, and handling signals. There is
 * one instance, owned by main().
 */
#ifndef QUORATE_CORE_DAEMON_H
#define QUORATE_CORE_DAEMON_H

#include "common/daemon/pid_lock.h"
#include "common/os/loop_timer.h"
#include "core/node.h"
#include "core/settings.h"

struct core_daemon {
    const struct core_settings *settings;
    qb_loop_t *loop;
    struct loop_timer tick;
    struct pid_lock lock;
    struct node node;
    bool node_started;
};

/* Opens everything and logs any error. 0, or the exit status. core_daemon_stop is needed in any case. */
int core_daemon_start(struct core_daemon *daemon, const struct core_settings *settings);
/* Runs until the ring has been left. The exit status. */
int core_daemon_run(struct core_daemon *daemon);
void core_daemon_stop(struct core_daemon *daemon);

/* -t: reads the configuration and prints errors on standard error. The exit status. */
int core_daemon_test_configuration(const struct core_settings *settings);

#endif
