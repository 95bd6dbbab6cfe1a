/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Follows the services from one answer of the probe to the next. Does no I/O.
 *
 * A probe sees only one moment, and Pacemaker nearly always shows a service as started even if it dies after
 * each start. Pacemaker also forgets failures, after a cleanup, a restart or the failure-timeout. So whoever
 * runs the probe keeps a record of its own, and applies these rules:
 *
 * 1. A service that has failed is *unproven*, which means not yet known to work, wherever it starts next. It
 *    is *proven* once an instance has run for longer than the shortest monitor interval of its role. The
 *    failure of a replica, or of one instance of a clone, leaves only that instance unproven. If the service
 *    has hung, it must outlive the monitor's timeout as well.
 * 2. A service keeps failing if it fails again SERVICES_PENDING_S or more after its first failure, without
 *    having been proven in between. A long time in which nobody has seen the service ends such a series.
 * 3. A service is pending for as long as it does not run. The time in which an unproven instance runs does
 *    not count, so a good recovery is no outage, however long the interval.
 * 4. The time that a pending service spends waiting for a start or promotion is noted, so that the
 *    administrator can accept it. That time is *forfeited*, and can no longer be accepted, if the operation
 *    fails or exceeds its timeout.
 * 5. A service *stops often* if, within SERVICES_STOPS_WINDOW_S, it has failed SERVICES_STOPS_MANY times
 *    after it had run. Proxmox VE lists no failures, and a guest's reboot looks like a crash. So an HA guest
 *    must have restarted SERVICES_GUEST_RESTARTS_MANY times on one node. This lasts until the service has not
 *    stopped for SERVICES_STOPS_CALM_S.
 * 6. An instance that has failed stays failed until it has a new successful result. If the failure-timeout
 *    passes while Pacemaker is busy with a slow action, versions 2.1.5 and 3.0.0 show the dead instance as
 *    started again, and never recover it: the monitor keeps failing, but reports only changes.
 * 7. An unmanaged service that is no longer listed *may still run*, unless it has failed. Pacemaker has not
 *    stopped it, but loses sight of it from a restart on its node until it has probed the service again.
 */
#ifndef QUORATE_COMMON_PROBE_TRACKER_H
#define QUORATE_COMMON_PROBE_TRACKER_H

#include "common/probe/tracker_record.h"

/*
 * Updates `record` from a freshly decoded report, and corrects the report with what earlier answers have
 * shown. For the first call, `record` is empty. `answered_ms` is the monotonic time of the answer,
 * and `wall_s` the same time in seconds since 1970. Repeating a step with the same answer and times gives the
 * same report.
 */
void tracker_step(struct tracker_record *record, struct services_report *report, uint64_t answered_ms,
                  int64_t wall_s);

/* Returns whether the record has an answer from after this monotonic time. Failed probes do not count. */
bool tracker_has_later_answer(const struct tracker_record *record, uint64_t answered_ms);

#endif
