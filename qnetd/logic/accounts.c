/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/accounts.h"

#define COST_FACTOR 20
#define DEBT_MS_TOLERATED 500
#define DEBT_MS_MAX 5000

void accounts_charge(struct accounts *accounts, uint64_t cluster_id, uint64_t worked_ms, uint64_t now_ms)
{
    struct account *account = &accounts->by_id[cluster_id % ACCOUNTS_SIZE];

    if (cluster_id == 0 || worked_ms == 0)
        return;
    if (account->cluster_id != cluster_id)
        *account = (struct account){.cluster_id = cluster_id};
    rate_limit_charge(&account->limit, COST_FACTOR * worked_ms, now_ms);
    if (account->limit.paid_ms > now_ms + DEBT_MS_MAX)
        account->limit.paid_ms = now_ms + DEBT_MS_MAX;
}

bool accounts_is_costly(const struct accounts *accounts, uint64_t cluster_id, uint64_t now_ms)
{
    const struct account *account = &accounts->by_id[cluster_id % ACCOUNTS_SIZE];

    return account->cluster_id == cluster_id &&
           now_ms < rate_limit_due_ms(&account->limit, DEBT_MS_TOLERATED);
}
