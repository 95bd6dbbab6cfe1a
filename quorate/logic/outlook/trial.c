/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/outlook/trial.h"

#include <stdlib.h>
#include <string.h>

#include "core/services/votequorum/rules.h"
#include "core/services/votequorum/wire.h"
#include "qnetd/logic/algorithms/reason.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

/* Where a node is after the failure. */
enum side { SIDE_REST, SIDE_CUT_OFF, SIDE_MISSING, SIDE_COUNT, SIDE_DOWN = SIDE_COUNT };

/* One failure under one set of assumptions. The arrays are indexed like core.nodes. */
struct trial {
    const struct facts *facts;
    struct failure failure;
    unsigned assumed;
    struct device_rules rules;
    bool arbiter_withholds;
    enum side side[FACTS_NODES_MAX];
    bool has_vote[FACTS_NODES_MAX];
};

/* A node_set with its own storage. */
struct ids {
    struct node_set set;
    uint32_t storage[FACTS_NODES_MAX + 1];
};

static void ids_init(struct ids *ids)
{
    ids->set = (struct node_set){.ids = ids->storage};
}

/* Inserts an ID in order. It must not be in the set yet. */
static void ids_add(struct ids *ids, uint32_t id)
{
    uint32_t at = ids->set.count++;

    for (; at > 0 && ids->storage[at - 1] > id; at--)
        ids->storage[at] = ids->storage[at - 1];
    ids->storage[at] = id;
}

static bool assumes(const struct trial *trial, enum assumption assumption)
{
    return (trial->assumed & assumption) != 0;
}

/* ---- what the facts prove ---- */

static bool is_own(const struct facts *facts, const struct node_facts *node)
{
    return node->id == facts->core.own_id;
}

/*
 * Returns whether we know which arbiter this is, ours or upstream's. Only our device reports that, and only
 * while it is connected.
 */
static bool arbiter_is_known(const struct facts *facts)
{
    return facts->device.is_ours && facts->device.connected;
}

/*
 * Returns whether a missing node may be running. A node that was shut down may have been started again, so
 * it is ruled out only if our arbiter says that it is not connected.
 */
static bool may_run_apart(const struct facts *facts, const struct node_facts *node)
{
    return facts_is_missing(node) && !(facts_was_shut_down(facts, node) && facts_is_absent(facts, node));
}

/* Returns whether this node's device is connected, but no member has the vote and no promise explains it. */
static bool arbiter_withholds(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts->core.nodes[i].has_device_vote)
            return false;
    }
    return facts->device.connected && !facts->device.promised;
}

/*
 * Returns whether, with these settings, an upstream device that loses the arbiter keeps its vote until the
 * ring changes (docs/spec/qdevice-daemon.md section 12). If so, its vote does not prove that it is connected.
 */
static bool upstream_keeps_vote(const struct facts *facts, const struct device_rules *rules)
{
    return rules->algorithm == WIRE_ALGORITHM_2NODELMS || rules->algorithm == WIRE_ALGORITHM_TEST ||
           (rules->algorithm == WIRE_ALGORITHM_LMS && facts->core.wait_for_all);
}

static bool votes_without_arbiter(const struct device_facts *device)
{
    return device->elected || device->extended_left_s > 0;
}

/*
 * Returns whether we can predict the effect of nodes that were removed from the node list, but may still be
 * running.
 *
 * Our arbiter tells our device when such a node connects. We can then handle one such node, unless heuristics
 * are in use. With an upstream arbiter or device, we can be sure only if corosync remembers no removed node.
 */
static bool removed_nodes_are_known(const struct facts *facts, const struct device_rules *rules)
{
    uint32_t count = vote_unlisted(&facts->core, &facts->device.cause).count;

    if (!arbiter_is_known(facts) || !facts->device.arbiter_is_ours)
        return facts->core.removed_id == 0;
    return count == 0 || (count == 1 && !rules->has_heuristics);
}

