/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Why this node has or lacks the vote, for programs: "vote=CODE", then the details (common/base/fields.h).
 * vote_explain() says the same to people, and quorate/logic/words/vote.c has a sentence for each code.
 */
#include "qdevice/logic/agent_machine.h"

static const char *vote_code(const struct agent *a, const struct agent_status *status)
{
    bool is_connected = a->link == AGENT_READY;

    if (!a->has_ring)
        return "no_ring";
    if (status->promised && election_promised_to(a) == 0)
        return "promised_earlier";
    if (status->promised)
        return node_set_has(&a->members, election_promised_to(a)) ? "promised_to_member" : "promised";
    if (a->cast == AGENT_CAST_NOTHING && without_arbiter_may_vote(a))
        return "new_ring";
    if (a->cast == AGENT_CAST_YES && a->override.is_forced)
        return "forced";
    if (a->cast == AGENT_CAST_YES && a->elected)
        return "elected";
    if (a->cast == AGENT_CAST_YES)
        return is_connected ? "granted" : "on_lease";
    if (a->hung)
        return "corosync_hung";
    if (status->verdict == WIRE_VOTE_NACK && (is_connected || a->waits_for == 0))
        return a->waits_for != 0 ? "withheld" : "refused";
    if (is_connected)
        return "undecided";
    return a->refused ? "denied" : "unreachable";
}

/* When the wait for the vote ends at the latest; 0: there is none, or its end is not known. */
static uint64_t wait_end_ms(const struct agent *a, const char *cause)
{
    if (fields_is(cause, "vote", "promised") || fields_is(cause, "vote", "promised_earlier"))
        return AGENT_NEVER;
    if (fields_is(cause, "vote", "withheld"))
        return a->waits_until_ms;
    return fields_is(cause, "vote", "undecided") && a->reason[0] != '\0'
               ? a->cause_ms + fields_number(a->cause, "wait_ms")
               : 0;
}

void cause_of_vote(const struct agent *a, struct agent_status *status)
{
    char *cause = status->cause;
    uint64_t end_ms;

    fields_add(cause, "vote=%s", vote_code(a, status));
    if (status->promised && election_promised_to(a) != 0)
        fields_add_id(cause, "peers", election_promised_to(a));
    if (fields_is(cause, "vote", "withheld"))
        fields_add_id(cause, "peers", a->waits_for);
    if (a->cast == AGENT_CAST_YES && !a->elected && !a->override.is_forced && a->extended_s > 0)
        fields_add(cause, "extended_s=%u", extended_left_s(a));
    end_ms = wait_end_ms(a, cause);
    if (end_ms > a->now_ms)
        fields_add(cause, "left_s=%u",
                   end_ms == AGENT_NEVER ? WIRE_FOREVER_S : (uint32_t)((end_ms - a->now_ms + 999) / 1000));
    if (a->link != AGENT_READY && a->problem[0] != '\0')
        fields_add(cause, "obstacle=%s", obstacle_name(a->obstacle));
    if (a->reason[0] != '\0')
        fields_add(cause, "%s", a->cause);
}
