/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The helper process that runs the services probe every few seconds, at ordinary priority. Each result comes
 * as AGENT_EV_WEIGHT. While the helper is dead or silent, the weight is unknown. The helper also writes the
 * service log (common/os/event_log.h).
 */
#ifndef QUORATE_QDEVICE_PROBER_H
#define QUORATE_QDEVICE_PROBER_H

#include <sys/types.h>

#include "common/os/loop_timer.h"
#include "qdevice/logic/agent/agent.h"

/* The daemon's handle on the helper. It must be zeroed before prober_start(). */
struct prober {
    struct loop_timer timer;
    uint32_t node_id;
    bool quorate;
    pid_t pid; /* 0 if there is no helper */
    int fd;    /* the socket to the helper; -1 after it has ended */
    void (*on_event)(void *context, struct agent_event *event);
    void *context;
};

/*
 * Starts the helper. `on_event` is called from the loop, never from within this call. A failure is logged,
 * and its only effect is that the node's weight stays unknown.
 */
void prober_start(struct prober *prober, qb_loop_t *loop, uint32_t node_id,
                  void (*on_event)(void *context, struct agent_event *event), void *context);
/* Makes the probe run now, or again as soon as it has finished. Never blocks. */
void prober_hurry(const struct prober *prober);
/* Tells the helper whether this node has quorum. Without quorum, it logs the services as unknown. */
void prober_set_quorum(struct prober *prober, bool quorate);
void prober_stop(struct prober *prober);

#endif
