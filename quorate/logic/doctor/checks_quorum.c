/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of quorum, missing nodes, and settings that count votes wrongly. */
#include <inttypes.h>
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/rescue.h"
#include "quorate/logic/facts/services.h"
#include "quorate/logic/facts/vote.h"
#include "quorate/logic/outlook/outlook.h"

#define NAMES_SIZE 512

static bool is_missing(const struct node_facts *node)
{
    return node->is_configured && !node->is_member;
}

static bool has_device(const struct node_facts *node)
{
    return node->has_device;
}

/* ---- two_node ---- */

bool check_two_node_with_device(const struct facts *facts, struct finding *f)
{
    const struct config_file_facts *file = &facts->file;
    char names[NAMES_SIZE];

    if (facts->core.two_node && words_nodes(&facts->core, has_device, names, sizeof(names)) > 0) {
        SAY(f->what,
            "This node runs with two_node, and %s with a quorum device: after a network split, both "
            "partitions of the cluster can keep running.",
            names);
        SAY(f->remedy,
            "Copy corosync.conf from %s, without two_node, then run corosync-cfgtool -R and "
            "systemctl enable --now corosync-qdevice here.",
            names);
        return true;
    }
    if (file->value[CONF_TWO_NODE][0] == '\0' || strcmp(file->value[CONF_TWO_NODE], "0") == 0 ||
        file->value[CONF_DEVICE_MODEL][0] == '\0')
        return false;
    SAY(f->what, "corosync.conf on this node has both two_node and a quorum device: corosync does not start "
                 "with both.");
    SAY(f->remedy, "Remove the two_node line from the quorum section on every node. Then run %s.",
        facts->core.state == SOURCE_ABSENT ? "systemctl start corosync" : "corosync-cfgtool -R");
    return true;
}

/* ---- corosync itself ---- */

bool check_core(const struct facts *facts, struct finding *f)
{
    if (!facts_is_node(facts) && (facts->arbiter.is_set_up || facts->arbiter.state == SOURCE_ANSWERS))
        return false;
    switch (facts->core.state) {
    case SOURCE_ANSWERS:
        return false;
    case SOURCE_ABSENT:
        SAY(f->what,
            "corosync is not running on this node, so no services can be started here. Only another node "
            "can tell whether they run elsewhere.");
        SAY(f->remedy,
            "Run systemctl start corosync. If it does not stay up, journalctl -u corosync -n 30 shows why.");
        return true;
    case SOURCE_DENIED:
        SAY(f->what, "Only root may ask corosync, so nothing is known about the cluster.");
        SAY(f->remedy, "Run this command with sudo.");
        return true;
    case SOURCE_SILENT:
        break;
    }
    SAY(f->what,
        "corosync runs on this node but does not answer: it is hung, or this machine is overloaded.");
    SAY(f->evidence, "No answer within %" PRIu64 " ms.", facts->timeout_ms);
    SAY(f->remedy,
        "Look at the load of this machine with top, and run quorate on the other nodes. If the load "
        "is low and they have quorum without this node, run systemctl restart corosync here.");
    if (facts->device.elected || facts->device.extended_left_s > 0)
        SAY(f->remedy, " This node can keep quorum without the arbiter now, but not after a restart.");
    return true;
}

/* ---- no quorum ---- */

static void say_way_out(const struct facts *facts, struct finding *f)
{
    char names[NAMES_SIZE];
    bool is_one = words_nodes(&facts->core, is_missing, names, sizeof(names)) == 1;

    SAY(f->remedy, " Only if you have seen for yourself that %s %s off, run ", is_one ? names : "they",
        is_one ? "is" : "are");
    rescue_add_command(facts, f->remedy, sizeof(f->remedy));
    SAY(f->remedy, " on this node.");
}

/* Votes that count although nobody can cast them any more. */
static uint32_t votes_of_removed_nodes(const struct core_facts *core)
{
    uint32_t known = core->device_votes;

    for (uint32_t i = 0; i < core->node_count; i++)
        known += core->nodes[i].is_configured || core->nodes[i].is_member ? core->nodes[i].votes : 0;
    return core->expected_votes > known ? core->expected_votes - known : 0;
}

static bool arbiter_refuses(const struct facts *facts)
{
    return facts->device.connected && !facts->device.votes_yes;
}

static bool reaches_nobody(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts->core.nodes[i].is_member && facts->core.nodes[i].id != facts->core.own_id)
            return false;
    }
    return facts->device.state == SOURCE_ANSWERS && !facts->device.connected &&
           facts_obstacle(facts) == OBSTACLE_NETWORK;
}