static bool hits_arbiter(const struct facts *facts, struct failure failure)
{
    return failure.kind == FAILURE_ARBITER ||
           (failure.kind != FAILURE_PARTITION && failure.node == facts_arbiter_node(facts));
}

static unsigned questions_about_device(const struct facts *facts, struct failure failure)
{
    const struct device_facts *device = &facts->device;
    const struct device_rules rules = facts_device_rules(facts);
    bool rides_out = device->votes_yes && !device->connected && !votes_without_arbiter(device);
    bool all_are_ours = device->has_agreement || (device->connected && stale_rule_is_in_force(facts));
    bool may_keep = upstream_keeps_vote(facts, &rules) && !all_are_ours;
    unsigned open = 0;

    if (rides_out || may_keep)
        open |= ASSUME_VOTES_LEFT_OVER;
    if (hits_arbiter(facts, failure)) {
        open |= may_keep ? ASSUME_UPSTREAM_DEVICES : 0;
        if (strpbrk(facts->core.running.value[CONF_DEVICE_HOST], ", ") == NULL)
            return open;
        open |= ASSUME_SPARE_ARBITER;
    }
    if (!removed_nodes_are_known(facts, &rules))
        open |= ASSUME_REMOVED_INTERFERE;
    if (device->state == SOURCE_SILENT)
        open |= ASSUME_DEVICE_HANGS;
    if (arbiter_withholds(facts))
        open |= ASSUME_ARBITER_GRANTS;
    if (fields_find(device->presence, "extended") != NULL)
        open |= ASSUME_LEASE_EXCLUDES;
    if (rules.has_heuristics)
        open |= ASSUME_REST_PASSES | ASSUME_CUT_OFF_PASSES | ASSUME_MISSING_PASS;
    if (!arbiter_is_known(facts))
        open |= ASSUME_UPSTREAM_ARBITER;
    if (failure.kind == FAILURE_NODE && rules.algorithm == WIRE_ALGORITHM_2NODELMS)
        open |= ASSUME_LATE_NOTICE;
    return open;
}

unsigned trial_open_questions(const struct facts *facts, struct failure failure)
{
    const struct core_facts *core = &facts->core;
    bool has_device = core->device_votes > 0;
    unsigned open = has_device ? questions_about_device(facts, failure) : 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        /*
         * Missing nodes matter only with an arbiter or two_node. Otherwise they are a minority, and no
         * failure among the members can give them quorum.
         */
        if (may_run_apart(facts, node) && (has_device || core->two_node) &&
            !votes_without_arbiter(&facts->device))
            open |= ASSUME_MISSING_RUN;
        if (node->is_configured && !node->is_member && core->allow_downscale)
            open |= ASSUME_NOT_DOWNSCALED;
        /* The other node may still have the corosync.conf from before the arbiter was added. */
        if (has_device && core->node_count == 2 && node->is_member && !is_own(facts, node) &&
            !node->has_registered_device && !core->two_node)
            open |= ASSUME_PEER_TWO_NODE;
    }
    if (core->auto_tie_breaker && core->expected_votes % 2 != 0)
        open |= ASSUME_UPSTREAM_CORE;
    return open;
}

/* ---- who is where ---- */

bool trial_is_hit(const struct core_facts *core, struct failure failure, const struct node_facts *node)
{
    uint32_t members = 0, lower = 0;

    if (failure.kind != FAILURE_PARTITION || failure.node != NULL)
        return node == failure.node;
    for (uint32_t i = 0; i < core->node_count; i++) {
        members += core->nodes[i].is_member;
        lower += core->nodes[i].is_member && core->nodes[i].id < node->id;
    }
    return node->is_member && 2 * lower >= members;
}

static enum side side_of(const struct trial *trial, const struct node_facts *node)
{
    if (!node->is_member)
        return may_run_apart(trial->facts, node) && assumes(trial, ASSUME_MISSING_RUN) ? SIDE_MISSING
                                                                                       : SIDE_DOWN;
    /*
     * A node with a read-only disk goes down too, because corosync exits if it cannot store the new ring's
     * ID.
     */
    if (trial->failure.kind != FAILURE_ARBITER &&
        fields_has_id(trial->facts->device.presence, "read_only", node->id))
        return SIDE_DOWN;
    if (!trial_is_hit(&trial->facts->core, trial->failure, node))
        return SIDE_REST;
    return trial->failure.kind == FAILURE_PARTITION ? SIDE_CUT_OFF : SIDE_DOWN;
}

