/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/vote.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/words.h"

/* ---- the arbiter's decision (verdict_set() in qnetd/logic/verdict.h) ---- */

struct decision {
    bool is_refusal;
    bool wins[FACTS_NODES_MAX]; /* by index in core.nodes */
    uint32_t loser_count;       /* of configured nodes */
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

/* False: the cause is not a decision. */
static bool read_decision(const struct core_facts *core, const char *cause, struct decision *decision)
{
    *decision = (struct decision){.is_refusal = fields_is(cause, "vote", "refused")};
    if ((!decision->is_refusal && !fields_is(cause, "vote", "granted")) || fields_find(cause, "rule") == NULL)
        return false;
    read_nodes(core, fields_find(cause, "winners"), true, decision);
    read_nodes(core, fields_find(cause, "losers"), false, decision);
    return true;
}

bool vote_tells_of_split(const struct core_facts *core, const char *cause)
{
    struct decision decision;

    return read_decision(core, cause, &decision) && decision.loser_count > 0;
}

bool vote_went_elsewhere(const struct core_facts *core, const char *cause, bool holders[FACTS_NODES_MAX])
{
    struct decision decision;

    if (!read_decision(core, cause, &decision) || !decision.is_refusal)
        return false;
    memcpy(holders, decision.wins, sizeof(decision.wins));
    return memchr(holders, true, core->node_count) != NULL;
}

/* Ffsplit also counts nodes that are off, if they are in the list of a connected node. */
struct unlisted vote_unlisted(const struct core_facts *core, const char *cause)
{
    uint32_t listed = facts_count_configured(core), counted = fields_number(cause, "nodes");
    struct decision decision;

