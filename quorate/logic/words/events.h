/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has happened on this node, for hooks, quorate watch, the page and the doctor. Pure.
 *
 * Changes of quorum, members and the arbiter's vote come from the lines of the event log
 * (common/os/event_log.h), so none is missed, however brief. Corosync does not notify votequorum's clients
 * of links; they, certificates and the clusters of an arbiter are found by comparing one look at the
 * host with the next.
 *
 * The page looks only while somebody has it open. So it keeps a second history, which is read from the
 * arbiter's log of decisions, and shows that instead of the changes of clusters that it has noticed itself.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_EVENTS_H
#define QUORATE_QUORATE_LOGIC_WORDS_EVENTS_H

#include "quorate/logic/facts/facts.h"

#define EVENTS_MAX 500
#define EVENTS_LISTED_MAX (2 * EVENTS_MAX) /* from both histories */
#define EVENTS_LINE_SIZE 8192              /* of the event log */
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
    char node[FACTS_TEXT_SIZE];    /* the subject: this node or another */
    char text[384];                /* a sentence */
    char cause[EVENTS_CAUSE_SIZE]; /* of a loss, in sentences; "": not known */
    bool is_planned;               /* a loss by a clean stop; that may turn out only with a later line */
};

/* Quorum, or the arbiter's vote. */
struct possession {
    enum { POSSESSION_UNKNOWN, POSSESSION_HELD, POSSESSION_LACKING } state;
    uint64_t loss; /* 1 + the number of the event in which it was last lost; 0: never */
};

/* The history is large, and all zero at first. */
struct history {
    uint64_t count;          /* of all events so far; they are numbered from 0 */
    uint64_t first_new;      /* the first that happened after the previous look at the host */
    uint64_t first_unseen;   /* the same for the next look */
    bool is_recorded;        /* somebody writes the event log now, */
    int64_t since_ms;        /* and it has had no gap since then */
    bool device_was_stopped; /* cleanly, and it has not voted since */
    bool core_was_stopped;   /* cleanly, and it has not run since */
    bool had_neighbours;     /* in the latest ring of this boot */
    /* If this is set, each `struct event` that makes room for a newer one is appended to it. */
    struct q_buf *evicted;

    /* The rest belongs to events.c. */
    struct event ring[EVENTS_MAX];
    struct core_facts core; /* as last known */
    struct possession quorum, vote;
    char vote_cause[EVENTS_CAUSE_SIZE]; /* why the vote was last lost */
    bool vote_is_forced;                /* by an administrator; the arbiter's is lacking meanwhile */
    bool has_ended;                     /* the latest line says that the last writer was stopped cleanly */
    bool lost_with_corosync;            /* quorum lasted until corosync last ended */
    int64_t closed_ms;                  /* when the arbiter last closed the connection cleanly */
    bool after_gap;                     /* quorum has not been logged since a gap */
    bool lost_in_gap;                   /* the latest loss of quorum was noticed only after one */
    uint32_t member_count;              /* 0: not known */
    uint32_t members[FACTS_NODES_MAX];
    int64_t compared_ms, arbiter_compared_ms; /* the previous looks at corosync and the arbiter; 0: none */
    int64_t certificate_told;                 /* expiry of the certificate that was last reported */
    /* The arbiter that started at this time has been read up to this entry of its log. */
    char arbiter_started[EVENTS_TIME_SIZE];
    uint64_t entries_read;
};

/* Gives the names for the lines that follow. */
void events_name_nodes(struct history *history, const struct core_facts *core);

/* Takes the names from the text of corosync.conf instead. This node is the one that is named like `host`. */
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

/* Advances to the next such line. Returns false at the end. */
bool events_next_saved_line(struct saved_lines *lines);

/*
 * Reads the saved log, without the lines of the present boot, which has `boot_ms` as in event_log_boot_ms().
 * The machine started at `started_ms`. Call it once, before events_read_line().
 */
void events_read_saved(struct history *history, const char *text, size_t size, int64_t boot_ms,
                       int64_t started_ms);

/* Reads one line of the event log, without its newline. A line that makes no sense is ignored. */
void events_read_line(struct history *history, const char *line);

/* Adds what has changed about links and certificates since the previous call. */
void events_compare(struct history *history, const struct facts *facts, int64_t now_ms);

/* Adds what has changed between two looks at the arbiter on this host. The nodes of `before` are not read. */
void events_compare_arbiter(struct history *history, const struct arbiter_facts *before,
                            const struct facts *facts, int64_t now_ms);

/*
 * Prepares the page's second history for reading the arbiter's log, and notices a restart. Returns the number
 * of the last entry that has been read.
 */
uint64_t events_follow_arbiter(struct history *history, const struct facts *facts);

struct arbiter_entry {
    uint64_t number;
    int64_t time_ms;
    const char *cluster, *cause;
};

/* Reads the next entry of that log. One that we have no words for is left out. */
void events_read_entry(struct history *history, const struct arbiter_facts *arbiter,
                       const struct arbiter_entry *entry);

/* Lists the events of the last 24 hours from both histories, the newest first. Returns how many. */
size_t events_list_day(const struct facts *facts, const struct event *list[EVENTS_LISTED_MAX]);

/* Returns the event with this number, or NULL if it has not happened yet, or has made room for newer ones. */
const struct event *events_get(const struct history *history, uint64_t number);

/* Returns the number of the first event of the last 24 hours; history->count if there is none. */
uint64_t events_first_of_day(const struct history *history, int64_t now_s);

/* Returns since when every event is known; 0: nobody is recording, so events may be missing at any time. */
int64_t events_known_since_ms(const struct history *history);

#endif
