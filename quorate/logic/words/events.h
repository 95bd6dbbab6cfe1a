/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The history of events on this node, for hooks, `quorate watch`, the status page and the doctor. Does no
 * I/O.
 *
 * Changes of quorum, members and the arbiter's vote come from the event log (common/os/event_log.h), so even
 * the briefest is seen. polled.h adds the events that are not in that log.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_EVENTS_H
#define QUORATE_QUORATE_LOGIC_WORDS_EVENTS_H

#include "quorate/logic/facts/facts.h"

#define EVENTS_MAX 500
/* The maximum number of events in the node's and the arbiter's history together. */
#define EVENTS_LISTED_MAX (2 * EVENTS_MAX)
/* The buffer size for one line of the event log. */
#define EVENTS_LINE_SIZE 8192
#define EVENTS_CAUSE_SIZE 640
#define EVENTS_TIME_SIZE 40
#define EVENTS_TIME_MAX_MS INT64_C(253402300799000) /* the end of the year 9999 */

enum event_kind {
    EVENT_QUORUM_LOST,
    EVENT_QUORUM_REGAINED,
    EVENT_VOTE_LOST,
    EVENT_VOTE_GRANTED,
    EVENT_VOTE_FORCED,
    EVENT_NODE_JOINED,
    EVENT_NODE_LEFT,
    EVENT_NODE_REBOOTED,
    EVENT_NODE_RESET,
    EVENT_LINK_DOWN,
    EVENT_LINK_UP,
    EVENT_CERTIFICATE_EXPIRES,
    EVENT_SERVICE_FAILED,
    EVENT_SERVICE_DOWN,
    EVENT_SERVICE_UP,
    EVENT_SERVICE_DISABLED,
    EVENT_SERVICE_STOPPED,
    EVENT_SERVICE_RESTARTED,
    EVENT_SERVICE_STARTED,
    EVENT_SERVICE_MOVED,
    EVENT_NODE_FENCED,
    EVENT_FENCING_FAILED,
    EVENT_SERVICES_UNKNOWN,
    EVENT_ARBITER_STARTED,
    EVENT_ARBITER_STOPPED,
    /* All kinds from here on are about a cluster that the arbiter on this host serves. */
    EVENT_CLUSTER_HEALTHY,
    EVENT_CLUSTER_DEGRADED,
    EVENT_CLUSTER_SPLIT,
    EVENT_CLUSTER_SHUT_DOWN,
    EVENT_CLUSTER_NO_VOTE,
    EVENT_CLUSTER_VANISHED,
    EVENT_CLUSTER_NODE_JOINED,
    EVENT_CLUSTER_NODE_LEFT,
    EVENT_CLUSTER_DECISION,
    EVENT_KIND_COUNT
};

/* Hooks and scripts get these names, such as "quorum_lost", so they never change. quorate(8) lists them. */
extern const char *const event_names[EVENT_KIND_COUNT];

struct event {
    int64_t time_ms;
    enum event_kind kind;
    /* The node, cluster or service that the event is about. */
    char node[FACTS_TEXT_SIZE];
    /* The ID of a node that has joined, left or booted. */
    uint32_t node_id;
    /* For a node that has left: how long corosync takes to notice a crash, or 0 if that is unknown. */
    uint32_t ring_change_ms;
    /* For a boot: the time of the previous boot's last line in the event log. */
    int64_t alive_ms;
    char text[384]; /* what happened, as a sentence */
    /* The cause in whole sentences, or "" if none is known. */
    char cause[EVENTS_CAUSE_SIZE];
    /* The event is a loss that a clean shutdown caused. A later line of the log may still set this. */
    bool is_planned;
    /* For a node that has left: both sides still reached the arbiter. */
    bool is_split;
};

/* Tracks whether this node holds something. It is used for quorum, and for the arbiter's vote. */
struct possession {
    enum { POSSESSION_UNKNOWN, POSSESSION_HELD, POSSESSION_LACKING } state;
    /* The number of the latest loss event plus 1, or 0 if there has been no loss. */
    uint64_t loss;
};

/* A history starts out zeroed. It is large, since it holds EVENTS_MAX events. */
struct history {
    /* The number of events so far, including evicted ones. Events are numbered from 0. */
    uint64_t count;
    /* The number of the first event that happened after the previous poll. */
    uint64_t first_new;
    /* The value that first_new will have at the next poll. */
    uint64_t first_unseen;
    /* Whether any process is writing the event log now. */
    bool is_recorded;
    /* The time since which the event log has had no gap. */
    int64_t since_ms;
    /* corosync-qdevice was shut down cleanly, and has not voted since. */
    bool device_was_stopped;
    /* Corosync was shut down cleanly, and has not run since. */
    bool core_was_stopped;
    /* The latest ring since this boot included other nodes. */
    bool had_neighbours;
    /*
     * The device's cause from when the arbiter last made this node wait for the current nodes. It outlasts
     * reboots, and is "" once the node has had quorum again.
     */
    char stale_wait[FIELDS_SIZE];
    /* If this is not NULL, each `struct event` that a newer one evicts is appended to this buffer. */
    struct q_buf *evicted;

