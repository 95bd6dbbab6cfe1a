/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the probe's answers into the lines of the service log (common/os/event_log.h). Does no I/O.
 *
 * Each line starts with the time in milliseconds since 1970 and a blank. Tabs separate the other fields.
 *
 *   TIME begin                  the states are known from now on; since the previous line they were not
 *   TIME all                    all states are repeated, so that each of the log's files has them
 *   TIME end                    this node has lost quorum or its probe, or the writer was stopped
 *   TIME alive                  nothing has changed; after a crash, this says when the host last ran
 *   TIME idle                   the same, while the states are not known
 *   TIME STATE SERVICE NODE ID  STATE is one of service_state_names. NODE is where the service runs, or
 *                               SERVICES_LOG_SOME_NODES, or "". ID is corosync's for that node, if known
 *   TIME unplaced SERVICE NODE  the service is down, and service_has_no_place()
 *   TIME unlisted SERVICE NODE  likewise, but it is pending. Pacemaker may merely be probing it again
 *   TIME found SERVICE NODE ID  the service is running, and the manager has not started it, but found it so
 *   TIME failed SERVICE NODE WHEN INTERVAL   the manager noticed a failure at WHEN, in seconds since 1970.
 *                               INTERVAL is that of the service's monitor, in seconds
 *   TIME fenced NODE            the manager was waiting for the node to be fenced, and now takes it to be off
 *   TIME unfenced NODE          fencing has failed
 *
 * The manager itself is logged as a service too, because it is an outage if it runs on no node. Lines may
 * repeat what earlier ones have said. Silenced services are logged too.
 */
#ifndef QUORATE_COMMON_PROBE_SERVICE_LOG_H
#define QUORATE_COMMON_PROBE_SERVICE_LOG_H

#include <jansson.h>

#include "common/base/buf.h"
#include "common/base/services_report.h"

/* What a writer remembers between two answers. It is all zero at first, and its times are monotonic. */
struct service_log {
    /* The latest line about each service. This is NULL while the states are not known. */
    json_t *states;
    /* The time of the latest logged failure, for each service and node. */
    json_t *failures;
    /* For each node that has to be fenced, whether a failure of that has been logged. */
    json_t *unclean;
    uint64_t quorate_since_ms, updated_ms, written_ms;
    /* The bytes that were written since all states were last repeated. */
    size_t size;
};

/* Appends the log lines for a report after tracker_step(). `now_ms` is monotonic; `wall_ms` is Unix time. */
void service_log_step(struct service_log *log, const struct services_report *report, bool quorate,
                      uint64_t now_ms, int64_t wall_ms, struct q_buf *lines);

/* Forgets what has been logged, so that the next lines start with "begin". This frees all memory. */
void service_log_reset(struct service_log *log);

#endif
