/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/served.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

#define CLUSTERS_NAMED_MAX 3
#define DIGEST_FACTOR 1000003

/*
 * The text allows for both cases, because the arbiter cannot tell them apart. The devices also stop cleanly
 * when pcs or pvecm removes the arbiter from a running cluster.
 */
#define WAS_SHUT_DOWN "was shut down, or has left"

const char *const served_state_names[CLUSTER_STATE_COUNT] = {"healthy",   "degraded", "split",
                                                             "shut_down", "no_vote",  "vanished"};

/* ---- states ---- */

static void assess(struct cluster_facts *cluster)
{
    uint32_t partition = 0, stopped = 0;
    bool is_split = false;

    cluster->connected = cluster->voting = 0;
    cluster->digest = 0;
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        const struct served_node *node = &cluster->nodes[i];

        if (!node->connected) {
            stopped += node->was_stopped;
            continue;
        }
        cluster->connected++;
        cluster->digest = cluster->digest * DIGEST_FACTOR + 2 * (uint64_t)node->id + node->has_vote;
        cluster->voting += node->has_vote;
        if (partition == 0)
            partition = node->partition;
        is_split = is_split || (node->partition != 0 && node->partition != partition);
    }
    if (stopped > 0 && stopped == cluster->node_count)
        cluster->state = CLUSTER_SHUT_DOWN;
    else if (cluster->connected == 0)
        cluster->state = CLUSTER_VANISHED;
    else if (cluster->voting == 0)
        cluster->state = CLUSTER_WITHOUT_VOTE;
    else if (is_split)
        cluster->state = CLUSTER_SPLIT;
    else
        cluster->state = cluster->voting < cluster->node_count ? CLUSTER_PARTLY : CLUSTER_WHOLE;
    cluster->is_split = is_split;
    cluster->digest = cluster->digest * DIGEST_FACTOR + cluster->state;
}

static int compare_clusters(const void *a, const void *b)
{
    const struct cluster_facts *one = a, *other = b;
    int worse = (int)other->state - (int)one->state;

    return worse != 0 ? worse : strcmp(one->name, other->name);
}

void served_assess(struct arbiter_facts *arbiter)
{
    memset(arbiter->in_state, 0, sizeof(arbiter->in_state));
    for (uint32_t i = 0; i < arbiter->cluster_count; i++) {
        assess(&arbiter->clusters[i]);
        arbiter->in_state[arbiter->clusters[i].state]++;
    }
    if (arbiter->cluster_count > 0)
        qsort(arbiter->clusters, arbiter->cluster_count, sizeof(arbiter->clusters[0]), compare_clusters);
}

const struct cluster_facts *served_find(const struct arbiter_facts *arbiter, const char *name)
{
    const struct cluster_facts *found = NULL;
    struct cluster_facts key = {0};

    SAY(key.name, "%s", name);
    for (; found == NULL && arbiter->cluster_count > 0 && key.state < CLUSTER_STATE_COUNT; key.state++)
        found = bsearch(&key, arbiter->clusters, arbiter->cluster_count, sizeof(key), compare_clusters);
    return found;
}

const struct served_node *served_last_heard(const struct cluster_facts *cluster)
{
    const struct served_node *last = NULL;

    for (uint32_t i = 0; i < cluster->node_count; i++)
        if (last == NULL || cluster->nodes[i].last_contact > last->last_contact)
            last = &cluster->nodes[i];
    return last;
}

/* ---- sentences ---- */

struct words served_name(const struct cluster_facts *cluster, uint32_t id)
{
    struct words number = {0};
    size_t i;

    ARRAY_BISECT(i, cluster->node_count, cluster->nodes[i].id < id);
    if (i < cluster->node_count && cluster->nodes[i].id == id && cluster->nodes[i].name[0] != '\0')
        return words_name(cluster->nodes[i].name);
    SAY(number.text, "node %" PRIu32, id);
    return number;
}

static bool is_absent(const struct served_node *node)
{
    return !node->connected;
}

static bool is_voting(const struct served_node *node)
{
    return node->connected && node->has_vote;
}

static bool is_refused(const struct served_node *node)
{
    return node->connected && !node->has_vote;
}

