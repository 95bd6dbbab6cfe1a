/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/vote.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/words.h"

/* ---- the arbiter's decision (verdict_set() in qnetd/logic/algorithms/verdict.h) ---- */

struct decision {
    bool is_refusal;
    bool wins[FACTS_NODES_MAX]; /* indexed like core.nodes */
    uint32_t loser_count;       /* counts configured nodes only */
    struct unlisted unlisted;
};

static void read_nodes(const struct core_facts *core, const char *list, bool are_winners,
                       struct decision *decision)
{
    for (uint32_t id; (id = fields_next_id(&list)) != 0;) {
        const struct node_facts *node = facts_node(core, id);

        if (node == NULL || !node->is_configured)
            decision->unlisted = (struct unlisted){decision->unlisted.count + 1, id};
        else if (are_winners)
            decision->wins[node - core->nodes] = true;
        else
            decision->loser_count++;
    }
}

/* Reads the winners and losers of a cause. Returns false if it is not a decision. */
static bool read_decision(const struct core_facts *core, const struct cause *cause, struct decision *decision)
{
    *decision = (struct decision){.is_refusal = cause->vote == VOTE_REFUSED};
    if ((!decision->is_refusal && cause->vote != VOTE_GRANTED) || cause->rule == RULE_NONE)
        return false;
    read_nodes(core, fields_find(cause->line, "winners"), true, decision);
    read_nodes(core, fields_find(cause->line, "losers"), false, decision);
    return true;
}

bool vote_tells_of_split(const struct core_facts *core, const struct cause *cause)
{
    struct decision decision;

    return read_decision(core, cause, &decision) && decision.loser_count > 0;
}

bool vote_saw_split(const struct facts *facts)
{
    return vote_tells_of_split(&facts->core, &facts->device.cause) && !facts_missing_were_shut_down(facts);
}

bool vote_went_elsewhere(const struct facts *facts, bool holders[FACTS_NODES_MAX])
{
    const struct core_facts *core = &facts->core;
    struct decision decision;

    if (!read_decision(core, &facts->device.cause, &decision) || !decision.is_refusal)
        return false;
    for (uint32_t i = 0; i < core->node_count; i++)
        holders[i] = decision.wins[i] && !facts_is_absent(facts, &core->nodes[i]);
    return memchr(holders, true, core->node_count) != NULL;
}

struct words vote_outvoted(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    bool is_newer[FACTS_NODES_MAX] = {false};

    if (vote_went_elsewhere(facts, (bool[FACTS_NODES_MAX]){false}))
        for (uint32_t i = 0; i < core->node_count; i++)
            is_newer[i] = core->nodes[i].is_member &&
                          fields_has_id(facts->device.cause.line, "newer", core->nodes[i].id);
    return words_chosen(core, is_newer, "and");
}

/*
 * The count may include nodes that are off: ffsplit counts every node in the node list of any connected
 * device.
 */
struct unlisted vote_unlisted(const struct core_facts *core, const struct cause *cause)
{
    uint32_t listed = facts_count_configured(core), counted = fields_number(cause->line, "nodes");
    struct decision decision;

    (void)read_decision(core, cause, &decision);
    if (decision.unlisted.count > 0 && counted > listed + decision.unlisted.count)
        decision.unlisted.count = counted - listed;
    return decision.unlisted;
}

/* Returns why `count` nodes have won, as a clause that follows "because", or NULL if there is none. */
static const char *clause_of_rule(enum cause_rule rule, uint32_t count)
{
    bool is_one = count == 1;

    switch (rule) {
    case RULE_SERVICES:
        return is_one ? "it runs the services" : "they run the services";
    case RULE_LOWEST_ID:
        return is_one ? "it has the lowest node ID" : "their side has the lowest node ID";
    case RULE_HIGHEST_ID:
        return is_one ? "it has the highest node ID" : "their side has the highest node ID";
    case RULE_NAMED_NODE:
        return is_one ? "it is the tie-breaker node" : "their side has the tie-breaker node";
    case RULE_RAN_LAST:
        return is_one ? "it ran last" : "they ran last";
    case RULE_HELD_BEFORE:
        return is_one ? "it had the vote before" : "they had the vote before";
    case RULE_INCUMBENT:
        return is_one ? "it already had the vote, and keeps it under lms"
                      : "they already had the vote, and keep it under lms";
    case RULE_SCORE:
        return is_one ? "it scores higher in connected nodes and heuristics"
                      : "they score higher in connected nodes and heuristics";
    case RULE_MORE_CONNECTED:
        return is_one ? "its side has more connected nodes" : "their side has more connected nodes";
    case RULE_MAJORITY:
        return is_one ? "it is the majority" : "they are the majority";
    case RULE_DISPUTED:
        return "the nodes disagree about the membership";
    case RULE_NO_HALF:
        return "no partition has half of the nodes";
    /*
     * Each side keeps the weight from before its ring formed. So "available" also stands for a side that has
     * taken the services over since, against a node whose resource manager had not started yet.
     */
    case RULE_AVAILABLE:
    case RULE_SEVERAL:
    case RULE_NO_RIVAL:
    case RULE_PROMISED:
    case RULE_NONE:
    case RULE_OTHER:
        break;
    }
    return NULL;
}

