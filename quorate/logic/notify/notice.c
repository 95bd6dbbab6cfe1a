/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/notice.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/vote.h"

#define TITLE_MAX 120 /* bytes */
#define PLACES_MAX 100
#define COUNT_SIZE sizeof("And 99999 more.")

const char *const notice_priority_names[] = {"min", "low", "default", "high", "urgent"};

/* ---- words for a phone ---- */

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_' || c == '/';
}

/* Replaces "this node" and the like with the host's name, because the reader is not on that node. */
static struct words name_host(const char *text, const char *host)
{
    static const struct {
        const char *words, *format; /* %s is the host's name */
    } phrases[] = {{"this node", "%s"}, {"this machine", "%s"}, {"this host", "%s"}, {"here", "on %s"}};
    struct words named = {0};
    bool is_literal = false;

    for (const char *at = text; *at != '\0';) {
        size_t length = 0;

        for (size_t i = 0; i < ARRAY_COUNT(phrases) && length == 0; i++) {
            size_t size = strlen(phrases[i].words);

            if (is_literal || (at > text && is_in_word(at[-1])))
                break;
            if (strncasecmp(at, phrases[i].words, size) == 0 && !is_in_word(at[size])) {
                SAY(named.text, phrases[i].format, host);
                length = size;
            }
        }
        if (length == 0) {
            is_literal ^= *at == WORDS_MARK || *at == '"';
            SAY(named.text, "%c", *at++);
        }
        at += length;
    }
    return named;
}

/* Returns the length of the first sentence. A full stop inside a command does not end it. */
static size_t sentence_length(const char *text)
{
    size_t length = 0;

    for (bool is_command = false; text[length] != '\0'; length++) {
        is_command ^= text[length] == WORDS_MARK;
        if (!is_command && text[length] == '.' && (text[length + 1] == ' ' || text[length + 1] == '\n'))
            return length + 1;
    }
    return length;
}

struct words notice_title(const struct alert *alert, const char *host)
{
    static const struct {
        enum check_id check;
        const char *format; /* %s is the subject */
    } ends[] = {{CHECK_ARBITER, "The arbiter is back"},
                {CHECK_ARBITER_DAEMON, "The arbiter is back"},
                {CHECK_CANNOT_FENCE, "Fencing %s is no longer a problem"},
                {CHECK_CERTIFICATE_EXPIRED, "This node has a valid certificate again"},
                {CHECK_CLUSTERS_DEGRADED, "All nodes of %s have the vote again"},
                {CHECK_CLUSTERS_SPLIT, "Cluster %s is no longer split"},
                {CHECK_CLUSTERS_VANISHED, "Cluster %s is connected again"},
                {CHECK_CLUSTERS_WITHOUT_VOTE, "Cluster %s has the vote again"},
                {CHECK_COROSYNC, "corosync is back"},
                {CHECK_DEVICE, "corosync-qdevice is back"},
                {CHECK_LOOPBACK_ADDRESS, "corosync no longer uses a loopback address"},
                {CHECK_NO_QUORUM, "Quorum is back"},
                {CHECK_NODE_MISSING, "%s is back"},
                {CHECK_NODE_UNAVAILABLE, "%s can take services again"},
                {CHECK_SERVICE_DOWN, "%s runs again"}};
    struct words title = {0};
    size_t i = 0;

    while (i < ARRAY_COUNT(ends) && ends[i].check != alert->check)
        i++;
    if (alert->told != PRIORITY_NONE || alert->is_titled_by_services)
        SAY(title.text, "%s", alert->title);
    else if (alert->is_removed)
        SAY(title.text, "No longer reported: %s", alert->title);
    else if (i < ARRAY_COUNT(ends))
        SAY(title.text, ends[i].format, words_name(alert->subject).text);
    else
        SAY(title.text, "Resolved: %s", alert->title);
    title = name_host(title.text, host);
    if (strlen(title.text) > TITLE_MAX) {
        strcpy(title.text + TITLE_MAX - strlen("..."), "...");
        printable_disarm(title.text, TITLE_MAX, false); /* truncation may have split a character */
    }
    return title;
}

/* ---- where the services run, or who has the vote ---- */

/* Adds a sentence for each node with instances in this state, or one for all of them if that is too long. */
static void say_instances(const struct facts *facts, enum instance_state state, const char *summary,
                          struct words *line)
{
    const struct core_facts *core = &facts->core;
    bool is_busy[FACTS_NODES_MAX] = {0};
    struct words places = {0};