/* ---- the arbiter ---- */

/*
 * Returns whether the node's device is connected to the arbiter. The arbiter votes for a whole partition, so
 * a member that lacks the vote while another one has it is not connected.
 */
static bool reports(const struct trial *trial, const struct node_facts *node)
{
    const struct facts *facts = trial->facts;
    const struct device_facts *device = &facts->device;

    if (!node->is_member)
        return true;
    if ((is_own(facts, node) && device->state == SOURCE_ABSENT) || facts_is_absent(facts, node))
        return false;
    if (trial->arbiter_withholds)
        return assumes(trial, ASSUME_ARBITER_GRANTS) && node->has_device;
    if (is_own(facts, node) && device->state == SOURCE_SILENT)
        return node->has_device_vote && !assumes(trial, ASSUME_DEVICE_HANGS);
    /* A vote may be left over, but our arbiter's list of the connected nodes is not. */
    if (device->connected && fields_has_id(device->presence, "connected", node->id))
        return node->has_device_vote;
    if (!is_own(facts, node) || device->state != SOURCE_ANSWERS)
        return node->has_device_vote && !assumes(trial, ASSUME_VOTES_LEFT_OVER);
    /* With lms and wait_for_all, an upstream device says "Connected" even if the arbiter is silent. */
    if (assumes(trial, ASSUME_VOTES_LEFT_OVER) && !facts->device.is_ours &&
        trial->rules.algorithm == WIRE_ALGORITHM_LMS)
        return false;
    return device->connected && node->has_device_vote;
}

static void add_report(const struct trial *trial, const struct node_facts *node, enum side side,
                       struct view_partition *partition)
{
    static const enum assumption passes[] = {ASSUME_REST_PASSES, ASSUME_CUT_OFF_PASSES, ASSUME_MISSING_PASS};
    enum wire_heuristics result = assumes(trial, passes[side]) ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL;

    if (!trial->rules.has_heuristics)
        result = WIRE_HEURISTICS_UNDEFINED;
    else if (is_own(trial->facts, node) && trial->facts->device.heuristics != WIRE_HEURISTICS_UNDEFINED)
        result = trial->facts->device.heuristics;
    if (partition->reporting++ == 0)
        partition->lowest_reporting = node->id;
    partition->highest_reporting = node->id;
    partition->weighed += services_weight(trial->facts, node->id).is_known;
    partition->weight += services_weight(trial->facts, node->id).value;
    partition->pass += result == WIRE_HEURISTICS_PASS;
    partition->fail += result == WIRE_HEURISTICS_FAIL;
}

/* What the arbiter sees: the sides that reach it, and a removed node. */
struct arbiter_input {
    struct view view;
    struct view_partition partitions[SIDE_COUNT + 1];
    enum side sides[SIDE_COUNT + 1];
    struct ids members[SIDE_COUNT + 1];
    struct ids config;
};

static bool is_upstream_arbiter(const struct trial *trial)
{
    return arbiter_is_known(trial->facts) ? !trial->facts->device.arbiter_is_ours
                                          : assumes(trial, ASSUME_UPSTREAM_ARBITER);
}

/*
 * Returns the side on which the arbiter believes the node to be. With 2nodelms an upstream arbiter decides
 * once, when the survivor asks. If it has not noticed the crash by then, the dead node counts as a rival, and
 * the decision is never revised (docs/spec/defects.md U12).
 */
static enum side side_for_arbiter(const struct trial *trial, uint32_t index)
{
    bool has_crashed = &trial->facts->core.nodes[index] == trial->failure.node;

    return has_crashed && assumes(trial, ASSUME_LATE_NOTICE) && is_upstream_arbiter(trial)
               ? SIDE_CUT_OFF
               : trial->side[index];
}