/* What has enough votes to bring quorum back, each alone; or that several are needed. */
static void say_what_helps(const struct facts *facts, uint32_t lacking, struct finding *f)
{
    const struct core_facts *core = &facts->core;
    struct word_list helpful = {0};

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (is_missing(&core->nodes[i]) && core->nodes[i].votes >= lacking)
            words_list_add(&helpful, core->nodes[i].name);
    }
    if (reaches_nobody(facts))
        SAY(f->remedy,
            "This node cannot reach any other host, not even the arbiter: check its own network first. ");
    SAY(f->remedy,
        "Run quorate on the missing nodes. If they have quorum, the services run there, and only the "
        "network to this node needs repair. If they are off, switch ");
    if (lacking == 0)
        SAY(f->remedy, "them on");
    else if (helpful.count > 0)
        SAY(f->remedy, "%s on", words_list(&helpful, "or").text);
    else
        SAY(f->remedy, "them on until %" PRIu32 " more vote%s here", lacking, lacking == 1 ? " is" : "s are");
    SAY(f->remedy, "%s.",
        lacking > 0 && core->device_votes >= lacking && !facts->device.connected
            ? ", or get the arbiter's vote back"
            : "");
    say_way_out(facts, f);
}

static void say_how_to_confirm(const struct facts *facts, struct finding *f)
{
    char names[NAMES_SIZE];

    if (words_nodes(&facts->core, is_missing, names, sizeof(names)) > 0)
        SAY(f->remedy,
            "The services may be running on %s, without the arbiter. Switch %s on, or fix the network.",
            names, names);
    say_way_out(facts, f);
}

static void say_what_refusal_means(const struct facts *facts, struct finding *f)
{
    bool holders[FACTS_NODES_MAX];
    char names[NAMES_SIZE];
    uint32_t unlisted = vote_unlisted(&facts->core, facts->device.cause).id;

    if (unlisted != 0) {
        SAY(f->remedy,
            "Node %" PRIu32 " is not in the node list, but talks to the arbiter. If it was removed from the "
            "cluster, run systemctl disable --now corosync-qdevice corosync there.",
            unlisted);
    } else if (vote_went_elsewhere(&facts->core, facts->device.cause, holders)) {
        words_chosen(&facts->core, holders, "and", names, sizeof(names));
        SAY(f->remedy,
            "The arbiter's vote went to %s, so look for the services there. Do not force quorum on this "
            "node: fix the network between the nodes, and it rejoins by itself.",
            names);
    } else {
        SAY(f->remedy,
            "The missing nodes may have the vote and run the services: corosync-qnetd-tool -l on the "
            "arbiter's host shows who has it. Do not force quorum on this node. Switch the missing "
            "nodes on, or fix the network to them.");
    }
}

static void say_why_no_quorum(const struct facts *facts, uint32_t missing, struct finding *f)
{
    const struct core_facts *core = &facts->core;
    uint32_t lacking = core->quorum > core->total_votes ? core->quorum - core->total_votes : 0;
    uint32_t removed = votes_of_removed_nodes(core);

    /* Whoever forces quorum on a node must know that the others are off: to this node, a partition looks
     * the same. */
    if (lacking == 0 && core->waits_for_all && !arbiter_refuses(facts)) {
        SAY(f->what, " After a start with wait_for_all, corosync waits until it has seen all nodes at once.");
        SAY(f->remedy, "Switch the missing nodes on, or fix the network to them. Only if you have seen for "
                       "yourself that they are switched off, run corosync-cmapctl -s "
                       "quorum.cancel_wait_for_all u8 1: if they are running, the services will run twice.");
    } else if (removed > 0 && !arbiter_refuses(facts) &&
               core->total_votes > (core->expected_votes - removed) / 2) {
        SAY(f->what, " Corosync expects %" PRIu32 " vote%s more than the node list provides.", removed,
            words_plural(removed));
        SAY(f->remedy,
            "If the nodes that had those votes are switched off for good, run corosync-quorumtool -e "
            "%" PRIu32 ".",
            core->expected_votes - removed);
    } else if (facts->device.promised || fields_is(facts->device.cause, "vote", "withheld")) {
        say_how_to_confirm(facts, f);
    } else if (arbiter_refuses(facts)) {
        say_what_refusal_means(facts, f);
    } else if (missing == 0) {
        SAY(f->remedy, "No configured node is missing. Run corosync-quorumtool to see which votes corosync "
                       "expects, and compare corosync.conf on all nodes.");
    } else {
        say_what_helps(facts, lacking, f);
    }
}