    for (uint32_t i = 0; i < core->node_count; i++) {
        struct words list = services_on(facts, &core->nodes[i], state);

        is_busy[i] = list.count > 0;
        if (is_busy[i])
            SAY(places.text, "%s %s %s. ", core->nodes[i].name, services_verb(state), list.text);
    }
    if (strlen(places.text) > PLACES_MAX)
        SAY(line->text, "%s on %s. ", summary, words_chosen(core, is_busy, "and").text);
    else
        SAY(line->text, "%s", places.text);
}

/* Names the members that have quorum. If this node needs the arbiter's vote for that, so do the others. */
static struct words name_quorate(const struct core_facts *core)
{
    const struct node_facts *own = facts_node(core, core->own_id);
    bool needs_vote =
        own != NULL && own->has_device_vote && facts_count_votes(core, facts_is_member) < core->quorum;
    bool is_quorate[FACTS_NODES_MAX] = {0};

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        is_quorate[i] = node->is_member && (!needs_vote || node->has_device_vote || node->master_wins);
    }
    return words_chosen(core, is_quorate, "and");
}

/*
 * Says where the services run, if they have settled. Services that are still starting are mentioned only if a
 * follow-up message will report the result.
 */
static void locate_with_quorum(const struct facts *facts, bool will_follow_up, struct words *line)
{
    if (outlook_countdown_s(facts) > 0)
        SAY(line->text, "In %s, %s. ", text_duration(outlook_countdown_s(facts)).text,
            services_consequence(facts));
    if (facts->services.problem[0] != '\0') {
        if (outages_list(facts, STATES(SERVICE_DOWN)).count == 0)
            SAY(line->text, "This node has quorum, but it is unknown where the services run.");
    } else if (facts->services.manager[0] == '\0' && facts->services.summary_count == 0) {
        if (outlook_countdown_s(facts) == 0)
            SAY(line->text, "Services can run on %s.", name_quorate(&facts->core).text);
    } else if (outages_are_settled(facts)) {
        say_instances(facts, INSTANCE_RUNNING, "Services run", line);
    } else if (will_follow_up) {
        say_instances(facts, INSTANCE_STARTING, "Services are starting", line);
        say_instances(facts, INSTANCE_PROMOTING, "Services are being promoted", line);
    }
}

/*
 * A refused node says only where services cannot run: the winners may still be waiting for their vote. It
 * names all winners, because a majority is quorate even on the nodes that do not reach the arbiter.
 */
static struct words locate_services(const struct facts *facts, bool will_follow_up)
{
    struct words line = {0};

    if (!facts->core.counts_votes)
        SAY(line.text, "This node cannot see where the services run.");
    else if (facts->core.quorate)
        locate_with_quorum(facts, will_follow_up, &line);
    else if (vote_went_elsewhere(facts, (bool[FACTS_NODES_MAX]){false}))
        SAY(line.text, "Services can run only on %s.",
            words_field(&facts->core, facts->device.cause.line, "winners").text);
    else
        services_without_quorum(facts, line.text, sizeof(line.text));
    return line;
}

/* Says which nodes or clusters have the vote. An arbiter reports this because it cannot see the services. */
static struct words locate_vote(const struct arbiter_facts *arbiter, const struct alert *leader)
{
    const struct cluster_facts *cluster =
        alert_is_about_cluster(leader) ? served_find(arbiter, leader->subject) : NULL;
    uint32_t lacking = arbiter->in_state[CLUSTER_WITHOUT_VOTE] + arbiter->in_state[CLUSTER_VANISHED] +
                       arbiter->in_state[CLUSTER_SHUT_DOWN];
    uint32_t voting = arbiter->cluster_count - lacking;
    struct words line = {0};

    if (arbiter->state == SOURCE_ABSENT)
        SAY(line.text, "No cluster gets a vote from this host.");
    else if (arbiter->state != SOURCE_ANSWERS)
        SAY(line.text, "It is unknown which clusters have the vote.");
    else if (arbiter->cluster_count == 0)
        SAY(line.text, "No cluster is connected.");
    else if (cluster == NULL)
        SAY(line.text, "%u of %u cluster%s %s the vote.", voting, arbiter->cluster_count,
            words_plural(arbiter->cluster_count), voting == 1 ? "has" : "have");
    else if (cluster->connected == 0)
        SAY(line.text, "None of its nodes is connected.");
    else if (cluster->voting == 0)
        SAY(line.text, "No connected node has the vote.");
    else
        SAY(line.text, "%s %s the vote.", served_voting(cluster).text, cluster->voting == 1 ? "has" : "have");
    return line;
}

