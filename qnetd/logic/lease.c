/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/lease.h"

#include <stdbool.h>
#include <sys/param.h>

/*
 * The margin on our device's lease, for clock drift and delays. The device allows for its own delays itself.
 */
#define OWN_MARGIN_FIXED_MS 50
#define OWN_MARGIN_PERCENT 1

/* The time to commit and synchronise a new ring, which is added to the ring's timeouts. */
#define RING_CHANGE_MARGIN_MS 1000
#define RING_CHANGE_MS_MAX 600000

static uint32_t clamp_u32(uint64_t value)
{
    return value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
}

uint64_t lease_upstream_ms(uint32_t heartbeat_ms)
{
    return (uint64_t)heartbeat_ms * 9 / 4;
}

struct wire_lease lease_honoured(struct wire_lease stated, const struct arbiter_settings *settings)
{
    uint32_t sum_max = clamp_u32(lease_upstream_ms(settings->heartbeat_ms_max));
    struct wire_lease honoured = stated;

    if (honoured.hold_ms > sum_max)
        honoured.hold_ms = sum_max;
    if (honoured.lease_ms > sum_max - honoured.hold_ms)
        honoured.lease_ms = sum_max - honoured.hold_ms;
    return honoured;
}

static uint32_t upstream_bound_ms(uint32_t heartbeat_ms, const struct arbiter_settings *settings)
{
    return clamp_u32(lease_upstream_ms(heartbeat_ms) + settings->lease_margin_ms);
}

uint32_t lease_bound_ms(const struct member *member, const struct arbiter_settings *settings)
{
    uint64_t bound = (uint64_t)member->lease.lease_ms + member->lease.hold_ms;

    if (!member->is_our_device)
        return upstream_bound_ms(member->heartbeat_ms_longest, settings);
    return clamp_u32(bound + bound * OWN_MARGIN_PERCENT / 100 + OWN_MARGIN_FIXED_MS);
}

uint32_t lease_ring_change_ms(const struct member *member)
{
    if (member->state.ring_change_ms == 0)
        return 0;
    return MIN(member->state.ring_change_ms, RING_CHANGE_MS_MAX) + RING_CHANGE_MARGIN_MS;
}

uint32_t lease_withdrawal_ms(const struct member *member, enum wire_algorithm algorithm)
{
    uint32_t in_ring = member->reported.membership.count, configured = member->reported.config.count;

    if (in_ring <= 1 || in_ring == configured)
        return 0;
    if (algorithm_table[algorithm].single_vote && 2 * in_ring > configured + 1)
        return 0;
    return lease_ring_change_ms(member);
}

uint32_t lease_unknown_bound_ms(const struct member *member, const struct arbiter_settings *settings)
{
    uint32_t heartbeat_ms = member->heartbeat_ms_longest;

    if (member->is_our_device) {
        /* Upstream's device would use this interval with the member's quorum.device.timeout. */
        uint64_t upstream_ms = (uint64_t)member->state.device_timeout_ms * 4 / 5;

        heartbeat_ms = MAX(heartbeat_ms, LEASE_UPSTREAM_HEARTBEAT_DEFAULT_MS);
        heartbeat_ms = MAX(heartbeat_ms, (uint32_t)MIN(upstream_ms, settings->heartbeat_ms_max));
    }
    return MAX(lease_bound_ms(member, settings), upstream_bound_ms(heartbeat_ms, settings));
}

uint64_t lease_expiry_ms(const struct member *member, const struct arbiter_settings *settings,
                         enum wire_algorithm algorithm, enum arbiter_disconnect how, uint64_t now_ms)
{
    uint64_t silent_end = member->heard_ms + lease_bound_ms(member, settings);
    uint64_t killed_end = now_ms + (uint64_t)member->heartbeat_ms_longest * 5 / 4 + settings->lease_margin_ms;
    bool votes_on_after_shutdown = algorithm_table[algorithm].votes_after_shutdown && !member->is_our_device;

    if (!settings->strict)
        return 0;
    if (how == ARBITER_GONE_CLOSE_NOTIFY && !votes_on_after_shutdown)
        return 0;
    if (member->is_our_device || how == ARBITER_GONE_DROPPED)
        return silent_end;
    return MAX(silent_end, killed_end);
}
