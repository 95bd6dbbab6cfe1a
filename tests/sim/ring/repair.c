/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * QUORUM: a node on the larger side of a partition is in a ring of more than half of all nodes, while the
 * partition lasts and while the parts merge. So is every node while another one leaves, dies, pauses or
 * returns.
 * SURVIVE: the ring does not change if large datagrams are lost for HICCUP_US, or if only paths
 * break that the token does not take.
 * INERT: no node ignores another one because of such everyday faults.
 * SETTLE: SETTLE_US after the network has become half deaf, there is a ring as large as the largest group in
 * which all hear each other. It delivers messages, and no ring changes. If that group is a majority, the
 * ring's members have never been without one (QUORUM). With upstream nodes, two new rings in WATCH_US are
 * allowed.
 * LIVENESS: within WHOLE_US of the repair there is one ring, and it lasts.
 */
#include "tests/sim/ring/repair.h"

#include <stdio.h>
#include <string.h>

#define MS_US UINT64_C(1000)
#define SECOND_US UINT64_C(1000000)
#define PARTITION_US_MAX (6 * SECOND_US)
#define AFTER_US (2 * SECOND_US)
#define WHOLE_US (10 * SECOND_US)
#define SEND_US (100 * MS_US)
#define SAMPLE_US (10 * MS_US)
#define LOSS_PERMILLE_MAX 50
#define HICCUP_US (5 * SECOND_US)
#define SETTLE_US (15 * SECOND_US)
#define WATCH_US (10 * SECOND_US)
/*
 * The time allowed for rings to merge. Nodes notice the repair one after the other, which can cost a commit
 * token and a consensus timeout.
 */
#define REUNION_US (3 * SECOND_US)
#define BACKOFF_US (45 * SECOND_US)
#define RESTARTS 4
/* A node that was away for this long may return just while the consensus timeout expires. */
#define RACE_FROM_US 1300000
#define RACE_UNTIL_US 2400000
#define SKEW_US_MAX 600000
#define JITTER_US_MAX 3000
#define FAST_PERMILLE 50

/* Lets time pass, in whole milliseconds. If `busy`, all nodes first send a message, once per SEND_US. */
static void pass(struct ring_world *world, bool busy, uint64_t for_us)
{
    struct ring_occurrence what;

    for (uint32_t id = 1; busy && world->now_us % SEND_US < MS_US && id <= world->node_count; id++)
        ring_world_send(world, id, 100);
    ring_world_run(world, world->now_us + for_us, &what);
}

static void tell(const struct ring_world *world, const char *what)
{
    if (world->verbose)
        printf("%12.3f     ** %s\n", (double)world->now_us / 1000, what);
}

/* Returns a random set of fewer than half of the nodes, with a bit for each node ID. */
static uint32_t any_minority(struct ring_world *world)
{
    uint32_t size = prng_between(&world->prng, 1, (world->node_count - 1) / 2);
    uint32_t group = 0;

    while ((uint32_t)__builtin_popcount(group) < size)
        group |= UINT32_C(1) << prng_between(&world->prng, 1, world->node_count);
    return group;
}

static void pass_for(struct ring_world *world, bool busy, uint64_t for_us)
{
    const uint64_t end_us = world->now_us + for_us;

    while (world->now_us < end_us && world->check.failure[0] == '\0') {
        const uint64_t left_us = (end_us - world->now_us + MS_US - 1) / MS_US * MS_US;
        const uint64_t to_send_us = SEND_US - world->now_us % SEND_US;

        pass(world, busy, left_us < to_send_us ? left_us : to_send_us);
    }
}

/* Runs until all nodes are in one ring, and returns how long that took. */
static uint64_t wait_until_whole(struct ring_world *world, bool busy, uint64_t bound_us)
{
    const uint64_t start_us = world->now_us;

    tell(world, "repaired");
    while (!ring_world_whole(world) && world->check.failure[0] == '\0') {
        if (world->now_us > start_us + bound_us)
            check_fail(&world->check, "LIVENESS: not one ring %llu ms after the repair",
                       (unsigned long long)(bound_us / MS_US));
        pass(world, busy, MS_US);
    }
    return world->now_us - start_us;
}

