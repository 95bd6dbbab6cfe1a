/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures for how long services have been pending. A probe sees only one moment, so whoever runs it carries
 * a record from one answer to the next: {NAME: {"node": WHERE_IT_LAST_RAN, "since_ms": PENDING_SINCE}}.
 */
#ifndef QUORATE_COMMON_PROBE_PENDING_H
#define QUORATE_COMMON_PROBE_PENDING_H

#include <jansson.h>

#include "common/base/services_report.h"

/*
 * Fills in what the record knows about the report's issues: `pending_s`, and the node on which the service
 * last ran. Returns a new record for the next answer. `record` may be NULL. `answered_ms` is the monotonic
 * time of the answer.
 */
json_t *pending_step(json_t *record, struct services_report *report, uint64_t answered_ms);

#endif
