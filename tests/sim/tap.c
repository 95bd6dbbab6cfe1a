/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/tap.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/cluster/campaign.h"
#include "tests/sim/cluster/canon.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/ride.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/scripted.h"
#include "tests/sim/mutations/mutations.h"

static unsigned tests_run;
static unsigned tests_failed;

static void result(bool good, const char *name, const char *diagnostic)
{
    (void)printf("%s %u - %s\n", good ? "ok" : "not ok", ++tests_run, name);
    if (!good) {
        tests_failed++;
        (void)printf("# %s\n", diagnostic);
    }
    (void)fflush(stdout);
}

/* Checks that a campaign has reached the cases without which SESSION, LEAK and ADDRESS would prove little. */
static void check_overlaps(const struct campaign *campaign)
{
    const uint64_t *runs_with = campaign->runs_with;

    result(runs_with[COUNT_OVERLAP] > 0, "in some of them attempts overlap", "none did");
    result(runs_with[COUNT_ATTEMPTS_FULL] > 0, "in some an agent reaches its limit of attempts", "none did");
    result(runs_with[COUNT_LATE_WINNER] > 0, "in some a late attempt wins", "none did");
    result(runs_with[COUNT_RUNNER_UP] > 0, "in some an attempt succeeds during a handshake", "none did");
    result(runs_with[COUNT_LATE_LOOKUP] > 0, "in some a lookup answers late", "none did");
    result(runs_with[COUNT_REMOVED] > 0, "in some a lookup removes the address of an attempt", "none did");
    result(runs_with[COUNT_EARLY_SWITCH] > 0, "in some an agent leaves a silent session early", "none did");
}

static void test_seeds(uint64_t last)
{
    struct campaign campaign = {.first = 1, .last = last, .jobs = 1};
    char name[160];
    bool good = campaign_run(&campaign);

    (void)snprintf(name, sizeof name,
                   "seeds 1 to %llu: safety, order, isolation, recovery, virtual synchrony",
                   (unsigned long long)last);
    result(good, name, campaign.failure);
    check_overlaps(&campaign);
}

static void test_several(uint64_t last)
{
    struct campaign campaign = {.first = 1, .last = last, .jobs = 1, .several = true};
    char name[160];
    bool good = campaign_run(&campaign);

    (void)snprintf(name, sizeof name, "seeds 1 to %llu with several arbiters: the same, proof, records",
                   (unsigned long long)last);
    result(good, name, campaign.failure);
}

/*
 * Runs a campaign with --halves. It also fails if no run reaches an extended lease or an election, because it
 * would then prove nothing about them.
 */
static void test_halves(uint64_t last, bool several)
{
    struct campaign campaign = {.first = 1, .last = last, .jobs = 1, .halves = true, .several = several};
    char name[160];
    bool good = campaign_run(&campaign);

    (void)snprintf(name, sizeof name, "seeds 1 to %llu of even clusters that lose their arbiter%s",
                   (unsigned long long)last, several ? "s" : "");
    result(good, name, campaign.failure);
    result(campaign.runs_with[COUNT_KEPT_EXTENDED] > 0 && campaign.runs_with[COUNT_KEPT_ELECTED] > 0,
           "in some of them an extended lease keeps quorum, in some an election", "they were not reached");
}

static void test_stale(uint64_t last)
{
    struct campaign campaign = {
        .first = 1, .last = last, .jobs = 1, .cores = CORES_MODELLED, .halves = true, .stale_waits = true};

    result(campaign_run(&campaign), "clusters of two to six nodes with stale_node: wait", campaign.failure);
    result(campaign.runs_with[COUNT_STALE] > 0, "in some of them a stale node is refused", "none was");
}

static void test_ride(void)
{
    for (size_t i = 0; i < ride_count(); i++) {
        struct ride_result ride;
        char name[160];

        ride_run_one(i, &ride);
        (void)snprintf(name, sizeof name, "of several arbiters one fails, %s: %u ms without quorum at most",
                       ride.name, ride.longest_ms);
        result(ride.good, name, ride.failure);
    }
}

static struct sim_cluster *add_pair(struct world *world, uint32_t timeout_ms)
{
    static const struct device_ops *const ops[] = {&device_upstream, &device_upstream};
    struct cluster_settings settings;

    scenario_settings(&settings, WIRE_ALGORITHM_FFSPLIT, timeout_ms);
    return world_add_cluster(world, &settings, 2, ops, &core_model);
}

