/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/setup/rollout.h"

#include <string.h>

/*
 * How long to wait for a node on which the command is not running, before we switch to ROLLOUT_WAIT_LONG.
 * Waiting longer is pointless, because the administrator may need minutes to start it.
 */
#define ABSENT_MS 2000
/*
 * How long to wait for a running peer. A stuck peer reaches its own timeout first, and can then tell us why.
 */
#define BARRIER_MS (2 * ROLLOUT_STEP_MS)

typedef bool peer_test(const struct rollout *rollout, const struct rollout_peer *peer);

static bool any(const struct rollout *rollout, peer_test *test)
{
    for (uint32_t i = 0; i < rollout->peer_count; i++)
        if (test(rollout, &rollout->peers[i]))
            return true;
    return false;
}

bool rollout_is_untouched(const struct rollout *rollout)
{
    return rollout->own.stage == ROLLOUT_STAGED && !rollout->has_acted && !rollout->own.is_undoing;
}

/* ---- the other nodes ---- */

struct rollout_peer *rollout_peer(struct rollout *rollout, uint32_t id)
{
    for (uint32_t i = 0; i < rollout->peer_count; i++)
        if (rollout->peers[i].id == id)
            return &rollout->peers[i];
    if (id == rollout->own_id || rollout->peer_count == FACTS_NODES_MAX)
        return NULL;
    rollout->peers[rollout->peer_count] = (struct rollout_peer){.id = id};
    return &rollout->peers[rollout->peer_count++];
}

/*
 * Returns whether the peer has surely not written its file. Reports arrive in the same order everywhere, so a
 * peer that has not reported STOPPED will hear of our failure before it writes.
 */
static bool cannot_have_written(const struct rollout_peer *peer)
{
    return peer->report.stage < ROLLOUT_STOPPED && !peer->report.is_undoing;
}

static bool has_old_file(const struct rollout_peer *peer)
{
    return cannot_have_written(peer) || (peer->report.is_undoing && peer->report.stage >= ROLLOUT_LOADED);
}

void rollout_hear(struct rollout *rollout, struct rollout_peer *peer, const struct rollout_report *report)
{
    bool is_over = report->stage == ROLLOUT_VERIFIED;

    if (!peer->has_reported && !has_old_file(peer))
        peer->was_interrupted = true;
    peer->has_reported = true;
    if (strcmp(report->command, rollout->own.command) != 0 ||
        memcmp(report->digest, rollout->own.digest, sizeof(report->digest)) != 0) {
        memcpy(peer->other_command, report->command, sizeof(peer->other_command));
        peer->other_is_over = is_over;
        return;
    }
    peer->other_command[0] = '\0';
    peer->report = *report;
    peer->has_stopped = peer->has_stopped || report->stage >= ROLLOUT_STOPPED;
    peer->has_heard_of_failure = peer->has_heard_of_failure || report->is_undoing;
    if (report->needs_all && !is_over && rollout_is_untouched(rollout))
        rollout->own.needs_all = true;
}

static bool takes_part(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return rollout->own.needs_all && peer->is_required;
}

static bool is_running(const struct rollout_peer *peer)
{
    return peer->is_present && peer->has_reported && peer->other_command[0] == '\0';
}

static uint32_t leader_id(const struct rollout *rollout)
{
    uint32_t id = rollout->own_id;

    for (uint32_t i = 0; i < rollout->peer_count; i++)
        if (takes_part(rollout, &rollout->peers[i]) && rollout->peers[i].id < id)
            id = rollout->peers[i].id;
    return id;
}

bool rollout_is_leader(const struct rollout *rollout)
{
    return leader_id(rollout) == rollout->own_id;
}

/* Returns whether a command runs on the peer, but has not told us yet which one. It may just be slow. */
static bool has_yet_to_report(const struct rollout *rollout, const struct rollout_peer *peer)
{
    (void)rollout;
    return peer->is_present && !peer->has_reported;
}

bool rollout_awaits(const struct rollout *rollout, const struct rollout_peer *peer)
{
    const struct rollout_report *own = &rollout->own;
    bool writes_first = own->stage == ROLLOUT_STOPPED && peer->id == leader_id(rollout);

    if (rollout_is_untouched(rollout) && has_yet_to_report(rollout, peer))
        return true;
    if (!takes_part(rollout, peer) || (own->is_undoing && cannot_have_written(peer)))
        return false;
    if (cannot_have_written(peer) && (!is_running(peer) || peer->report.failure[0] != '\0'))
        return true;
    return peer->report.is_undoing != own->is_undoing || peer->report.stage < own->stage + writes_first;
}

static bool is_missed(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return rollout_awaits(rollout, peer) && (!is_running(peer) || peer->report.is_undoing);
}

static bool has_not_stopped(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return takes_part(rollout, peer) && !peer->has_stopped;
}

static bool has_failed(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return takes_part(rollout, peer) && peer->report.is_undoing && peer->report.failure[0] != '\0';
}

static bool prevents_undo(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return takes_part(rollout, peer) &&
           (peer->report.cannot_undo || peer->was_interrupted || !(is_running(peer) || has_old_file(peer)));
}

