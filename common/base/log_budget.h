/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Limits how many log lines one source may cause: a burst, then one more per so many milliseconds. Embedded
 * in whatever represents the source; all zero is a source that has not caused any yet.
 */
#ifndef QUORATE_COMMON_BASE_LOG_BUDGET_H
#define QUORATE_COMMON_BASE_LOG_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/rate_limit.h"

struct log_budget {
    struct rate_limit limit;
    uint64_t left_out; /* lines since the last one that was allowed */
};

/*
 * Whether a line may be written at now_ms (monotonic). If so, *left_out is how many lines have been
 * suppressed since the last one. burst > 0, refill_ms > 0.
 */
bool log_budget_take(struct log_budget *budget, uint32_t burst, uint32_t refill_ms, uint64_t now_ms,
                     uint64_t *left_out);

#endif
