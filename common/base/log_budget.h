/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A rate limit for the log lines from one source: a burst, and then one line per interval. Embed it in
 * whatever represents the source. All zeros is a valid initial state.
 */
#ifndef QUORATE_COMMON_BASE_LOG_BUDGET_H
#define QUORATE_COMMON_BASE_LOG_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/rate_limit.h"

struct log_budget {
    struct rate_limit limit;
    uint64_t left_out; /* lines suppressed since the last one that was written */
};

/*
 * Returns whether a line may be written at the monotonic time now_ms. If so, it sets *left_out to the number
 * of lines suppressed since the last written line. `burst` and refill_ms must be above 0.
 */
bool log_budget_take(struct log_budget *budget, uint32_t burst, uint32_t refill_ms, uint64_t now_ms,
                     uint64_t *left_out);

#endif