void vote_add_winners(enum cause_rule rule, const char *names, uint32_t count, char *text, size_t size)
{
    bool nobody_wins = rule == RULE_DISPUTED || rule == RULE_NO_HALF;
    const char *clause = clause_of_rule(rule, count);

    words_add(text, size, "The arbiter voted for %s", count > 0 ? names : "nobody");
    if (clause != NULL && nobody_wins == (count == 0))
        words_add(text, size, ", because %s", clause);
    words_add(text, size, ".");
}

static void add_winners(const struct core_facts *core, const struct cause *cause,
                        const struct decision *decision, char *text, size_t size)
{
    struct words names = words_chosen(core, decision->wins, "and");

    if (names.count == 0 && fields_find(cause->line, "winners") != NULL)
        words_add(text, size, "The arbiter voted for a node that is no longer in the node list.");
    else if (names.count == 0 || decision->loser_count > 0)
        vote_add_winners(cause->rule, names.text, names.count, text, size);
    else
        vote_add_winners(RULE_NONE, names.text, names.count, text, size);
}

static void add_decision(const struct core_facts *core, const struct cause *cause,
                         const struct decision *decision, char *text, size_t size)
{
    bool has_winner = memchr(decision->wins, true, core->node_count) != NULL;

    /*
     * On the winning side, say "has split". The losers may have been switched off, which the arbiter notices
     * only after some seconds.
     */
    if (has_winner && decision->loser_count > 0)
        words_add(text, size, "%s ",
                  decision->is_refusal ? "The cluster is split." : "The cluster has split.");
    add_winners(core, cause, decision, text, size);
    if (decision->unlisted.id != 0)
        words_add(text, size, " Node %" PRIu32 " is connected to it, but is not in the node list.",
                  decision->unlisted.id);
}

/* ---- the device's own reasons (qdevice/logic/agent/status/cause.c) ---- */

/* Appends the sentence for a code. `peers` names the nodes that this one waits for. */
static void add_vote(enum cause_vote vote, const char *peers, char *text, size_t size)
{
    switch (vote) {
    case VOTE_GRANTED:
        words_add(text, size, "This node has the arbiter's vote.");
        break;
    case VOTE_ON_LEASE:
        words_add(text, size, "This node has lost the arbiter, and keeps its vote for a few more seconds.");
        break;
    case VOTE_ELECTED:
        words_add(text, size,
                  "This node has the vote, because it was elected to continue without the arbiter.");
        break;
    case VOTE_FORCED:
        words_add(text, size, "This node has the vote only because an administrator has forced it.");
        break;
    case VOTE_WITHHELD:
        words_add(text, size, "The arbiter withholds its vote, because %s may still hold an extended lease.",
                  peers);
        break;
    case VOTE_UNDECIDED:
        words_add(text, size, "The arbiter has not decided yet.");
        break;
    case VOTE_MINORITY:
        words_add(text, size, "This node has no vote, because its side has fewer than half of the nodes.");
        break;
    case VOTE_UNREACHABLE:
        words_add(text, size, "This node has no vote, because it cannot reach the arbiter.");
        break;
    case VOTE_DENIED:
        words_add(text, size, "This node has no vote, because the arbiter denies it access.");
        break;
    case VOTE_PROMISED:
        words_add(text, size,
                  "This node has promised the vote to %s, which may be running without the arbiter.", peers);
        break;
    case VOTE_PROMISED_TO_MEMBER:
        words_add(text, size,
                  "This node has promised the vote to %s, which was elected to continue without the arbiter.",
                  peers);
        break;
    case VOTE_PROMISED_EARLIER:
        words_add(text, size,
                  "This node has no vote, because it promised the vote to another node before the node list "
                  "changed.");
        break;
    case VOTE_NO_RING:
        words_add(text, size, "This node has no vote, because corosync has not formed a ring yet.");
        break;
    case VOTE_NEW_RING:
        words_add(text, size, "This node gets the vote as soon as %s has had time to notice the new ring.",
                  peers);
        break;
    case VOTE_COROSYNC_HUNG:
        words_add(text, size, "This node has no vote, because corosync does not answer.");
        break;
    case VOTE_REFUSED:
    case VOTE_NOT_REGISTERED:
    case VOTE_NOT_ACCEPTED:
    case VOTE_ZERO_VOTES:
    case VOTE_STOPPED:
    case VOTE_NONE:
    case VOTE_OTHER:
        words_add(text, size, "This node does not have the arbiter's vote.");
        break;
    }
}

