/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests when the voter is replaced, and when the core counts as hung. */
#include "qdevice/logic/voter/supervisor.h"
#include "qdevice/logic/timing.h"
#include "tests/unit/support/unit.h"

#define HUNG_MS 3100

/* The supervisor, and a model of the voters that its actions control. */
struct world {
    struct supervisor supervisor;
    uint64_t now_ms;
    bool has_successor;
    bool hung;
    struct voting_command sent; /* the latest command that the present voter has received */
};

static struct supervisor_actions step(struct world *w, struct supervisor_event event)
{
    struct supervisor_actions act;

    event.now_ms = w->now_ms;
    act = supervisor_step(&w->supervisor, &event);
    assert_true(!act.end_successor || w->has_successor);
    w->has_successor = w->has_successor && !act.end_successor;
    assert_false(act.start_successor && w->has_successor);
    w->has_successor = w->has_successor || act.start_successor;
    if (act.hand_over) {
        assert_true(w->has_successor);
        w->has_successor = false;
        w->sent = (struct voting_command){0};
    }
    if (act.send)
        w->sent = w->supervisor.command;
    w->hung = w->hung != act.tell_hung;
    assert_int_equal(w->hung, w->supervisor.core_hung);
    return act;
}

static struct supervisor_actions happen(struct world *w, enum supervisor_event_type type)
{
    return step(w, (struct supervisor_event){.type = type});
}

static struct supervisor_actions tell(struct world *w, enum agent_cast cast)
{
    struct voting_command command = {.sequence = w->supervisor.command.sequence + 1,
                                     .cast = cast,
                                     .poll = true,
                                     .device_timeout_ms = TIMING_DEVICE_TIMEOUT_DEFAULT_MS};

    return step(w, (struct supervisor_event){.type = SUPERVISOR_EV_COMMAND, .command = &command});
}

static struct supervisor_actions answer(struct world *w, bool attached)
{
    struct voting_report report = {
        .number = w->sent.number, .sequence = attached ? w->sent.sequence : 0, .attached = attached};

    return step(w, (struct supervisor_event){.type = SUPERVISOR_EV_REPORT, .report = &report});
}

static struct supervisor_actions pass_time(struct world *w)
{
    uint64_t at_ms = supervisor_deadline_ms(&w->supervisor);

    if (at_ms != VOTING_NEVER && at_ms > w->now_ms)
        w->now_ms = at_ms;
    return happen(w, SUPERVISOR_EV_TIME);
}

static struct world casting_yes(void)
{
    struct world w = {.now_ms = 1000};

    supervisor_init(&w.supervisor);
    tell(&w, AGENT_CAST_YES);
    assert_true(answer(&w, true).tell_done);
    return w;
}

TEST(unresponsive_voter_is_replaced)
{
    struct world w = casting_yes();
    uint64_t asked_ms;

    assert_true(pass_time(&w).send);
    assert_false(w.sent.poll);
    asked_ms = w.now_ms;
    tell(&w, AGENT_CAST_NO);
    assert_true(pass_time(&w).start_successor);
    assert_true(w.now_ms - asked_ms <= TIMING_HOLD_MS / 2);
    assert_true(happen(&w, SUPERVISOR_EV_SUCCESSOR_ATTACHED).hand_over);
    assert_true(w.sent.poll && w.sent.cast == AGENT_CAST_NO);
}

TEST(stalled_voter_is_replaced_early_only_if_a_no_vote_is_pending)
{
    struct world w = casting_yes();

    assert_true(pass_time(&w).send);
    w.now_ms += 1400;
    assert_false(happen(&w, SUPERVISOR_EV_TIME).start_successor);
    tell(&w, AGENT_CAST_NO);
    assert_true(happen(&w, SUPERVISOR_EV_TIME).start_successor);

    /* Once the NO has been cast, the voter gets its normal deadline again. */
    answer(&w, true);
    assert_true(pass_time(&w).send);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + 1500);
}

TEST(supervisor_gives_the_voter_a_short_deadline_until_votequorum_accepts_its_no)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_NO);
    answer(&w, false);
    assert_true(pass_time(&w).send);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + TIMING_HOLD_MS / 2);
}

TEST(slow_voter_is_kept_if_it_answers_before_its_replacement_is_ready)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_NO);
    pass_time(&w);
    assert_true(answer(&w, true).end_successor);
    assert_false(pass_time(&w).start_successor);
}

TEST(answer_to_an_earlier_command_does_not_excuse_a_voter_that_then_stalls)
{
    struct world w = casting_yes();
    struct voting_command earlier = w.sent;
    uint64_t told_ms = w.now_ms;

    tell(&w, AGENT_CAST_NO);
    w.sent = earlier;
    answer(&w, true);
    assert_true(pass_time(&w).start_successor);
    assert_int_equal(w.now_ms - told_ms, TIMING_HOLD_MS / 2);
    assert_false(answer(&w, true).end_successor); /* the NO is still unanswered */
}

TEST(voter_gets_the_long_deadline_for_a_yes)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_YES);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + 1500);
}

TEST(each_successor_gets_twice_the_time_of_the_one_before)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_NO);
    for (uint64_t timeout_ms = TIMING_HOLD_MS / 2; !w.hung; timeout_ms *= 2) {
        assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + timeout_ms);
        assert_true(pass_time(&w).start_successor);
    }
}

TEST(new_voter_is_not_blamed_for_the_silence_of_the_dead_one)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_NO);
    w.now_ms += 90;
    happen(&w, SUPERVISOR_EV_VOTER_DIED);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + TIMING_HOLD_MS / 2);
}

