/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the administrator's heuristics commands in a separate worker process (docs/spec/qdevice-daemon.md
 * sections 13, 14; docs/spec/defects.md, device 20).
 *
 * A command may hang, fork or print without end, and none of that may stall the daemon. So the worker runs
 * each command in its own session, with /dev/null as input and a bounded pipe as output, and kills all its
 * processes when the run is over. If the worker dies, it is restarted, and the current run counts as failed.
 */
#ifndef QUORATE_QDEVICE_HEURISTICS_HEURISTICS_H
#define QUORATE_QDEVICE_HEURISTICS_HEURISTICS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "qdevice/logic/agent/agent.h"
#include "qdevice/logic/config/device_config.h"

struct heuristics;

struct heuristics_handlers {
    /* Receives a run's result. `sequence` is the one given to heuristics_run(), or 0 for a periodic run. */
    void (*on_result)(void *context, enum agent_run run, uint64_t sequence, enum wire_heuristics result);
    /*
     * Returns whether a child of the daemon is unrelated to heuristics. After a worker has died, the daemon
     * inherits its commands, and kills every child for which this returns false. May be NULL if there are no
     * unrelated children.
     */
    bool (*is_other_child)(void *context, pid_t pid);
};

/*
 * Forks the worker, and makes the daemon the reaper of its orphans. Call before opening descriptors, starting
 * threads or using TLS. With use_path, programs are looked up in PATH.
 */
enum q_err heuristics_new(bool use_path, uint32_t processes_max, struct heuristics **out);
/* Registers with the event loop, which then calls the handlers. Fails with Q_ERR_IO, and sets errno. */
enum q_err heuristics_attach(struct heuristics *heuristics, qb_loop_t *loop,
                             const struct heuristics_handlers *handlers, void *context);
/* Copies the new commands, mode and times. If the commands have changed, a run that is under way restarts. */
enum q_err heuristics_configure(struct heuristics *heuristics, const struct heuristics_config *config);
/* Starts a run, and abandons any earlier one. */
void heuristics_run(struct heuristics *heuristics, enum agent_run run, uint64_t sequence);
/* Kills the running commands, and stops the worker. */
void heuristics_free(struct heuristics *heuristics);

#endif