/* Lists the nodes that `wanted` accepts, as in "n1, n2 and n3". */
static struct words name_nodes(const struct cluster_facts *cluster,
                               bool (*wanted)(const struct served_node *))
{
    struct word_list list = {0};

    for (uint32_t i = 0; i < cluster->node_count; i++) {
        if (wanted(&cluster->nodes[i]))
            words_list_add(&list, served_name(cluster, cluster->nodes[i].id).text);
    }
    return words_list(&list, "and");
}

struct words served_absent(const struct cluster_facts *cluster)
{
    return name_nodes(cluster, is_absent);
}

struct words served_voting(const struct cluster_facts *cluster)
{
    return name_nodes(cluster, is_voting);
}

static struct full_list list_field(const struct cluster_facts *cluster, const char *fields, const char *key)
{
    const char *ids = fields_find(fields, key);
    struct full_list list = {0};

    for (uint32_t id; (id = fields_next_id(&ids)) != 0;)
        words_full_list_add(&list, id, served_name(cluster, id).text);
    return list;
}

static struct words join_field(const struct cluster_facts *cluster, const char *fields, const char *key,
                               const char *conjunction)
{
    struct full_list list = list_field(cluster, fields, key);

    return words_list(&list.brief, conjunction);
}

static struct words name_field(const struct cluster_facts *cluster, const char *fields, const char *key)
{
    return join_field(cluster, fields, key, "and");
}

struct words served_current(const struct cluster_facts *cluster)
{
    return name_field(cluster, cluster->cause.line, "current");
}

struct full_list served_all_current(const struct cluster_facts *cluster)
{
    return list_field(cluster, cluster->cause.line, "current");
}

struct words served_outvoted(const struct cluster_facts *cluster)
{
    struct word_list list = {0};

    for (uint32_t i = 0; i < cluster->node_count; i++) {
        const struct served_node *node = &cluster->nodes[i];

        if (cluster->voting > 0 && is_refused(node) &&
            fields_has_id(cluster->cause.line, "losers", node->id) &&
            fields_has_id(cluster->cause.line, "newer", node->id))
            words_list_add(&list, served_name(cluster, node->id).text);
    }
    return words_list(&list, "and");
}

struct words served_winners(const struct cluster_facts *cluster)
{
    return name_field(cluster, cluster->cause.line, "winners");
}

void served_describe(const struct cluster_facts *cluster, char *text, size_t size)
{
    struct words voting = name_nodes(cluster, is_voting), refused = name_nodes(cluster, is_refused);
    struct words absent = name_nodes(cluster, is_absent), quoted = words_name(cluster->name);
    const struct served_node *last = served_last_heard(cluster);
    const char *name = quoted.text, *has = voting.count == 1 ? "has" : "have";
    const char *does = refused.count == 1 ? "does" : "do";

    if (cluster->state == CLUSTER_SHUT_DOWN)
        words_add(text, size, "%s " WAS_SHUT_DOWN ": last seen %s.", name, cluster->last_seen);
    else if (cluster->state == CLUSTER_VANISHED && last != NULL && last->before_restart)
        words_add(text, size, "%s: last seen before the arbiter restarted (%s).", name, cluster->last_seen);
    else if (cluster->state == CLUSTER_VANISHED)
        words_add(text, size, "%s: last seen %s.", name, cluster->last_seen);
    else if (voting.count == 0 && cluster->is_split)
        words_add(text, size, "%s is split, and no connected node has the arbiter's vote.", name);
    else if (voting.count == 0)
        words_add(text, size, "%s: no connected node has the arbiter's vote.", name);
    else if (cluster->is_split && refused.count == 0)
        words_add(text, size, "%s is split, and the arbiter's vote is still in force on more than one side.",
                  name);
    else if (refused.count > 0)
        words_add(text, size, "%s%s: %s %s the arbiter's vote, and %s %s not.", name,
                  cluster->is_split ? " is split" : "", voting.text, has, refused.text, does);
    else if (absent.count > 0)
        words_add(text, size, "%s: %s %s not connected; %s %s the arbiter's vote.", name, absent.text,
                  absent.count == 1 ? "is" : "are", voting.text, has);
    else
        words_add(text, size, "%s: every node is connected and has the arbiter's vote.", name);
    if (voting.count > 0 && fields_find(cluster->cause.line, "current") != NULL)
        words_add(text, size, " Other nodes get no vote until they have rejoined %s.",
                  join_field(cluster, cluster->cause.line, "current", "or").text);
}