static void add_side(const struct trial *trial, enum side side, struct arbiter_input *input)
{
    const struct core_facts *core = &trial->facts->core;
    size_t n = input->view.partition_count;
    struct view_partition partition = {.incumbent = side != SIDE_MISSING, .stale = true};

    ids_init(&input->members[n]);
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (side_for_arbiter(trial, i) != side)
            continue;
        ids_add(&input->members[n], core->nodes[i].id);
        partition.stale = partition.stale && stale_is_node(trial->facts, core->nodes[i].id);
        if (reports(trial, &core->nodes[i]))
            add_report(trial, &core->nodes[i], side, &partition);
    }
    if (partition.reporting == 0)
        return;
    partition.members = input->members[n].set;
    partition.has_vote = partition.incumbent;
    partition.works = !is_upstream_arbiter(trial); /* upstream gives a working incumbent no advantage */
    input->partitions[n] = partition;
    input->sides[n] = side;
    input->view.partition_count++;
}

/*
 * Adds a removed node as a partition of its own. It counts as configured, because the arbiter counts every
 * node that is in any device's node list.
 */
static void add_removed_node(uint32_t id, bool is_stale, struct arbiter_input *input)
{
    size_t n = input->view.partition_count++;

    ids_init(&input->members[n]);
    ids_add(&input->members[n], id);
    if (!node_set_has(&input->config.set, id))
        ids_add(&input->config, id);
    input->partitions[n] = (struct view_partition){.members = input->members[n].set,
                                                   .stale = is_stale,
                                                   .reporting = 1,
                                                   .lowest_reporting = id,
                                                   .highest_reporting = id};
    input->sides[n] = SIDE_DOWN;
    input->view.config_disputed = true;
}

static void build_arbiter_input(const struct trial *trial, struct arbiter_input *input)
{
    const struct core_facts *core = &trial->facts->core;
    uint32_t removed_id = vote_unlisted(core, &trial->facts->device.cause).id;
    bool is_optional = algorithm_table[trial->rules.algorithm].keeps_active;

    /* With the lms algorithms our arbiter always prefers the active partition, and upstream's never does. */
    input->view = (struct view){.algorithm = trial->rules.algorithm,
                                .tie_breaker = trial->rules.tie_breaker,
                                .config = &input->config.set,
                                .keep_active_partition = is_optional ? trial->facts->device.keeps_active
                                                                     : !is_upstream_arbiter(trial),
                                .refuses_stale = stale_rule_is_in_force(trial->facts),
                                .partitions = input->partitions};
    ids_init(&input->config);
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].is_configured || core->nodes[i].is_member)
            ids_add(&input->config, core->nodes[i].id);
    }
    for (enum side side = SIDE_REST; side < SIDE_COUNT; side++)
        add_side(trial, side, input);
    if (removed_id != 0)
        add_removed_node(removed_id, stale_is_node(trial->facts, removed_id), input);
}

static bool any_partition(const struct view *view, const struct view_partition *partition)
{
    (void)view;
    (void)partition;
    return true;
}

/*
 * Returns whether an upstream arbiter denies this node the vote although its partition wins. That happens in
 * a tie, with the lms algorithms and a node ID as tie-breaker: only the named node gets the vote
 * (docs/spec/defects.md U9, U23).
 */
static bool upstream_passes_over(const struct view *view, uint32_t id)
{
    enum ranking_criterion decided_by;

    if (algorithm_table[view->algorithm].needs_config || view->tie_breaker.mode != WIRE_TIE_BREAKER_NODE_ID ||
        id == view->tie_breaker.node_id)
        return false;
    decided_by = reason_find(view, ranking_best(view, any_partition), any_partition).decided_by;
    return decided_by == RANKING_TIE_BREAKER || decided_by == RANKING_LOWEST_NODE;
}

/*
 * Returns whether the winners must wait for an extended lease. The arbiter does not say which half a lease is
 * for, but a lease never holds up its own holder, or a majority.
 */