static void isolate(struct ring_world *world, uint32_t group)
{
    for (uint32_t from = 1; from <= world->node_count; from++)
        for (uint32_t to = 1; to <= world->node_count; to++)
            world->blocked[from][to] = (group >> from & 1) != (group >> to & 1);
    tell(world, "a partition");
}

void repair_partition(struct ring_world *world, uint64_t *whole_us)
{
    const uint32_t minority = any_minority(world);
    const uint64_t partition_us = prng_below(&world->prng, PARTITION_US_MAX);
    const bool busy = prng_chance(&world->prng, 500);

    world->healthy = ~minority;
    isolate(world, minority);
    pass_for(world, busy, partition_us);
    memset(world->blocked, 0, sizeof(world->blocked));
    world->loss_permille = prng_chance(&world->prng, 500) ? prng_below(&world->prng, LOSS_PERMILLE_MAX) : 0;
    *whole_us = wait_until_whole(world, busy, WHOLE_US);
    world->loss_permille = 0;
    pass_for(world, false, AFTER_US);
}

void repair_link(struct ring_world *world, uint64_t *whole_us)
{
    const uint32_t from = prng_between(&world->prng, 1, world->node_count);
    const uint32_t to = from % world->node_count + 1;
    struct totem_status status;
    uint64_t up_ms;

    world->blocked[from][to] = true;
    pass_for(world, true, prng_between(&world->prng, 300 * MS_US, 600 * MS_US));
    world->blocked[from][to] = false;
    up_ms = world->now_us / MS_US;
    ring_world_reachable(world, prng_chance(&world->prng, 500) ? from : to);
    pass_for(world, false, 2 * MS_US);
    totem_get_status(world->nodes[to].totem, &status);
    if (status.counters->token_at_ms < up_ms)
        check_fail(&world->check, "LIVENESS: the token waits although its link is up again");
    *whole_us = wait_until_whole(world, false, WHOLE_US);
    pass_for(world, false, AFTER_US);
}

/* ---- everyday faults ---- */

/*
 * Returns whether upstream's core runs both on a node in `degraded` and on a healthy node. The healthy node
 * then believes whatever the degraded node says about the others, and no JOIN can undo that
 * (docs/design/ring.md).
 */
static bool has_upstream_believer(const struct ring_world *world, uint32_t degraded)
{
    const uint32_t upstream = world->upstream & ((UINT32_C(2) << world->node_count) - 2);

    return (upstream & degraded) != 0 && (upstream & ~degraded) != 0;
}

void repair_start(struct ring_world *world, uint64_t *whole_us)
{
    for (uint32_t id = 1; id <= world->node_count; id++)
        ring_world_crash(world, id);
    pass_for(world, false, SECOND_US);
    world->jitter_us = prng_below(&world->prng, JITTER_US_MAX);
    for (uint32_t id = 1; id <= world->node_count; id++) {
        ring_world_boot(world, id);
        pass_for(world, false, prng_below(&world->prng, 3) * MS_US);
    }
    *whole_us = wait_until_whole(world, false, world->settings.token_ms * MS_US * 9 / 10);
    pass_for(world, false, AFTER_US);
}

/*
 * Brings the node's links up at random times within `skew_us`. As with knet, each end of a link decides by
 * itself when the link is up.
 */
static void bring_links_up(struct ring_world *world, uint32_t id, uint32_t skew_us)
{
    memset(world->blocked, 0, sizeof(world->blocked));
    for (uint32_t other = 1; other <= world->node_count; other++) {
        world->up_at_us[id][other] = world->now_us + prng_below(&world->prng, skew_us);
        world->up_at_us[other][id] = world->now_us + prng_below(&world->prng, skew_us);
    }
}

static uint32_t any_other(struct ring_world *world, uint32_t id)
{
    return (id + prng_below(&world->prng, world->node_count - 1)) % world->node_count + 1;
}

