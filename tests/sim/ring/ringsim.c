/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Random runs of the ring: `ringsim --seeds 1000`, `ringsim --seeds 47..47 --verbose` for one with its
 * timeline, `ringsim
 * --tap` for CI. Nodes send, datagrams are lost, late, duplicated and out of order, paths are cut in
 * one or both directions, nodes die, leave, return and pause. Then everything heals: within the bound all
 * must be one ring again.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/sim/mutations/mutations.h"
#include "tests/sim/ring/repair.h"
#include "tests/sim/ring/world.h"

#define SECOND_US UINT64_C(1000000)
/* Run fewer seeds under the sanitizers, which are seven times slower. */
#ifdef Q_SANITIZED
#define TAP_SEEDS 100
#else
#define TAP_SEEDS 300
#endif
#define MUTATION_SEEDS 10000 /* the search ends at the first seed that fails */
/*
 * The time allowed for recovery, on top of the token and consensus timeouts. It covers a merge, and rings
 * that are disturbed by late datagrams from the time of the faults.
 */
#define EXTRA_US (6 * SECOND_US)
#define IDLE_VISITS 8
#define QUIET_US (2 * SECOND_US)
/* The interval between forged MERGE messages, as a percentage of the token timeout. */
#define FORGERY_PERCENT 90
/* --compare: the cost for a mixed cluster, relative to that for upstream nodes only. */
#define OUTAGE_PERCENT_MAX 115
#define EXPULSIONS_PERCENT_MAX 150

enum happening {
    HAPPENS_SEND,
    HAPPENS_BURST,
    HAPPENS_PARTITION,
    HAPPENS_HEAL,
    HAPPENS_CRASH,
    HAPPENS_BOOT,
    HAPPENS_LEAVE,
    HAPPENS_PAUSE,
    HAPPENS_WEATHER,
    HAPPENS_FORGERY
};

/* The kinds of run. */
enum scenario {
    SCENARIO_LIFE,
    SCENARIO_PARTITION,
    SCENARIO_LINK,
    SCENARIO_START,
    SCENARIO_RESTART,
    SCENARIO_RACE,
    SCENARIO_HICCUP,
    SCENARIO_NARROW,
    SCENARIO_DEAF,
    SCENARIO_MIXED,
    SCENARIO_MIXED_ANY,
    SCENARIO_COUNT
};
static const struct {
    const char *name;
    void (*run)(struct ring_world *world, uint64_t *whole_us); /* called when all nodes are in one ring */
    uint64_t tap_seeds;
} scenarios[SCENARIO_COUNT] = {
    {"life", NULL, TAP_SEEDS},
    {"partition", repair_partition, TAP_SEEDS},
    {"link", repair_link, TAP_SEEDS / 10},
    {"start", repair_start, TAP_SEEDS / 3},
    {"restart", repair_restarts, TAP_SEEDS / 2},
    {"race", repair_races, TAP_SEEDS / 2},
    {"hiccup", repair_hiccup, TAP_SEEDS / 50},
    {"narrow", repair_narrow, TAP_SEEDS / 50},
    {"deaf", repair_deaf, TAP_SEEDS / 10},
    {"mixed", repair_mixed, TAP_SEEDS / 10},
    {"mixed-any", repair_mixed_any, TAP_SEEDS / 5},
};

int mutation_active = MUTATION_none;