/*
 * Returns whether a cluster that never recovers violates LIVENESS as soon as its time is up.
 *
 * Cluster 0 never recovers, because only one of its two nodes runs and the arbiter is never started. Cluster
 * 1 is switched off. `silent_loser_in` is the index of the cluster in which a losing node has fallen silent,
 * or -1 for none.
 */
static bool fails_on_time(uint32_t neighbour_timeout_ms, int silent_loser_in)
{
    static struct world world;
    struct sim_cluster *stuck;
    uint64_t deadline_ms;
    bool failed;

    world_init(&world);
    world_reset(&world, 1, false);
    stuck = add_pair(&world, 10000);
    (void)add_pair(&world, neighbour_timeout_ms);
    deadline_ms = world.now_ms + scenario_recovery_bound_ms(stuck) + 1000;
    if (silent_loser_in >= 0) {
        struct ledger *loser = &world.clusters[silent_loser_in].nodes[1].ledger;

        loser->gone = true;
        loser->stuck_until_ms = deadline_ms;
    }
    node_start(&stuck->nodes[0]);
    scenario_settle(&world);
    while (world.now_ms < deadline_ms && world_step(&world)) {
    }
    failed = world.failed && strstr(world.failure, "LIVENESS") != NULL;
    world_fini(&world);
    return failed;
}

/* Tests the checker itself. If one cluster gets more time to recover, the other clusters must not. */
static void test_liveness_deadline(void)
{
    result(fails_on_time(10000, -1), "a cluster that does not recover violates LIVENESS", "it was excused");
    result(!fails_on_time(10000, 0), "its own silent loser gives it more time", "it was not excused");
    result(fails_on_time(10000, 1), "another cluster's silent loser does not", "it was excused");
    result(fails_on_time(60000, -1), "nor do another cluster's longer timeouts", "it was excused");
}

/* Tests the checker itself. It may excuse only one short handover, and only after an extended lease. */
static void test_handover_is_bounded(void)
{
    static struct world world;
    struct sim_cluster *cluster;

    world_init(&world);
    world_reset(&world, 1, false);
    cluster = add_pair(&world, 10000);
    result(!check_excuse_handover(cluster), "without a lease, no handover is excused", "it was excused");
    cluster->recovered_by_lease = true;
    result(check_excuse_handover(cluster), "with a lease, the first handover is", "it was not excused");
    world.now_ms += 1000;
    result(!check_excuse_handover(cluster), "but only for a second", "it was excused");
    world.now_ms += 60000;
    result(!check_excuse_handover(cluster), "and no later handover is", "it was excused");
    result(world.counts[COUNT_HANDOVER] == 1, "the excuse is counted once", "the count is wrong");
    world_fini(&world);
}

static void test_determinism(uint64_t first, uint64_t last)
{
    static struct world world;
    uint64_t different = 0;
    char name[80];

    world_init(&world);
    for (uint64_t seed = first; seed <= last; seed++) {
        uint64_t hash;

        campaign_guard(&world, seed);
        scenario_run(&world, seed, false);
        hash = world.hash;
        scenario_run(&world, seed, true); /* tracing must not change the hash */
        different += world.hash != hash;
    }
    world_fini(&world);
    (void)snprintf(name, sizeof name, "seeds %llu to %llu give the same trace hash twice",
                   (unsigned long long)first, (unsigned long long)last);
    result(different == 0, name, "hashes differ");
}

static void test_canon(unsigned stride)
{
    for (size_t i = 0; i < canon_count(); i++) {
        struct canon_result canon;
        char name[160];

        canon_run_one(i, stride, &canon);
        (void)snprintf(name, sizeof name, "%s: killed at %llu points x every order (%llu runs)", canon.name,
                       (unsigned long long)canon.points, (unsigned long long)canon.runs);
        result(canon.good, name, canon.failure);
    }
}

static void run_mutation(const char *mutation, struct campaign *campaign)
{
    struct campaign control = *campaign;
    char name[160];

    campaign->jobs = 1;
    campaign->quiet = true;
    (void)campaign_mutate(mutation);
    (void)campaign_run(campaign);
    mutation_active = MUTATION_none;
    (void)snprintf(name, sizeof name, "without %s %s (seed %llu)", mutation,
                   campaign->only_safety ? "there is split brain" : "a rule is seen broken",
                   (unsigned long long)campaign->first_failure);
    if (campaign->failures == 0) {
        result(false, name, "nothing was found");
        return;
    }
    control.first = control.last = campaign->first_failure;
    control.jobs = 1;
    control.quiet = true;
    result(campaign_run(&control), name, "that seed also fails without the mutation");
    (void)printf("# %s\n", campaign->failure);
}

