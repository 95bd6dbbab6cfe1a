/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which findings deserve a message, and when. Pure. The model is Prometheus with its Alertmanager.
 *
 * An alert is a finding, identified by its check and its subject. It is pending until it has lasted for a
 * while (Prometheus calls that "for"), and then fires. A change of its priority is reported in the same way,
 * and so is its end. It ends only on evidence: see findings_absence(). Changes that are due at about the same
 * time share a message ("group_wait"). Checks that describe the stages of one failure share an alert.
 *
 * Good news waits until the services work, or a message has said that they do not. A serious message that was
 * sent while the services were moving is followed by a message that says where they run.
 *
 * A problem that comes and goes must neither be missed nor flood the phone: ntfy.sh, for one, rejects all
 * messages beyond a daily limit. The durations of brief occurrences are therefore added up. An alert that has
 * come back twice ends only after a long quiet period ("keep_firing_for").
 */
#ifndef QUORATE_QUORATE_ALERTS_H
#define QUORATE_QUORATE_ALERTS_H

#include "quorate/logic/doctor/findings.h"

/* The number of event kinds that are reported after the fact: a loss of quorum, and a reset. */
#define ALERTS_EVENTS 2
#define ALERTS_PAST_TITLES 4

enum priority {
    PRIORITY_NONE,
    PRIORITY_LOW,     /* a recent clean shutdown */
    PRIORITY_DEFAULT, /* a warning */
    PRIORITY_HIGH,    /* a problem, or a missing vote */
    PRIORITY_URGENT   /* services are down, or about to be */
};

struct alert {
    /* The check that `name` names, or CHECK_NONE. */
    enum check_id check;
    /*
     * The check and the subject. If several checks share the alert, `name` is the check of the latest
     * message.
     */
    char name[64], subject[FACTS_TEXT_SIZE];
    char title[FACTS_TEXT_SIZE]; /* the title in the latest message */
    /* The priority at the latest alerts_step(), and the priority that the latest message reported. */
    enum priority seen, told;
    uint64_t began_ms;   /* when the finding last appeared */
    uint64_t changed_ms; /* when `seen` last changed */
    uint64_t pending_ms; /* for how long `seen` has been above `told`, in total */
    /* Grows whenever the alert improves or ends, to detect flapping. */
    unsigned penalty;
    /* Hashes of the latest titles that were told, oldest first. They are forgotten with the penalty. */
    uint32_t past_titles[ALERTS_PAST_TITLES];
    /* The failure that `title` names was told before, and had ended or given way to another since. */
    bool has_come_back;
    /* The latest message reported an improvement, so further improvements add no penalty. */
    bool is_recovering;
    bool is_crash; /* treat it as a crash, although the finding says "planned" */
    bool is_event; /* the alert reports a past event, so its end needs no message */
    /* The latest finding said that a whole cluster was shut down. */
    bool is_shut_down;
    /*
     * If a node is to blame for an outage, these are the services that were down, each between two tabs. It
     * is "" if they are unknown or too many.
     */
    char down[FACTS_TEXT_SIZE];
    /* That outage has ended, and `title` says which services run. */
    bool is_titled_by_services;

    /* The remaining fields describe only the latest alerts_step(). */
    const struct finding *finding; /* NULL if the finding is gone */
    bool is_removed;               /* the finding was removed or silenced, rather than fixed */
    enum priority news;            /* the priority of the change, if the new message reports it */
};

struct alerts {
    struct alert *list; /* sorted by the family of the check, and by subject */
    size_t count, capacity;
    /* For each kind of event: the time of the latest event that needs no further message. */
    int64_t event_told_ms[ALERTS_EVENTS];
    struct finding events[ALERTS_EVENTS];
    /*
     * A serious message was sent before it was known where the services run, so a follow-up is still needed.
     */
    bool owes_follow_up;
    /* The alert that gives that follow-up its title. It is not in the list. */
    struct alert follow_up;
    uint64_t started_ms, looked_ms;
    /* When a message became due and began to wait for further changes, or 0 if no message is waiting. */
    uint64_t due_ms;
    /* Corosync's count of lost tokens, and the time when that count last rose. */
    uint64_t tokens_lost, token_lost_ms;
    bool is_changing; /* a message may be due soon, so step again within a second */
};

/*
 * Restores the alerts. `saved` is from alerts_save(), or NULL at the first start; damaged lines are skipped.
 * All times are milliseconds since 1970, by a clock that does not jump until alerts_fini().
 */
void alerts_init(struct alerts *alerts, const char *saved, uint64_t now_ms);
void alerts_fini(struct alerts *alerts);

/* Appends the alerts that have been reported, as lines of text for alerts_init(). */
void alerts_save(const struct alerts *alerts, struct q_buf *out);

/*
 * Updates the alerts with the results of a poll. Returns NULL if no message is due. Otherwise returns the
 * alert that gives the message its title, and all alerts with `news` set count as reported. If memory runs
 * out, a new alert is delayed until a later call.
 */
const struct alert *alerts_step(struct alerts *alerts, const struct facts *facts,
                                const struct findings *findings, uint64_t now_ms);

/* Returns whether the alert concerns a cluster that the arbiter on this host serves. */
bool alert_is_about_cluster(const struct alert *alert);

/* Returns whether the alert flaps. If so, it improves or ends only after ten calm minutes. */
bool alert_is_flapping(const struct alert *alert);

#endif