static const struct {
    const char *name;
    int mutation;
    enum scenario scenario; /* the scenario that shows the mutation */
    uint64_t first_seed;    /* where the search starts; for a rare mutation, a seed that showed it */
} mutations[] = {
    {"ring_room", MUTATION_ring_room, SCENARIO_LIFE, 1},
    {"ring_claims", MUTATION_ring_claims, SCENARIO_LIFE, 12},
    {"begin_again", MUTATION_begin_again, SCENARIO_LIFE, 1},
    {"reminder", MUTATION_reminder, SCENARIO_LINK, 1},
    {"consensus_wait", MUTATION_consensus_wait, SCENARIO_PARTITION, 1},
    {"receive_time", MUTATION_receive_time, SCENARIO_HICCUP, 10},
    {"other_repeats", MUTATION_other_repeats, SCENARIO_DEAF, 1},
    {"part_in_time", MUTATION_part_in_time, SCENARIO_DEAF, 1},
    {"deaf_timeout", MUTATION_deaf_timeout, SCENARIO_RESTART, 1},
    {"cohesion", MUTATION_cohesion, SCENARIO_DEAF, 66},
    {"unreachable", MUTATION_unreachable, SCENARIO_DEAF, 1},
    {"reunion", MUTATION_reunion, SCENARIO_DEAF, 1},
    {"padded_reports", MUTATION_padded_reports, SCENARIO_NARROW, 1},
    {"unreported", MUTATION_unreported, SCENARIO_MIXED, 1},
    {"withdrawal", MUTATION_withdrawal, SCENARIO_MIXED, 1},
    {"backoff", MUTATION_backoff, SCENARIO_MIXED, 1},
    {"take_turns", MUTATION_take_turns, SCENARIO_MIXED_ANY, 21},
    {"doubt", MUTATION_doubt, SCENARIO_MIXED_ANY, 379},
    {"make_way", MUTATION_make_way, SCENARIO_MIXED_ANY, 14},
    {"late_accuser", MUTATION_late_accuser, SCENARIO_RACE, 736},
    {"late_wait", MUTATION_late_wait, SCENARIO_RACE, 463},
    {"retreat", MUTATION_retreat, SCENARIO_MIXED_ANY, 1},
    {"late_survey", MUTATION_late_survey, SCENARIO_RACE, 58},
    {"hurry_members", MUTATION_hurry_members, SCENARIO_RACE, 4587},
    {"gone_silent", MUTATION_gone_silent, SCENARIO_RESTART, 20097},
    {"quiet_upstream", MUTATION_quiet_upstream, SCENARIO_MIXED_ANY, 92},
    {"hostile_commit", MUTATION_hostile_commit, SCENARIO_RACE, 579},
    {"feud", MUTATION_feud, SCENARIO_RACE, 2396},
    {"same_attempt", MUTATION_same_attempt, SCENARIO_RESTART, 706},
    {"doomed_commit", MUTATION_doomed_commit, SCENARIO_START, 1},
};

/* Seeds that once failed. --tap runs them in addition to its usual seeds. */
static const struct {
    enum scenario scenario;
    uint64_t seed;
} regressions[] = {
    {SCENARIO_LIFE, 7581},  /* a forged JOIN waits in the socket of a paused node when the faults end */
    {SCENARIO_RACE, 11485}, /* rings merge while a message of an interrupted synchronisation is half sent */
    {SCENARIO_RACE, 20192}, /* the last link of a latecomer comes up just before the consensus timeout */
    {SCENARIO_RACE, 21037}, /* like seed 20192 */
    {SCENARIO_RACE, 6787},  /* two upstream nodes keep accusing each other after the repair */
    {SCENARIO_RACE, 2396},  /* like seed 6787 */
    {SCENARIO_RESTART, 20097}, /* one node after the other falls silent during a survey */
    {SCENARIO_RESTART, 20892}, /* like seed 20097 */
    {SCENARIO_RESTART, 706},   /* an upstream node that returns causes three rings within 120 ms */
};

struct result {
    uint64_t hash;
    uint64_t formed_us; /* from the last fault until all nodes were in one ring */
    size_t messages;
    size_t rings;
    char failure[CHECK_FAILURE_SIZE];
};

static uint32_t any_node(struct ring_world *world)
{
    return prng_between(&world->prng, 1, world->node_count);
}

static void heal(struct ring_world *world)
{
    memset(world->blocked, 0, sizeof(world->blocked));
    memset(world->narrow, 0, sizeof(world->narrow));
}

/* Splits the nodes into two random groups. Sometimes only one direction of each path is blocked. */
static void blocked(struct ring_world *world)
{
    uint32_t group = prng_below(&world->prng, UINT32_C(1) << world->node_count);
    bool one_way = prng_chance(&world->prng, 200);

    for (uint32_t from = 1; from <= world->node_count; from++) {
        for (uint32_t to = 1; to <= world->node_count; to++) {
            bool apart = (group >> (from - 1) & 1) != (group >> (to - 1) & 1);

            world->blocked[from][to] = apart && (!one_way || from < to);
        }
    }
}

