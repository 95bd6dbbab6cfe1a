/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the rollout of `quorate join` on three simulated nodes, in random order and with delayed reports. Any
 * action may fail, and any run may be killed, even during its rollback. Devices with the old and the new
 * configuration must never run together, and repeating the command must finish the change.
 */
#include <stdlib.h>
#include <string.h>

#include "quorate/logic/setup/rollout.h"
#include "tests/unit/support/unit.h"

#define NODES 3
#define SEEDS 2000
#define TURNS 400
#define EVENTS_MAX 1024

enum version { OFF, OLD, NEW };

static struct node {
    enum version file, loaded, device;
    /* Whether the node's disk has a record of an unfinished change. */
    bool is_unfinished;
    bool runs;
    enum version file_before, device_before;
    size_t heard, sent; /* positions in `events` */
    struct rollout rollout;
} nodes[NODES];

/* The events of the simulated CPG group, which all nodes see in the same order. */
static struct event {
    enum { JOINED, LEFT, REPORT } kind;
    uint32_t id;
    struct rollout_report report;
} events[EVENTS_MAX];
static size_t event_count;
static unsigned seed, random_state;

static bool one_in(int n)
{
    return rand_r(&random_state) % n == 0;
}

static void tell(struct node *node, unsigned kind)
{
    assert_true(event_count < EVENTS_MAX);
    events[event_count++] = (struct event){kind, node->rollout.own_id, node->rollout.own};
    node->sent = event_count;
}

static void start(struct node *node)
{
    struct rollout *rollout = &node->rollout;

    memset(rollout, 0, offsetof(struct rollout, peers));
    rollout->own_id = (uint32_t)(node - nodes) + 1;
    rollout->own = (struct rollout_report){.stage = ROLLOUT_STAGED,
                                           .needs_all = node->is_unfinished || node->loaded != NEW,
                                           .cannot_undo = node->is_unfinished,
                                           .command = "join"};
    for (uint32_t id = 1; id <= NODES; id++)
        if (id != rollout->own_id)
            *rollout_peer(rollout, id) =
                (struct rollout_peer){.id = id, .is_required = true, .is_present = nodes[id - 1].runs};
    node->runs = true;
    node->heard = event_count;
    node->file_before = node->file;
    node->device_before = node->device;
    tell(node, JOINED);
}

static void end(struct node *node)
{
    node->runs = false;
    tell(node, LEFT);
}

static void hear(struct node *node)
{
    const struct event *event = &events[node->heard++];
    struct rollout_peer *peer = rollout_peer(&node->rollout, event->id);

    if (event->kind == JOINED)
        tell(node, REPORT);
    if (peer != NULL && event->kind == REPORT) {
        rollout_hear(&node->rollout, peer, &event->report);
    } else if (peer != NULL) {
        peer->is_present = event->kind == JOINED;
        peer->has_reported = false;
    }
}

static void act(struct node *node, bool fails)
{
    struct rollout *rollout = &node->rollout;
    bool is_undoing = rollout->own.is_undoing;

    node->is_unfinished = true;
    rollout->has_arrived = !fails;
    if (fails && is_undoing)
        rollout->undo_has_failed = true;
    else if (fails)
        strcpy(rollout->own.failure, "It has failed.");
    else if (rollout->own.stage == ROLLOUT_STAGED)
        node->device = OFF;
    else if (rollout->own.stage == ROLLOUT_STOPPED)
        node->file = is_undoing ? node->file_before : NEW;
    else if (rollout->own.stage == ROLLOUT_LOADED)
        node->device = node->loaded;
    else if (node->loaded != node->file)
        for (int i = 0; i < NODES; i++)
            nodes[i].loaded = nodes[i].file;
}

static void take_turn(struct node *node, bool fails)
{
    struct rollout *rollout = &node->rollout;
    enum rollout_step step;

    while (node->heard < event_count && !one_in(4))
        hear(node);
    rollout->is_delivered = node->heard >= node->sent;
    step = rollout_next(rollout);
    rollout_take(rollout, step);
    if (step == ROLLOUT_ACT) {
        act(node, fails);
    } else if (step == ROLLOUT_ADVANCE) {
        node->is_unfinished = rollout->own.stage != ROLLOUT_VERIFIED;
    } else if (step == ROLLOUT_STEP_BACK) {
        node->device = node->device_before;
        node->is_unfinished = false;
    }
    if (step >= ROLLOUT_CONFLICT)
        end(node);
    else if (step > ROLLOUT_WAIT_LONG)
        tell(node, REPORT);
}

/*
 * Checks that every running device has the same configuration version as each node's file and loaded
 * configuration. The files count because a node may reboot at any time.
 */