static void test_mutation_from(const char *mutation, enum sim_cores cores, uint64_t first, uint64_t last,
                               bool only_safety)
{
    struct campaign campaign = {.first = first, .last = last, .cores = cores, .only_safety = only_safety};

    run_mutation(mutation, &campaign);
}

static void test_several_mutation_from(const char *mutation, uint64_t first, uint64_t last)
{
    struct campaign campaign = {.first = first, .last = last, .cores = CORES_MODELLED, .several = true};

    run_mutation(mutation, &campaign);
}

static void test_several_mutation(const char *mutation, uint64_t within)
{
    test_several_mutation_from(mutation, 1, within);
}

static void test_halves_mutation(const char *mutation, uint64_t first)
{
    struct campaign campaign = {
        .first = first, .last = first + 20000, .cores = CORES_MODELLED, .halves = true};

    run_mutation(mutation, &campaign);
}

static void test_stale_mutation(const char *mutation, uint64_t first)
{
    struct campaign campaign = {
        .first = first, .last = 20000, .cores = CORES_MODELLED, .halves = true, .stale_waits = true};

    run_mutation(mutation, &campaign);
}

static void test_mutation(const char *mutation, uint64_t within, bool only_safety)
{
    test_mutation_from(mutation, CORES_MODELLED, 1, within, only_safety);
}

/* Tests a mutation of the agent's connection logic, which must break this very rule in some seed. */
/* Checks that the mutation breaks this rule in particular. */
static void test_rule_mutation(const char *mutation, const char *rule)
{
    struct campaign campaign = {.first = 1, .last = 400, .cores = CORES_MODELLED};
    char name[80];

    run_mutation(mutation, &campaign);
    /* A leaked attempt can break ADDRESS first, if a lookup removes its address. */
    while (campaign.failures > 0 && campaign.first_failure < campaign.last &&
           strstr(campaign.failure, rule) == NULL) {
        campaign = (struct campaign){
            .first = campaign.first_failure + 1, .last = campaign.last, .cores = CORES_MODELLED};
        run_mutation(mutation, &campaign);
    }
    (void)snprintf(name, sizeof name, "that rule is %s", rule);
    result(strstr(campaign.failure, rule) != NULL, name, campaign.failure);
}

/* Runs a scripted scenario with a few seeds. Returns true at the first that fails, and copies its failure. */
static bool script_fails(scripted_fn *script, char failure[SIM_FAILURE_SIZE])
{
    static struct world world;
    bool failed = false;

    world_init(&world);
    for (uint64_t seed = 1; seed <= 10 && !failed; seed++) {
        script(&world, seed);
        failed = world.failed;
    }
    (void)snprintf(failure, SIM_FAILURE_SIZE, "%s", failed ? world.failure : "nothing was found");
    world_fini(&world);
    return failed;
}

/* Tests that a scripted scenario passes, but breaks this rule under the mutation. */
static void test_scripted_mutation(const char *mutation, scripted_fn *script, const char *rule)
{
    char failure[SIM_FAILURE_SIZE];
    char name[160];

    (void)snprintf(name, sizeof name, "the scenario for %s breaks no rule", mutation);
    result(!script_fails(script, failure), name, failure);
    (void)campaign_mutate(mutation);
    (void)snprintf(name, sizeof name, "with the mutation it breaks %s", rule);
    result(script_fails(script, failure) && strstr(failure, rule) != NULL, name, failure);
    mutation_active = MUTATION_none;
}

static void test_core_mutation(const char *mutation, uint64_t within)
{
    test_mutation_from(mutation, CORES_REAL, 1, within, false);
}

/*
 * Tests the same mutations as model/model.pml. If few seeds expose a mutation, the search starts at a seed
 * that has exposed it before.
 */
static void test_halves_mutations(void)
{
    test_halves_mutation("not_recorded", 1);
    test_halves_mutation("short_grace", 1);
    test_halves_mutation("stale_record", 48196);
    test_halves_mutation("agreed_with_one", 10615);
    test_halves_mutation("without_agreement", 1);
    test_halves_mutation("reduced_unconfirmed", 1);
    test_halves_mutation("any_confirmation", 623);
    test_halves_mutation("not_renewed", 5249);
    test_halves_mutation("not_relayed", 39696);
    test_halves_mutation("overlap_waits", 1);
    test_halves_mutation("instant_withdrawal", 626);
    test_halves_mutation("partner_forgotten", 1);
    test_halves_mutation("later_ring_ignored", 390);
    test_halves_mutation("lease_survives_ring", 1);
    test_halves_mutation("lease_on_disk", 23251);
    test_halves_mutation("promise_ignored", 1);
    test_halves_mutation("promise_in_memory", 1);
    test_halves_mutation("elected_early", 1);
    test_halves_mutation("keeps_own_election", 1577);
    test_halves_mutation("any_promise", 77);
    test_halves_mutation("arbiter_ends_promise", 1);
    test_stale_mutation("no_growth", 1);
    test_stale_mutation("shrinks_at_once", 1);
    test_stale_mutation("never_shrinks", 317);
    test_stale_mutation("lease_before_record", 1);
    test_stale_mutation("old_ring_counts", 993);
    test_stale_mutation("no_handback", 1);
    test_stale_mutation("wait_needs_lease", 1);
    test_stale_mutation("late_handback", 1);
    test_stale_mutation("primary_hands_back", 1);
}