/* Makes random one-way paths lose all datagrams, or only the large datagrams. */
static void deafen(struct ring_world *world)
{
    const bool by_size = prng_chance(&world->prng, 300);

    for (uint32_t from = 1; from <= world->node_count; from++)
        for (uint32_t to = 1; to <= world->node_count; to++)
            (by_size ? world->narrow : world->blocked)[from][to] = prng_chance(&world->prng, 200);
}

static void weather(struct ring_world *world)
{
    bool bad = prng_chance(&world->prng, 500);

    world->loss_permille = bad ? prng_below(&world->prng, 150) : 0;
    world->duplicate_permille = bad ? prng_below(&world->prng, 100) : 0;
    world->late_permille = bad ? prng_below(&world->prng, 200) : 0;
}

static size_t any_size(struct ring_world *world)
{
    switch (prng_below(&world->prng, 8)) {
    case 0:
        return prng_between(&world->prng, 1300, 1500); /* about the size of one frame */
    case 1:
        return prng_between(&world->prng, 2000, 20000);
    case 2:
        return prng_chance(&world->prng, 100) ? prng_between(&world->prng, 100000, 400000) : 1400;
    default:
        return prng_between(&world->prng, RING_MESSAGE_MIN, 600);
    }
}

/* Returns a random ring number, mostly near a boundary where a comparison might go wrong. */
static uint64_t any_ring_seq(struct ring_world *world)
{
    uint64_t near = prng_below(&world->prng, 16);

    switch (prng_below(&world->prng, 5)) {
    case 0:
        return near;
    case 1:
        return UINT64_MAX - near;
    case 2:
        return (UINT64_C(1) << 63) + 8 - near;
    case 3:
        return UINT64_MAX - (UINT64_C(1) << 56) + 8 - near;
    default:
        return prng_next(&world->prng);
    }
}

static void forge_report(struct ring_world *world, struct totem_report *report)
{
    const uint32_t ids = prng_chance(&world->prng, 800) ? world->node_count + 1 : 1000;

    report->row_count = prng_between(&world->prng, 1, TOTEM_REPORT_ROWS_MAX);
    for (uint32_t i = 0; i < report->row_count; i++) {
        report->rows[i].node_id = prng_between(&world->prng, 1, ids);
        report->rows[i].hears = (uint32_t)prng_next(&world->prng);
        report->rows[i].members = (uint32_t)prng_next(&world->prng);
        report->rows[i].flags = (uint8_t)prng_next(&world->prng);
        report->rows[i].life = (uint8_t)prng_next(&world->prng);
    }
}

/* Sends a node a forged report, MERGE or JOIN, in the name of a random node that may not exist. */
static void forge(struct ring_world *world, uint32_t to)
{
    static struct totem_message message;
    uint32_t from = prng_between(&world->prng, 1, world->node_count + 1);
    uint64_t ring_seq = any_ring_seq(world);

    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_MERGE, TOTEM_NOT_MCAST, from, to};
    if (prng_chance(&world->prng, 200)) {
        message.header.type = TOTEM_HOLD_CANCEL;
        message.u.hold_cancel = (struct totem_hold_cancel){.ring = {0, ring_seq}};
        forge_report(world, &message.u.hold_cancel.report);
    } else if (prng_chance(&world->prng, 500)) {
        message.u.merge = (struct totem_merge){from, {from, ring_seq}};
    } else {
        struct totem_join *join = &message.u.join;

        message.header.type = TOTEM_JOIN;
        *join = (struct totem_join){.system_from = from, .ring_seq = ring_seq};
        for (uint32_t id = 1; id <= world->node_count + 1; id++) {
            if (prng_chance(&world->prng, 700))
                join->proc[join->proc_count++] = id;
            else if (prng_chance(&world->prng, 300))
                join->failed[join->failed_count++] = id;
        }
    }
    ring_world_forge(world, to, &message);
}

