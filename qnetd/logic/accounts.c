/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/accounts.h"

#define COST_FACTOR 20
#define DEBT_MS_TOLERATED 500
#define DEBT_MS_MAX 5000

void accounts_charge(struct accounts *accounts, uint64_t name_hash, uint64_t worked_ms, uint64_t now_ms)
{
    struct account *account = &accounts->by_hash[name_hash % ACCOUNTS_SIZE];

    if (name_hash == 0 || worked_ms == 0)
        return;
    if (account->name_hash != name_hash)
        *account = (struct account){.name_hash = name_hash};
    rate_limit_charge(&account->limit, COST_FACTOR * worked_ms, now_ms);
    if (account->limit.paid_ms > now_ms + DEBT_MS_MAX)
        account->limit.paid_ms = now_ms + DEBT_MS_MAX;
}

bool accounts_is_costly(const struct accounts *accounts, uint64_t name_hash, uint64_t now_ms)
{
    const struct account *account = &accounts->by_hash[name_hash % ACCOUNTS_SIZE];

    return account->name_hash == name_hash && now_ms < rate_limit_due_ms(&account->limit, DEBT_MS_TOLERATED);
}
