/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/voter/supervisor.h"

#include <sys/param.h>

#include "qdevice/logic/timing.h"

/*
 * How long the voter may be silent while a NO is due. The other half of the hold time is for its successor.
 */
#define URGENT_TIMEOUT_MS (TIMING_HOLD_MS / 2)
/* How long the voter may otherwise be silent. This outlasts the usual stalls of a busy machine. */
#define CALM_TIMEOUT_MS 1500
/* The core counts as hung if no voter has answered, or has been able to connect, for this long. */
#define HUNG_MS 3100
#define ASK_MS 250
#define REGISTER_MS 1000

void supervisor_init(struct supervisor *s)
{
    *s = (struct supervisor){0};
}

static bool is_no_due(const struct supervisor *s)
{
    return s->report.sequence < s->withdrawal;
}

/* Returns how long to wait for the voter's answer, from owes_since_ms on, before starting a new successor. */
static uint32_t voter_timeout_ms(const struct supervisor *s)
{
    /*
     * Stay well below the device's timeout, so that a successor can repeat the vote before votequorum drops
     * it.
     */
    uint32_t calm_ms = MIN(CALM_TIMEOUT_MS, s->command.device_timeout_ms / 4);

    if (s->fork_has_failed && is_no_due(s))
        return 0;
    if (s->waited_ms >= HUNG_MS)
        return HUNG_MS;
    if (s->waited_ms > 0) /* the timeout grows while successors do not help */
        return MIN(s->waited_ms + URGENT_TIMEOUT_MS, HUNG_MS - s->waited_ms);
    if (is_no_due(s) || calm_ms < URGENT_TIMEOUT_MS)
        return URGENT_TIMEOUT_MS;
    return calm_ms;
}

static void send_command(struct supervisor *s, uint64_t now_ms, struct supervisor_actions *out)
{
    s->command.number++;
    if (s->owes_since_ms == 0)
        s->owes_since_ms = now_ms;
    out->send = true;
}

static void set_hung(struct supervisor *s, bool hung, struct supervisor_actions *out)
{
    out->tell_hung = s->core_hung != hung;
    s->core_hung = hung;
}

static void end_successor(struct supervisor *s, struct supervisor_actions *out)
{
    out->end_successor = s->has_successor;
    s->has_successor = false;
    s->fork_has_failed = false;
}

static void hand_over(struct supervisor *s, uint64_t now_ms, struct supervisor_actions *out)
{
    out->start_successor = !s->has_successor;
    out->hand_over = true;
    s->has_successor = false;
    s->fork_has_failed = false;
    s->owes_since_ms = 0;
    s->command.poll = true;
    if (s->command.sequence != 0)
        send_command(s, now_ms, out);
}

static void on_report(struct supervisor *s, const struct voting_report *report, uint64_t now_ms,
                      struct supervisor_actions *out)
{
    out->tell_done = report->sequence > s->report.sequence;
    s->report = *report;
    out->register_again =
        report->refused && s->command.cast != AGENT_CAST_NOTHING && now_ms >= s->register_at_ms;
    if (out->register_again)
        s->register_at_ms = now_ms + REGISTER_MS;
    if (report->attached || s->command.cast == AGENT_CAST_NOTHING)
        s->shut_out_since_ms = 0;
    else if (s->shut_out_since_ms == 0)
        s->shut_out_since_ms = now_ms;
    s->owes_since_ms = report->number == s->command.number ? 0 : now_ms;
    if (s->owes_since_ms != 0)
        return;
    s->answered_ms = now_ms;
    s->waited_ms = 0;
    end_successor(s, out);
    /*
     * A core that keeps refusing the voter's connection also counts as hung. This node cannot cast the vote,
     * so the arbiter should give it to another node.
     */
    set_hung(s, s->shut_out_since_ms != 0 && now_ms - s->shut_out_since_ms >= HUNG_MS, out);
    out->shut_out = out->tell_hung && s->core_hung;
}

/* Starts a successor to a silent voter. If successors cannot connect either, the core counts as hung. */
static void on_voter_timeout(struct supervisor *s, uint64_t now_ms, struct supervisor_actions *out)
{
    s->waited_ms = MIN(s->waited_ms + voter_timeout_ms(s), HUNG_MS);
    out->silent_ms = s->core_hung ? 0 : s->waited_ms;
    s->owes_since_ms = now_ms;
    end_successor(s, out);
    s->has_successor = out->start_successor = true;
    if (s->waited_ms == HUNG_MS)
        set_hung(s, true, out);
}

static void on_fork_failed(struct supervisor *s, struct supervisor_actions *out)
{
    bool was_spare = s->has_successor; /* otherwise it was to replace a dead voter at once */

    out->give_up = !was_spare || is_no_due(s);
    s->has_successor = false;
    s->fork_has_failed = true;
}

struct supervisor_actions supervisor_step(struct supervisor *s, const struct supervisor_event *event)
{
    struct supervisor_actions out = {0};
    uint64_t number = s->command.number;

    switch (event->type) {
    case SUPERVISOR_EV_COMMAND:
        s->command = *event->command;
        s->command.number = number;
        if (s->command.cast == AGENT_CAST_NO && s->command.poll)
            s->withdrawal = s->command.sequence;
        send_command(s, event->now_ms, &out);
        break;
    case SUPERVISOR_EV_REPORT:
        on_report(s, event->report, event->now_ms, &out);
        break;
    case SUPERVISOR_EV_VOTER_DIED:
    case SUPERVISOR_EV_SUCCESSOR_ATTACHED:
        hand_over(s, event->now_ms, &out);
        break;
    case SUPERVISOR_EV_SUCCESSOR_FAILED:
        end_successor(s, &out);
        break;
    case SUPERVISOR_EV_FORK_FAILED:
        on_fork_failed(s, &out);
        break;
    case SUPERVISOR_EV_TIME:
        if (event->now_ms < supervisor_deadline_ms(s))
            break;
        if (s->owes_since_ms != 0) {
            on_voter_timeout(s, event->now_ms, &out);
        } else {
            s->command.poll = false;
            send_command(s, event->now_ms, &out);
        }
        break;
    }
    return out;
}

uint64_t supervisor_deadline_ms(const struct supervisor *s)
{
    if (s->owes_since_ms != 0)
        return s->owes_since_ms + voter_timeout_ms(s);
    return s->command.cast == AGENT_CAST_NOTHING ? VOTING_NEVER : s->answered_ms + ASK_MS;
}

struct voting_command supervisor_attach_command(const struct supervisor *s)
{
    return (struct voting_command){.cast = AGENT_CAST_NOTHING,
                                   .ring_id = s->command.ring_id,
                                   .until_ms = VOTING_NEVER,
                                   .poll_ms = s->command.poll_ms,
                                   .device_timeout_ms = s->command.device_timeout_ms};
}