static void happen(struct ring_world *world, const struct ring_occurrence *what)
{
    switch ((enum happening)what->kind) {
    case HAPPENS_SEND:
        ring_world_send(world, what->node, any_size(world));
        break;
    case HAPPENS_BURST:
        for (uint32_t i = prng_between(&world->prng, 2, 200); i > 0; i--)
            ring_world_send(world, what->node, any_size(world));
        break;
    case HAPPENS_PARTITION:
        if (prng_chance(&world->prng, 300))
            deafen(world);
        else
            blocked(world);
        break;
    case HAPPENS_HEAL:
        heal(world);
        break;
    case HAPPENS_CRASH:
        ring_world_crash(world, what->node);
        break;
    case HAPPENS_BOOT:
        ring_world_boot(world, what->node);
        break;
    case HAPPENS_LEAVE:
        ring_world_leave(world, what->node);
        break;
    case HAPPENS_PAUSE:
        ring_world_pause(world, what->node, prng_below(&world->prng, 2500000));
        break;
    case HAPPENS_WEATHER:
        weather(world);
        break;
    case HAPPENS_FORGERY:
        forge(world, what->node);
        break;
    }
}

static void plan_some_time(struct ring_world *world, uint64_t life_us, enum happening what, uint32_t node)
{
    ring_world_plan(world, world->now_us + prng_below(&world->prng, (uint32_t)life_us), what, node);
}

/*
 * Plans everything that will happen in `life_us`. Each random number is drawn in its own statement, because
 * compilers evaluate arguments in different orders.
 */
static void plan_life(struct ring_world *world, uint64_t life_us)
{
    static const enum happening faults[] = {HAPPENS_PARTITION, HAPPENS_HEAL,    HAPPENS_CRASH,
                                            HAPPENS_BOOT,      HAPPENS_BOOT,    HAPPENS_PAUSE,
                                            HAPPENS_WEATHER,   HAPPENS_WEATHER, HAPPENS_LEAVE};
    uint32_t sends = prng_between(&world->prng, 0, 300);
    uint32_t fault_count = prng_between(&world->prng, 0, 25);

    for (uint32_t id = 1; id <= world->node_count; id++)
        ring_world_plan(world, world->now_us + prng_below(&world->prng, 300000), HAPPENS_BOOT, id);
    for (uint32_t i = 0; i < sends; i++) {
        uint32_t node = any_node(world);
        bool is_burst = prng_chance(&world->prng, 100);

        plan_some_time(world, life_us, is_burst ? HAPPENS_BURST : HAPPENS_SEND, node);
    }
    for (uint32_t i = 0; i < fault_count; i++) {
        uint32_t node = any_node(world);
        uint32_t fault = prng_below(&world->prng, ARRAY_COUNT(faults));

        plan_some_time(world, life_us, faults[fault], node);
    }
    if (prng_chance(&world->prng, 300)) {
        for (uint32_t i = prng_between(&world->prng, 1, 10); i > 0; i--)
            plan_some_time(world, life_us, HAPPENS_FORGERY, any_node(world));
    }
}

static void end_of_faults(struct ring_world *world)
{
    heal(world);
    world->loss_permille = world->duplicate_permille = world->late_permille = 0;
    for (uint32_t id = 1; id <= world->node_count; id++) {
        world->nodes[id].stopped_until_us = 0;
        ring_world_boot(world, id);
    }
}

/*
 * Restarts a node while an impostor with the same ID keeps sending MERGE messages to the other nodes. The
 * messages name a ring that does not exist.
 */
static void start_beside_a_forger(struct ring_world *world, uint64_t bound_us)
{
    const uint32_t victim = any_node(world);
    const uint64_t end_us = world->now_us + bound_us;
    const struct totem_message message = {
        .header = {TOTEM_ORDER_OURS, TOTEM_MERGE, TOTEM_NOT_MCAST, victim, 0},
        .u.merge = {victim, {victim, world->nodes[victim].persisted_seq + 1000}},
    };
    uint64_t forged_us = 0;
    struct ring_occurrence what;

    ring_world_leave(world, victim);
    while (!ring_world_whole(world) && world->check.failure[0] == '\0') {
        if (world->now_us > end_us) {
            check_fail(&world->check, "LIVENESS: forged MERGEs keep node %u out of the ring", victim);
            return;
        }
        if (world->now_us >= forged_us) {
            for (uint32_t to = 1; to <= world->node_count; to++) {
                if (to != victim)
                    ring_world_forge(world, to, &message);
            }
            forged_us = world->now_us + (uint64_t)world->settings.token_ms * 10 * FORGERY_PERCENT;
            ring_world_run(world, world->now_us + 10000, &what);
            ring_world_boot(world, victim);
        }
        ring_world_run(world, world->now_us + 1000, &what);
    }
}