/* Brings all links up at once, except for one link of this node, which follows after `skew_us`. */
static void leave_one_link_slow(struct ring_world *world, uint32_t id, uint32_t skew_us)
{
    const uint32_t other = any_other(world, id);

    memset(world->up_at_us, 0, sizeof(world->up_at_us));
    world->up_at_us[id][other] = world->up_at_us[other][id] = world->now_us + skew_us;
}

static uint64_t any_absence_us(struct ring_world *world, bool races)
{
    if (races)
        return prng_between(&world->prng, RACE_FROM_US, RACE_UNTIL_US);
    if (prng_chance(&world->prng, 500))
        return prng_below(&world->prng, RACE_FROM_US);
    return RACE_UNTIL_US + prng_below(&world->prng, SECOND_US);
}

/* Pauses, isolates, crashes or stops a node, and returns when it is back. */
static void take_away(struct ring_world *world, uint32_t id, bool busy, uint32_t skew_us, bool races)
{
    const uint64_t away_us = any_absence_us(world, races);
    /*
     * In a cluster with upstream nodes, a pause counts as a race. They believe what a node says after a
     * pause, however long the pause was.
     */
    const bool may_pause = races || world->upstream == 0;

    switch (prng_between(&world->prng, may_pause ? 0 : 1, 3)) {
    case 0:
        ring_world_pause(world, id, away_us);
        pass_for(world, busy, away_us);
        return;
    case 1:
        isolate(world, UINT32_C(1) << id);
        break;
    case 2:
        ring_world_crash(world, id);
        break;
    default:
        ring_world_leave(world, id);
        break;
    }
    pass_for(world, busy, away_us);
    bring_links_up(world, id, skew_us);
    if (races && prng_chance(&world->prng, 300))
        leave_one_link_slow(world, id, skew_us);
    ring_world_boot(world, id);
    pass_for(world, busy, skew_us);
}

static void check_inert(struct ring_world *world)
{
    for (uint32_t id = 1; id <= world->node_count; id++) {
        struct totem_status status;

        totem_get_status(world->nodes[id].totem, &status);
        if (status.counters->partings > 0)
            check_fail(&world->check, "INERT: node %u took an everyday fault for a half-deaf network", id);
    }
}

static void restart(struct ring_world *world, bool races, uint64_t *whole_us)
{
    const bool busy = prng_chance(&world->prng, 200);
    const uint32_t skew_us = prng_chance(&world->prng, 700) ? SKEW_US_MAX : 1;

    world->upstream = prng_chance(&world->prng, 500) ? (uint32_t)prng_next(&world->prng) : 0;
    world->jitter_us = prng_below(&world->prng, JITTER_US_MAX);
    if (world->verbose)
        printf("# upstream nodes, as bits: %#x\n", world->upstream & ((2u << world->node_count) - 2));
    for (int i = 0; i < RESTARTS && world->check.failure[0] == '\0'; i++) {
        const uint32_t id = prng_between(&world->prng, 1, world->node_count);
        const bool may_quarrel = races && has_upstream_believer(world, UINT32_C(1) << id);
        /* Allow more time if nodes may declare each other failed, because our nodes then back off. */
        const uint64_t bound_us = may_quarrel ? BACKOFF_US : WHOLE_US;

        world->healthy = may_quarrel ? 0 : ~(UINT32_C(1) << id);
        if (world->verbose)
            printf("# node %u goes away\n", id);
        take_away(world, id, busy, skew_us, races);
        *whole_us = wait_until_whole(world, busy, bound_us);
        pass_for(world, busy, prng_below(&world->prng, SECOND_US / 2));
        (void)wait_until_whole(world, busy, bound_us);
        if (!races)
            check_inert(world);
    }
    pass_for(world, false, AFTER_US);
}

void repair_restarts(struct ring_world *world, uint64_t *whole_us)
{
    restart(world, false, whole_us);
}

void repair_races(struct ring_world *world, uint64_t *whole_us)
{
    restart(world, true, whole_us);
}

/* ---- large datagrams are lost ---- */

