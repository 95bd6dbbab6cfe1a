/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/timing.h"

#include <sys/param.h>

#define HEARTBEAT_MS_MIN 2000
#define HEARTBEAT_MS_MAX 8000
/* Our lease ends this long before upstream's arbiter would give the vote away. */
#define LEASE_MARGIN_MS 500
#define ECHO_MS_MAX 500
/* How long a round waits for a TCP attempt. An arbiter on another continent answers within this time. */
#define ATTEMPT_MS 600
#define CONNECT_TIMEOUT_MIN_MS 8000
/* Poll at least this often, because a hung core is noticed only when it does not answer a poll. */
#define POLL_MS_MAX 1000
#define PAUSE_MS_MIN 100
#define PAUSE_MS_MAX 1000
/* The time that is needed after the heuristics' timeout, to kill the commands and send the report. */
#define HEURISTICS_MARGIN_MS 1000

static uint32_t clamp(uint64_t value, uint32_t minimum, uint32_t maximum)
{
    if (value < minimum)
        return minimum;
    return value > maximum ? maximum : (uint32_t)value;
}

/*
 * Returns the shortest time in which the ring notices a dead node. Up to a fifth of the token timeout may
 * have passed before the failure, because an idle ring holds the token that long.
 */
static uint64_t detection_ms(const struct timing_input *input)
{
    return (uint64_t)input->token_ms * 4 / 5 + input->consensus_ms;
}

static uint32_t derive_heartbeat_ms(const struct timing_input *input)
{
    /* A dead node's lease must end before sync_timeout, when the survivor's votequorum stops waiting. */
    uint64_t heartbeat_ms = MIN(detection_ms(input) * 2 / 3, (uint64_t)input->sync_timeout_ms * 3 / 5);

    heartbeat_ms = clamp(heartbeat_ms, HEARTBEAT_MS_MIN, HEARTBEAT_MS_MAX);
    heartbeat_ms = MIN(heartbeat_ms, (uint64_t)input->device_timeout_ms * 4 / 5);
    return clamp(heartbeat_ms, input->heartbeat_ms_min, input->heartbeat_ms_max);
}

/*
 * Derives the lease. It should not exceed quorum.device.timeout: after a pause of that length, our core
 * expects the device to say NO before it counts the vote again.
 */
static uint32_t derive_lease_ms(uint32_t heartbeat_ms, uint32_t device_timeout_ms)
{
    uint64_t limit_ms = (uint64_t)heartbeat_ms * 3 / 2;
    uint64_t lease_ms = MIN(limit_ms - MIN(limit_ms, LEASE_MARGIN_MS), device_timeout_ms);

    return clamp(lease_ms, (uint32_t)((uint64_t)heartbeat_ms * 5 / 4), UINT32_MAX);
}

/*
 * Returns how much later another node may give up quorum after a partition. Each node counts the token
 * timeout from the last token that it saw, and one rotation can take nearly that long. Then its voter casts
 * NO, which upstream corosync acts on after holding the token once more.
 */
static uint64_t derive_skew_ms(uint32_t token_ms)
{
    return token_ms == 0 ? 0 : (uint64_t)token_ms * 6 / 5 + TIMING_HOLD_MS;
}

void timing_derive(const struct timing_input *input, struct timing *timing)
{
    timing->token_ms = input->token_ms;
    timing->device_timeout_ms = input->device_timeout_ms;
    timing->sync_timeout_ms = input->sync_timeout_ms;
    timing->heartbeat_ms = derive_heartbeat_ms(input);
    timing->echo_ms = clamp(timing->heartbeat_ms / 4, 1, ECHO_MS_MAX);
    timing->lease_ms = derive_lease_ms(timing->heartbeat_ms, timing->device_timeout_ms);
    timing->ring_change_ms = clamp((uint64_t)input->token_ms + input->consensus_ms, 0, UINT32_MAX);
    timing->hold_ms = TIMING_HOLD_MS;
    timing->poll_ms = clamp(timing->device_timeout_ms / 2, 1, POLL_MS_MAX);
    timing->connect_timeout_ms = input->connect_timeout_ms;
    if (timing->connect_timeout_ms == 0)
        timing->connect_timeout_ms = clamp(timing->heartbeat_ms, CONNECT_TIMEOUT_MIN_MS, UINT32_MAX);
    timing->attempt_ms = clamp(ATTEMPT_MS, 1, timing->connect_timeout_ms);
    timing->pause_ms_min = PAUSE_MS_MIN;
    timing->pause_ms_max = PAUSE_MS_MAX;
    timing->verdict_timeout_ms = (uint32_t)((uint64_t)timing->sync_timeout_ms * 9 / 10);
    timing->skew_ms = clamp(derive_skew_ms(input->token_ms), 0, timing->verdict_timeout_ms);
    timing->lease_is_too_long =
        (uint64_t)timing->lease_ms + timing->hold_ms > detection_ms(input) + timing->verdict_timeout_ms;
}

uint32_t timing_heuristics_ms(const struct timing *timing, uint32_t timeout_ms)
{
    return (uint32_t)MIN((uint64_t)timeout_ms + HEURISTICS_MARGIN_MS,
                         (uint64_t)timing->sync_timeout_ms * 4 / 5);
}
