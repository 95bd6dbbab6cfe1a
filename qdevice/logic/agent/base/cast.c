/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives the voter its commands, and tracks which of them it has carried out. vote.c decides what they say.
 *
 * A command asks for a poll of votequorum only if the vote or the ring has changed, or if the vote has to be
 * repeated. Any other command just moves the time at which the voter casts NO by itself.
 */
#include "qdevice/logic/agent/base/cast.h"

#include "qdevice/logic/agent/base/act.h"

void cast_command(struct agent *a, enum agent_cast vote, uint64_t until_ms, uint64_t next_ring_until_ms)
{
    struct cast_part *cast = &a->cast;
    bool poll = cast->must_repeat || vote != cast->vote || !wire_ring_id_equal(a->core.ring, cast->ring);

    if (!poll && until_ms == cast->until_ms && next_ring_until_ms == cast->next_ring_until_ms)
        return;
    cast->must_repeat = false;
    cast->vote = vote;
    cast->ring = a->core.ring;
    cast->until_ms = until_ms;
    cast->next_ring_until_ms = next_ring_until_ms;
    cast->sequence++;
    if (poll)
        cast->polled_sequence = cast->sequence;
    agent_act_cast(a, poll);
}

void cast_repeat(struct agent *a)
{
    a->cast.must_repeat = true;
}

void cast_on_done(struct agent *a, uint64_t sequence)
{
    if (sequence > a->cast.done_sequence)
        a->cast.done_sequence = sequence;
}

bool cast_is_carried_out(const struct agent *a)
{
    return a->cast.done_sequence >= a->cast.polled_sequence;
}