/* Blocks large datagrams to or from a random node, and lets every node send one. Returns that node. */
static uint32_t narrow(struct ring_world *world)
{
    const uint32_t id = prng_between(&world->prng, 1, world->node_count);
    const uint32_t ways = prng_between(&world->prng, 1, 3);

    for (uint32_t other = 1; other <= world->node_count; other++) {
        world->narrow[id][other] = (ways & 1) != 0;
        world->narrow[other][id] = (ways & 2) != 0;
    }
    /*
     * Slow the network down in most runs. A token that is never held circulates as fast as the network
     * allows, which is expensive to simulate.
     */
    if (world->settings.cancel_token_hold_on_retransmit && !prng_chance(&world->prng, FAST_PERMILLE))
        world->jitter_us = prng_between(&world->prng, JITTER_US_MAX / 10, JITTER_US_MAX);
    tell(world, "large datagrams are lost");
    for (uint32_t other = 1; other <= world->node_count; other++)
        ring_world_send(world, other, RING_NARROW_SIZE + 300);
    return id;
}

void repair_hiccup(struct ring_world *world, uint64_t *whole_us)
{
    const size_t rings = world->nodes[1].log->stay_count;

    (void)narrow(world);
    pass_for(world, false, HICCUP_US);
    memset(world->narrow, 0, sizeof(world->narrow));
    *whole_us = wait_until_whole(world, false, WHOLE_US);
    pass_for(world, false, WHOLE_US);
    if (world->nodes[1].log->stay_count != rings)
        check_fail(&world->check, "SURVIVE: a short loss of large datagrams broke the ring");
}

/* ---- half-deaf networks ---- */

/* Blocks a path. `ways` is 1 for a to b, 2 for b to a, or 3 for both. */
static void deafen(struct ring_world *world, uint32_t a, uint32_t b, uint32_t ways)
{
    world->blocked[a][b] |= (ways & 1) != 0;
    world->blocked[b][a] |= (ways & 2) != 0;
    if (world->verbose)
        printf("%12.3f     ** %u %s-x-%s %u\n", (double)world->now_us / 1000, a, ways & 2 ? "<" : "",
               ways & 1 ? ">" : "", b);
}

/*
 * Returns the size of the largest group in which all hear each other. Uses brute force, to be independent of
 * core/totem/parting.c.
 */
static int largest_group(const struct ring_world *world)
{
    int largest = 0;

    for (uint32_t group = 2; group < UINT32_C(2) << world->node_count; group += 2) {
        bool works = true;

        for (uint32_t a = 1; a <= world->node_count; a++)
            for (uint32_t b = 1; b <= world->node_count; b++)
                if (a != b && (group >> a & group >> b & 1) && (world->blocked[a][b] || world->narrow[a][b]))
                    works = false;
        if (works && __builtin_popcount(group) > largest)
            largest = __builtin_popcount(group);
    }
    return largest;
}

static int ring_size(const struct check_log *log, size_t stay)
{
    return __builtin_popcount(log->stays[stay].members);
}

/* Returns whether the log has a message from each member, at index `since` or later. */
static bool is_served(const struct check_log *log, size_t since)
{
    uint32_t missing = log->stays[log->stay_count - 1].members;

    for (size_t i = since; i < log->message_count; i++)
        missing &= ~(UINT32_C(1) << log->messages[i].sender);
    return missing == 0;
}

/* Returns whether all the node's rings since the last ring of all nodes had a majority. */
static bool has_kept_majority(const struct ring_world *world, const struct check_log *log)
{
    for (size_t i = log->stay_count; i-- > 0 && ring_size(log, i) < (int)world->node_count;) {
        if (2 * ring_size(log, i) <= (int)world->node_count)
            return false;
    }
    return true;
}

/* Lets time pass, while every node sends at least once a second. */
static void talk_for(struct ring_world *world, bool busy, uint64_t for_us)
{
    for (uint64_t seconds = for_us / SECOND_US; seconds > 0; seconds--) {
        pass_for(world, busy, SECOND_US - SEND_US);
        pass_for(world, true, SEND_US);
    }
}