static bool waits_for_lease(const struct trial *trial, const struct view *view,
                            const struct node_set *winners)
{
    const char *holders = fields_find(trial->facts->device.presence, "extended");

    if (!assumes(trial, ASSUME_LEASE_EXCLUDES) || 2 * winners->count > view->config->count + 1)
        return false;
    for (uint32_t id; (id = fields_next_id(&holders)) != 0;)
        if (!node_set_has(winners, id))
            return true;
    return false;
}

static void ask_arbiter(struct trial *trial)
{
    const struct algorithm *algorithm = &algorithm_table[trial->rules.algorithm];
    const struct core_facts *core = &trial->facts->core;
    struct verdict verdict = {.winner = VERDICT_NOBODY};
    struct arbiter_input input;

    if (assumes(trial, ASSUME_REMOVED_INTERFERE))
        return;
    build_arbiter_input(trial, &input);
    if (algorithm->decide != NULL && input.view.partition_count > 0)
        algorithm->decide(&input.view, &verdict);
    if (verdict.winner != VERDICT_NOBODY &&
        (view_refuses(&input.view, &input.partitions[verdict.winner]) ||
         waits_for_lease(trial, &input.view, &input.partitions[verdict.winner].members)))
        verdict.winner = VERDICT_NOBODY;
    for (uint32_t i = 0; i < core->node_count; i++) {
        bool wins = verdict.winner != VERDICT_NOBODY && trial->side[i] == input.sides[verdict.winner] &&
                    !(is_upstream_arbiter(trial) && upstream_passes_over(&input.view, core->nodes[i].id));

        /* The algorithm "test" has no decision: every device that asks gets the vote. */
        trial->has_vote[i] = ((wins || algorithm->decide == NULL) && reports(trial, &core->nodes[i])) ||
                             facts_has_other_arbiter(trial->facts, &core->nodes[i]);
    }
}

/* ---- the devices ---- */

/*
 * Returns the node of a two-node cluster that casts the vote regardless of the arbiter
 * (docs/howto/waiting.md). The other node then casts no vote. Returns NULL if the arbiter decides.
 */
static const struct node_facts *sole_voter(const struct trial *trial)
{
    const struct facts *facts = trial->facts;
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id),
                            *peer = facts_peer(&facts->core);
    bool is_always = facts_conf_without_arbiter_s(&facts->core.running) == WIRE_FOREVER_S;

    /* A node that shuts down first hands the vote to its peer, even if there has been no election yet. */
    if (trial->failure.kind == FAILURE_SHUTDOWN && is_always && facts->device.is_ours &&
        !facts->device.election_is_blocked && peer != NULL && peer->has_device)
        return trial->failure.node == own ? peer : own;
    if (facts->device.elected)
        return own;
    return facts->device.promised && peer != NULL && peer->has_device_vote ? peer : NULL;
}

static bool changes_ring(const struct trial *trial)
{
    for (uint32_t i = 0; i < trial->facts->core.node_count; i++)
        if (trial->facts->core.nodes[i].is_member && trial->side[i] != SIDE_REST)
            return true;
    return false;
}

static void cast_votes(struct trial *trial)
{
    const struct facts *facts = trial->facts;
    const struct node_facts *voter = sole_voter(trial);

    if (voter != NULL) {
        trial->has_vote[voter - facts->core.nodes] = true;
        return;
    }
    /* Each member of a half holds its own extended lease, which ends if another member fails. */
    if (facts->device.extended_left_s > 0) {
        bool is_kept = !changes_ring(trial);

        for (uint32_t i = 0; i < facts->core.node_count && is_kept; i++)
            trial->has_vote[i] = facts->core.nodes[i].has_device_vote;
        return;
    }
    if (!hits_arbiter(facts, trial->failure) || assumes(trial, ASSUME_SPARE_ARBITER)) {
        ask_arbiter(trial);
        return;
    }
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];
        bool is_upstream = is_own(facts, node) && facts->device.state == SOURCE_ANSWERS
                               ? !facts->device.is_ours
                               : assumes(trial, ASSUME_UPSTREAM_DEVICES);

        trial->has_vote[i] =
            node->has_device_vote && is_upstream && upstream_keeps_vote(facts, &trial->rules);
    }
}