bool served_waits_for_absent(const struct cluster_facts *cluster)
{
    return fields_find(cluster->cause.line, "peers") != NULL || cluster->cause.rule == RULE_PROMISED;
}

static void add_wait(const struct cause *cause, char *text, size_t size)
{
    words_add(text, size, "The arbiter cannot give its vote yet.");
    vote_add_wait(cause, text, size);
}

/* Returns whether a connected node is stale. */
static bool has_stale_node(const struct cluster_facts *cluster)
{
    if (fields_find(cluster->cause.line, "current") == NULL)
        return false;
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        if (cluster->nodes[i].connected &&
            !fields_has_id(cluster->cause.line, "current", cluster->nodes[i].id))
            return true;
    }
    return false;
}

void served_reason(const struct cluster_facts *cluster, char *text, size_t size)
{
    const struct cause *cause = &cluster->cause;

    if (cause->wait == WAIT_STALE) {
        stale_add_reason(cause->line, served_current(cluster), text, size);
    } else if (fields_find(cause->line, "peers") != NULL) {
        words_add(text, size, "%s may still hold an extended lease, so the arbiter withholds its vote.",
                  served_name(cluster, fields_number(cause->line, "peers")).text);
        if (cause->wait == WAIT_NO_RECORD)
            words_add(text, size, " The arbiter is new or has lost its records.");
    } else if (cause->rule == RULE_PROMISED) {
        words_add(text, size,
                  "%s has promised the vote to the other node, which may be running without the arbiter.",
                  name_nodes(cluster, is_refused).text);
        words_add_wait(text, size, WIRE_FOREVER_S);
    } else if (cause->wait != WAIT_NONE) {
        add_wait(cause, text, size);
    } else if (cluster->state == CLUSTER_SPLIT && fields_find(cause->line, "losers") != NULL &&
               cluster->voting < cluster->connected) {
        struct words winners = served_winners(cluster);

        vote_add_winners(cause->rule, winners.text, winners.count, text, size);
        if (served_outvoted(cluster).count > 0)
            stale_add_outvoted(winners, served_outvoted(cluster), text, size);
    } else if (cause->rule == RULE_NO_HALF || cause->rule == RULE_DISPUTED) {
        vote_add_winners(cause->rule, "", 0, text, size);
    }
    if (cluster->voting == 0 && cause->wait != WAIT_STALE && has_stale_node(cluster))
        stale_add_newer_data(cause->line, served_current(cluster), text, size);
}

void served_explain(const struct cluster_facts *cluster, char *text, size_t size)
{
    served_reason(cluster, text, size);
    if (fields_number(cluster->cause.line, "left_s") > 0)
        words_add_wait(text, size, fields_number(cluster->cause.line, "left_s"));
}

void served_summary(const struct arbiter_facts *arbiter, char *text, size_t size)
{
    uint32_t count =
        arbiter->cluster_count - arbiter->in_state[CLUSTER_VANISHED] - arbiter->in_state[CLUSTER_SHUT_DOWN];

    words_add(text, size, "This arbiter serves %" PRIu32 " cluster%s.", count, words_plural(count));
    if (arbiter->in_state[CLUSTER_WHOLE] == arbiter->cluster_count)
        return;
    count = arbiter->in_state[arbiter->clusters[0].state];
    for (uint32_t i = 0; i < count && i < CLUSTERS_NAMED_MAX; i++) {
        words_add(text, size, " ");
        served_describe(&arbiter->clusters[i], text, size);
    }
    if (count > CLUSTERS_NAMED_MAX)
        words_add(text, size, " The same goes for %" PRIu32 " more.", count - CLUSTERS_NAMED_MAX);
}

void served_title(const struct cluster_facts *cluster, uint32_t count, char *text, size_t size)
{
    static const char *const predicates[CLUSTER_STATE_COUNT][2] = {
        [CLUSTER_WHOLE] = {"has the vote", "have the vote"},
        [CLUSTER_PARTLY] = {"is degraded", "are degraded"},
        [CLUSTER_SPLIT] = {"is split", "are split"},
        [CLUSTER_SHUT_DOWN] = {WAS_SHUT_DOWN, "were shut down, or have left"},
        [CLUSTER_WITHOUT_VOTE] = {"does not have the vote", "do not have the vote"},
        [CLUSTER_VANISHED] = {"is not connected", "are not connected"}};

    if (count == 1)
        words_add(text, size, "Cluster %s %s", words_name(cluster->name).text, predicates[cluster->state][0]);
    else
        words_add(text, size, "%" PRIu32 " clusters %s", count, predicates[cluster->state][1]);
}

