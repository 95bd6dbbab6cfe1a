/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Facts as metrics, in the text format of Prometheus 0.0.4. Pure. The names ha_cluster_corosync_* and their
 * labels are those of ClusterLabs' ha_cluster_exporter, whose dashboards find them here. What a daemon did
 * not tell is left out, and its quorate_..._up is 0.
 */
#ifndef QUORATE_QUORATE_METRICS_H
#define QUORATE_QUORATE_METRICS_H

#include "common/base/buf.h"
#include "quorate/logic/findings.h"

/* Metrics have no `colour`; it makes this a command like the others. */
void metrics_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out);

#endif
