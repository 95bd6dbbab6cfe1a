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

/*
 * Opens all parts of the daemon, and logs any error. Returns 0, or the exit status after a failure. Call
 * core_daemon_stop() in either case.
 */
int core_daemon_start(struct core_daemon *daemon, const struct core_settings *settings);
/* Runs the event loop until the node has left the ring. Returns the exit status. */
int core_daemon_run(struct core_daemon *daemon);
void core_daemon_stop(struct core_daemon *daemon);

/* Implements -t: reads the configuration, and prints its problems on stderr. Returns the exit status. */
int core_daemon_test_configuration(const struct core_settings *settings);

#endif