    (void)read_decision(core, cause, &decision);
    if (decision.unlisted.count > 0 && counted > listed + decision.unlisted.count)
        decision.unlisted.count = counted - listed;
    return decision.unlisted;
}

/* The codes of ranking_rule() and of the algorithms. */
static const struct {
    const char *code;
    const char *one, *several; /* by the number of winners; `one` is NULL if there are none */
} rules[] = {
    {"services", "it runs the services", "they run the services"},
    {"available", "the other side cannot take services", "more of them can take services"},
    {"lowest_id", "it has the lowest node ID", "their side has the lowest node ID"},
    {"highest_id", "it has the highest node ID", "their side has the highest node ID"},
    {"named_node", "it is the tie-breaker node", "their side has the tie-breaker node"},
    {"ran_last", "it ran last", "they ran last"},
    {"held_before", "it had the vote before", "they had the vote before"},
    {"score", "it scores higher in connected nodes and heuristics",
     "they score higher in connected nodes and heuristics"},
    {"more_connected", "its side has more connected nodes", "their side has more connected nodes"},
    {"majority", "it is the majority", "they are the majority"},
    {"disputed", NULL, "the nodes disagree about the membership"},
    {"no_half", NULL, "no partition has half of the nodes"},
};

void vote_add_winners(const char *cause, const char *names, uint32_t count, char *text, size_t size)
{
    words_add(text, size, "The arbiter voted for %s", count > 0 ? names : "nobody");
    for (size_t i = 0; i < ARRAY_COUNT(rules); i++) {
        if (fields_is(cause, "rule", rules[i].code) && (rules[i].one == NULL) == (count == 0))
            words_add(text, size, ", because %s", count == 1 ? rules[i].one : rules[i].several);
    }
    words_add(text, size, ".");
}

static void add_winners(const struct core_facts *core, const char *cause, const struct decision *decision,
                        char *text, size_t size)
{
    struct words names = words_chosen(core, decision->wins, "and");

    if (names.count == 0 && fields_find(cause, "winners") != NULL)
        words_add(text, size, "The arbiter voted for a node that is no longer in the node list.");
    else
        vote_add_winners(names.count == 0 || decision->loser_count > 0 ? cause : "", names.text, names.count,
                         text, size);
}

static void add_decision(const struct core_facts *core, const char *cause, const struct decision *decision,
                         char *text, size_t size)
{
    bool has_winner = memchr(decision->wins, true, core->node_count) != NULL;

    /* The winners are not told when the losers are switched off, so their information may be old. */
    if (has_winner && decision->loser_count > 0)
        words_add(text, size, "%s ",
                  decision->is_refusal ? "The cluster is split." : "The cluster has split.");
    add_winners(core, cause, decision, text, size);
    if (decision->unlisted.id != 0)
        words_add(text, size, " Node %" PRIu32 " is connected to it, but is not in the node list.",
                  decision->unlisted.id);
}

/* ---- the device's own reasons (qdevice/logic/cause.c) ---- */

/* The last is the default. With `after_peer`, the other nodes' names come between the two parts. */
static const struct {
    const char *code;
    const char *sentence, *after_peer;
} reasons[] = {
    {"no_ring", "This node has no vote, because corosync has not formed a ring yet.", NULL},
    {"promised_earlier",
     "This node has no vote, because it promised the vote to another node before the node list changed.",
     NULL},
    {"promised_to_member", "This node has promised the vote to ",
     ", which was elected to continue without the arbiter."},
    {"promised", "This node has promised the vote to ", ", which may be running without the arbiter."},
    {"new_ring", "This node gets the vote as soon as ", " has had time to notice the new ring."},
    {"elected", "This node has the vote, because it was elected to continue without the arbiter.", NULL},
    {"forced", "This node has the vote only because an administrator has forced it.", NULL},
    {"withheld", "The arbiter withholds its vote, because ", " may still be running with an extended lease."},
    {"corosync_hung", "This node has no vote, because corosync does not answer.", NULL},
    {"undecided", "The arbiter has not decided yet.", NULL},
    {"on_lease", "This node has lost the arbiter, and keeps its vote for a few more seconds.", NULL},
    {"denied", "This node has no vote, because the arbiter denies it access.", NULL},
    {"unreachable", "This node has no vote, because it cannot reach the arbiter.", NULL},
    {"granted", "This node has the arbiter's vote.", NULL},
    {"", "This node does not have the arbiter's vote.", NULL},
};

/* False: this node holds no extended lease. */
static bool add_extended_lease(const char *cause, char *text, size_t size)
{
    char length[WIRE_DURATION_TEXT_SIZE];

    if (fields_find(cause, "extended_s") == NULL)
        return false;
    wire_duration_text(fields_number(cause, "extended_s"), length);
    if (fields_is(cause, "vote", "granted"))
        words_add(text, size, "This node has the arbiter's vote, and keeps it %s if the arbiter fails.",
                  length);
    else
        words_add(text, size, "This node has lost the arbiter, but keeps its vote %s.", length);
    return true;
}

void vote_add_wait(const char *cause, char *text, size_t size)
{
    static const struct {
        const char *code, *sentence;
    } waits[] = {
        {"no_record", "The arbiter is new or has lost its records, so it cannot rule that out."},
        {"other_vote", "It waits for another node's vote to end."},
        {"grace_period", "It has just started, and waits for earlier votes to expire."},
        {"arrival", "It gives the other nodes a moment to return."},
        {"reports", "It waits for the nodes to agree on the membership."},
        {"heuristics", "It waits for the heuristics of another node."},
        {"disk", "It waits for its disk."},
    };

    for (size_t i = 0; i < ARRAY_COUNT(waits); i++)
        if (fields_is(cause, "wait", waits[i].code))
            words_continue(text, size, waits[i].sentence);
}

bool vote_waits_for_data(const char *cause)
{
    return fields_is(cause, "vote", "withheld") && fields_is(cause, "wait", "stale");
}

void vote_sentence(const struct core_facts *core, const char *cause, char *text, size_t size)
{
    struct words peers = words_field(core, cause, "peers");
    struct decision decision;
    size_t i = 0;

    text[0] = '\0';
    if (cause[0] == '\0' || add_extended_lease(cause, text, size))
        return;
    if (read_decision(core, cause, &decision)) {
        add_decision(core, cause, &decision, text, size);
        return;
    }
    if (vote_waits_for_data(cause)) {
        stale_add_reason(cause, words_field(core, cause, "current"), text, size);
        return;
    }
    while (i + 1 < ARRAY_COUNT(reasons) && !fields_is(cause, "vote", reasons[i].code))
        i++;
    words_add(text, size, "%s", reasons[i].sentence);
    if (reasons[i].after_peer != NULL)
        words_add(text, size, "%s%s", peers.count > 0 ? peers.text : "the other node", reasons[i].after_peer);
    vote_add_wait(cause, text, size);
    if (fields_find(cause, "left_s") != NULL)
        words_add_wait(text, size, fields_number(cause, "left_s"));
}

void vote_describe(const struct facts *facts, char *text, size_t size)
{
    const struct device_facts *device = &facts->device;

    vote_sentence(&facts->core, device->cause, text, size);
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