/* Appends the sentence about this node's extended lease. Returns false if it holds none. */
static bool add_extended_lease(const struct cause *cause, char *text, size_t size)
{
    char length[WIRE_DURATION_TEXT_SIZE];

    if (fields_find(cause->line, "extended_s") == NULL)
        return false;
    wire_duration_text(fields_number(cause->line, "extended_s"), length);
    if (cause->vote == VOTE_GRANTED)
        words_add(text, size, "This node has the arbiter's vote, and keeps it %s if the arbiter fails.",
                  length);
    else
        words_add(text, size, "This node has lost the arbiter, but keeps its vote %s.", length);
    return true;
}

static const char *sentence_of_wait(enum cause_wait wait)
{
    switch (wait) {
    case WAIT_NO_RECORD:
        return "The arbiter is new or has lost its records, so it cannot rule that out.";
    case WAIT_OTHER_VOTE:
        return "It waits for another node's vote to end.";
    case WAIT_GRACE_PERIOD:
        return "It has just started, and waits for earlier votes to expire.";
    case WAIT_ARRIVAL:
        return "It gives the other nodes a moment to return.";
    case WAIT_REPORTS:
        return "It waits for the nodes to agree on the membership.";
    case WAIT_HEURISTICS:
        return "It waits for the heuristics of another node.";
    case WAIT_DISK:
        return "It waits for its disk.";
    case WAIT_EXTENDED_LEASE: /* the caller's previous sentence has explained this wait */
    case WAIT_STALE:
    case WAIT_NONE:
    case WAIT_OTHER:
        break;
    }
    return "";
}

void vote_add_wait(const struct cause *cause, char *text, size_t size)
{
    words_continue(text, size, sentence_of_wait(cause->wait));
}

bool vote_is_undecided(const struct cause *cause)
{
    return cause->vote == VOTE_UNDECIDED || cause->vote == VOTE_MINORITY;
}

bool vote_waits_for_data(const struct cause *cause)
{
    return cause->vote == VOTE_WITHHELD && cause->wait == WAIT_STALE;
}

void vote_sentence(const struct core_facts *core, const struct cause *cause, char *text, size_t size)
{
    struct words peers = words_field(core, cause->line, "peers");
    const struct node_facts *peer = facts_node(core, fields_number(cause->line, "peers"));
    enum cause_vote vote = cause->vote;
    struct decision decision;

    text[0] = '\0';
    if (cause->line[0] == '\0')
        return;
    /* An extended lease is more worth telling than a decision against nobody, but must not hide a split. */
    if (!vote_tells_of_split(core, cause) && add_extended_lease(cause, text, size))
        return;
    if (read_decision(core, cause, &decision)) {
        add_decision(core, cause, &decision, text, size);
        return;
    }
    if (vote_waits_for_data(cause)) {
        stale_add_reason(cause->line, words_field(core, cause->line, "current"), text, size);
        return;
    }
    /* Do not say that a node may be running if it was shut down. */
    if (vote == VOTE_PROMISED && peer != NULL && peer->left_without_device)
        vote = VOTE_PROMISED_TO_MEMBER;
    add_vote(vote, peers.count > 0 ? peers.text : "another node", text, size);
    if (vote != VOTE_MINORITY) /* the end of the wait would not give it the vote */
        vote_add_wait(cause, text, size);
    if (fields_find(cause->line, "left_s") != NULL)
        words_add_wait(text, size, fields_number(cause->line, "left_s"));
}

/* Returns whether the reason for the lack of a vote names neither winners nor the current nodes. */
static bool hides_current_nodes(const struct cause *cause)
{
    if (cause->vote == VOTE_WITHHELD)
        return !vote_waits_for_data(cause);
    return cause->vote == VOTE_MINORITY || cause->rule == RULE_NO_HALF;
}

