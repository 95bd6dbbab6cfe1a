/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One finding of the doctor. It is identified by its check and its subject. Its sentences are only for
 * display: whatever a program needs to know is in another field. Pure.
 */
#ifndef QUORATE_QUORATE_FINDING_H
#define QUORATE_QUORATE_FINDING_H

#include "quorate/logic/doctor/check_id.h"
#include "quorate/logic/words/words.h"

/* The severity of a finding. Advice affects neither the reported state nor the exit status. */
enum severity { SEVERITY_GOOD, SEVERITY_ADVICE, SEVERITY_WARNING, SEVERITY_PROBLEM };

enum daemon_id { DAEMON_CORE, DAEMON_DEVICE, DAEMON_ARBITER, DAEMON_COUNT };

/* The finding for a daemon's condition is named after the daemon and the code: "qdevice.vote_forced". */
extern const char *const daemon_names[DAEMON_COUNT];

enum subject_kind {
    SUBJECT_NONE,
    SUBJECT_NODE,
    SUBJECT_SERVICE,
    SUBJECT_CLUSTER,
    SUBJECT_FILE,
    SUBJECT_HOST
};

/* What a finding is about. The pointer that matches `kind` points into the facts. */
struct subject {
    enum subject_kind kind;
    char name[FACTS_TEXT_SIZE]; /* not quoted; "" for SUBJECT_NONE */
    const struct node_facts *node;
    const struct service *service;
    const struct cluster_facts *cluster; /* a cluster that the arbiter on this host serves */
};

/* What a remedy does with corosync.conf. */
enum remedy_action {
    REMEDY_NONE,
    REMEDY_EDIT,
    REMEDY_RELOAD,
    REMEDY_EDIT_AND_RELOAD,
    REMEDY_STOP_CLUSTER /* an edit that takes effect only after corosync was stopped on all nodes */
};

/* Enough for the way out of a wait, with two lists of nodes in full. */
#define REMEDY_SIZE 8192

struct remedy {
    enum remedy_action action;
    /* Each paragraph is a line, and so is each step of a list: see words_step_label(). */
    char text[REMEDY_SIZE];
    /* From this offset on, the text may get a copy of the data promoted: see remedy_begin_takeover(). */
    bool takes_over;
    size_t takeover_offset;
};

struct finding {
    enum check_id check;
    char name[64]; /* the check's stable name for programs, such as "no_quorum" */
    struct subject subject;
    enum severity severity;
    bool silenced;                       /* a silenced finding is listed, but does not count */
    bool is_acceptable;                  /* the finding can be silenced even if it is a problem */
    char what[FACTS_WHY_SIZE];           /* the cause */
    char evidence[FACTS_WHY_SIZE + 512]; /* may be "" */
    struct remedy remedy;

    /* Short texts for notifications (notice.h), which replace "this node" and "here" with the host's name. */
    char title[FACTS_TEXT_SIZE]; /* if "", the first clause of `what` is used */
    /* The part of the cause that the title does not state. If it is "", `what` and `evidence` are used. */
    char short_what[FACTS_WHY_SIZE];
    /*
     * A single action to take. If it is "", a notification shows the full remedy if that is one sentence
     * long, and "Run quorate doctor" otherwise.
     */
    char short_remedy[FACTS_WHY_SIZE];
    bool costs_vote;
    bool is_planned; /* the cause is a clean shutdown */
    bool is_quiet;   /* the finding causes no notification */
    /*
     * The finding casts doubt on whether the services work. Notifications of good news are held back until it
     * has ended or been reported.
     */
    bool is_doubt;
    bool is_outage; /* services are down, or about to be */
};

/*
 * Adds whole sentences to the remedy. Backticks enclose a command, as in words_add(). After a step, they end
 * the list, and begin a paragraph.
 */
void remedy_add(struct finding *f, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Like remedy_add(), but always begins a paragraph. Use it for each branch of a choice. */
void remedy_branch(struct finding *f, const char *format, ...) __attribute__((format(printf, 2, 3)));

/*
 * Adds a step to a numbered list, or begins a list. Use it for a sequence of three or more actions. A step
 * has one action, with its host and its command, and any condition comes first.
 */
void remedy_step(struct finding *f, const char *format, ...) __attribute__((format(printf, 2, 3)));

/*
 * Marks that the rest of the remedy lets the resource manager promote a member. guard.h puts the condition
 * there, if one is needed, and then also replaces the short remedy. Do not call it within a list.
 */
void remedy_begin_takeover(struct finding *f);

/*
 * Returns what the remedy calls nodes that the reader has to act on. A long list is added to the remedy once
 * and in full, and `label`, such as "the stale nodes", then stands for it.
 */
struct words remedy_name_nodes(struct finding *f, const struct full_list *nodes, const char *label);

/* Sets the remedy's action, and appends instructions for that action on this platform. */
void remedy_act(const struct facts *facts, enum remedy_action action, struct finding *f);

/* Like remedy_act(), for an edit that is part of a list. `edit` is a sentence that says what to change. */
void remedy_edit_steps(const struct facts *facts, enum remedy_action action, const char *edit,
                       struct finding *f);

/* Returns the check and its subject as arguments for quorate silence: "node_missing n2". */
struct words finding_id(const struct finding *f);

/* Returns the severity by which a finding is sorted and shown: SEVERITY_GOOD if it is silenced. */
enum severity finding_rank(const struct finding *f);

#endif
