/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests what the voter polls and when, without real processes: expiring commands, new rings and poll results.
 */
#include <stdio.h>

#include "qdevice/logic/voter/voting.h"
#include "tests/unit/support/unit.h"

#define START_MS 1000
#define LEASE_MS 2500
#define POLL_MS 5000

static struct voting voting;
static uint64_t now_ms;
static uint64_t sequence;
static char text[64];

static int setup(void **state)
{
    (void)state;
    voting_init(&voting);
    now_ms = START_MS;
    sequence = 0;
    return 0;
}

FIXTURE(setup, NULL);

/* Makes the poll that is due, with this result. Returns it as "YES 8" or "NO 12", or "" if none is due. */
static const char *polls(enum voting_result result)
{
    struct voting_poll poll = {.yes = true}; /* must be overwritten */

    if (!voting_next_poll(&voting, now_ms, &poll))
        return "";
    snprintf(text, sizeof(text), "%s %llu", poll.yes ? "YES" : "NO", (unsigned long long)poll.ring_id.seq);
    voting_on_polled(&voting, &poll, result, now_ms);
    assert_false(voting_next_poll(&voting, now_ms, &poll));
    return text;
}

static const char *tell(enum agent_cast cast, uint64_t ring_seq, bool poll, enum voting_result result)
{
    struct voting_command command = {.sequence = ++sequence,
                                     .cast = cast,
                                     .poll = poll,
                                     .ring_id = {1, ring_seq},
                                     .until_ms = now_ms + LEASE_MS,
                                     .poll_ms = POLL_MS};

    voting_on_command(&voting, &command, now_ms);
    return polls(result);
}

static const char *ring(uint64_t seq, enum voting_result result)
{
    voting_on_ring(&voting, (struct wire_ring_id){1, seq});
    return polls(result);
}

/* Asserts that the next deadline is in exactly `ms`, advances to it, and returns polls(). */
static const char *wait_ms(uint64_t ms, enum voting_result result)
{
    assert_int_equal(voting_deadline_ms(&voting, now_ms), now_ms + ms);
    now_ms += ms;
    return polls(result);
}

static bool carried_out(void)
{
    return voting.done == sequence;
}

TEST(commanded_vote_is_cast_and_repeated_periodically)
{
    assert_string_equal(tell(AGENT_CAST_NO, 8, true, VOTING_ACCEPTED), "NO 8");
    assert_true(carried_out());
    voting.command.until_ms = VOTING_NEVER;
    assert_string_equal(wait_ms(POLL_MS, VOTING_ACCEPTED), "NO 8");
    assert_string_equal(wait_ms(POLL_MS, VOTING_ACCEPTED), "NO 8");
}

TEST(yes_vote_turns_into_no_at_its_deadline)
{
    assert_string_equal(tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED), "YES 8");
    assert_string_equal(wait_ms(LEASE_MS, VOTING_ACCEPTED), "NO 8");
    assert_string_equal(tell(AGENT_CAST_YES, 8, false, VOTING_ACCEPTED), "YES 8");
}

/* This is what happens if the agent is stalled when the network splits. */
TEST(voter_casts_no_in_the_newest_ring_when_its_yes_expires)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    assert_string_equal(ring(12, VOTING_ACCEPTED), "");
    assert_string_equal(wait_ms(LEASE_MS, VOTING_ACCEPTED), "NO 12");
    assert_string_equal(ring(16, VOTING_ACCEPTED), "NO 16");
    assert_string_equal(ring(20, VOTING_ACCEPTED), "NO 20");
}

TEST(voter_casts_no_at_once_in_a_ring_that_forms_after_lease_expiry)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    assert_string_equal(wait_ms(LEASE_MS, VOTING_ACCEPTED), "NO 8");
    assert_string_equal(ring(12, VOTING_ACCEPTED), "NO 12");
}

/* This is what happens if the agent stalls while it waits for a verdict. */
TEST(undecided_vote_turns_into_no_at_its_deadline)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    ring(12, VOTING_ACCEPTED);
    assert_string_equal(tell(AGENT_CAST_NOTHING, 12, true, VOTING_ACCEPTED), "");
    assert_true(carried_out());
    assert_string_equal(wait_ms(LEASE_MS, VOTING_ACCEPTED), "NO 12");
}

TEST(voter_repeats_its_no_in_a_new_ring_only_at_the_deadline)
{
    tell(AGENT_CAST_NO, 8, true, VOTING_ACCEPTED);
    assert_string_equal(ring(12, VOTING_ACCEPTED), "");
    assert_string_equal(wait_ms(LEASE_MS, VOTING_ACCEPTED), "NO 12");
}

TEST(vote_is_withdrawn_at_once_when_the_device_process_dies)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    ring(12, VOTING_ACCEPTED);
    voting_on_agent_gone(&voting);
    assert_false(voting_is_withdrawn(&voting));
    assert_string_equal(wait_ms(0, VOTING_ACCEPTED), "NO 12");
    assert_true(voting_is_withdrawn(&voting));
    assert_int_equal(voting_deadline_ms(&voting, now_ms), VOTING_NEVER);
    assert_string_equal(ring(16, VOTING_TRY_AGAIN), "NO 16");
    assert_false(voting_is_withdrawn(&voting));
    assert_string_equal(wait_ms(20, VOTING_ACCEPTED), "NO 16");
}

