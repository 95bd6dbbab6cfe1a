/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/vote.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/words.h"

#define NAMES_SIZE 512

/* ---- the arbiter's decision (verdict_set() in qnetd/logic/verdict.h) ---- */

struct decision {
    bool is_refusal;
    bool wins[FACTS_NODES_MAX]; /* by index in core.nodes */
    uint32_t loser_count;       /* of configured nodes */
    struct unlisted unlisted;
};

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Reads "node 1" or "nodes 3,4 | 5", and returns what follows. */
static const char *read_nodes(const struct core_facts *core, const char *at, struct decision *decision)
{
    const char *list = at + strcspn(at, " "), *end = list + strspn(list, "0123456789,.| ");
    bool are_winners = begins(end, "get");
    char *next;

    for (at = list + strspn(list, " "); at < end; at = next + strspn(next, ",.| ")) {
        uint32_t id = (uint32_t)strtoul(at, &next, 10);
        const struct node_facts *node = facts_node(core, id);

        if (node == NULL || !node->is_configured)
            decision->unlisted = (struct unlisted){decision->unlisted.count + 1, id};
        else if (are_winners)
            decision->wins[node - core->nodes] = true;
        else
            decision->loser_count++;
    }
    return end;
}

/* False: `why` does not quote a decision. */
static bool read_decision(const struct core_facts *core, const char *why, struct decision *decision)
{
    const char *at = strrchr(why, ':');

    *decision = (struct decision){.is_refusal = begins(why, "No: the arbiter refused it (")};
    if ((!decision->is_refusal && !begins(why, "Yes: the arbiter granted it (")) || !begins(at, ": node"))
        return false;
    while ((at = strstr(at, "node")) != NULL)
        at = read_nodes(core, at, decision);
    return true;
}

bool vote_tells_of_split(const struct core_facts *core, const char *why)
{
    struct decision decision;

    return read_decision(core, why, &decision) && decision.loser_count > 0;
}

bool vote_went_elsewhere(const struct core_facts *core, const char *why, bool holders[FACTS_NODES_MAX])
{
    struct decision decision;

    if (!read_decision(core, why, &decision) || !decision.is_refusal)
        return false;
    memcpy(holders, decision.wins, sizeof(decision.wins));
    return memchr(holders, true, core->node_count) != NULL;
}

/* Ffsplit also counts nodes that are off, if they are in the list of a connected node. */
struct unlisted vote_unlisted(const struct core_facts *core, const char *why)
{
    const char *ffsplit = strstr(why, "(ffsplit: ");
    uint32_t listed = 0, counted = 0, side;
    struct decision decision;

    if (!read_decision(core, why, &decision) || ffsplit == NULL)
        return decision.unlisted;
    if (sscanf(ffsplit, "(ffsplit: %*u against %" SCNu32, &side) == 1)
        counted = 2 * side;
    else if (sscanf(ffsplit, "(ffsplit: %*u of %" SCNu32, &side) == 1)
        counted = side;
    for (uint32_t i = 0; i < core->node_count; i++)
        listed += core->nodes[i].is_configured;
    if (decision.unlisted.count > 0 && counted > listed + decision.unlisted.count)
        decision.unlisted.count = counted - listed;
    return decision.unlisted;
}

/* The texts of ranking_text() and of the algorithms, most specific first. */
static const struct {
    const char *words;
    const char *one, *several; /* by the number of winners */
} criteria[] = {
    {"tie-breaker lowest=", "it has the lowest node ID", "their side has the lowest node ID"},
    {"tie-breaker highest=", "it has the highest node ID", "their side has the highest node ID"},
    {"tie-breaker node=", "it is the tie-breaker node", "their side has the tie-breaker node"},
    {"lowest reporting node=", "it has the lowest node ID", "their side has the lowest node ID"},
    {"keep active partition", "it had the vote before", "they had the vote before"},
    {"still holds the vote", "it had the vote before", "they had the vote before"},
    {"held the vote before", "it had the vote before", "they had the vote before"},
    {"has only just connected", "it had the vote before", "they had the vote before"},
    {"score ", "it scores higher in connected nodes and heuristics",
     "they score higher in connected nodes and heuristics"},
    {"nodes reporting", "its side has more connected nodes", "their side has more connected nodes"},
    {" nodes: ", "it is the majority", "they are the majority"},
};