/* ---- the body ---- */

/* The parts of a body, which are filled in the order of their importance. */
struct draft {
    const char *host;
    size_t room; /* in bytes */
    struct words place, cause, action, others;
};

/* Adds the text to a part if there is room for it, and for one separator. */
static bool fit(struct draft *draft, struct words *part, const char *text)
{
    struct words named = name_host(text, draft->host);

    if (strlen(named.text) + 1 > draft->room)
        return false;
    draft->room -= strlen(named.text) + 1;
    words_continue(part->text, sizeof(part->text), named.text);
    return true;
}

/* Adds the first sentence of the text. Returns the remaining sentences, or "" if it does not fit. */
static const char *fit_sentence(struct draft *draft, struct words *part, const char *text)
{
    size_t length = sentence_length(text);
    struct words sentence = {0};

    SAY(sentence.text, "%.*s", (int)length, text);
    if (length == 0 || !fit(draft, part, sentence.text))
        return "";
    return text + length + strspn(text + length, " ");
}

/* Adds sentences from the start of the text, as long as they fit. */
static void fit_sentences(struct draft *draft, struct words *part, const char *text)
{
    while (*text != '\0')
        text = fit_sentence(draft, part, text);
}

/* Adds one action. A remedy is never cut, because its last sentence may be a warning. */
static void fit_action(struct draft *draft, const struct finding *f)
{
    const char *action = f->short_remedy;
    struct words doctor = {0};

    if (action[0] == '\0' && sentence_length(f->remedy.text) == strlen(f->remedy.text))
        action = f->remedy.text;
    SAY(doctor.text, "Run `quorate doctor` here.");
    if (action[0] == '\0' || !fit(draft, &draft->action, action))
        (void)fit(draft, &draft->action, doctor.text);
}

/* Appends the text. Leaves out its first clause if that repeats the title and the rest makes sense alone. */
static void add_beyond_title(struct words *rest, const char *text, const char *title)
{
    static const char *const joints[][2] = {{". ", ""},
                                            {", so ", "As a result, "},
                                            {", because ", "That is because "},
                                            {": it ", "It "},
                                            {": its ", "Its "},
                                            {": no ", "No "},
                                            {": after ", "After "},
                                            {": one ", "One "},
                                            {".", ""}};
    size_t length = strlen(title);

    for (size_t i = 0; i < ARRAY_COUNT(joints) && strncmp(text, title, length) == 0; i++) {
        if (text_starts_with(text + length, joints[i][0])) {
            SAY(rest->text, "%s%s", joints[i][1], text + length + strlen(joints[i][0]));
            return;
        }
    }
    SAY(rest->text, "%s", text);
}

/* Returns what the body says about the cause, beyond the title. */
static struct words describe_cause(const struct alert *alert)
{
    const struct finding *f = alert->finding;
    struct words text = {0};

    if (f->short_what[0] != '\0') {
        add_beyond_title(&text, f->short_what, alert->title);
    } else if (f->subject.kind != SUBJECT_CLUSTER) { /* for a cluster, the first line says it all */
        add_beyond_title(&text, f->what, alert->title);
        words_continue(text.text, sizeof(text.text), f->evidence);
    }
    return text;
}

/* Returns whether the alert is listed at this priority: under "Also" if `as_news`, or else "Still open". */
static bool is_listed(const struct alert *alert, enum priority priority, bool as_news)
{
    if (as_news)
        return alert->news == priority;
    return alert->news == PRIORITY_NONE && alert->told == priority && alert->finding != NULL &&
           !alert->is_event;
}

/*
 * Adds a line with the titles of other alerts, the worst first. Alerts that do not fit are summed up as "And
 * 3 more."
 */
