/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a restart of the arbiter, or a takeover, may cost (README.md has the rules):
 *   RESUME   the only holders of the vote return, and have to wait for a grant that had ended
 *   REWRITE  a node is dropped from the record before its grant has wholly ended
 *
 * Unlike the ledger, these checks read the arbiter's status. The ledger knows only when a grant may end at
 * the earliest, not the margins that the arbiter adds.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_RESTART_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_RESTART_H

#include "tests/sim/cluster/world.h"

/* Checks both rules. Call it after each step of the arbiter, before its actions are carried out. */
void check_restart(struct arbiter_host *host, const struct arbiter_event *event);

#endif