static void add_winners(const struct core_facts *core, const char *why, const struct decision *decision,
                        char *text, size_t size)
{
    char names[NAMES_SIZE];
    uint32_t count = words_chosen(core, decision->wins, "and", names, sizeof(names));

    if (count == 0) {
        words_add(text, size, "%s",
                  strstr(why, " get") != NULL && strstr(why, "not get") == NULL
                      ? "The arbiter voted for a node that is no longer in the node list."
                  : strstr(why, "do not agree") != NULL
                      ? "The arbiter voted for nobody, because the nodes disagree about the membership."
                  : strstr(why, "half of") != NULL
                      ? "The arbiter voted for nobody, because no partition has half of the nodes."
                      : "The arbiter voted for nobody.");
        return;
    }
    for (size_t i = 0; i < ARRAY_COUNT(criteria) && decision->loser_count > 0; i++) {
        if (strstr(why, criteria[i].words) == NULL)
            continue;
        words_add(text, size, "The arbiter voted for %s, because %s.", names,
                  count == 1 ? criteria[i].one : criteria[i].several);
        return;
    }
    words_add(text, size, "The arbiter voted for %s.", names);
}

static void add_decision(const struct core_facts *core, const char *why, const struct decision *decision,
                         char *text, size_t size)
{
    bool has_winner = memchr(decision->wins, true, core->node_count) != NULL;

    /* The winners are not told when the losers are switched off, so their information may be old. */
    if (has_winner && decision->loser_count > 0)
        words_add(text, size, "%s ",
                  decision->is_refusal ? "The cluster is split." : "The cluster has split.");
    add_winners(core, why, decision, text, size);
    if (decision->unlisted.id != 0)
        words_add(text, size, " Node %" PRIu32 " is connected to it, but is not in the node list.",
                  decision->unlisted.id);
}

/* ---- the device's own reasons (vote_explain() in qdevice/logic/vote.c) ---- */

/* Most specific first. With `after_peer`, the name of the other node comes between the two parts. */
static const struct {
    const char *words;
    const char *sentence, *after_peer;
} reasons[] = {
    {"has not formed a ring", "This node has no vote, because corosync has not formed a ring yet.", NULL},
    {"before the node list changed",
     "This node has no vote, because it promised the vote to another node before the node list changed.",
     NULL},
    {"needs none while both are up", "This node has promised the vote to ",
     ", which was elected to continue without the arbiter."},
    {"has promised the vote", "This node has promised the vote to ",
     ", which may be running without the arbiter."},
    {"No, not yet", "This node gets the vote as soon as ", " has had time to notice the new ring."},
    {"was elected to continue",
     "This node has the vote, because it was elected to continue without the arbiter.", NULL},
    {"may still be running with an extended lease", "The arbiter withholds its vote, because ",
     " may still be running with an extended lease."},
    {"corosync does not answer", "This node has no vote, because corosync does not answer.", NULL},
    {"has not decided yet", "The arbiter has not decided yet.", NULL},
    {"its grant still holds", "This node has lost the arbiter, and keeps its vote for a few more seconds.",
     NULL},
    {"No: the arbiter refuses this node", "This node has no vote, because the arbiter denies it access.",
     NULL},
    {"no arbiter can be reached", "This node has no vote, because it cannot reach the arbiter.", NULL},
    {"Yes", "This node has the arbiter's vote.", NULL},
    {"", "This node does not have the arbiter's vote.", NULL},
};

/* The name of the node that `why` mentions first. */
static const char *mentioned(const struct core_facts *core, const char *why)
{
    for (const char *at = why; (at = strstr(at, "node ")) != NULL; at++) {
        const struct node_facts *node = facts_node(core, (uint32_t)strtoul(at + strlen("node "), NULL, 10));

        if (node != NULL)
            return node->name;
    }
    return "the other node";
}

/* False: `why` is not about an extended lease that this node holds. */
static bool add_extended_lease(const char *why, char *text, size_t size)
{
    static const char words[] = "the extended lease holds ";
    const char *length = strstr(why, words), *end;

    if (length == NULL)
        return false;
    length += strlen(words);
    end = strstr(length, " (");
    if (begins(why, "Yes: the arbiter granted it"))
        words_add(text, size, "This node has the arbiter's vote, and keeps it %s.", length);
    else
        words_add(text, size, "This node has lost the arbiter, but keeps its vote %.*s.",
                  (int)(end != NULL ? (size_t)(end - length) : strlen(length)), length);
    return true;
}

void vote_sentence(const struct core_facts *core, const char *why, char *text, size_t size)
{
    struct decision decision;
    size_t i = 0;

    text[0] = '\0';
    if (why[0] == '\0' || add_extended_lease(why, text, size))
        return;
    if (read_decision(core, why, &decision)) {
        add_decision(core, why, &decision, text, size);
        return;
    }
    while (strstr(why, reasons[i].words) == NULL)
        i++;
    words_add(text, size, "%s", reasons[i].sentence);
    if (reasons[i].after_peer != NULL)
        words_add(text, size, "%s%s", mentioned(core, why), reasons[i].after_peer);
}

void vote_describe(const struct facts *facts, char *text, size_t size)
{
    const struct device_facts *device = &facts->device;

    vote_sentence(&facts->core, device->why, text, size);
    if (device->state != SOURCE_ANSWERS || device->why[0] != '\0')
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
