/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats the facts as metrics, in Prometheus's text format 0.0.4. Pure. The names and labels of
 * ha_cluster_corosync_* match ClusterLabs' ha_cluster_exporter, so that its dashboards work. If a daemon does
 * not answer, its metrics are left out and its quorate_..._up is 0.
 */
#ifndef QUORATE_QUORATE_METRICS_H
#define QUORATE_QUORATE_METRICS_H

#include "common/base/buf.h"
#include "quorate/logic/doctor/findings.h"

/* Appends the metrics. `colour` is ignored; it only gives this function the other commands' signature. */
void metrics_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out);

#endif
