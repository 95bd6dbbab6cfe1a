/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * While a ring forms and synchronises, clients see the former ring's quorum. Lost datagrams and
 * flapping links can prolong that without end, while the other nodes go on. So the quorum is suspended when
 * the new ring is overdue (docs/design/safety.md), and sooner if this process was paused.
 */
#include <inttypes.h>

#include "core/stack/stack_internal.h"

/*
 * A ring that may get quorum is allowed at least this long. That is safe, because the arbiter waits
 * equally long for a losing partition, and starts its wait at least two heartbeats later than we do.
 */
#define LIMIT_MS_MIN 30000

static bool has_device(const struct stack *stack)
{
    return cmap_store_text(&stack->keys, "quorum.device.model") != NULL;
}

/*
 * Returns whether the ring that the services know has ended. They learn of that only when the next ring has
 * formed, after they have received the old ring's last messages.
 */
static bool ring_is_gone(const struct stack *stack)
{
    struct totem_status status;

    totem_get_status(stack->totem, &status);
    return status.state != TOTEM_OPERATIONAL || !totem_ring_equal(&status.ring, &stack->sync.ring_id);
}

/*
 * Returns how long a new ring may take before quorum is suspended.
 *
 * With a device, we allow fewer attempts to form the ring, so that in most clusters the limit ends before the
 * arbiter stops waiting for us. The arbiter's wait begins only when our device withdraws its vote. Until then
 * we add sync_timeout, so that a slow verdict does not cost us quorum.
 *
 * A ring that has formed, but is too small for quorum, gets the time of one attempt only. It will lose quorum
 * anyway when it has synchronised, and a majority elsewhere does not wait for that.
 */
static uint64_t limit_ms(const struct stack *stack)
{
    uint64_t attempts = has_device(stack) ? 2 : 4;
    uint64_t attempt_ms = (uint64_t)stack->settings.token_ms + stack->settings.consensus_ms;
    uint64_t ms = attempts * attempt_ms;

    if (!ring_is_gone(stack) && votequorum_ring_is_too_small(stack->votequorum))
        return attempt_ms;
    return (ms > LIMIT_MS_MIN ? ms : LIMIT_MS_MIN) + votequorum_device_wait_ms(stack->votequorum);
}

/*
 * Returns whether the next ring is still forming. A synchronising ring counts as formed if it already has
 * enough votes, so that a slow synchronisation does not cost it quorum.
 */
static bool is_forming(const struct stack *stack)
{
    return ring_is_gone(stack) || (stack->synchronising && !votequorum_ring_has_votes(stack->votequorum));
}

/*
 * Returns whether the ring is synchronising without the device's vote. The arbiter may then be waiting for
 * this node to lose its quorum, so this time must count towards the limit too.
 */
static bool may_be_loser(const struct stack *stack)
{
    return stack->synchronising && has_device(stack) && votequorum_device_wait_ms(stack->votequorum) == 0;
}

bool stack_ring_is_forming(const struct stack *stack)
{
    return stack->votequorum != NULL && is_forming(stack);
}

uint64_t overdue_deadline_ms(const struct stack *stack)
{
    uint64_t limit, overdue_ms;

    if (!stack_ring_is_forming(stack) || !stack_is_quorate(stack))
        return stack->dropped_ms;
    limit = limit_ms(stack);
    overdue_ms = stack->now_ms + (limit > stack->forming_ms ? limit - stack->forming_ms : 0);
    return overdue_ms < stack->dropped_ms ? overdue_ms : stack->dropped_ms;
}

/*
 * Suspends the quorum after a long pause of this process.
 *
 * Steps normally follow each other within a fraction of the token timeout. A gap of more than that timeout
 * was therefore a pause, and has broken the ring. The other members drop this node once the token and
 * consensus timeouts have passed since the pause began. Our own consensus timeout starts only when we wake
 * up, so we would show our old quorum while the others already have theirs.
 *
 * If we wake up before that deadline, we wait for it. Members that answer meanwhile have not dropped us.
 */
static void check_pause(struct stack *stack, uint64_t now_ms)
{
    bool has_just_woken = now_ms - stack->now_ms > stack->settings.token_ms;
    struct node_set present = {&stack->me, 1};
    struct totem_status ring;

    if (has_just_woken && stack->dropped_ms == STACK_NEVER)
        stack->dropped_ms = stack->now_ms + stack->settings.token_ms + stack->settings.consensus_ms;
    if (now_ms < stack->dropped_ms)
        return;
    stack->dropped_ms = STACK_NEVER;
    totem_get_status(stack->totem, &ring);
    if (!has_just_woken && ring.state != TOTEM_OPERATIONAL)
        present = (struct node_set){(uint32_t *)(uintptr_t)ring.answered->ids, ring.answered->count};
    if (votequorum_needs_others(stack->votequorum, &present) &&
        votequorum_suspend(stack->votequorum, &stack->out->services))
        outbox_note(&stack->out->services, SERVICE_VOTEQUORUM, LOG_WARNING,
                    "This node was paused for so long that the others may have dropped it. It is not quorate "
                    "until a new ring has formed.");
}

void overdue_on_ring(struct stack *stack)
{
    if (!ring_is_gone(stack))
        stack->dropped_ms = STACK_NEVER;
}

void overdue_check(struct stack *stack, uint64_t now_ms)
{
    if (stack->votequorum == NULL || !stack->was_ready)
        return;
    check_pause(stack, now_ms);
    if (!is_forming(stack) && !may_be_loser(stack))
        return;
    if (ring_is_gone(stack))
        votequorum_on_ring_gone(stack->votequorum);
    stack->forming_ms += now_ms - stack->now_ms;
    if (!is_forming(stack) || stack->forming_ms < limit_ms(stack) ||
        !votequorum_suspend(stack->votequorum, &stack->out->services))
        return;
    outbox_note(&stack->out->services, SERVICE_VOTEQUORUM, LOG_WARNING,
                "no ring was completed in %" PRIu64 " s: this node is not quorate until one is. "
                "Check the network for flapping links or packet loss",
                stack->forming_ms / 1000);
}

void overdue_on_votes_counted(struct stack *stack)
{
    if (ring_is_gone(stack))
        return;
    stack->forming_ms = 0;
    votequorum_resume(stack->votequorum);
}