TEST(failed_successor_does_not_take_the_place_of_a_dead_voter)
{
    struct world w = casting_yes();

    tell(&w, AGENT_CAST_NO);
    assert_true(pass_time(&w).start_successor);
    assert_true(happen(&w, SUPERVISOR_EV_SUCCESSOR_FAILED).end_successor);
    assert_true(happen(&w, SUPERVISOR_EV_VOTER_DIED).start_successor);
}

TEST(corosync_counts_as_hung_if_no_replacement_voter_can_connect)
{
    for (enum agent_cast cast = AGENT_CAST_NOTHING; cast <= AGENT_CAST_YES; cast++) {
        struct world w = casting_yes();
        uint64_t told_ms = w.now_ms;

        tell(&w, cast);
        while (!pass_time(&w).tell_hung)
            happen(&w, SUPERVISOR_EV_SUCCESSOR_FAILED);
        assert_int_equal(w.now_ms - told_ms, HUNG_MS);
        assert_int_equal(pass_time(&w).silent_ms, 0); /* the silence is no longer logged */
        assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + HUNG_MS);
        answer(&w, true);
        assert_false(w.hung);
    }
}

TEST(corosync_counts_as_hung_while_it_refuses_the_voter)
{
    struct world w = casting_yes();
    uint64_t since_ms = w.now_ms;

    while (!answer(&w, false).shut_out)
        pass_time(&w);
    assert_true(w.hung);
    assert_in_range(w.now_ms - since_ms, HUNG_MS, HUNG_MS + 500);
    tell(&w, AGENT_CAST_NOTHING);
    answer(&w, false);
    assert_false(w.hung);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), VOTING_NEVER);
}

TEST(refused_device_registers_again_at_most_once_a_second)
{
    struct world w = casting_yes();
    struct voting_report report = {.number = w.sent.number, .attached = true, .refused = true};
    struct supervisor_event refused = {.type = SUPERVISOR_EV_REPORT, .report = &report};

    assert_true(step(&w, refused).register_again);
    w.now_ms += 999;
    assert_false(step(&w, refused).register_again);
    w.now_ms += 1;
    assert_true(step(&w, refused).register_again);
    w.now_ms += 1000;
    assert_false(answer(&w, true).register_again);
}

enum move { YES, NOTHING, ANSWER, ANSWER_UNATTACHED, TIME, DIE, ATTACH, FAIL, MOVES };

static void explore(const struct world *before, unsigned depth)
{
    for (enum move move = 0; depth > 0 && move < (before->has_successor ? MOVES : ATTACH); move++) {
        struct world w = *before;
        struct supervisor_actions act = move <= NOTHING
                                            ? tell(&w, move == YES ? AGENT_CAST_YES : AGENT_CAST_NOTHING)
                                        : move < TIME    ? answer(&w, move == ANSWER)
                                        : move == TIME   ? pass_time(&w)
                                        : move == DIE    ? happen(&w, SUPERVISOR_EV_VOTER_DIED)
                                        : move == ATTACH ? happen(&w, SUPERVISOR_EV_SUCCESSOR_ATTACHED)
                                                         : happen(&w, SUPERVISOR_EV_SUCCESSOR_FAILED);

        /* A live voter may be replaced only by a successor that has connected to corosync. */
        assert_int_equal(act.hand_over, move == DIE || move == ATTACH);
        assert_true(!act.hand_over || w.sent.poll);
        assert_int_equal(w.sent.sequence, w.supervisor.command.sequence);
        assert_true(w.sent.cast == AGENT_CAST_NOTHING ||
                    supervisor_deadline_ms(&w.supervisor) <= w.now_ms + (w.hung ? 2 : 1) * HUNG_MS);
        explore(&w, depth - 1);
    }
}

TEST(voter_has_the_latest_command_after_any_sequence_of_events)
{
    struct world w = casting_yes();

    explore(&w, 7);
}

/* Lets the next successor's fork fail, and returns whether the device gives up. */
static bool fail_next_fork(struct world *w)
{
    while (!pass_time(w).start_successor)
        continue;
    w->has_successor = false;
    return happen(w, SUPERVISOR_EV_FORK_FAILED).give_up;
}

TEST(failed_fork_of_a_spare_voter_is_retried_until_a_no_is_due)
{
    for (int failures = 1; failures < 5; failures++) {
        struct world w = casting_yes();
        uint64_t due_ms;

        for (int i = 0; i < failures; i++)
            assert_false(fail_next_fork(&w));
        due_ms = w.now_ms;
        tell(&w, AGENT_CAST_NO);
        assert_true(fail_next_fork(&w));
        assert_int_equal(w.now_ms, due_ms);
    }
}

TEST(voter_that_answers_after_a_failed_fork_gets_the_usual_time_for_a_no)
{
    struct world w = casting_yes();

    assert_false(fail_next_fork(&w));
    answer(&w, true);
    tell(&w, AGENT_CAST_NO);
    assert_int_equal(supervisor_deadline_ms(&w.supervisor), w.now_ms + TIMING_HOLD_MS / 2);
}

TEST(voter_that_is_started_after_a_failed_fork_gets_time_for_a_no)
{
    struct world w = casting_yes();

    assert_false(fail_next_fork(&w));
    happen(&w, SUPERVISOR_EV_VOTER_DIED);
    tell(&w, AGENT_CAST_NO);
    assert_false(happen(&w, SUPERVISOR_EV_TIME).start_successor);
}

TEST(failed_fork_is_fatal_if_the_voter_has_died)
{
    struct world w = casting_yes();

    assert_true(happen(&w, SUPERVISOR_EV_VOTER_DIED).start_successor);
    assert_true(happen(&w, SUPERVISOR_EV_FORK_FAILED).give_up);
}
