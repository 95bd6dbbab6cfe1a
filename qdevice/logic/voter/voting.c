/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/voter/voting.h"

#include <string.h>
#include <sys/param.h>

#define TRY_AGAIN_MS 20
/*
 * After its command has expired, the voter retries a failed NO this soon, or at once if a new ring is
 * reported.
 */
#define WITHDRAWAL_RETRY_MS 200
/* How soon a refused poll is repeated. The daemon registers the device again in the meantime. */
#define REFUSED_RETRY_MS 100
#define POLL_MS_UNTIL_TOLD 1000

void voting_init(struct voting *voting)
{
    memset(voting, 0, sizeof(*voting));
    voting->command.poll_ms = POLL_MS_UNTIL_TOLD;
    voting->command.until_ms = VOTING_NEVER;
    voting->poll_at_ms = VOTING_NEVER;
}

static uint64_t void_from_ms(const struct voting *voting)
{
    const struct voting_command *command = &voting->command;

    if (command->next_ring_until_ms == 0 || voting->newest_ring.seq <= command->ring_id.seq)
        return command->until_ms;
    return MIN(command->until_ms, command->next_ring_until_ms);
}

/* Returns whether the command has expired or the agent is gone, so that the voter must cast NO by itself. */
static bool is_void(const struct voting *voting, uint64_t now_ms)
{
    return voting->told && (voting->agent_gone || now_ms >= void_from_ms(voting));
}

/* Fills in the vote that votequorum should have now. Returns false if nothing is to be polled. */
static bool wants(const struct voting *voting, uint64_t now_ms, struct voting_poll *poll)
{
    bool ring_known = voting->newest_ring.seq != 0;

    poll->yes = false;
    poll->ring_id = voting->command.ring_id;
    if (is_void(voting, now_ms)) {
        if (ring_known)
            poll->ring_id = voting->newest_ring;
        return poll->ring_id.seq != 0;
    }
    poll->yes = voting->command.cast == AGENT_CAST_YES;
    if (voting->command.cast != AGENT_CAST_NOTHING)
        return true;
    /* Keep repeating a NO that was already cast for this ring, so that the device still counts as alive. */
    return voting->told && voting->accepted == AGENT_CAST_NO &&
           wire_ring_id_equal(voting->accepted_ring, voting->command.ring_id);
}

static bool is_update(const struct voting *voting, const struct voting_poll *poll)
{
    return voting->polled != (poll->yes ? AGENT_CAST_YES : AGENT_CAST_NO) ||
           !wire_ring_id_equal(voting->polled_ring, poll->ring_id);
}

void voting_on_command(struct voting *voting, const struct voting_command *command, uint64_t now_ms)
{
    bool nothing_open = voting->done == voting->command.sequence;

    voting->command = *command;
    voting->told = true;
    if (command->cast == AGENT_CAST_NOTHING || (nothing_open && !command->poll))
        voting->done = command->sequence;
    if (command->poll)
        voting->poll_now = command->cast != AGENT_CAST_NOTHING;
    if (voting->poll_at_ms != VOTING_NEVER)
        voting->poll_at_ms = MIN(voting->poll_at_ms, now_ms + command->poll_ms);
}

void voting_on_ring(struct voting *voting, struct wire_ring_id ring_id)
{
    voting->newest_ring = ring_id;
}

void voting_on_agent_gone(struct voting *voting)
{
    voting->agent_gone = true;
}

bool voting_next_poll(const struct voting *voting, uint64_t now_ms, struct voting_poll *poll)
{
    if (!wants(voting, now_ms, poll))
        return false;
    poll->wakes_ring = !poll->yes && !wire_ring_id_equal(voting->accepted_ring, poll->ring_id);
    return voting->poll_now || is_update(voting, poll) || now_ms >= voting->poll_at_ms;
}

void voting_on_polled(struct voting *voting, const struct voting_poll *poll, enum voting_result result,
                      uint64_t now_ms)
{
    bool alone = is_void(voting, now_ms);
    uint32_t retry_ms = voting->command.poll_ms;

    if (alone && retry_ms > WITHDRAWAL_RETRY_MS)
        retry_ms = WITHDRAWAL_RETRY_MS;
    voting->poll_now = false;
    voting->polled = poll->yes ? AGENT_CAST_YES : AGENT_CAST_NO;
    voting->polled_ring = poll->ring_id;
    voting->refused = result == VOTING_REFUSED;
    switch (result) {
    case VOTING_ACCEPTED:
        voting->accepted = voting->polled;
        voting->accepted_ring = poll->ring_id;
        voting->done = voting->command.sequence;
        /*
         * If the agent has died, do not repeat the poll. That would keep the device alive in votequorum for
         * ever.
         */
        voting->poll_at_ms = voting->agent_gone ? VOTING_NEVER : now_ms + voting->command.poll_ms;
        return;
    case VOTING_TRY_AGAIN:
        voting->poll_at_ms = now_ms + TRY_AGAIN_MS;
        return;
    case VOTING_REFUSED:
        voting->accepted = AGENT_CAST_NOTHING;
        /* An orphaned voter gives up: its NO would only overwrite the vote of the next daemon. */
        voting->poll_at_ms = voting->agent_gone ? VOTING_NEVER : now_ms + REFUSED_RETRY_MS;
        return;
    case VOTING_FORMER_RING:
    case VOTING_FAILED:
        voting->poll_at_ms = now_ms + retry_ms;
        return;
    }
}

uint64_t voting_deadline_ms(const struct voting *voting, uint64_t now_ms)
{
    uint64_t at_ms = VOTING_NEVER;
    struct voting_poll poll;

    if (wants(voting, now_ms, &poll))
        at_ms = voting->poll_now || is_update(voting, &poll) ? now_ms : voting->poll_at_ms;
    return MIN(at_ms, voting_expiry_ms(voting, now_ms));
}

uint64_t voting_expiry_ms(const struct voting *voting, uint64_t now_ms)
{
    return voting->told && !is_void(voting, now_ms) ? void_from_ms(voting) : VOTING_NEVER;
}

bool voting_is_withdrawn(const struct voting *voting)
{
    if (voting->refused)
        return true;
    return voting->accepted == AGENT_CAST_NO &&
           (voting->newest_ring.seq == 0 || wire_ring_id_equal(voting->accepted_ring, voting->newest_ring));
}
