/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stops the device. The vote is withdrawn first, because the arbiter takes a clean shutdown as the end of the
 * vote, and then makes no other node wait for this node's lease.
 */
#include "qdevice/logic/agent/decision/shutdown.h"

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/cast.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/connection/link.h"
#include "qdevice/logic/agent/decision/vote.h"
#include "qdevice/logic/agent/rights/election.h"

/* Wait at most this long for the voter to withdraw the vote. */
#define STOP_TIMEOUT_MS 2000
/*
 * Wait at most this long for the other node to be elected, which takes four messages and a write to disk.
 * With the rest of the exit, this fits into TimeoutStopSec=10.
 */
#define HAND_OVER_MS 4000

/* Stops the agent. It shuts down cleanly only if the vote is `withdrawn`: the arbiter relies on that. */
static void stop(struct agent *a, bool withdrawn)
{
    a->shutdown.is_pending = false;
    a->shutdown.is_done = true;
    link_leave(a, withdrawn);
    agent_act_stop(a);
}

void shutdown_begin(struct agent *a)
{
    a->shutdown.has_begun = true;
    if (!a->core.has_ring) {
        stop(a, true);
        return;
    }
    cast_repeat(a);
    vote_update(a);
    a->shutdown.is_pending = true;
    a->shutdown.until_ms = a->now_ms + (election_is_handing_over(a) ? HAND_OVER_MS : STOP_TIMEOUT_MS);
}

void shutdown_finish(struct agent *a)
{
    if (a->shutdown.is_pending && cast_is_carried_out(a) && !election_is_handing_over(a) &&
        !store_is_behind(a))
        stop(a, true);
}

void shutdown_on_time(struct agent *a)
{
    if (!a->shutdown.is_pending || a->now_ms < a->shutdown.until_ms)
        return;
    if (election_is_handing_over(a))
        agent_act_note(a, LOG_WARNING,
                       "the other node was not elected in time; it may lose quorum when this node leaves");
    stop(a, cast_is_carried_out(a));
}

void shutdown_on_core_lost(struct agent *a)
{
    if (a->shutdown.is_pending)
        stop(a, false);
}

uint64_t shutdown_deadline_ms(const struct agent *a)
{
    return a->shutdown.is_pending ? a->shutdown.until_ms : AGENT_NEVER;
}
