/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The CPG group in which devices hold elections and report the end of leases
 * (qdevice/logic/agent/rights/election.c).
 *
 * Calls to libcpg block while the core hangs, and are refused while the ring synchronises, which is when the
 * agent must cast its vote. So a helper process, qdevice-group, makes those calls. It joins the group as soon
 * as a core runs, and exits when its connection fails. A new helper is started a second later.
 */
#ifndef QUORATE_QDEVICE_CORE_GROUP_H
#define QUORATE_QDEVICE_CORE_GROUP_H

#include <sys/types.h>

#include <qb/qbloop.h>

#include "common/os/loop_timer.h"
#include "qdevice/logic/agent/agent.h"

struct group {
    qb_loop_t *loop;
    /* Receives AGENT_EV_GROUP and AGENT_EV_GROUP_MESSAGE. */
    void (*on_event)(void *context, struct agent_event *event);
    void *context;
    pid_t pid; /* the helper process, or 0 */
    int fd;
    struct loop_timer restart_timer;
};

/* Prepares the group. on_event is only ever called from the loop. Fails with Q_ERR_IO and errno. */
enum q_err group_init(struct group *group, qb_loop_t *loop,
                      void (*on_event)(void *context, struct agent_event *event), void *context);

/* Carries out AGENT_ACT_JOIN. */
void group_join(struct group *group);

/* Carries out AGENT_ACT_MULTICAST. If the message is lost, AGENT_EV_GROUP follows. */
void group_send(struct group *group, const uint8_t *bytes, size_t size);

/* Leaves the group, and stops its helper. Also allowed on a zeroed struct. */
void group_leave(struct group *group);

#endif