TEST(voter_without_any_command_casts_nothing)
{
    voting_on_agent_gone(&voting);
    assert_string_equal(ring(12, VOTING_ACCEPTED), "");
}

TEST(voter_retries_a_poll_after_try_again_and_only_then_confirms_the_command)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    assert_string_equal(tell(AGENT_CAST_NO, 8, true, VOTING_TRY_AGAIN), "NO 8");
    assert_false(carried_out());
    assert_string_equal(wait_ms(20, VOTING_TRY_AGAIN), "NO 8");
    assert_false(carried_out());
    assert_string_equal(tell(AGENT_CAST_NO, 8, false, VOTING_ACCEPTED), "");
    assert_false(carried_out());
    assert_string_equal(wait_ms(20, VOTING_ACCEPTED), "NO 8");
    assert_true(carried_out());
}

/* After a ring change, votequorum keeps using the old vote until it gets a vote for the new ring. */
TEST(vote_rejected_for_an_old_ring_is_not_confirmed)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    assert_string_equal(tell(AGENT_CAST_NO, 8, true, VOTING_FORMER_RING), "NO 8");
    assert_false(carried_out());
    assert_string_equal(ring(12, VOTING_ACCEPTED), "");
    assert_string_equal(tell(AGENT_CAST_NO, 12, true, VOTING_ACCEPTED), "NO 12");
    assert_true(carried_out());
}

TEST(changed_poll_interval_takes_effect_immediately)
{
    struct voting_command command = {.sequence = 1,
                                     .cast = AGENT_CAST_YES,
                                     .poll = true,
                                     .ring_id = {1, 8},
                                     .until_ms = VOTING_NEVER,
                                     .poll_ms = POLL_MS};

    voting_on_command(&voting, &command, now_ms);
    polls(VOTING_ACCEPTED);
    command.poll = false;
    command.poll_ms = 1250;
    voting_on_command(&voting, &command, now_ms);
    sequence = 1;
    assert_true(carried_out());
    assert_string_equal(wait_ms(1250, VOTING_ACCEPTED), "YES 8");
}

/*
 * After the voter has cast NO by itself, it must keep polling, or votequorum would take the device for dead.
 */
TEST(voter_keeps_repeating_no_when_told_to_cast_nothing)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    now_ms += LEASE_MS;
    assert_string_equal(ring(12, VOTING_ACCEPTED), "NO 12");
    assert_string_equal(tell(AGENT_CAST_NOTHING, 12, true, VOTING_ACCEPTED), "");
    voting.command.until_ms = VOTING_NEVER;
    assert_string_equal(wait_ms(POLL_MS, VOTING_ACCEPTED), "NO 12");
}

TEST(refused_vote_is_repeated_until_the_device_is_registered)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    assert_string_equal(tell(AGENT_CAST_YES, 8, true, VOTING_REFUSED), "YES 8");
    assert_false(carried_out());
    assert_int_equal(voting.accepted, AGENT_CAST_NOTHING);
    assert_string_equal(wait_ms(100, VOTING_ACCEPTED), "YES 8");
    assert_true(carried_out() && !voting.refused);
}

TEST(orphaned_voter_stops_polling_if_the_device_is_not_registered)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    voting_on_agent_gone(&voting);
    assert_string_equal(polls(VOTING_REFUSED), "NO 8");
    assert_true(voting_is_withdrawn(&voting));
    assert_int_equal(voting_deadline_ms(&voting, now_ms), VOTING_NEVER);
}

static bool wakes_ring(enum voting_result result)
{
    struct voting_poll poll = {0};

    now_ms = voting_deadline_ms(&voting, now_ms);
    assert_true(voting_next_poll(&voting, now_ms, &poll));
    voting_on_polled(&voting, &poll, result, now_ms);
    return poll.wakes_ring;
}

TEST(idle_ring_is_woken_only_until_its_first_no_vote_is_accepted)
{
    assert_string_equal(tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED), "YES 8");
    assert_false(wakes_ring(VOTING_ACCEPTED)); /* the lease ends, and a changed vote is broadcast anyway */
    voting_on_ring(&voting, (struct wire_ring_id){1, 12});
    assert_true(wakes_ring(VOTING_TRY_AGAIN));
    assert_true(wakes_ring(VOTING_ACCEPTED));
    assert_false(wakes_ring(VOTING_ACCEPTED));
}

TEST(yes_vote_limited_to_one_ring_turns_into_no_on_a_ring_change)
{
    tell(AGENT_CAST_YES, 8, true, VOTING_ACCEPTED);
    voting.command.next_ring_until_ms = now_ms;
    voting_on_ring(&voting, (struct wire_ring_id){1, 8});
    assert_string_equal(polls(VOTING_ACCEPTED), "");
    voting_on_ring(&voting, (struct wire_ring_id){1, 12});
    assert_string_equal(polls(VOTING_ACCEPTED), "NO 12");
}

TEST(failed_poll_is_retried_early_only_when_withdrawing_an_expired_vote)
{
    assert_string_equal(tell(AGENT_CAST_YES, 8, true, VOTING_FORMER_RING), "YES 8");
    assert_string_equal(wait_ms(LEASE_MS, VOTING_FAILED), "NO 8");
    assert_string_equal(wait_ms(200, VOTING_ACCEPTED), "NO 8");
}
