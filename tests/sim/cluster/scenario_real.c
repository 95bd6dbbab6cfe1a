/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scenario_real.h"

#include <string.h>

#include "tests/sim/cluster/core_stack.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/stack_host.h"
#include "tests/sim/mutations/mutations.h"

#define RING_LOOK_MS 50
#define STAY_DEAF_SEEDS 8 /* one in this many seeds ends with a broken path */
#define WATCH_TIMEOUTS 4  /* a ring that does not settle changes within so many consensus timeouts */

static struct prng *dice(struct world *world)
{
    return &world->prng;
}

/* ---- how it ends --------------------------------------------------------------------------------------- */

/* Checks that all real cores that hear each other form one ring in time, and stay in it. */
static void look_at_ring(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    uint64_t since_ms =
        cluster->topology_ms > world->no_more_faults_ms ? cluster->topology_ms : world->no_more_faults_ms;
    uint64_t bound_ms = core_stack_reform_bound_ms(cluster);
    uint64_t took_ms = world->now_ms - since_ms;
    char why[160] = "";
    bool reformed = core_stack_is_reformed(cluster, why, sizeof why);

    if (!reformed && took_ms > bound_ms) {
        scenario_note_state(world);
        world_fail(world, "LIVENESS", "%llu ms after the last fault: %s", (unsigned long long)took_ms, why);
    } else if (reformed && !cluster->reformed && took_ms * 1000 / bound_ms > world->reform_permille) {
        world->reform_permille = took_ms * 1000 / bound_ms;
    }
    cluster->reformed = reformed;
}

static void on_ring_look(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;

    for (unsigned i = 0; i < world->cluster_count; i++) {
        if (world->clusters[i].core == &core_stack) {
            look_at_ring(&world->clusters[i]);
        }
    }
    schedule_add(&world->schedule, world->now_ms + RING_LOOK_MS, on_ring_look, world, 0, 0, 0);
}

void scenario_real_look(struct world *world)
{
    schedule_add(&world->schedule, world->now_ms + RING_LOOK_MS, on_ring_look, world, 0, 0, 0);
}

void scenario_real_calm(struct sim_cluster *cluster)
{
    cluster->lan.loss_permille = cluster->lan.late_permille = 0;
    memset(cluster->lan.blocked, 0, sizeof cluster->lan.blocked);
    memset(cluster->lan.narrow, 0, sizeof cluster->lan.narrow);
}

/* ---- what goes wrong ----------------------------------------------------------------------------------- */

static void roll_weather(struct sim_cluster *cluster)
{
    struct prng *prng = dice(cluster->world);
    struct lan *lan = &cluster->lan;
    bool bad = prng_chance(prng, 400);

    lan->loss_permille = bad ? prng_below(prng, prng_chance(prng, 300) ? 120 : 20) : 0;
    lan->duplicate_permille = bad ? prng_below(prng, 60) : 0;
    lan->late_permille = bad ? prng_below(prng, 80) : 0;
    lan->late_ms_max = cluster->settings.token_ms / 20; /* see "What is assumed" in README.md */
    NOTE(cluster->world, NULL, "%s: of 1000 datagrams %u are lost, %u come twice, %u late", cluster->name,
         lan->loss_permille, lan->duplicate_permille, lan->late_permille);
}

/* Repairs the paths between the node with index `a` and the nodes in the mask `b`. */
static void on_heard_again(const struct occurrence *occurrence)
{
    struct sim_cluster *cluster = occurrence->who;

    cluster->lan.blocked[occurrence->a] &= ~(node_mask)occurrence->b;
    cluster->lan.narrow[occurrence->a] &= ~(node_mask)occurrence->b;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (occurrence->b & node_bit(&cluster->nodes[i])) {
            cluster->lan.blocked[i] &= ~node_bit(&cluster->nodes[occurrence->a]);
        }
    }
    cluster->core->topology_changed(cluster);
}