void vote_describe(const struct facts *facts, char *text, size_t size)
{
    const struct device_facts *device = &facts->device;

    if (device->votes_yes && vote_tells_of_split(&facts->core, &device->cause) && !vote_saw_split(facts))
        snprintf(text, size, "This node has the arbiter's vote.");
    else
        vote_sentence(&facts->core, &device->cause, text, size);
    if (hides_current_nodes(&device->cause) && stale_is_node(facts, facts->core.own_id))
        stale_add_newer_data(device->presence, words_field(&facts->core, device->presence, "current"), text,
                             size);
    if (vote_outvoted(facts).count > 0)
        stale_add_outvoted(words_field(&facts->core, device->cause.line, "winners"), vote_outvoted(facts),
                           text, size);
    if (device->state != SOURCE_ANSWERS || device->is_ours)
        return;
    if (device->votes_yes)
        words_add(text, size, "%s",
                  device->connected ? "This node has the arbiter's vote."
                                    : "This node has lost the arbiter, but still casts its vote.");
    else
        words_add(text, size, "%s",
                  device->connected ? "The arbiter does not give this node its vote."
                                    : "This node has no vote, because it is not connected to the arbiter.");
}

/* ---- the past ---- */

static const char *explain_refusal(enum cause_rule rule)
{
    switch (rule) {
    case RULE_SERVICES:
        return "The cluster was split, and the other side ran more of the services.";
    case RULE_AVAILABLE:
        return "The cluster was split, and the arbiter voted for the other side.";
    case RULE_RAN_LAST:
        return "The cluster was split, and the other side had run last.";
    case RULE_HELD_BEFORE:
    case RULE_INCUMBENT:
        return "The cluster was split, and the other side already had the vote.";
    case RULE_MORE_CONNECTED:
        return "The cluster was split, and the other side had more connected nodes.";
    case RULE_MAJORITY:
        return "The cluster was split, and the other side was the majority.";
    case RULE_LOWEST_ID:
    case RULE_HIGHEST_ID:
    case RULE_NAMED_NODE:
        return "The cluster was split, and the tie-breaker favoured the other side.";
    case RULE_SCORE:
        return "The cluster was split, and the other side scored higher in connected nodes and heuristics.";
    case RULE_DISPUTED:
        return "The nodes disagreed about the membership.";
    case RULE_NO_HALF:
        return "No side had half of the nodes.";
    case RULE_SEVERAL:
    case RULE_NO_RIVAL:
    case RULE_PROMISED:
    case RULE_NONE:
    case RULE_OTHER:
        break;
    }
    return "The arbiter decided against this node's partition.";
}

const char *vote_explain_loss(const struct cause *why)
{
    switch (why->vote) {
    case VOTE_UNREACHABLE:
        if (obstacle_in_fields(why->line) == OBSTACLE_NETWORK)
            return "The arbiter did not answer.";
        if (obstacle_in_fields(why->line) == OBSTACLE_PORT)
            return "corosync-qnetd was not running, or its port was closed.";
        return "The connection to the arbiter was lost.";
    case VOTE_WITHHELD:
        if (why->wait == WAIT_STALE)
            return "Other nodes might have had newer data.";
        return "Another node might still have held the vote under an extended lease.";
    case VOTE_REFUSED:
        return explain_refusal(why->rule);
    case VOTE_STOPPED:
        return "corosync-qdevice was stopped on this node.";
    case VOTE_PROMISED:
    case VOTE_PROMISED_TO_MEMBER:
        return "This node had promised the vote to the other node.";
    case VOTE_PROMISED_EARLIER:
        return "This node had promised the vote to another node.";
    case VOTE_COROSYNC_HUNG:
        return "corosync did not answer on this node.";
    case VOTE_UNDECIDED:
        return "The arbiter had not decided yet.";
    case VOTE_MINORITY:
        return "This node's side had fewer than half of the nodes.";
    case VOTE_NOT_REGISTERED:
        return "corosync had dropped the device's registration.";
    case VOTE_NOT_ACCEPTED:
        return "corosync had not accepted the vote yet.";
    case VOTE_ZERO_VOTES:
        return "corosync gave the device no votes.";
    case VOTE_DENIED:
        return "The arbiter did not accept this node's connection.";
    case VOTE_NO_RING:
        return "corosync had not formed a ring yet.";
    case VOTE_NEW_RING:
        return "The other node had to be given time to notice a new ring.";
    case VOTE_GRANTED:
    case VOTE_ON_LEASE:
    case VOTE_ELECTED:
    case VOTE_FORCED:
    case VOTE_NONE:
    case VOTE_OTHER:
        break;
    }
    return NULL;
}
