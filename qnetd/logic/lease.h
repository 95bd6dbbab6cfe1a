/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Calculates how long a vote can last after the arbiter has lost sight of its holder. The reasoning is in
 * docs/design/safety.md. For what upstream's arbiter does instead, see docs/spec/defects.md (U1, U21).
 *
 * Upstream's device has a heartbeat interval H of 0.8 x quorum.device.timeout, so that timeout is 1.25 H.
 *  - If the network goes silent, the device gives up 2 H after it sent the last echo that was answered.
 *  - If the device is stopped or killed, it may have polled up to H after its last message. Votequorum keeps
 *    that vote for another 1.25 H. The total of 2.25 H also covers the first case.
 *  - If the device is killed and the kernel closes its connection, the vote lasts 1.25 H from the last poll.
 *  - Under ffsplit and lms, the device closes TLS cleanly after it has cast NACK. Under lms with
 *    wait_for_all, it does so just before it leaves votequorum. Under 2nodelms, it may close TLS cleanly,
 *    keep its vote and come back.
 * A device of ours states its own bounds, and shuts down cleanly only after it has withdrawn its vote.
 */
#ifndef QUORATE_QNETD_LOGIC_LEASE_H
#define QUORATE_QNETD_LOGIC_LEASE_H

#include <stdint.h>

#include "qnetd/logic/cluster.h"
#include "qnetd/logic/contract.h"

/* Returns the 2.25 H above, without a margin. */
uint64_t lease_upstream_ms(uint32_t heartbeat_ms);

/*
 * Limits the lease that a device states in INIT, and returns the result. hold_ms and lease_ms together may
 * not exceed 2.25 x heartbeat_ms_max, and lease_ms is shortened first. INIT_REPLY carries the result, and the
 * device may not cast for longer. If hold_ms alone reaches the limit, lease_ms becomes 0, and the device must
 * not cast at all.
 */
struct wire_lease lease_honoured(struct wire_lease stated, const struct arbiter_settings *settings);

/* Returns the longest time for which `member` can cast an ACK after its last message, including margins. */
uint32_t lease_bound_ms(const struct member *member, const struct arbiter_settings *settings);

/* Returns how long this member's cluster takes to replace a broken ring, with a margin; 0: unknown. */
uint32_t lease_ring_change_ms(const struct member *member);

/*
 * Returns how long the vote can keep this member quorate after its lease has ended.
 *
 * Upstream's votequorum acts on a NO only when the ring has delivered it. If the ring breaks just then, the
 * next ring must form first. The result is 0 if the member is alone, or if its ring is quorate without the
 * vote.
 */
uint32_t lease_withdrawal_ms(const struct member *member, enum wire_algorithm algorithm);

/* The heartbeat interval of upstream's device at the default quorum.device.timeout of 10 s. */
#define LEASE_UPSTREAM_HEARTBEAT_DEFAULT_MS 8000

/*
 * Returns how long an unrecorded ACK can last on some other node of this member's cluster. That node may run
 * either device. Upstream's has the longer heartbeat interval, which follows from the quorum.device.timeout
 * that our device reports.
 */
uint32_t lease_unknown_bound_ms(const struct member *member, const struct arbiter_settings *settings);

/*
 * Returns when a disconnected member's vote has certainly ended, or 0 if the vote ends at once. `how` says
 * how the connection ended at now_ms.
 *
 * ARBITER_GONE_EOF may mean that the device was killed just now. ARBITER_GONE_DROPPED means that the
 * arbiter closed the connection itself, for example after a timeout, which proves nothing about the device.
 */
uint64_t lease_expiry_ms(const struct member *member, const struct arbiter_settings *settings,
                         enum wire_algorithm algorithm, enum arbiter_disconnect how, uint64_t now_ms);

#endif