    /* The remaining fields are private to events.c and polled.c. */
    /*
     * Like stale_wait, but it lasts until a current node joins or the arbiter votes, even if quorum is
     * forced.
     */
    char unmet_wait[FIELDS_SIZE];
    /* The latest line that named the sides of a split, and its time. */
    char sides[FIELDS_SIZE];
    int64_t sides_ms;
    int64_t line_ms; /* the time of the latest line */
    struct event ring[EVENTS_MAX];
    struct core_facts core; /* the latest facts from corosync */
    struct possession quorum, vote;
    char vote_cause[EVENTS_CAUSE_SIZE]; /* why the vote was last lost */
    /*
     * An administrator has forced the vote. While this is set, the node counts as not having the arbiter's
     * vote.
     */
    bool vote_is_forced;
    bool has_ended; /* the latest line says that the last writer was stopped cleanly */
    /* This node still had quorum when corosync last exited. */
    bool lost_with_corosync;
    int64_t closed_ms; /* when the arbiter last closed the connection cleanly */
    /* The log has had a gap, and no line about quorum has followed yet. */
    bool after_gap;
    /* The latest loss of quorum happened during a gap in the log. */
    bool lost_in_gap;
    uint32_t member_count; /* 0 if the members are not known */
    uint32_t members[FACTS_NODES_MAX];
    /* The nodes that were in any ring on record. `since_ms` is 0 for those of the latest ring. */
    struct absence_record {
        uint32_t id;
        int64_t since_ms;
    } absences[FACTS_NODES_MAX];
    uint32_t absence_count;
    int64_t first_ring_ms;
    /*
     * When corosync last answered a poll, and when the arbiter was last compared. Each is 0 until that first
     * happens.
     */
    int64_t compared_ms, arbiter_compared_ms;
    /* The expiry time of the latest certificate that an event has warned about. */
    int64_t certificate_told;
    /* The read position in the arbiter's log: the arbiter's start time, and the last entry that was read. */
    char arbiter_started[EVENTS_TIME_SIZE];
    uint64_t entries_read;
};

/* Sets the node names that are used for the log lines that are read from now on. */
void events_name_nodes(struct history *history, const struct core_facts *core);

/* Sets the node names from the text of corosync.conf. The local node is the one whose name matches `host`. */
void events_name_nodes_by_conf(struct history *history, const char *text, size_t size, const char *host);

/* An iterator over the lines that earlier boots have left in a saved log. Set the first three members. */
struct saved_lines {
    const char *next, *end;
    int64_t present_boot_ms;
    /* The current line, without its newline, and the boot that wrote it. */
    const char *line;
    int64_t boot_ms;
    char buffer[EVENTS_LINE_SIZE];
};

/* Advances to the next line of an earlier boot. Returns false at the end of the log. */
bool events_next_saved_line(struct saved_lines *lines);

/*
 * Reads the saved log, except the lines of the present boot, which `boot_ms` identifies (see
 * event_log_boot_ms()). `started_ms` is when the machine started. Call this once, before events_read_line().
 */
void events_read_saved(struct history *history, const char *text, size_t size, int64_t boot_ms,
                       int64_t started_ms);

/* Reads one line of the event log, without its newline. A malformed line is ignored. */
void events_read_line(struct history *history, const char *line);

/* Appends an event about a node, cluster or service, with a sentence as its text, and returns it. */
__attribute__((format(printf, 5, 6))) struct event *events_add(struct history *history, int64_t time_ms,
                                                               enum event_kind kind, const char *node,
                                                               const char *format, ...);

/* Returns the node list. Unless corosync answers, it is the history's, with only names and IDs valid. */
const struct core_facts *events_nodes(const struct facts *facts);

/* Returns the name of this node, or "This node". */
const char *events_own_name(const struct history *history);

/* Returns the event with this number, or NULL if it has not happened yet or has been evicted. */
const struct event *events_get(const struct history *history, uint64_t number);

/* Like events_get(), but also finds the events in history->evicted. */
const struct event *events_recall(const struct history *history, uint64_t number);

/* Returns the latest event of this kind about a node, or NULL. `history` may be NULL. */
const struct event *events_latest(const struct history *history, enum event_kind kind, uint32_t node_id);

/*
 * Returns since when a node has been in none of this node's rings, across reboots. Returns 0 if the node is
 * in the latest ring on record, or there is none.
 */
int64_t events_missing_since_ms(const struct history *history, uint32_t node_id);

/* Returns the number of the first event of the last 24 hours; history->count if there is none. */
uint64_t events_first_of_day(const struct history *history, int64_t now_s);

/* Returns the time since which the history is complete, or 0 if no process is writing the event log. */
int64_t events_known_since_ms(const struct history *history);

#endif