static void fit_others(struct draft *draft, const struct alerts *alerts, const struct alert *leader,
                       bool as_news)
{
    const char *label = as_news ? "\nAlso:" : "\nStill open:";
    struct words titles = {0};
    unsigned left_out = 0;
    size_t reserved = strlen(label) + COUNT_SIZE;

    if (draft->room < reserved)
        return;
    draft->room -= reserved;
    for (enum priority priority = PRIORITY_URGENT; priority != PRIORITY_NONE; priority--) {
        for (size_t i = 0; i < alerts->count; i++) {
            const struct alert *one = &alerts->list[i];
            struct words title = {0};

            if (one == leader || !is_listed(one, priority, as_news))
                continue;
            if (left_out == 0 && titles.count++ < FINDINGS_SHOWN_MAX)
                SAY(title.text, "%s.", notice_title(one, draft->host).text);
            if (title.text[0] == '\0' || !fit(draft, &titles, title.text))
                left_out++;
        }
    }
    draft->room += reserved;
    if (titles.count == 0)
        return;
    draft->room -= strlen(label);
    if (left_out > 0) {
        struct words count = {0};

        SAY(count.text, titles.text[0] != '\0' ? "And %u more." : "%u more.", left_out);
        (void)fit(draft, &titles, count.text);
    }
    SAY(draft->others.text, "%s %s", label, titles.text);
}

static void add_line(struct notice *notice, const char *line)
{
    if (line[0] != '\0')
        SAY(notice->body, "%s%s", notice->body[0] != '\0' ? "\n" : "", line);
}

static void write_body(const struct alerts *alerts, const struct alert *leader, const struct facts *facts,
                       struct notice *notice)
{
    struct draft draft = {.host = facts->host, .room = NOTICE_LENGTH_MAX - strlen(notice->title)};
    bool is_arbiter = alert_is_about_cluster(leader) || (!facts_is_node(facts) && facts->arbiter.is_set_up);
    bool needs_action = leader->finding != NULL && leader->told != PRIORITY_LOW;
    size_t reserved = strlen("\nAlso:") + COUNT_SIZE; /* always leave room to count the other news */
    const char *rest_of_cause = "";
    struct words cause;

    draft.room -= reserved;
    if (needs_action) {
        fit_action(&draft, leader->finding);
        cause = describe_cause(leader);
        rest_of_cause = fit_sentence(&draft, &draft.cause, cause.text);
    }
    if (is_arbiter)
        fit_sentences(&draft, &draft.place, locate_vote(&facts->arbiter, leader).text);
    else
        fit_sentences(&draft, &draft.place, locate_services(facts, alerts->owes_follow_up).text);
    draft.room += reserved;
    fit_others(&draft, alerts, leader, true);
    fit_sentences(&draft, &draft.cause, rest_of_cause);
    if (leader->finding != NULL && alert_is_flapping(leader))
        (void)fit(&draft, &draft.cause,
                  leader->has_come_back
                      ? "This keeps happening, so more news waits until it has calmed down."
                      : "Other failures came before, so more news waits until it has calmed down.");
    fit_others(&draft, alerts, leader, false);
    if (!is_arbiter && leader->finding == NULL && notice->worst == PRIORITY_NONE)
        (void)fit(&draft, &draft.cause, "No problems remain.");
    words_continue(draft.cause.text, sizeof(draft.cause.text), draft.action.text);
    /*
     * Begin the body with what happened. For an alert about one of the arbiter's clusters, begin with who has
     * the vote.
     */
    if (needs_action && !alert_is_about_cluster(leader)) {
        add_line(notice, draft.cause.text);
        add_line(notice, draft.place.text);
    } else {
        add_line(notice, draft.place.text);
        add_line(notice, draft.cause.text);
    }
    add_line(notice, draft.others.text + strspn(draft.others.text, "\n"));
    /* Never leave the body empty, because some notification services refuse such a message. */
    if (notice->body[0] == '\0')
        SAY(notice->body, "%s has quorum.", facts->host);
}

void notice_write(const struct alerts *alerts, const struct alert *leader, const struct facts *facts,
                  struct notice *notice)
{
    unsigned alike = 0;

    *notice = (struct notice){.time_ms = facts->now * 1000,
                              .priority = leader->news,
                              .is_good_news = leader->finding == NULL,
                              .event = NOTICE_EVENT};
    for (size_t i = 0; i < alerts->count; i++) {
        const struct alert *one = &alerts->list[i];

        alike += one != leader && one->news != PRIORITY_NONE && one->told == leader->told &&
                 strcmp(one->name, leader->name) == 0;
        if (!one->is_event)
            notice->worst = MAX(notice->worst, MAX(one->seen, one->told));
        if (one->finding != NULL && one->finding->is_quiet)
            notice->worst = MAX(notice->worst, PRIORITY_DEFAULT);
    }
    SAY(notice->host, "%s", facts->host);
    SAY(notice->title, "%s", notice_title(leader, facts->host).text);
    if (alike > 0)
        SAY(notice->title, " (and %u more)", alike);
    write_body(alerts, leader, facts, notice);
}