static bool conflicts(const struct rollout *rollout, const struct rollout_peer *peer)
{
    (void)rollout;
    return peer->is_present && peer->other_command[0] != '\0' && !peer->other_is_over;
}

static bool has_not_heard(const struct rollout *rollout, const struct rollout_peer *peer)
{
    return takes_part(rollout, peer) && !peer->has_heard_of_failure;
}

bool rollout_has_failure_to_tell(const struct rollout *rollout)
{
    return rollout->own.failure[0] != '\0' && any(rollout, has_not_heard);
}

/* ---- the next step ---- */

static bool can_undo(const struct rollout *rollout)
{
    return !rollout->own.cannot_undo && !any(rollout, prevents_undo);
}

static bool nobody_can_write(const struct rollout *rollout)
{
    return any(rollout, has_not_stopped) && can_undo(rollout);
}

static enum rollout_step after_action(const struct rollout *rollout)
{
    if (rollout->has_withdrawn && nobody_can_write(rollout))
        return ROLLOUT_STEP_BACK;
    if (rollout->has_arrived)
        return ROLLOUT_ADVANCE;
    return rollout->waited_ms < ROLLOUT_STEP_MS ? ROLLOUT_WAIT : ROLLOUT_TIME_OUT;
}

static enum rollout_step at_barrier(const struct rollout *rollout)
{
    bool misses_one = any(rollout, is_missed);
    uint64_t timeout_ms = misses_one && !any(rollout, has_yet_to_report) ? ABSENT_MS : BARRIER_MS;

    /* Do not leave the device stopped for longer than necessary. */
    if (rollout->own.stage == ROLLOUT_STOPPED && nobody_can_write(rollout)) {
        if (misses_one)
            return ROLLOUT_WITHDRAW;
        return rollout->waited_ms < ROLLOUT_STEP_MS ? ROLLOUT_WAIT : ROLLOUT_TIME_OUT;
    }
    if (rollout->waited_ms < timeout_ms)
        return ROLLOUT_WAIT;
    return rollout->is_cancelled ? ROLLOUT_CANCEL : ROLLOUT_WAIT_LONG;
}

static enum rollout_step forward(const struct rollout *rollout)
{
    if (rollout->own.failure[0] != '\0')
        return rollout_is_untouched(rollout) || can_undo(rollout) ? ROLLOUT_UNDO : ROLLOUT_ABANDON;
    if (any(rollout, has_failed) && can_undo(rollout))
        return ROLLOUT_UNDO;
    /*
     * If the nodes run different commands, fail the command that has not begun its long wait, because its
     * user is still watching.
     */
    if (rollout_is_untouched(rollout) && !rollout->is_in_long_wait && any(rollout, conflicts))
        return ROLLOUT_CONFLICT;
    if (rollout->has_acted)
        return after_action(rollout);
    if (any(rollout, rollout_awaits))
        return at_barrier(rollout);
    return rollout->own.stage == ROLLOUT_VERIFIED ? ROLLOUT_END : ROLLOUT_ACT;
}

static enum rollout_step backward(const struct rollout *rollout)
{
    bool is_waiting = any(rollout, rollout_awaits), is_late = rollout->waited_ms >= BARRIER_MS;

    if (rollout->own.stage == ROLLOUT_VERIFIED)
        return is_waiting && !is_late && can_undo(rollout) ? ROLLOUT_WAIT : ROLLOUT_END;
    if (rollout->undo_has_failed || !can_undo(rollout))
        return ROLLOUT_ABANDON;
    if (rollout->has_acted)
        return after_action(rollout);
    if (is_waiting)
        return is_late ? ROLLOUT_ABANDON : ROLLOUT_WAIT;
    return ROLLOUT_ACT;
}

enum rollout_step rollout_next(const struct rollout *rollout)
{
    if (rollout->is_cancelled && rollout_is_untouched(rollout))
        return ROLLOUT_CANCEL;
    if (!rollout->is_delivered)
        return rollout->is_cancelled && rollout->waited_ms >= BARRIER_MS ? ROLLOUT_CANCEL : ROLLOUT_WAIT;
    return rollout->own.is_undoing ? backward(rollout) : forward(rollout);
}

void rollout_take(struct rollout *rollout, enum rollout_step step)
{
    struct rollout_report *own = &rollout->own;

    if (step <= ROLLOUT_WAIT_LONG || step == ROLLOUT_TIME_OUT || step >= ROLLOUT_CONFLICT)
        return;
    if (step == ROLLOUT_ADVANCE) {
        own->stage++;
    } else if (step == ROLLOUT_WITHDRAW) {
        own->stage = ROLLOUT_STAGED;
    } else if (step == ROLLOUT_UNDO) {
        own->stage = rollout_is_untouched(rollout) ? ROLLOUT_VERIFIED : ROLLOUT_STAGED;
        own->is_undoing = true;
    }
    rollout->has_withdrawn = rollout->has_arrived = step == ROLLOUT_WITHDRAW;
    rollout->has_acted = step == ROLLOUT_ACT || step == ROLLOUT_WITHDRAW;
}
