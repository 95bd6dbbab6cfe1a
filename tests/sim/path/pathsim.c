/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs whole cores on a network that fails at the worst moment. The network partitions, or loses datagrams by
 * type and direction, as an MTU problem does; meanwhile nodes restart. Unlike the random loss of qsim, a
 * fault begins at a chosen message, typically while a new ring synchronises.
 *
 *   pathsim FIRST_SEED COUNT [--timeline]
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/totem/wire.h"
#include "tests/sim/mutations/mutations.h"
#include "tests/sim/prng.h"
#include "tests/unit/core/support/stack_cluster.h"

#define TYPES 6 /* the number of Totem message types */
#define ACTS 8
#define SCENES 5 /* scenes per act */
#define TICK_MS 20
#define OVERLAP_MS_MAX 31000 /* the limit of core/stack/overdue.c, plus a second */
#define RECOVERY_MS_MAX 15000
#define CALM_MS 8000

static const struct setup {
    uint32_t nodes;
    const char *quorum;
} setups[] = {{3, ""},
              {5, ""},
              {3, "auto_tie_breaker: 1\nwait_for_all: 1\n"},
              {4, "auto_tie_breaker: 1\n"},
              {4, "auto_tie_breaker: 1\nauto_tie_breaker_node: highest\n"},
              {4, "auto_tie_breaker: 1\nauto_tie_breaker_node: 3 1\n"}};

struct fault {
    uint32_t drop_permille[STACK_NODES_MAX + 1][STACK_NODES_MAX + 1][TYPES]; /* [from][to][type] */
};

static struct stack_cluster cluster;
static struct {
    struct prng prng;
    uint32_t nodes;
    char config[4096];
    uint32_t side; /* the set of nodes that are split off */
    struct fault fault, next_fault;
    uint32_t countdown, countdown_type; /* the next fault begins after so many messages of this type */
    struct {
        bool was_quorate, had_rival;
        uint32_t overlap_ms;
    } seen[STACK_NODES_MAX + 1];
    const char *failure;
} run;
static bool timeline;
int mutation_active = MUTATION_none;

#define EACH_NODE(id) for (uint32_t id = 1; id <= run.nodes; id++)

static uint32_t below(uint32_t limit)
{
    return prng_below(&run.prng, limit);
}

static bool in(uint32_t set, uint32_t id)
{
    return (set >> (id - 1) & 1) != 0;
}

/* ---- the network ---- */

static bool intercept(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size)
{
    static struct totem_message message;
    uint32_t type;

    if (to > run.nodes)
        return true;
    totem_decode(bytes, size, &message);
    type = message.header.type;
    if (run.countdown > 0 && type == run.countdown_type && --run.countdown == 0)
        run.fault = run.next_fault;
    return in(run.side, from) != in(run.side, to) ||
           prng_chance(&run.prng, run.fault.drop_permille[from][to][type]);
}

/* Adds either a split, or the loss of some types of messages from some senders to some receivers. */
static void add_loss(struct fault *fault)
{
    uint32_t receivers = below(1u << run.nodes), senders = below(2) ? UINT32_MAX : below(1u << run.nodes);
    uint32_t types = below(2) ? 1u << below(TYPES) : below(1u << TYPES);
    uint32_t permille = below(3) ? 1000 : below(1000);
    bool is_split = below(2);

    EACH_NODE (from) {
        EACH_NODE (to) {
            for (uint32_t type = 0; type < TYPES; type++) {
                if (is_split && in(receivers, from) != in(receivers, to))
                    fault->drop_permille[from][to][type] = 1000;
                else if (!is_split && in(receivers, to) && in(senders, from) && in(types, type + 1))
                    fault->drop_permille[from][to][type] = permille;
            }
        }
    }
}

static void draw_fault(struct fault *fault)
{
    *fault = (struct fault){0};
    for (uint32_t losses = below(4); losses > 0; losses--)
        add_loss(fault);
}

static void deafen_one(struct fault *fault, uint32_t type)
{
    uint32_t victim = 1 + below(run.nodes);

    EACH_NODE (from)
        fault->drop_permille[from][victim][type] = 1000;
}

/* ---- the checks ---- */

static struct totem_status ring_of(uint32_t id)
{
    struct totem_status status;

    stack_get_ring(cluster.hosts[id].stack, &status);
    return status;
}

static bool is_settled_and_quorate(uint32_t id)
{
    return stack_is_quorate(cluster.hosts[id].stack) && ring_of(id).state == TOTEM_OPERATIONAL &&
           !ring_of(id).synchronising;
}

/*
 * Returns whether this node has a newer, quorate ring that shares a member with the other node's ring. Then
 * only the other node can be wrong.
 */
static bool supersedes(uint32_t id, uint32_t other)
{
    EACH_NODE (member) {
        if (totem_nodes_has(ring_of(id).members, member) && totem_nodes_has(ring_of(other).members, member))
            return is_settled_and_quorate(id) && ring_of(id).ring.seq > ring_of(other).ring.seq;
    }
    return false;
}

/* Returns whether a ring without this node has the quorum. */
static bool has_rival(uint32_t id)
{
    EACH_NODE (other) {
        if (is_settled_and_quorate(other) && !totem_nodes_has(ring_of(other).members, id) &&
            !supersedes(id, other))
            return true;
    }
    return false;
}

static bool is_whole(void)
{
    EACH_NODE (id) {
        if (!is_settled_and_quorate(id) || ring_of(id).members->count != run.nodes)
            return false;
    }
    return true;
}

static void restart(uint32_t id)
{
    stack_cluster_kill(&cluster, id);
    stack_cluster_start(&cluster, id, run.config);
}

