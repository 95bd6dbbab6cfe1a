/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when the messages that wait for one target are tried. Pure.
 *
 * An attempt that fails may still have delivered its message: a hook has reached one of its two services, or
 * a server's answer was lost. Each retry then rings the phone again. So a message gets four such attempts in
 * six minutes, then one every 15 minutes, and one an hour after two hours. An attempt that has sent nothing
 * disturbs nobody, and is repeated within a minute, unless the target has asked for a longer pause.
 *
 * Only the newest message is known to be true, so it must arrive last. Messages are therefore tried in
 * rounds, from the oldest to the newest. A round begins when the newest is due, and skips the older messages
 * that have used up their attempts for now. If an older message is retried after the newest has arrived, the
 * newest is sent again afterwards. When the newest first arrives, the target works again, so all messages
 * get their early attempts back.
 *
 * Times are milliseconds of the monotonic clock.
 */
#ifndef QUORATE_QUORATE_LOGIC_NOTIFY_BACKLOG_H
#define QUORATE_QUORATE_LOGIC_NOTIFY_BACKLOG_H

#include "quorate/logic/notify/notice.h"

#define BACKLOG_MAX 256
/* The longest pause that a target can ask for. A wrong Retry-After must not silence us for a day. */
#define BACKLOG_HOLD_MAX_S 300

enum attempt {
    ATTEMPT_NONE,
    ATTEMPT_ARRIVED,
    /* Nothing has been sent. */
    ATTEMPT_UNSENT,
    /*
     * The target has refused the message, but may accept others. The message may have been delivered anyway.
     */
    ATTEMPT_REFUSED,
    /* The target has failed or timed out, and the message may have been delivered. */
    ATTEMPT_FAILED
};

struct backlog_message {
    /* The caller identifies the message by this number. */
    uint64_t number;
    struct notice notice;
    bool has_arrived;
    /*
     * The number of attempts that may have delivered the message, and when the first and last of them ended.
     */
    unsigned attempts;
    uint64_t first_ms, last_ms;
    /* After this time, the message is given up at its next failure, unless it is the newest. */
    uint64_t expires_ms;
    enum attempt in_this_round;
};

/* A message that has left the backlog. Unless it has arrived, it has been given up. */
struct backlog_removal {
    uint64_t number;
    bool has_arrived;
    char title[NOTICE_TITLE_SIZE];
};

/* The messages that one call has removed. Each call overwrites the list. */
struct backlog_removals {
    size_t count;
    struct backlog_removal list[BACKLOG_MAX];
};

/* A zeroed backlog is empty. */
struct backlog {
    /* The messages, oldest first. Unless `count` is 0, the caller should try messages[next] at `due_ms`. */
    struct backlog_message messages[BACKLOG_MAX];
    size_t count, next;
    uint64_t due_ms;
    /* The target has asked us to send nothing before this time. */
    uint64_t held_until_ms;
    /* The number of rounds that have failed since a message last arrived. */
    unsigned failures;
    /* The administrator should be told that the target does not work. */
    bool is_failing;
};

/*
 * Adds a message that was written `age_ms` ago, and begins a round. If the backlog is full, the oldest
 * message is dropped.
 */
void backlog_add(struct backlog *backlog, uint64_t number, const struct notice *notice, uint64_t age_ms,
                 uint64_t now_ms, struct backlog_removals *removed);

/* Records the result of trying messages[next], and plans the next attempt. */
void backlog_record(struct backlog *backlog, enum attempt result, uint64_t now_ms,
                    struct backlog_removals *removed);

/*
 * Makes the target's Retry-After the pause before the next attempt, also if a new message is added meanwhile.
 * Call it after recording ATTEMPT_UNSENT.
 */
void backlog_hold(struct backlog *backlog, uint64_t retry_after_s, uint64_t now_ms);

#endif