/* Breaks the paths between one node and some others: one way, both ways, or only for large datagrams. */
static void fault_deaf(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    node_mask deaf =
        (node_mask)(1 + prng_below(dice(world), (1u << cluster->node_count) - 1)) & ~node_bit(node);
    enum { ONE_WAY, BOTH_WAYS, BY_SIZE, KINDS };
    static const char *const words[KINDS] = {"is not heard by", "neither hears nor is heard by",
                                             "gets no large datagrams through to"};
    uint32_t kind = prng_below(dice(world), KINDS);
    char text[64];

    NOTE(world, node, "%s {%s}", words[kind], mask_text(cluster, deaf, text));
    (kind == BY_SIZE ? cluster->lan.narrow : cluster->lan.blocked)[node->index] |= deaf;
    for (unsigned i = 0; kind == BOTH_WAYS && i < cluster->node_count; i++) {
        if (deaf & node_bit(&cluster->nodes[i])) {
            cluster->lan.blocked[i] |= node_bit(node);
        }
    }
    cluster->core->topology_changed(cluster);
    if (prng_chance(dice(world), 700)) {
        schedule_add(&world->schedule, world->now_ms + scenario_some_time(world, cluster), on_heard_again,
                     cluster, node->index, deaf, 0);
    }
}

static uint64_t settle_bound_ms(const struct sim_cluster *cluster)
{
    return 2 * core_stack_reform_bound_ms(cluster);
}

/*
 * Checks SETTLE while one path is broken. Every ring must be operational, and the ring of the unaffected
 * nodes may lack at most one of the path's two end nodes. `a` is the mask of those two nodes.
 */
static void on_settle_look(const struct occurrence *occurrence)
{
    struct sim_cluster *cluster = occurrence->who;
    struct world *world = cluster->world;
    const node_mask ends = (node_mask)occurrence->a;

    if (world->now_ms < cluster->topology_ms + settle_bound_ms(cluster)) {
        return; /* a machine has returned from an earlier fault */
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];
        struct totem_status status;
        node_mask lacking;

        if (!stack_host_runs(node)) {
            continue;
        }
        stack_get_ring(node->host->stack, &status);
        lacking = core_stack_neighbours(node) &
                  ~stack_host_mask(cluster, status.members->ids, status.members->count);
        if (status.state != TOTEM_OPERATIONAL ||
            (!(ends & node_bit(node)) && (lacking == ends || (lacking & ~ends)))) {
            world_fail(world, "SETTLE", "%s: node %u has no lasting ring with the nodes that hear each other",
                       cluster->name, node->id);
            return;
        }
    }
}

/* Repairs the LAN, and then breaks one path that the token takes, in one direction or both. */
static void on_stay_deaf(const struct occurrence *occurrence)
{
    struct sim_cluster *cluster = occurrence->who;
    struct world *world = cluster->world;
    struct node *from = &cluster->nodes[prng_below(dice(world), cluster->node_count)];
    struct node *to = &cluster->nodes[(from->index + 1) % cluster->node_count];

    NOTE(world, from, "is not heard by node %u until the faults end", to->id);
    scenario_real_calm(cluster);
    cluster->lan.blocked[from->index] = node_bit(to);
    cluster->lan.blocked[to->index] = prng_chance(dice(world), 500) ? node_bit(from) : 0;
    cluster->core->topology_changed(cluster);
    for (uint64_t ms = 0; ms < WATCH_TIMEOUTS * (uint64_t)cluster->settings.consensus_ms;
         ms += RING_LOOK_MS) {
        schedule_add(&world->schedule, world->now_ms + settle_bound_ms(cluster) + ms, on_settle_look, cluster,
                     node_bit(from) | node_bit(to), 0, 0);
    }
}

