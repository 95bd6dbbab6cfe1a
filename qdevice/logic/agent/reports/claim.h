/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a connecting device says about its hold on the vote, in PREINIT and INIT. These questions change
 * nothing.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_CLAIM_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_CLAIM_H

#include "qdevice/logic/agent/state.h"

/* Returns this node's present hold on the vote, which INIT reports to the arbiter. */
enum wire_claim claim_to_vote(const struct agent *a);

/* Returns whether this node is reconnecting to an etcd group, and a delay would not cost it quorum. */
bool claim_can_wait(const struct agent *a);

#endif