static void check_safety(void)
{
    for (int i = 0; i < NODES; i++)
        for (int k = 0; k < NODES; k++)
            if (nodes[i].device != OFF &&
                (nodes[i].device != nodes[k].file || nodes[i].device != nodes[k].loaded))
                fail_msg("seed %u: the device of node %d runs beside another configuration on node %d", seed,
                         i + 1, k + 1);
}

/*
 * Starts the command on every node where it is not running, then lets random nodes take turns, with up to
 * `kills` kills and `failures` failed actions. With `is_eager`, a killed command is restarted at once.
 */
static void run(int kills, int failures, bool is_eager)
{
    for (int i = 0; i < NODES; i++)
        if (!nodes[i].runs)
            start(&nodes[i]);
    for (int turn = 0; turn < TURNS; turn++) {
        struct node *node = &nodes[rand_r(&random_state) % NODES];
        bool fails = failures > 0 && one_in(8), had_acted = node->rollout.has_acted;

        if (node->runs && kills > 0 && one_in(40)) {
            kills--;
            end(node);
            if (is_eager)
                start(node);
        } else if (node->runs) {
            take_turn(node, fails);
            failures -= fails && !had_acted && node->rollout.has_acted;
        }
        check_safety();
    }
}

static bool all_have(enum version version)
{
    for (int i = 0; i < NODES; i++)
        if (nodes[i].device != version || nodes[i].is_unfinished)
            return false;
    return true;
}

static void reset(void)
{
    random_state = seed;
    event_count = 0;
    for (int i = 0; i < NODES; i++) {
        nodes[i].file = nodes[i].loaded = nodes[i].device = OLD;
        nodes[i].runs = nodes[i].is_unfinished = false;
    }
}

TEST(after_one_failure_all_nodes_have_the_old_config_or_all_the_new)
{
    unsigned undone = 0;

    for (seed = 0; seed < SEEDS; seed++) {
        reset();
        run(0, 1, false);
        undone += all_have(OLD);
        if (!all_have(OLD) && !all_have(NEW))
            fail_msg("seed %u: neither the old state nor the new one", seed);
    }
    assert_true(undone > SEEDS / 2);
}

/*
 * A node reports its failure a moment before it reports its rollback, so the failure alone must stop its
 * peers.
 */
TEST(rollout_does_not_proceed_after_a_peer_reports_failure)
{
    static struct rollout rollout = {.own_id = 1, .own.needs_all = true, .is_delivered = true};
    struct rollout_peer *peer = rollout_peer(&rollout, 2);
    struct rollout_report report = rollout.own;

    peer->is_present = peer->is_required = true;
    rollout_hear(&rollout, peer, &report);
    assert_int_equal(rollout_next(&rollout), ROLLOUT_ACT);
    strcpy(report.failure, "It has failed.");
    rollout_hear(&rollout, peer, &report);
    assert_int_equal(rollout_next(&rollout), ROLLOUT_WAIT);
}

TEST(stalled_command_on_a_peer_is_not_taken_for_an_absent_one)
{
    static struct rollout rollout = {
        .own_id = 2, .own = {.stage = ROLLOUT_STAGED, .needs_all = true}, .is_delivered = true};
    struct rollout_peer *stalled = rollout_peer(&rollout, 1);

    stalled->is_present = stalled->is_required = true;
    rollout.waited_ms = 2 * ROLLOUT_STEP_MS;
    assert_int_equal(rollout_next(&rollout), ROLLOUT_WAIT_LONG);
    rollout.waited_ms = 4000;
    assert_int_equal(rollout_next(&rollout), ROLLOUT_WAIT);

    /* If other nodes are really absent, the user is sent only to those. */
    rollout_peer(&rollout, 3)->is_required = true;
    rollout_peer(&rollout, 4)->is_required = true;
    assert_int_equal(rollout_next(&rollout), ROLLOUT_WAIT);
    rollout_hear(&rollout, stalled, &rollout.own);
    assert_int_equal(rollout_next(&rollout), ROLLOUT_WAIT_LONG);
    assert_false(rollout_awaits(&rollout, stalled));
}

TEST(rerunning_the_command_completes_a_killed_rollout)
{
    for (seed = 0; seed < SEEDS; seed++) {
        reset();
        run(1, 0, seed % 2 == 0);
        if (seed % 2 != 0)
            run(0, 0, false);
        if (!all_have(NEW))
            fail_msg("seed %u: not finished", seed);
    }
}

TEST(rerunning_the_command_completes_a_rollout_after_several_failures)
{
    for (seed = 0; seed < SEEDS; seed++) {
        reset();
        run(2, 2, seed % 2 == 0);
        run(1, 1, false);
        for (int round = 0; round < 3 && !all_have(NEW); round++)
            run(0, 0, false);
        if (!all_have(NEW))
            fail_msg("seed %u: not finished", seed);
    }
}