/* ---- votequorum ---- */

/* The input for votequorum's rules, as the nodes on one side see it. */
struct core_input {
    struct votequorum_view view;
    struct votequorum_options options;
    struct votequorum_voter voters[FACTS_NODES_MAX];
    uint32_t index[FACTS_NODES_MAX]; /* each voter's index in core.nodes */
    uint32_t tie_breaker_nodes[FACTS_TEXT_SIZE / 2];
    struct ids members, before, listed;
};

static void read_tie_breaker(const struct core_facts *core, struct core_input *input)
{
    const char *text = core->running.value[CONF_TIE_BREAKER_NODE];
    struct votequorum_options *options = &input->options;
    char *end;

    if (!core->auto_tie_breaker)
        return;
    options->tie_breaker_nodes = input->tie_breaker_nodes;
    for (unsigned long id; (id = strtoul(text, &end, 10)) != 0; text = end)
        input->tie_breaker_nodes[options->tie_breaker_node_count++] = (uint32_t)id;
    if (options->tie_breaker_node_count > 0)
        options->tie_breaker = VOTEQUORUM_TIE_BREAKER_LIST;
    else
        options->tie_breaker =
            strcmp(text, "highest") == 0 ? VOTEQUORUM_TIE_BREAKER_HIGHEST : VOTEQUORUM_TIE_BREAKER_LOWEST;
}

static void add_voter(const struct trial *trial, uint32_t index, struct core_input *input)
{
    const struct core_facts *core = &trial->facts->core;
    const struct node_facts *node = &core->nodes[index];
    uint32_t flags = (trial->has_vote[index] ? VOTEQUORUM_FLAG_DEVICE_CAST_VOTE : 0U) |
                     (node->master_wins ? VOTEQUORUM_FLAG_DEVICE_MASTER_WINS : 0U);
    /*
     * Upstream's auto_tie_breaker rounds down when it halves an odd number of votes. Imitate that by
     * expecting one vote less, without changing the quorum.
     */
    uint32_t expected_votes = core->expected_votes - (assumes(trial, ASSUME_UPSTREAM_CORE) ? 1 : 0);

    ids_add(&input->members, node->id);
    input->index[input->view.voter_count] = index;
    input->voters[input->view.voter_count++] =
        (struct votequorum_voter){node->id, node->votes, expected_votes, flags};
}

/*
 * Builds votequorum's view of one side. Two things need no simulation. The wait of wait_for_all is over,
 * since this node is quorate. And last_man_standing lowers the quorum only some time after a failure, so
 * core.quorum already includes its effect.
 */
static void build_core_input(const struct trial *trial, enum side side, struct core_input *input)
{
    const struct core_facts *core = &trial->facts->core;
    const struct node_facts *own = facts_node(core, core->own_id);
    /* Under two_node the quorum is 1, unless nodes were just removed or there is a third voter. */
    bool has_third_voter = facts_count_configured(core) > 2 || (own != NULL && own->has_device_vote);

    input->options = (struct votequorum_options){.wait_for_all = core->wait_for_all,
                                                 .allow_downscale = core->allow_downscale};
    read_tie_breaker(core, input);
    input->view =
        (struct votequorum_view){.options = &input->options,
                                 .voters = input->voters,
                                 .device_votes = core->device_votes,
                                 .quorum = core->quorum,
                                 .expected_votes_barrier = core->expected_votes_barrier,
                                 .is_shrinking = core->two_node && core->quorum > 1 && !has_third_voter,
                                 .members = &input->members.set,
                                 .previous = &input->before.set,
                                 .quorate_with = &input->before.set,
                                 .stayed = &input->before.set,
                                 .listed = &input->listed.set};
    ids_init(&input->members);
    ids_init(&input->before);
    ids_init(&input->listed);
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].is_member)
            ids_add(&input->before, core->nodes[i].id);
        if (core->nodes[i].is_configured)
            ids_add(&input->listed, core->nodes[i].id);
        if (trial->side[i] == side)
            add_voter(trial, i, input);
    }
    input->view.lowest_node_id = node_set_lowest(&input->before.set);
    input->view.highest_node_id = node_set_highest(&input->before.set);
}