uint64_t scenario_real_stay_deaf(struct world *world, uint64_t at_ms)
{
    struct sim_cluster *cluster = &world->clusters[0];

    if (cluster->core != &core_stack || cluster->node_count < 3 || world->seed / 2 % STAY_DEAF_SEEDS != 0) {
        return at_ms;
    }
    if (!MUTATION(none) && !MUTATION(parting)) {
        return at_ms; /* other mutations must break the rule that they are meant for */
    }
    schedule_add(&world->schedule, at_ms, on_stay_deaf, cluster, 0, 0, 0);
    return at_ms + settle_bound_ms(cluster) + WATCH_TIMEOUTS * (uint64_t)cluster->settings.consensus_ms;
}

static void on_client_back(const struct occurrence *occurrence)
{
    core_stack_client_start(occurrence->who);
}

static void fault_client(struct sim_cluster *cluster, struct node *node)
{
    core_stack_client_kill(node);
    if (cluster->client_nodes & node_bit(node)) {
        schedule_add(&cluster->world->schedule,
                     cluster->world->now_ms + prng_below(dice(cluster->world), 2000), on_client_back, node, 0,
                     0, 0);
    }
}

static void on_back(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->cluster->config & node_bit(node)) {
        node_start(node);
    }
}

/* Stops the device, which may take a moment, and then the core. `a` is node->boot. */
static void on_leave(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->boot != occurrence->a) {
        return;
    }
    if (node->paused || !node->cluster->core->has_told_ring(node)) {
        schedule_add(&node->world->schedule, node->paused ? node->resume_ms : node->world->now_ms + 2,
                     on_leave, node, node->boot, 0, 0);
        return;
    }
    node_device_stop(node);
    if (node->device_stopping) {
        schedule_add(&node->world->schedule, node->world->now_ms + 20, on_leave, node, node->boot, 0, 0);
        return;
    }
    core_stack_leave(node);
}

static void fault_leave(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;

    if (!node_responds(node)) {
        return;
    }
    schedule_add(&world->schedule, world->now_ms, on_leave, node, node->boot, 0, 0);
    if (prng_chance(dice(world), 700)) {
        schedule_add(&world->schedule, world->now_ms + 500 + scenario_some_time(world, cluster), on_back,
                     node, 0, 0, 0);
    }
}

void scenario_real_fault(struct sim_cluster *cluster, struct node *node)
{
    uint32_t roll = prng_below(dice(cluster->world), 100);

    if (roll < 25) {
        roll_weather(cluster);
    } else if (roll < 45) {
        fault_deaf(cluster, node);
    } else if (roll < 60) {
        fault_client(cluster, node);
    } else if (roll < 70) {
        cluster->core->burst(node);
    } else if (roll < 87) {
        node_core_kill(node, scenario_some_time(cluster->world, cluster));
    } else {
        fault_leave(cluster, node);
    }
}

/*
 * Lets a random CPG client send, repeatedly until the cluster has recovered. `a` is the longest pause in ms.
 */
static void on_chatter(const struct occurrence *occurrence)
{
    struct sim_cluster *cluster = occurrence->who;
    struct world *world = cluster->world;
    struct prng *prng = dice(world);
    uint32_t pause_ms = prng_chance(prng, 300) ? prng_between(prng, 1, 100)
                                               : prng_between(prng, 100, (uint32_t)occurrence->a);

    if (world->recovery_ms > 0) {
        return;
    }
    core_stack_client_send(&cluster->nodes[prng_below(prng, cluster->node_count)],
                           prng_chance(prng, 70) ? prng_between(prng, 5, 40) : prng_between(prng, 1, 3));
    schedule_add(&world->schedule, world->now_ms + pause_ms, on_chatter, cluster, occurrence->a, 0, 0);
}

void scenario_real_prepare(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    struct prng *prng = dice(world);

    cluster->lan.idle_visits = prng_chance(prng, 150) ? 0 : 5;
    roll_weather(cluster);
    cluster->client_nodes = (node_mask)prng_next(prng) | (node_mask)prng_next(prng);
    schedule_add(&world->schedule, world->now_ms + 1000, on_chatter, cluster, prng_between(prng, 500, 20000),
                 0, 0);
}