static void test_mutations(bool is_short)
{
    test_scripted_mutation("lease_start", scripted_late_answer, "SAFETY");
    test_scripted_mutation("never_pruned", scripted_restart_after_crash, "RESUME");
    test_scripted_mutation("vote_inherited", scripted_majority_out_of_reach, "WINNER");
    test_scripted_mutation("one_hands_back", scripted_partial_shutdown, "STALE");
    test_mutation("losers_first", 200, false);
    test_mutation("lease_wait", 200, false);
    test_mutation("stable_view", 200, false);
    test_mutation("quarantine", 1000, false);
    test_mutation("accounted", 1000, false);
    test_mutation("persist_first", 1000, false);
    test_mutation("pruned_at_departure", 200, false);
    test_mutation("pruned_before_withdrawal", 1000, false);
    test_mutation("pruned_before_extended_end", 1000, false);
    test_mutation("echo_pacing", 200, false);
    test_mutation("lease_end", 1000, false);
    test_mutation("stale_ring", 200, false);
    test_mutation("hung_core", 400, false);
    test_mutation("hung_vote", 400, false);
    test_rule_mutation("size_beats_incumbent", "STEADY");
    test_rule_mutation("active_not_kept", "STEADY");
    test_rule_mutation("score_ignored", "PARTS");
    test_rule_mutation("second_winner", "SESSION");
    test_rule_mutation("kept_session", "SESSION");
    test_rule_mutation("unclosed_attempt", "LEAK");
    test_rule_mutation("unclosed_lookup", "LEAK");
    test_rule_mutation("losers_stay", "LEAK");
    test_rule_mutation("removed_address", "ADDRESS");
    test_several_mutation("proof", 200);
    test_several_mutation("compare", 200);
    test_several_mutation("bare_forget", 200);
    test_several_mutation("living_owner", 200);
    test_several_mutation("expiring_grants", 200);
    test_several_mutation("given_back", 1000);
    test_several_mutation("persist_first", 200);
    test_core_mutation("order_gap", 100);
    test_core_mutation("sync_barrier", 100);
    test_core_mutation("stale_poll", 200);
    if (!is_short) {
        test_halves_mutations();
        test_several_mutation("unanswered", 1000);
        test_several_mutation("former_stream", 1000);
        test_core_mutation("parting", 400);
        test_core_mutation("recovered", 400);
        test_core_mutation("device_gone", 1000);
        test_core_mutation("consensus_wait", 2000);
        /*
         * Only one seed in thousands exposes these mutations, so each search starts at a seed that has done
         * so before.
         */
        test_several_mutation_from("overtaking", 429652, 460000);
        test_mutation_from("told_ring", CORES_MODELLED, 21536, 50000, false);
        test_mutation("lease_end", 1000, true);
        test_mutation("losers_first", 1000, true);
        test_mutation("lease_wait", 1000, true);
    }
}

int tap_run(void)
{
    bool slow = getenv("Q_SANITIZED") != NULL;
    bool is_short = getenv("Q_SHORT") != NULL;

    test_seeds(slow ? 100 : is_short ? 500 : 1600);
    test_several(slow ? 30 : is_short ? 100 : 400);
    test_halves(slow || is_short ? 120 : 600, false);
    test_halves(slow || is_short ? 100 : 200, true);
    test_stale(slow || is_short ? 200 : 2000);
    test_ride();
    test_liveness_deadline();
    test_handover_is_bounded();
    test_determinism(1, slow ? 10 : 60);
    test_canon(slow || is_short ? 83 : 7);
    if (!slow) { /* mutations test the checkers, for which one build is enough */
        test_mutations(is_short);
    }
    (void)printf("1..%u\n", tests_run);
    return tests_failed == 0 ? 0 : 1;
}