static void pass_ms(uint32_t ms)
{
    stack_cluster_run_ms(&cluster, ms);
    EACH_NODE (id) {
        struct stack_host *host = &cluster.hosts[id];

        if (timeline && host->notes[0] != '\0')
            printf("# %.2f s, node %u:\n%s", (double)cluster.now_us / 1e6, id, host->notes);
        host->notes[0] = '\0';
        if (host->died)
            run.failure = "a core has died";
        if (host->left || host->died)
            restart(id);
    }
}

static void tick(void)
{
    pass_ms(TICK_MS);
    EACH_NODE (id) {
        bool quorate = stack_is_quorate(cluster.hosts[id].stack), rival = has_rival(id);

        run.seen[id].overlap_ms = quorate && rival ? run.seen[id].overlap_ms + TICK_MS : 0;
        if (run.seen[id].overlap_ms > OVERLAP_MS_MAX)
            run.failure = "two sides have been quorate for too long";
        if (quorate && rival && run.seen[id].had_rival && !run.seen[id].was_quorate)
            run.failure = "a node has regained the quorum beside a rival";
        run.seen[id].was_quorate = quorate;
        run.seen[id].had_rival = rival;
    }
}

/* ---- a run ---- */

/* Lets a ring of all nodes form, and starts a fault meanwhile. Returns how many ticks that may take. */
static uint32_t open_act(void)
{
    run.side = run.countdown = 0;
    run.fault = (struct fault){0};
    pass_ms(below(2) ? 4000 : 0);
    stack_cluster_step(&cluster, 1 + below(run.nodes), &(struct stack_event){.type = STACK_EV_LINK_UP});
    draw_fault(&run.next_fault);
    deafen_one(&run.next_fault, TOTEM_MCAST);
    run.countdown_type = TOTEM_MCAST;
    run.countdown = 1 + below(run.nodes * (run.nodes - 1) * 8);
    memset(run.seen, 0, sizeof(run.seen));
    return 5 + below(20);
}

static uint32_t change_scene(void)
{
    if (below(2))
        draw_fault(&run.fault);
    else if (below(2))
        run.fault = (struct fault){0};
    if (below(2))
        deafen_one(&run.fault, below(2) ? TOTEM_TOKEN : TOTEM_MCAST);
    draw_fault(&run.next_fault);
    run.countdown_type = below(3) ? TOTEM_MCAST : below(TYPES);
    run.countdown = below(3) ? 1 + below(70) : 0;
    return (uint32_t[]){5, 60, 150, 300, 2000}[below(5)];
}

static void run_scene(uint32_t scene)
{
    uint32_t ticks = scene == 0 ? open_act() : change_scene(), fate = below(24), id = 1 + below(run.nodes);

    if (scene == 1)
        run.side = below(1u << run.nodes);
    if (fate == 0)
        stack_cluster_step(&cluster, id, &(struct stack_event){.type = STACK_EV_SHUTDOWN});
    else if (fate == 1)
        restart(id);
    while (ticks-- > 0 && run.failure == NULL)
        tick();
}

/* Runs one seed. Returns the description of its failure, or NULL if it passed. */
static const char *run_seed(uint64_t seed)
{
    const struct setup *setup = &setups[seed % ARRAY_COUNT(setups)];

    memset(&run, 0, sizeof(run));
    prng_seed(&run.prng, seed);
    run.nodes = setup->nodes;
    snprintf(run.config, sizeof(run.config), "%s",
             stack_cluster_config(run.nodes, "token: 1000\ntoken_coefficient: 0\n", setup->quorum));
    stack_cluster_init(&cluster);
    cluster.loses = intercept;
    EACH_NODE (id)
        stack_cluster_start(&cluster, id, run.config);
    pass_ms(2000);
    for (uint32_t scene = 0; scene < ACTS * SCENES && run.failure == NULL; scene++)
        run_scene(scene % SCENES);
    cluster.loses = NULL;
    for (uint32_t ms = 0; ms < RECOVERY_MS_MAX + CALM_MS && run.failure == NULL; ms += 100) {
        pass_ms(100);
        if (ms >= RECOVERY_MS_MAX && !is_whole())
            run.failure = "the cluster does not recover after the faults";
    }
    stack_cluster_fini(&cluster);
    return run.failure;
}

/* Shows that the checks can fail, by finding a seed that fails under a mutation. */
static bool finds_mutation(void)
{
    bool found = false;

    mutation_active = MUTATION_overdue_sync;
    for (uint64_t seed = 0; seed < 200 && !found; seed++)
        found = run_seed(seed) != NULL;
    return found;
}

int main(int argc, char **argv)
{
    uint64_t first, count, failures = 0;
    bool found;

    if (argc < 3) {
        fputs("Usage: pathsim FIRST_SEED COUNT [--timeline]\n", stderr);
        return 2;
    }
    first = strtoull(argv[1], NULL, 10);
    count = strtoull(argv[2], NULL, 10);
    timeline = argc > 3;
    for (uint64_t seed = first; seed < first + count; seed++) {
        const char *failure = run_seed(seed);

        if (failure != NULL)
            printf("# seed %" PRIu64 ": %s\n", seed, failure);
        failures += failure != NULL;
    }
    printf("1..2\n%sok 1 - %" PRIu64 " runs with faults on the path\n", failures == 0 ? "" : "not ", count);
    timeline = false;
    found = finds_mutation();
    printf("%sok 2 - the mutation overdue_sync is found\n", found ? "" : "not ");
    return failures != 0 || !found;
}