static void live(struct ring_world *world, uint64_t life_us, struct result *result)
{
    uint64_t end_us = world->now_us + life_us;
    uint64_t bound_us = (uint64_t)(world->settings.token_ms + world->settings.consensus_ms) * 1000 + EXTRA_US;
    struct ring_occurrence what;

    plan_life(world, life_us);
    while (ring_world_run(world, end_us, &what))
        happen(world, &what);
    if (world->check.failure[0] != '\0')
        return;
    end_of_faults(world);
    ring_world_run(world, world->now_us + 1000, &what); /* nodes that were paused read their sockets */
    while (!ring_world_whole(world) && world->check.failure[0] == '\0') {
        if (world->now_us > end_us + bound_us) {
            check_fail(&world->check, "LIVENESS: not one ring %llu ms after the last fault",
                       (unsigned long long)(bound_us / 1000));
            return;
        }
        ring_world_run(world, world->now_us + 1000, &what);
    }
    result->formed_us = world->now_us - end_us;
    ring_world_run(world, world->now_us + QUIET_US, &what);
    if (!ring_world_whole(world))
        check_fail(&world->check, "LIVENESS: the ring does not stay whole");
    if (world->node_count > 1 && prng_chance(&world->prng, 100))
        start_beside_a_forger(world, bound_us);
}

/* Starts all nodes, and checks that they form one ring before any fault. */
static void form(struct ring_world *world)
{
    const uint64_t end_us = world->now_us + 5 * SECOND_US;
    struct ring_occurrence what;

    for (uint32_t id = 1; id <= world->node_count; id++)
        ring_world_boot(world, id);
    ring_world_run(world, end_us, &what);
    if (!ring_world_whole(world))
        check_fail(&world->check, "LIVENESS: no ring after a start without faults");
}

static uint32_t any_node_count(enum scenario scenario, struct prng *prng)
{
    if (scenario == SCENARIO_LIFE)
        return prng_between(prng, 1, 6);
    return scenario == SCENARIO_MIXED ? 3 : prng_between(prng, 3, CHECK_NODES_MAX);
}

static void run(enum scenario scenario, uint64_t seed, bool verbose, struct result *result)
{
    static struct ring_world world;
    struct prng prng;

    prng_seed(&prng, seed ^ UINT64_C(0x5bd1e995));
    ring_world_init(&world, seed, any_node_count(scenario, &prng), verbose);
    *result = (struct result){0};
    for (uint32_t id = 1; id <= world.node_count; id++) {
        if (prng_chance(&prng, 50))
            world.nodes[id].damaged_seq = any_ring_seq(&world);
    }
    /* Most steps would be idle visits of the token, so most seeds hold it sooner than by default. */
    if (seed % 4 != 0)
        world.settings.seqno_unchanged_const = IDLE_VISITS;
    if (scenario == SCENARIO_LIFE) {
        live(&world, (uint64_t)prng_between(&prng, 1, 30) * SECOND_US, result);
    } else {
        world.settings.cancel_token_hold_on_retransmit =
            scenario >= SCENARIO_HICCUP && prng_chance(&prng, 300);
        form(&world);
        scenarios[scenario].run(&world, &result->formed_us);
    }
    if (world.check.failure[0] == '\0')
        check_finish(&world.check);
    for (const struct check_log *log = world.check.logs; log != NULL; log = log->next) {
        result->messages += log->message_count;
        result->rings += log->stay_count;
    }
    result->hash = world.hash;
    memcpy(result->failure, world.check.failure, sizeof(result->failure));
    ring_world_fini(&world);
}

