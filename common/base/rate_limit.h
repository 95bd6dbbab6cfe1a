/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A rate limiter: the generic cell rate algorithm (ITU-T I.371), which is a token bucket in one number.
 *
 * Each use adds a cost in milliseconds to a debt, which shrinks as monotonic time passes. The cost sets the
 * rate, and the debt that the caller tolerates sets the burst. All zeros means no debt.
 */
#ifndef QUORATE_COMMON_BASE_RATE_LIMIT_H
#define QUORATE_COMMON_BASE_RATE_LIMIT_H

#include <stdint.h>

struct rate_limit {
    uint64_t paid_ms; /* when all uses so far will have been paid for */
};

static inline void rate_limit_charge(struct rate_limit *limit, uint64_t cost_ms, uint64_t now_ms)
{
    limit->paid_ms = (limit->paid_ms > now_ms ? limit->paid_ms : now_ms) + cost_ms;
}

/* Returns when the debt will have shrunk to tolerated_ms. That time may be in the past. */
static inline uint64_t rate_limit_due_ms(const struct rate_limit *limit, uint64_t tolerated_ms)
{
    return limit->paid_ms > tolerated_ms ? limit->paid_ms - tolerated_ms : 0;
}

#endif