/* ---- the log of decisions ---- */

/* Appends the sentence for cause->decided. Returns false if that code has no sentence. */
static bool add_decided(const struct cluster_facts *cluster, const struct cause *cause, char *text,
                        size_t size)
{
    struct words node = name_field(cluster, cause->line, "node");
    struct words winners = name_field(cluster, cause->line, "winners");
    uint32_t silent_s = fields_number(cause->line, "silent_s");
    char length[WIRE_DURATION_TEXT_SIZE];

    switch (cause->decided) {
    case DECIDED_LEASE:
        words_add(text, size, "%s has an extended lease: it keeps the vote %s even if the arbiter fails.",
                  node.text, wire_duration_text(fields_number(cause->line, "extended_s"), length));
        return true;
    case DECIDED_LEASE_ENDED:
        words_add(text, size, "%s no longer holds an extended lease.", node.text);
        return true;
    case DECIDED_REMOVED:
        words_add(text, size, "%s was removed from the cluster, so its extended lease has ended.", node.text);
        return true;
    case DECIDED_CONFIRMED_OFF:
        words_add(text, size, "An administrator has confirmed that %s is off.", node.text);
        return true;
    case DECIDED_NACK_AGAIN:
        words_add(text, size, "%s still reports quorum, and is told again that it has no vote.", node.text);
        return true;
    case DECIDED_WAIT_OVER:
        words_add(text, size, "The wait is over, and the vote goes to %s.", winners.text);
        return true;
    case DECIDED_CONNECTED:
        words_add(text, size, "%s connected to the arbiter.", node.text);
        return true;
    case DECIDED_STOPPED:
        words_add(text, size, "%s " WAS_SHUT_DOWN ".", node.text);
        return true;
    case DECIDED_DISCONNECTED:
        words_add(text, size, "%s disconnected from the arbiter, without saying why.", node.text);
        return true;
    case DECIDED_LOST:
        words_add(text, size, "The arbiter lost %s.", node.text);
        if (silent_s > 0)
            words_add(text, size, " That node was last heard %s earlier.", text_duration(silent_s).text);
        return true;
    case DECIDED_NONE:
    case DECIDED_OTHER:
        break;
    }
    return false;
}

bool served_decision(const struct cluster_facts *cluster, const struct cause *cause, char *text, size_t size)
{
    struct words node = name_field(cluster, cause->line, "node");
    struct words winners = name_field(cluster, cause->line, "winners"),
                 losers = name_field(cluster, cause->line, "losers");
    struct words current = name_field(cluster, cause->line, "current");

    if (add_decided(cluster, cause, text, size))
        return true;
    if (cause->wait == WAIT_STALE)
        stale_add_reason(cause->line, current, text, size);
    else if (cause->wait == WAIT_OTHER_VOTE)
        words_add(text, size, "The arbiter waits for the vote of %s to end.", node.text);
    else if (cause->rule == RULE_PROMISED)
        words_add(text, size, "The arbiter withholds its vote, which is promised to an absent node.");
    else if (cause->wait == WAIT_EXTENDED_LEASE || cause->wait == WAIT_NO_RECORD)
        words_add(text, size, "The arbiter withholds its vote, because %s may hold an extended lease.",
                  node.text);
    else if (cause->wait != WAIT_NONE)
        add_wait(cause, text, size);
    else if (cause->rule != RULE_NONE)
        vote_add_winners(cause->rule, winners.text, winners.count, text, size);
    else
        return false;
    if (cause->wait == WAIT_NO_RECORD)
        vote_add_wait(cause, text, size);
    if (losers.count > 0 && cause->decided == DECIDED_NONE)
        words_add(text, size, " It refused %s.", losers.text);
    if (cause->wait != WAIT_STALE && current.count > 0)
        words_add(text, size, " The latest data may be only on %s.", current.text);
    return true;
}