static int run_seeds(enum scenario scenario, uint64_t first, uint64_t last, bool verbose)
{
    struct result result;
    uint64_t failed = 0;
    uint64_t slowest_us = 0;
    uint64_t formed_us = 0;
    size_t messages = 0;
    size_t rings = 0;

    for (uint64_t seed = first; seed <= last; seed++) {
        run(scenario, seed, verbose, &result);
        if (result.failure[0] != '\0') {
            failed++;
            printf("# %s\n# replay: ringsim --scenario %s --seeds %llu..%llu --verbose\n", result.failure,
                   scenarios[scenario].name, (unsigned long long)seed, (unsigned long long)seed);
        }
        if (result.formed_us > slowest_us)
            slowest_us = result.formed_us;
        formed_us += result.formed_us;
        messages += result.messages;
        rings += result.rings;
    }
    printf("# %zu deliveries in %zu rings; whole again after %llu ms on average, %llu at most\n", messages,
           rings, (unsigned long long)(formed_us / 1000 / (last - first + 1)),
           (unsigned long long)(slowest_us / 1000));
    printf("# %s: %llu of %llu seeds failed\n", scenarios[scenario].name, (unsigned long long)failed,
           (unsigned long long)(last - first + 1));
    return failed == 0 ? 0 : 1;
}

static bool run_quarrel(enum quarrel quarrel, uint64_t seed, bool all_upstream, bool verbose,
                        struct quarrel_cost *cost)
{
    static struct ring_world world;
    const uint32_t fewest = quarrel == QUARREL_BOTH_ENDS ? 4 : 3;
    bool passed;

    ring_world_init(&world, seed, fewest + (uint32_t)(seed % (CHECK_NODES_MAX + 1 - fewest)), verbose);
    world.settings.seqno_unchanged_const = IDLE_VISITS;
    form(&world);
    repair_quarrel(&world, quarrel, all_upstream, cost);
    if (world.check.failure[0] == '\0')
        check_finish(&world.check);
    passed = world.check.failure[0] == '\0';
    if (!passed)
        printf("# %s\n# replay: ringsim --compare --seeds %llu..%llu --verbose\n", world.check.failure,
               (unsigned long long)seed, (unsigned long long)seed);
    ring_world_fini(&world);
    return passed;
}

/*
 * Compares what a broken path costs a mixed cluster and a cluster of upstream nodes. Our nodes cannot stop
 * upstream nodes from accusing each other (docs/design/ring.md), but must not make it much worse. Each run
 * depends on the order of datagrams, so the margins allow for chance over 1,000 seeds.
 */
static bool compare(uint64_t first, uint64_t last, bool verbose)
{
    static const char *const names[QUARREL_COUNT] = {"one end", "both ends", "an end that boots"};
    bool passed = true;

    for (enum quarrel quarrel = 0; quarrel < QUARREL_COUNT; quarrel++) {
        struct quarrel_cost mixed = {0};
        struct quarrel_cost upstream = {0};

        for (uint64_t seed = first; seed <= last; seed++) {
            passed = run_quarrel(quarrel, seed, false, verbose, &mixed) && passed;
            passed = run_quarrel(quarrel, seed, true, verbose, &upstream) && passed;
        }
        printf(
            "# %s: no majority serves for %.1f%% of the time (all upstream: %.1f%%); a bystander loses its "
            "majority in %llu seeds (%llu)\n",
            names[quarrel], 100.0 * (double)mixed.outage_ms / (double)mixed.watched_ms,
            100.0 * (double)upstream.outage_ms / (double)upstream.watched_ms,
            (unsigned long long)mixed.expulsions, (unsigned long long)upstream.expulsions);
        passed = passed && mixed.outage_ms <= upstream.outage_ms * OUTAGE_PERCENT_MAX / 100 &&
                 mixed.expulsions <= upstream.expulsions * EXPULSIONS_PERCENT_MAX / 100;
    }
    return passed;
}

/* Switches on a mutation, and returns whether some seed fails with it. */
static bool finds_mutation(size_t index)
{
    struct result result = {0};
    uint64_t seed = mutations[index].first_seed - 1;

    mutation_active = mutations[index].mutation;
    while (result.failure[0] == '\0' && seed < mutations[index].first_seed + MUTATION_SEEDS)
        run(mutations[index].scenario, ++seed, false, &result);
    mutation_active = MUTATION_none;
    printf("%s %zu - without %s a rule is seen broken (seed %llu)\n# %s\n",
           result.failure[0] != '\0' ? "ok" : "not ok", SCENARIO_COUNT + 2 + index, mutations[index].name,
           (unsigned long long)seed, result.failure);
    return result.failure[0] != '\0';
}