static void check_settled(struct ring_world *world, bool busy, bool keeps_majority)
{
    const int wanted = largest_group(world);
    const bool is_mixed = world->upstream != 0;
    struct check_log before[CHECK_NODES_MAX + 1];
    int served = 0;

    talk_for(world, busy, SETTLE_US);
    for (uint32_t id = 1; id <= world->node_count; id++)
        before[id] = *world->nodes[id].log;
    talk_for(world, busy, WATCH_US);
    for (uint32_t id = 1; id <= world->node_count; id++) {
        const struct check_log *log = world->nodes[id].log;
        const size_t rings = log->stay_count - before[id].stay_count;
        const bool is_large = ring_size(log, log->stay_count - 1) >= wanted;

        if (is_mixed ? is_large && rings > 2 : rings > 0)
            check_fail(&world->check, "SETTLE: node %u was in %zu more rings", id, rings);
        if (keeps_majority && is_large && 2 * wanted > (int)world->node_count &&
            !has_kept_majority(world, log))
            check_fail(&world->check, "QUORUM: node %u of the largest ring was without a majority", id);
        served += is_large && is_served(log, before[id].message_count);
    }
    if (served < wanted)
        check_fail(&world->check, "SETTLE: %d nodes hear each other, but no such ring delivers", wanted);
}

/* Repairs all paths, and returns how long the rings took to merge. */
static uint64_t repair(struct ring_world *world, bool busy, uint64_t bound_us)
{
    uint64_t whole_us;

    memset(world->blocked, 0, sizeof(world->blocked));
    memset(world->narrow, 0, sizeof(world->narrow));
    whole_us = wait_until_whole(world, busy, bound_us);
    pass_for(world, false, AFTER_US);
    return whole_us;
}

static uint64_t settle_and_repair(struct ring_world *world, uint64_t bound_us, bool keeps_majority)
{
    const bool busy = prng_chance(&world->prng, 100);

    check_settled(world, busy, keeps_majority);
    return repair(world, busy, bound_us);
}

void repair_narrow(struct ring_world *world, uint64_t *whole_us)
{
    world->healthy = ~(UINT32_C(1) << narrow(world));
    *whole_us = settle_and_repair(world, REUNION_US, true);
}

/* Breaks one or more random paths. Unless `one` is 0, all of them end at that node. */
static void deafen_some(struct ring_world *world, uint32_t one)
{
    uint32_t pairs = prng_chance(&world->prng, 400) ? 1 : prng_between(&world->prng, 2, world->node_count);

    for (; pairs > 0; pairs--) {
        const uint32_t a = one != 0 ? one : prng_between(&world->prng, 1, world->node_count);
        const uint32_t b = any_other(world, a);

        deafen(world, a, b, prng_between(&world->prng, 1, 3));
    }
}

static bool passes_token(const struct ring_world *world)
{
    for (uint32_t id = 1; id <= world->node_count; id++) {
        if (world->blocked[id][id % world->node_count + 1])
            return false;
    }
    return true;
}

void repair_deaf(struct ring_world *world, uint64_t *whole_us)
{
    const uint32_t one = prng_between(&world->prng, 1, world->node_count);
    const uint32_t variant = prng_below(&world->prng, 5);
    const size_t rings = world->nodes[1].log->stay_count;
    bool is_harmless = false;

    world->jitter_us = prng_below(&world->prng, JITTER_US_MAX);
    pass_for(world, false, prng_below(&world->prng, SECOND_US));
    if (variant == 0) { /* a node returns behind a filter */
        world->healthy = ~(UINT32_C(1) << one);
        ring_world_leave(world, one);
        pass_for(world, false, SECOND_US);
        deafen_some(world, one);
        ring_world_boot(world, one);
    } else if (variant == 1) { /* the fault moves */
        deafen_some(world, 0);
        pass_for(world, false, prng_below(&world->prng, PARTITION_US_MAX));
        memset(world->blocked, 0, sizeof(world->blocked));
        deafen_some(world, 0);
    } else {
        deafen_some(world, variant == 2 ? one : 0);
        is_harmless = passes_token(world);
    }
    *whole_us = settle_and_repair(world, REUNION_US, variant > 1);
    if (is_harmless && world->nodes[1].log->stay_count != rings)
        check_fail(&world->check, "SURVIVE: the ring broke although its token could pass");
}

