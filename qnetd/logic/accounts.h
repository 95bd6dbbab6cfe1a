/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The processor time that each cluster has used lately. A cluster is costly while it uses more than a
 * twentieth of a processor, after a burst of 25 ms, and for at most 4.5 s after it has stopped. All zero: no
 * cluster has used any. Times are monotonic; a cluster is known by cluster_name_hash, and 0 stands for
 * strangers, who have no account.
 */
#ifndef QUORATE_QNETD_LOGIC_ACCOUNTS_H
#define QUORATE_QNETD_LOGIC_ACCOUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/rate_limit.h"

#define ACCOUNTS_SIZE 1024

struct accounts {
    struct account {
        uint64_t name_hash;
        struct rate_limit limit;
    } by_hash[ACCOUNTS_SIZE]; /* if clusters share a place, the last one charged has it */
};

void accounts_charge(struct accounts *accounts, uint64_t name_hash, uint64_t worked_ms, uint64_t now_ms);
bool accounts_is_costly(const struct accounts *accounts, uint64_t name_hash, uint64_t now_ms);

#endif
