/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the services probe for the device and for quorate. The probe is the administrator's executable if
 * there is one, and otherwise quorate-services. Whatever goes wrong ends up in report->problem.
 */
#ifndef QUORATE_COMMON_PROBE_PROBE_H
#define QUORATE_COMMON_PROBE_PROBE_H

#include <stddef.h>

#include "common/base/services_report.h"
#include "common/os/event_log.h"

#define SERVICES_PROBE_CUSTOM Q_SYSCONFDIR "/quorate/services-probe"
#define SERVICES_PROBE_BUILT_IN Q_LIBEXECDIR "/quorate-services"
#define SERVICES_PROBE_TIMEOUT_MS 10000
#define SERVICES_PAUSE_MS_MIN 2000
#define SERVICES_DIRECTORY Q_RUNDIR "/quorate"
#define SERVICES_FORECAST_VARIABLE "QUORATE_FORECAST"
/* For a shutdown, this variable has the ID of the only node whose loss matters. */
#define SERVICES_FORECAST_NODE_VARIABLE "QUORATE_FORECAST_NODE_ID"
#define SERVICES_FORECAST_TIMEOUT_MS 600000

/*
 * Runs the probe. Blocks for up to `timeout_ms`, or until `cancel_fd` (-1 for none) is hung up, and then
 * kills all processes of the probe. If a timeout below SERVICES_PROBE_TIMEOUT_MS expires, a recent saved
 * answer is used instead. Returns how many milliseconds the caller should pause before the next run, to limit
 * the CPU load.
 */
uint32_t services_probe_run(uint64_t timeout_ms, int cancel_fd, struct services_report *report);

/*
 * Runs the probe and asks for a new forecast, which is slow. `question` is "failure", "doctor" or "shutdown".
 */
void services_probe_forecast(const char *question, uint64_t timeout_ms, struct services_report *report);

/*
 * Loads the latest answer that any local process has saved. Returns false if there is none, or it is stale.
 */
bool services_probe_recall(struct services_report *report);

/*
 * Writes what has changed about the services to the service log, unless another process is its writer. Call
 * it after each answer, and with `quorate` false before a clean exit. It never waits for a disk.
 */
void services_record(enum event_log_role role, const struct services_report *report, bool quorate);

/*
 * Decodes the probe's output. If the output is invalid or too large, report->problem says why, and the report
 * has no nodes or services. It keeps the weight and the facts about fencing, as far as they are valid.
 */
void services_decode(const void *text, size_t size, struct services_report *report);

#endif
