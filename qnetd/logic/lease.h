/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How long a vote can outlive what the arbiter sees of its holder. Pure arithmetic; the arguments are in
 * docs/design/safety.md, what the upstream arbiter does instead in docs/spec/defects.md (U1, U21).
 *
 * An upstream device with heartbeat H (0.8 x quorum.device.timeout, so that timeout = 1.25 H):
 *  - on a silent path it gives up at the echo tick 2 H after it sent the last echo that was answered;
 *  - stopped or killed without a clean shutdown it may have polled just before the next echo was due, H after
 *    the last message, and votequorum keeps that vote for another 1.25 H: 2.25 H, which also covers the first
 *    case;
 *  - killed with its connection closed by the kernel, the vote stays 1.25 H after the last poll;
 *  - it shuts down cleanly over TLS after it has cast NACK (ffsplit, lms), or, as lms with wait_for_all, just
 *    before it leaves votequorum; a 2nodelms device may shut down cleanly, keep its vote and come back.
 * A device of ours states its own bounds, and shuts down cleanly only after it has withdrawn its vote.
 */
#ifndef QUORATE_QNETD_LOGIC_LEASE_H
#define QUORATE_QNETD_LOGIC_LEASE_H

#include <stdint.h>

#include "qnetd/logic/arbiter.h"
#include "qnetd/logic/cluster.h"

/*
 * Returns how much of the bounds that a device states in INIT the arbiter honours: hold_ms up to 2.25 x
 * heartbeat_ms_max, and lease_ms up to what that leaves. INIT_REPLY tells the device, which may not cast for
 * longer. (A device whose vote outlives it by more than the maximum gets a lease of 0: it must not cast at
 * all.)
 */
struct wire_lease lease_honoured(struct wire_lease stated, const struct arbiter_settings *settings);

/* Returns how long `member` can cast an ACK after its last message at most, with margins. */
uint32_t lease_bound_ms(const struct member *member, const struct arbiter_settings *settings);

/* Returns how long this member's cluster takes to replace a broken ring, with a margin; 0: unknown. */
uint32_t lease_ring_change_ms(const struct member *member);

/*
 * Returns how much longer than its lease this member can stay quorate by the vote. Upstream's votequorum acts
 * on a NO only when the ring has delivered it, so if the ring breaks just then, not before the next ring has
 * formed. 0 if the member is alone, or if the ring that it reports is quorate without the vote.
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
 * Returns when the vote of a member whose connection ended `how` at now_ms has certainly ended; 0: at once.
 * An end of stream may mean that the device was killed just now; ARBITER_GONE_SEND_FAILED stands for all ends
 * that are the arbiter's own doing (dead peer included) and prove nothing about the device.
 */
uint64_t lease_expiry_ms(const struct member *member, const struct arbiter_settings *settings,
                         enum wire_algorithm algorithm, enum arbiter_disconnect how, uint64_t now_ms);

#endif
