/* SPDX-License-Identifier: BSD-3-Clause */
/* The text format of Prometheus (metrics.h) as OpenMetrics 1.0, for clients that ask for it. Pure. */
#ifndef QUORATE_QUORATE_OPENMETRICS_H
#define QUORATE_QUORATE_OPENMETRICS_H

#include "common/base/buf.h"

void openmetrics_put(const struct q_buf *metrics, struct q_buf *out);

#endif
