/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/backlog.h"

#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define EARLY_ATTEMPTS 4

/*
 * A target counts as failing after this many failed rounds, depending on whether anything was sent. Either
 * way, the pauses between those rounds add up to at most 7 s.
 */
#define FAILING_IF_UNSENT 4
#define FAILING_IF_SENT 2
#define FAILING_AFTER_S 7

/* Returns the pause after a round in which nothing could be sent. It grows with the number of failures. */
static uint64_t unsent_pause_ms(unsigned failures)
{
    static const uint64_t pauses_ms[] = {1000, 2000, 4000, 8000, 16000, 32000, MINUTE_MS};

    return pauses_ms[MIN(failures, ARRAY_COUNT(pauses_ms)) - 1];
}

/* Returns when a message that has been sent is due again. */
static uint64_t retry_ms(const struct backlog_message *message)
{
    static const uint64_t early_pauses_ms[EARLY_ATTEMPTS - 1] = {5000, 55000, 5 * MINUTE_MS};

    if (message->attempts < EARLY_ATTEMPTS)
        return message->last_ms + early_pauses_ms[message->attempts - 1];
    if (message->last_ms + 15 * MINUTE_MS <= message->first_ms + 2 * HOUR_MS)
        return message->last_ms + 15 * MINUTE_MS;
    return message->last_ms + HOUR_MS;
}

/*
 * Returns the earliest time at which a message may be tried in a round. For its first EARLY_ATTEMPTS
 * attempts, there is no such limit.
 */
static uint64_t allowed_ms(const struct backlog_message *message)
{
    return message->attempts < EARLY_ATTEMPTS ? 0 : retry_ms(message);
}

static void remove_message(struct backlog *backlog, size_t index, struct backlog_removals *removed)
{
    const struct backlog_message *message = &backlog->messages[index];
    struct backlog_removal *removal = &removed->list[removed->count++];

    removal->number = message->number;
    removal->has_arrived = message->has_arrived;
    memcpy(removal->title, message->notice.title, sizeof(removal->title));
    ARRAY_REMOVE(backlog->messages, backlog->count, index);
}

/*
 * Schedules the next attempt. It picks the first message from `index` on that may be tried at `due_ms`, or
 * else the newest message.
 */
static void plan(struct backlog *backlog, size_t index, uint64_t due_ms)
{
    while (index + 1 < backlog->count && allowed_ms(&backlog->messages[index]) > due_ms)
        index++;
    backlog->next = index;
    backlog->due_ms = due_ms;
}

static void plan_round(struct backlog *backlog, uint64_t due_ms)
{
    for (size_t i = 0; i < backlog->count; i++)
        backlog->messages[i].in_this_round = ATTEMPT_NONE;
    plan(backlog, 0, due_ms);
}

void backlog_add(struct backlog *backlog, uint64_t number, const struct notice *notice, uint64_t age_ms,
                 uint64_t now_ms, struct backlog_removals *removed)
{
    removed->count = 0;
    if (backlog->count > 0 && backlog->messages[backlog->count - 1].has_arrived)
        remove_message(backlog, backlog->count - 1, removed);
    if (backlog->count == BACKLOG_MAX)
        remove_message(backlog, 0, removed);
    backlog->messages[backlog->count++] = (struct backlog_message){
        .number = number, .notice = *notice, .expires_ms = now_ms + HOUR_MS - MIN(age_ms, HOUR_MS)};
    plan_round(backlog, MAX(now_ms, backlog->held_until_ms));
}

static void count_failure(struct backlog *backlog)
{
    bool was_sent = backlog->messages[backlog->count - 1].attempts > 0;

    backlog->failures++;
    if (backlog->failures >= (was_sent ? FAILING_IF_SENT : FAILING_IF_UNSENT))
        backlog->is_failing = true;
}

/*
 * Ends a round in which the newest message has arrived. The target evidently works, so we drop any older
 * message that it has just refused. If the newest message had arrived before, we also drop older messages
 * that have just failed. The remaining messages get another round.
 */
static void end_good_round(struct backlog *backlog, bool had_arrived, uint64_t now_ms,
                           struct backlog_removals *removed)
{
    uint64_t due_ms = now_ms;

    for (size_t i = backlog->count - 1; i-- > 0;) {
        enum attempt result = backlog->messages[i].in_this_round;

        if (result == ATTEMPT_REFUSED || (result == ATTEMPT_FAILED && had_arrived))
            remove_message(backlog, i, removed);
    }
    if (backlog->count == 1)
        remove_message(backlog, 0, removed);
    for (size_t i = 0; i < backlog->count; i++) {
        if (!had_arrived)
            backlog->messages[i].attempts = 0;
        due_ms = MAX(due_ms, allowed_ms(&backlog->messages[i]));
    }
    plan_round(backlog, due_ms);
}

void backlog_record(struct backlog *backlog, enum attempt result, uint64_t now_ms,
                    struct backlog_removals *removed)
{
    struct backlog_message *message = &backlog->messages[backlog->next];
    bool is_newest = backlog->next + 1 == backlog->count, had_arrived = message->has_arrived;
    size_t following = backlog->next + 1;

    removed->count = 0;
    message->in_this_round = result;
    if (result != ATTEMPT_UNSENT) {
        if (message->attempts++ == 0)
            message->first_ms = now_ms;
        message->last_ms = now_ms;
    }
    if (result == ATTEMPT_ARRIVED) {
        message->has_arrived = true;
        backlog->failures = 0;
        backlog->is_failing = false;
    }
    if (!is_newest && (result == ATTEMPT_ARRIVED || now_ms >= message->expires_ms)) {
        remove_message(backlog, backlog->next, removed);
        following--;
    }

    if (result == ATTEMPT_UNSENT) {
        count_failure(backlog);
        plan_round(backlog, now_ms + unsent_pause_ms(backlog->failures));
    } else if (is_newest && result == ATTEMPT_ARRIVED) {
        end_good_round(backlog, had_arrived, now_ms, removed);
    } else if (is_newest) {
        count_failure(backlog);
        plan_round(backlog, retry_ms(message));
    } else if (result == ATTEMPT_FAILED) {
        /* Skip to the newest message, so that it does not wait for each older message to time out. */
        plan(backlog, backlog->count - 1, now_ms);
    } else {
        plan(backlog, following, now_ms);
    }
}

void backlog_hold(struct backlog *backlog, uint64_t retry_after_s, uint64_t now_ms)
{
    backlog->held_until_ms = now_ms + MIN(retry_after_s, BACKLOG_HOLD_MAX_S) * 1000;
    plan_round(backlog, backlog->held_until_ms);
    if (retry_after_s > FAILING_AFTER_S)
        backlog->is_failing = true;
}