/*
 * Estimates another node's quorum, which corosync does not show. A result of 0 makes votequorum's rules
 * compute it from the expected votes.
 */
static uint32_t quorum_of_peer(const struct trial *trial, const struct core_input *input)
{
    const struct core_facts *core = &trial->facts->core;

    if (!assumes(trial, ASSUME_NOT_DOWNSCALED))
        return core->allow_downscale || core->two_node != input->options.two_node ? 0 : core->quorum;
    return votequorum_quorum_if(&input->view, facts_count_votes(core, facts_is_configured));
}

static bool is_quorate(const struct trial *trial, struct core_input *input, size_t voter)
{
    const struct core_facts *core = &trial->facts->core;
    const struct node_facts *node = &core->nodes[input->index[voter]];
    bool downscales = trial->failure.kind == FAILURE_SHUTDOWN && core->allow_downscale;

    /*
     * Decide two_node for each node separately. Another node with a registered device is taken not to have
     * it, because corosync does not start with both. quorum_settings_differ reports a reload that adds it.
     */
    if (is_own(trial->facts, node))
        input->options.two_node = core->two_node;
    else
        input->options.two_node =
            assumes(trial, ASSUME_PEER_TWO_NODE) || (core->two_node && !node->has_registered_device);
    input->view.own = voter;
    input->view.master_wins = node->master_wins;
    input->view.quorum = is_own(trial->facts, node) ? core->quorum : quorum_of_peer(trial, input);
    return votequorum_decide(&input->view, (struct votequorum_question){downscales, downscales}).quorate;
}

static void count_side(const struct trial *trial, enum side side, struct trial_result *result)
{
    const struct core_facts *core = &trial->facts->core;
    struct core_input input;
    bool any = false, quorate = false;

    build_core_input(trial, side, &input);
    for (size_t i = 0; i < input.view.voter_count; i++) {
        /*
         * Without a device or allow_downscale, all nodes on a side get the same result, so compute it only
         * once. That saves much time in a large cluster.
         */
        if (i == 0 || core->device_votes > 0 || core->allow_downscale)
            quorate = is_quorate(trial, &input, i);
        result->quorate[input.index[i]] = quorate;
        any = any || quorate;
    }
    result->quorate_sides += any;
}

/* ---- the whole trial ---- */

static void count_outcome(struct trial *trial, struct trial_result *result)
{
    *result = (struct trial_result){0};
    for (enum side side = SIDE_REST; side < SIDE_COUNT; side++)
        count_side(trial, side, result);
}

void trial_run(const struct facts *facts, struct failure failure, unsigned assumed,
               struct trial_result *result)
{
    const struct device_facts *device = &facts->device;
    struct trial trial = {.facts = facts,
                          .failure = failure,
                          .assumed = assumed,
                          .rules = facts_device_rules(facts),
                          .arbiter_withholds = arbiter_withholds(facts)};
    bool is_renewed =
        device->connected && (!hits_arbiter(facts, failure) || assumes(&trial, ASSUME_SPARE_ARBITER));
    struct trial_result later;

    for (uint32_t i = 0; i < facts->core.node_count; i++)
        trial.side[i] = side_of(&trial, &facts->core.nodes[i]);
    if (facts->core.device_votes > 0)
        cast_votes(&trial);
    count_outcome(&trial, result);
    if (result->quorate_sides == 0 || is_renewed || device->elected || device->extended_left_s == 0 ||
        device->extended_left_s == WIRE_FOREVER_S)
        return;
    memset(trial.has_vote, 0, sizeof(trial.has_vote));
    count_outcome(&trial, &later);
    if (later.quorate_sides == 0)
        result->lasts_s = facts_vote_lasts_s(device);
}