bool check_quorum(const struct facts *facts, struct finding *f)
{
    const struct core_facts *core = &facts->core;
    char names[NAMES_SIZE], vote[FACTS_WHY_SIZE];
    uint32_t missing = words_nodes(core, is_missing, names, sizeof(names));

    if (core->state != SOURCE_ANSWERS || !core->counts_votes || core->quorate)
        return false;
    SAY(f->what, "This node has no quorum.");
    if (missing > 0)
        SAY(f->what, " This node has no contact with %s.", names);
    SAY(f->what, " ");
    services_without_quorum(facts, f->what, sizeof(f->what));
    words_add_votes(f->evidence, sizeof(f->evidence), core);
    vote_describe(facts, vote, sizeof(vote));
    if (vote[0] != '\0')
        SAY(f->evidence, " %s", vote);
    say_why_no_quorum(facts, missing, f);
    return true;
}

bool check_missing(const struct facts *facts, struct finding *f)
{
    char names[NAMES_SIZE];
    uint32_t count;

    if (facts->core.state != SOURCE_ANSWERS || !facts->core.quorate)
        return false;
    count = words_nodes(&facts->core, is_missing, names, sizeof(names));
    if (count == 0)
        return false;
    SAY(f->what, "%s %s missing.", names, count == 1 ? "is" : "are");
    if (facts_vote_is_forced(facts)) {
        SAY(f->remedy, "Switch %s on only when the network to this node works.", names);
        return true;
    }
    if (vote_tells_of_split(&facts->core, facts->device.cause)) {
        SAY(f->remedy,
            "Fix the network between this node and %s, which the arbiter could still reach when the "
            "cluster split. By default, corosync uses UDP port 5405.",
            names);
        return true;
    }
    SAY(f->remedy,
        "Check that %s %s switched on, and run quorate doctor there. If corosync runs there, fix "
        "the network between the nodes (by default, corosync uses UDP port 5405).",
        names, count == 1 ? "is" : "are");
    return true;
}

bool check_removed(const struct facts *facts, struct finding *f)
{
    uint32_t id = vote_unlisted(&facts->core, facts->device.cause).id;

    if (id == 0 || !facts->core.quorate)
        return false;
    SAY(f->what,
        "Node %" PRIu32
        " is not in the node list, but is connected to the arbiter, which counts it as a rival.",
        id);
    SAY(f->remedy,
        "If it was removed from the cluster, run systemctl disable --now corosync-qdevice corosync there.");
    return true;
}

/* ---- how many nodes ---- */

/* The outlook is about the nodes that are here, so it describes the configuration only if none is missing. */
bool check_even(const struct facts *facts, struct finding *f)
{
    uint32_t count = facts_count_configured(&facts->core);
    char names[NAMES_SIZE], weakness[sizeof(f->what)];

    if (facts_device_is_configured(facts) || count % 2 != 0 ||
        words_nodes(&facts->core, is_missing, names, sizeof(names)) > 0 ||
        !outlook_weakness(facts, weakness, sizeof(weakness)))
        return false;
    SAY(f->what, "There are %" PRIu32 " nodes and no arbiter. %s", count, weakness);
    if (!outlook_is_proven(facts, facts->services.has_fencing, weakness, sizeof(weakness)))
        f->severity = SEVERITY_WARNING;
    SAY(f->remedy, "Add an arbiter on another machine: see invite and join in quorate(8).");
    return true;
}

/* ffsplit is also the default. */
static bool uses_ffsplit(const struct core_facts *core)
{
    const char *algorithm = core->running.value[CONF_DEVICE_ALGORITHM];

    return algorithm[0] == '\0' ? core->running.value[CONF_DEVICE_MODEL][0] != '\0'
                                : strcmp(algorithm, "ffsplit") == 0;
}

bool check_odd(const struct facts *facts, struct finding *f)
{
    uint32_t count = facts_count_configured(&facts->core);

    /* It does harm only if the device's vote has raised the quorum above a majority of the nodes. */
    if (!uses_ffsplit(&facts->core) || count % 2 == 0 || facts->core.quorum <= count / 2 + 1)
        return false;
    SAY(f->what,
        "The arbiter's algorithm ffsplit is for an even number of nodes, and there are %" PRIu32
        ": the cluster survives no more failures than without an arbiter, and fewer when the arbiter is "
        "down.",
        count);
    SAY(f->remedy, "Unless you are about to add or remove a node, run quorate leave on every node. To let "
                   "the last node keep running with the arbiter instead, run quorate set algorithm lms.");
    return true;
}

bool check_unequal_votes(const struct facts *facts, struct finding *f)
{
    const struct core_facts *core = &facts->core;

    if (!uses_ffsplit(core))
        return false;
    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        if (!node->is_configured || node->votes == 1)
            continue;
        SAY(f->what,
            "%s has %" PRIu32 " votes, but the arbiter's algorithm ffsplit works only if every node has "
            "exactly 1.",
            node->name, node->votes);
        (void)outlook_weakness(facts, f->evidence, sizeof(f->evidence));
        SAY(f->remedy, "Remove quorum_votes from corosync.conf on all nodes, and run corosync-cfgtool -R.");
        return true;
    }
    return false;
}