void repair_mixed(struct ring_world *world, uint64_t *whole_us)
{
    const uint32_t a = prng_between(&world->prng, 1, world->node_count);
    const uint32_t b = any_other(world, a);
    const uint32_t ends = UINT32_C(1) << a | UINT32_C(1) << b;

    world->upstream = prng_chance(&world->prng, 500) ? ends : ~ends;
    tell(world, world->upstream == ends ? "both ends are upstream" : "the middle is upstream");
    deafen(world, a, b, 3);
    *whole_us = settle_and_repair(world, BACKOFF_US, false);
}

void repair_mixed_any(struct ring_world *world, uint64_t *whole_us)
{
    const uint32_t a = prng_between(&world->prng, 1, world->node_count);
    const uint32_t b = any_other(world, a);
    const uint32_t ends = UINT32_C(1) << a | UINT32_C(1) << b;

    world->upstream = prng_between(&world->prng, 1, (UINT32_C(1) << world->node_count) - 2) << 1;
    if (world->verbose)
        printf("# upstream nodes, as bits: %#x\n", world->upstream);
    deafen(world, a, b, prng_between(&world->prng, 1, 3));
    if ((world->upstream & ends) == ends && world->upstream != ends) {
        /*
         * If both ends and a node between them run upstream's core, the rings never settle
         * (docs/design/ring.md). So check only the recovery after the repair.
         */
        talk_for(world, false, SETTLE_US);
        *whole_us = repair(world, false, BACKOFF_US);
        return;
    }
    world->healthy = ~ends;
    *whole_us = settle_and_repair(world, BACKOFF_US, false);
}

/* ---- quarrels of upstream nodes ---- */

static bool has_serving_majority(const struct ring_world *world)
{
    uint32_t serving = 0;

    for (uint32_t id = 1; id <= world->node_count; id++) {
        struct totem_status status;

        totem_get_status(world->nodes[id].totem, &status);
        serving += status.state == TOTEM_OPERATIONAL && world->nodes[id].synchronised &&
                   2 * status.members->count > world->node_count;
    }
    return 2 * serving > world->node_count;
}

static void watch_quarrel(struct ring_world *world, uint32_t ends, struct quarrel_cost *cost)
{
    bool expelled = false;

    for (uint64_t us = 0; us < SETTLE_US + WATCH_US; us += SAMPLE_US) {
        pass_for(world, us % SECOND_US < SEND_US, SAMPLE_US);
        cost->watched_ms += SAMPLE_US / MS_US;
        cost->outage_ms += has_serving_majority(world) ? 0 : SAMPLE_US / MS_US;
        for (uint32_t id = 1; id <= world->node_count; id++)
            expelled = expelled || (!(ends >> id & 1) && !has_kept_majority(world, world->nodes[id].log));
    }
    cost->expulsions += expelled;
}

void repair_quarrel(struct ring_world *world, enum quarrel quarrel, bool all_upstream,
                    struct quarrel_cost *cost)
{
    const uint32_t a = prng_between(&world->prng, 1, world->node_count);
    const uint32_t b = any_other(world, a);
    const uint32_t ways = prng_between(&world->prng, 1, 3);
    const uint32_t ends = UINT32_C(1) << a | UINT32_C(1) << b;
    const uint32_t all = (UINT32_C(2) << world->node_count) - 2;

    do {
        world->upstream = (uint32_t)prng_next(&world->prng) & all & ~ends;
        world->upstream |= quarrel == QUARREL_BOTH_ENDS ? ends : UINT32_C(1) << a;
    } while (world->upstream == all || !has_upstream_believer(world, ends));
    if (all_upstream)
        world->upstream = all;
    if (world->verbose)
        printf("# upstream nodes, as bits: %#x\n", world->upstream);
    if (quarrel == QUARREL_BOOTING_END) {
        ring_world_leave(world, a);
        pass_for(world, false, SECOND_US);
    }
    deafen(world, a, b, ways);
    ring_world_boot(world, a);
    watch_quarrel(world, ends, cost);
    (void)repair(world, false, BACKOFF_US);
}