static int run_tap(void)
{
    unsigned divisor = getenv("Q_SHORT") != NULL || getenv("Q_SANITIZED") != NULL ? 2 : 1;
    int status = 0;
    bool same = true;
    bool found = true;

    printf("1..%zu\n", SCENARIO_COUNT + 1 + ARRAY_COUNT(mutations));
    for (int scenario = 0; scenario < SCENARIO_COUNT; scenario++) {
        int failed = run_seeds((enum scenario)scenario, 1, scenarios[scenario].tap_seeds / divisor, false);

        for (size_t i = 0; i < ARRAY_COUNT(regressions); i++) {
            if (regressions[i].scenario == (enum scenario)scenario)
                failed |= run_seeds(regressions[i].scenario, regressions[i].seed, regressions[i].seed, false);
        }
        printf("%s %d - %s: rings keep their promises\n", failed == 0 ? "ok" : "not ok", scenario + 1,
               scenarios[scenario].name);
        status |= failed;
    }
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct result once;
        struct result twice;

        run(SCENARIO_LIFE, seed, false, &once);
        run(SCENARIO_LIFE, seed, false, &twice);
        same = same && once.hash == twice.hash;
    }
    printf("%s %d - seeds 1 to 10 give the same trace hash twice\n", same ? "ok" : "not ok",
           SCENARIO_COUNT + 1);
    for (size_t i = 0; i < ARRAY_COUNT(mutations); i++)
        found = finds_mutation(i) && found;
    return same && found ? status : 1;
}

static bool mutate(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(mutations); i++) {
        if (strcmp(mutations[i].name, name) == 0)
            mutation_active = mutations[i].mutation;
    }
    if (strcmp(name, "third_upstream") == 0) /* no single seed shows it, only --compare */
        mutation_active = MUTATION_third_upstream;
    return mutation_active != MUTATION_none;
}

static bool choose_scenario(const char *name, enum scenario *scenario)
{
    for (int i = 0; i < SCENARIO_COUNT; i++) {
        if (strcmp(scenarios[i].name, name) == 0) {
            *scenario = (enum scenario)i;
            return true;
        }
    }
    return false;
}

/* Parses "FIRST..LAST", or "N" for 1..N. */
static bool parse_seeds(const char *text, uint64_t *first, uint64_t *last)
{
    char *end;

    errno = 0;
    *first = 1;
    *last = strtoull(text, &end, 10);
    if (strncmp(end, "..", 2) == 0) {
        *first = *last;
        *last = strtoull(end + 2, &end, 10);
    }
    return errno == 0 && *end == '\0' && end != text && *first <= *last;
}

int main(int argc, char **argv)
{
    uint64_t first = 1;
    uint64_t last = TAP_SEEDS;
    bool verbose = false;
    bool compares = false;
    enum scenario scenario = SCENARIO_LIFE;

    setvbuf(stdout, NULL, _IOLBF, 0);
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--tap") == 0) {
            return run_tap();
        } else if (strcmp(argv[i], "--compare") == 0) {
            compares = true;
        } else if (strcmp(argv[i], "--verbose") == 0) {
            verbose = true;
        } else if (strcmp(argv[i], "--mutate") == 0 && i + 1 < argc && mutate(argv[i + 1])) {
            i++;
        } else if (strcmp(argv[i], "--scenario") == 0 && i + 1 < argc &&
                   choose_scenario(argv[i + 1], &scenario)) {
            i++;
        } else if (strcmp(argv[i], "--seeds") != 0 || i + 1 == argc ||
                   !parse_seeds(argv[++i], &first, &last)) {
            fprintf(stderr, "usage: ringsim [--tap] [--scenario NAME|--compare] [--seeds N|FIRST..LAST] "
                            "[--verbose] [--mutate RULE]\n");
            return 2;
        }
    }
    if (compares)
        return compare(first, last, verbose) ? 0 : 1;
    return run_seeds(scenario, first, last, verbose);
}
