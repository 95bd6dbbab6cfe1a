/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/log_budget.h"

bool log_budget_take(struct log_budget *budget, uint32_t burst, uint32_t refill_ms, uint64_t now_ms,
                     uint64_t *left_out)
{
    if (now_ms < rate_limit_due_ms(&budget->limit, (uint64_t)(burst - 1) * refill_ms)) {
        budget->left_out++;
        return false;
    }
    rate_limit_charge(&budget->limit, refill_ms, now_ms);
    *left_out = budget->left_out;
    budget->left_out = 0;
    return true;
}
