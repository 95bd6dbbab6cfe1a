/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The startup grace period, in which an arbiter without complete records allows for grants that it does not
 * know. These functions say whether it applies, and delivery.c does the waiting.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_GRACE_H
#define QUORATE_QNETD_LOGIC_RULES_GRACE_H

#include "qnetd/logic/rules/view.h"
#include "qnetd/logic/state.h"

/* Ends this cluster's grace period if the reports show that every earlier grant is known. */
void grace_note_reports(struct cluster *cluster, const struct view_storage *storage);

/*
 * Returns whether the arbiter started without complete records, and so recently that earlier grants may still
 * be in force. Unlike grace_applies(), this ignores which nodes have reported since.
 */
bool grace_is_early(const struct arbiter *a, const struct cluster *cluster);

/* Returns whether this cluster may have unknown grants from before the arbiter's start. */
bool grace_applies(const struct arbiter *a, const struct cluster *cluster);

/* Returns whether this member may hold an unknown grant from before the arbiter's start. */
bool grace_applies_to(const struct arbiter *a, const struct cluster *cluster, const struct member *member);

/*
 * Returns when all grants from before the arbiter's start have expired, judging by the leases of the
 * connected clients. Without clients, it returns cluster->since_ms.
 */
uint64_t grace_end_ms(const struct arbiter *a, const struct cluster *cluster);

#endif
