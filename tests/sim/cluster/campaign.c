/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/campaign.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/base/array.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/mutations/mutations.h"

/* So many runs may need an exception to STEADY even in the shortest campaign. */
#define EXCEPTIONS_BY_CHANCE 4
#define TAIL_LINES 120
#define START_MS 1000000

int mutation_active = MUTATION_none;
uint64_t mutation_lease_until_ms;

static const struct {
    const char *name;
    int mutation;
} mutations[] = {
    {"losers_first", MUTATION_losers_first},
    {"lease_wait", MUTATION_lease_wait},
    {"stable_view", MUTATION_stable_view},
    {"size_beats_incumbent", MUTATION_size_beats_incumbent},
    {"vote_inherited", MUTATION_vote_inherited},
    {"active_not_kept", MUTATION_active_not_kept},
    {"score_ignored", MUTATION_score_ignored},
    {"quarantine", MUTATION_quarantine},
    {"accounted", MUTATION_accounted},
    {"persist_first", MUTATION_persist_first},
    {"echo_pacing", MUTATION_echo_pacing},
    {"lease_start", MUTATION_lease_start},
    {"lease_end", MUTATION_lease_end},
    {"stale_ring", MUTATION_stale_ring},
    {"told_ring", MUTATION_told_ring},
    {"consensus_wait", MUTATION_consensus_wait},
    {"parting", MUTATION_parting},
    {"order_gap", MUTATION_order_gap},
    {"recovered", MUTATION_recovered},
    {"sync_barrier", MUTATION_sync_barrier},
    {"stale_poll", MUTATION_stale_poll},
    {"device_gone", MUTATION_device_gone},
    {"ring_room", MUTATION_ring_room},
    {"ring_claims", MUTATION_ring_claims},
    {"hung_core", MUTATION_hung_core},
    {"hung_vote", MUTATION_hung_vote},
    {"second_winner", MUTATION_second_winner},
    {"kept_session", MUTATION_kept_session},
    {"unclosed_attempt", MUTATION_unclosed_attempt},
    {"unclosed_lookup", MUTATION_unclosed_lookup},
    {"losers_stay", MUTATION_losers_stay},
    {"removed_address", MUTATION_removed_address},
    {"proof", MUTATION_proof},
    {"overtaking", MUTATION_overtaking},
    {"compare", MUTATION_compare},
    {"unanswered", MUTATION_unanswered},
    {"bare_forget", MUTATION_bare_forget},
    {"living_owner", MUTATION_living_owner},
    {"expiring_grants", MUTATION_expiring_grants},
    {"given_back", MUTATION_given_back},
    {"former_stream", MUTATION_former_stream},
    {"not_recorded", MUTATION_not_recorded},
    {"short_grace", MUTATION_short_grace},
    {"stale_record", MUTATION_stale_record},
    {"agreed_with_one", MUTATION_agreed_with_one},
    {"without_agreement", MUTATION_without_agreement},
    {"reduced_unconfirmed", MUTATION_reduced_unconfirmed},
    {"any_confirmation", MUTATION_any_confirmation},
    {"not_renewed", MUTATION_not_renewed},
    {"not_relayed", MUTATION_not_relayed},
    {"overlap_waits", MUTATION_overlap_waits},
    {"later_ring_ignored", MUTATION_later_ring_ignored},
    {"partner_forgotten", MUTATION_partner_forgotten},
    {"instant_withdrawal", MUTATION_instant_withdrawal},
    {"lease_survives_ring", MUTATION_lease_survives_ring},
    {"lease_on_disk", MUTATION_lease_on_disk},
    {"promise_ignored", MUTATION_promise_ignored},
    {"promise_in_memory", MUTATION_promise_in_memory},
    {"elected_early", MUTATION_elected_early},
    {"keeps_own_election", MUTATION_keeps_own_election},
    {"any_promise", MUTATION_any_promise},
    {"arbiter_ends_promise", MUTATION_arbiter_ends_promise},
    {"no_growth", MUTATION_no_growth},
    {"shrinks_at_once", MUTATION_shrinks_at_once},
    {"never_shrinks", MUTATION_never_shrinks},
    {"lease_before_record", MUTATION_lease_before_record},
    {"old_ring_counts", MUTATION_old_ring_counts},
    {"no_handback", MUTATION_no_handback},
    {"wait_needs_lease", MUTATION_wait_needs_lease},
    {"late_handback", MUTATION_late_handback},
    {"primary_hands_back", MUTATION_primary_hands_back},
    {"one_hands_back", MUTATION_one_hands_back},
    {"never_pruned", MUTATION_never_pruned},
    {"pruned_at_departure", MUTATION_pruned_at_departure},
    {"pruned_before_withdrawal", MUTATION_pruned_before_withdrawal},
    {"pruned_before_extended_end", MUTATION_pruned_before_extended_end},
};

bool campaign_mutate(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(mutations); i++) {
        if (strcmp(mutations[i].name, name) == 0) {
            mutation_active = mutations[i].mutation;
            return true;
        }
    }
    return false;
}

const char *campaign_mutation(void)
{
    for (size_t i = 0; i < ARRAY_COUNT(mutations); i++) {
        if (mutations[i].mutation == mutation_active) {
            return mutations[i].name;
        }
    }
    return NULL;
}

static const char *const cores_names[] = {
    [CORES_BY_SEED] = "seed", [CORES_MODELLED] = "model", [CORES_REAL] = "real"};

bool campaign_cores(const char *name, enum sim_cores *cores)
{
    for (int i = 0; i <= CORES_REAL; i++) {
        if (strcmp(cores_names[i], name) == 0) {
            *cores = (enum sim_cores)i;
            return true;
        }
    }
    return false;
}

/* ---- when an assertion of the logic fails -------------------------------------------------------------- */

static volatile uint64_t guarded_seed;
static volatile enum sim_cores guarded_cores;
static volatile bool guarded_several;
static const char *volatile guarded_kind;

static const char *kind_option(const struct world *world)
{
    if (world->stale_waits) {
        return " --stale";
    }
    return world->halves ? " --halves" : "";
}

static void on_abort(int number)
{
    char text[160];
    const char *mutation = campaign_mutation();
    int size = snprintf(
        text, sizeof text, "\nqsim: died in seed %llu; replay: qsim --seeds %llu..%llu --cores %s%s%s%s%s\n",
        (unsigned long long)guarded_seed, (unsigned long long)guarded_seed, (unsigned long long)guarded_seed,
        cores_names[guarded_cores], guarded_several ? " --several" : "", guarded_kind,
        mutation != NULL ? " --mutate " : "", mutation != NULL ? mutation : "");

    if (size > 0 && write(STDERR_FILENO, text, (size_t)size) < 0) {
        _exit(1);
    }
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

void campaign_guard(const struct world *world, uint64_t seed)
{
    guarded_several = world->several;
    guarded_kind = kind_option(world);
    guarded_seed = seed;
    guarded_cores = world->cores;
    (void)signal(SIGABRT, on_abort);
    (void)signal(SIGSEGV, on_abort);
}

/* ---- timelines ----------------------------------------------------------------------------------------- */

/* Returns whether a line is about another cluster: "c2 n3 ..." or "[c2 n3] ..." after the time. */
static bool is_about_other(const char *line, int cluster)
{
    char own[16];
    const char *text = line + 12;

    (void)snprintf(own, sizeof own, "c%d ", cluster);
    text += *text == '[';
    return text[0] == 'c' && text[1] >= '0' && text[1] <= '9' && text[2] == ' ' && strncmp(text, own, 3) != 0;
}

void campaign_print_timeline(const struct world *world, size_t lines, int cluster)
{
    size_t oldest = world->line_count > world->line_capacity ? world->line_count - world->line_capacity : 0;
    size_t first = world->line_count;

    while (first > oldest && lines > 0) {
        first--;
        lines -= cluster < 0 || !is_about_other(world->lines[first % world->line_capacity], cluster);
    }
    for (size_t i = first; i < world->line_count; i++) {
        const char *line = world->lines[i % world->line_capacity];

        if (cluster < 0 || !is_about_other(line, cluster)) {
            (void)printf("%s\n", line);
        }
    }
}

/* Returns the cluster that a failure names, -1 if none. */
static int cluster_named(const char *failure)
{
    const char *at = strstr(failure, " c");

    while (at != NULL && !(at[2] >= '0' && at[2] <= '9' && (at[3] == ':' || at[3] == ' '))) {
        at = strstr(at + 1, " c");
    }
    return at != NULL ? at[2] - '0' : -1;
}

static void show_failure(struct world *world, uint64_t seed)
{
    const char *mutation = campaign_mutation();
    char failure[SIM_FAILURE_SIZE];

    memcpy(failure, world->failure, sizeof failure);
    scenario_run(world, seed, true);
    campaign_print_timeline(world, TAIL_LINES, cluster_named(failure));
    (void)printf("seed %llu: %s\n", (unsigned long long)seed, failure);
    if (strcmp(world->failure, failure) != 0) {
        (void)printf("DETERMINISM: the replay says: %s\n", world->failed ? world->failure : "nothing wrong");
    }
    (void)printf("replay: qsim --seeds %llu..%llu --cores %s%s%s --verbose%s%s\n", (unsigned long long)seed,
                 (unsigned long long)seed, cores_names[world->cores], world->several ? " --several" : "",
                 kind_option(world), mutation != NULL ? " --mutate " : "", mutation != NULL ? mutation : "");
    (void)fflush(stdout);
}

/* ---- running ------------------------------------------------------------------------------------------- */

static void add_overlaps(struct overlaps *sum, struct overlaps part)
{
    sum->runs += part.runs;
    if (part.longest_ms > sum->longest_ms) {
        sum->longest_ms = part.longest_ms;
        sum->seed = part.seed;
    }
}

static void add_up(struct campaign *sum, const struct world *world)
{
    sum->runs++;
    sum->events += world->events;
    sum->votes += world->votes;
    sum->excused += world->excused > 0;
    sum->core_defects += world->core_defects > 0;
    for (unsigned i = 0; i < PROGRAMS_KINDS; i++) {
        uint64_t ms = world->overlap_ms[i];

        add_overlaps(&sum->overlaps[i], (struct overlaps){ms > 0, ms, world->seed});
    }
    sum->faults += world->faults;
    sum->virtual_ms += world->now_ms - START_MS;
    sum->real_runs += world->rings > 0;
    sum->rings += world->rings;
    sum->deliveries += world->deliveries;
    for (unsigned i = 0; i < COUNT_KINDS; i++) {
        sum->runs_with[i] += world->counts[i] > 0;
    }
    if (world->reform_permille > sum->slowest_reform_permille) {
        sum->slowest_reform_permille = world->reform_permille;
    }
    if (world->recovery_ms > 0) {
        uint64_t bound_ms = 1;
        uint64_t permille;

        for (unsigned i = 0; i < world->cluster_count; i++) {
            uint64_t cluster_bound_ms = scenario_recovery_bound_ms(&world->clusters[i]);

            bound_ms = cluster_bound_ms > bound_ms ? cluster_bound_ms : bound_ms;
        }
        permille = world->recovery_ms * 1000 / bound_ms;
        if (permille > sum->slowest_recovery_permille) {
            sum->slowest_recovery_permille = permille;
        }
    }
}

static void run_share(struct campaign *campaign, unsigned share)
{
    static struct world world;
    time_t start = time(NULL);
    time_t said = start;

    world_init(&world);
    world.only_safety = campaign->only_safety;
    world.cores = campaign->cores;
    world.several = campaign->several;
    world.halves = campaign->halves;
    world.stale_waits = campaign->stale_waits;
    for (uint64_t seed = campaign->first + share; seed <= campaign->last; seed += campaign->jobs) {
        campaign_guard(&world, seed);
        scenario_run(&world, seed, campaign->verbose);
        add_up(campaign, &world);
        if (campaign->verbose) {
            campaign_print_timeline(&world, SIZE_MAX, -1);
            (void)printf("seed %llu: %s, trace hash %016llx\n", (unsigned long long)seed,
                         world.failed ? world.failure : "good", (unsigned long long)world.hash);
        }
        if (world.failed) {
            if (campaign->failures++ == 0) {
                campaign->first_failure = seed;
                (void)snprintf(campaign->failure, sizeof campaign->failure, "%s", world.failure);
            }
            if (!campaign->quiet) {
                show_failure(&world, seed);
            }
            if (!campaign->keep_going) {
                break;
            }
        }
        if (campaign->progress && share == 0 && time(NULL) - said >= 5) {
            said = time(NULL);
            (void)fprintf(stderr, "qsim: seed %llu, %llu runs/s per process, %llu failures in this one\n",
                          (unsigned long long)seed,
                          (unsigned long long)(campaign->runs / (uint64_t)(said - start)),
                          (unsigned long long)campaign->failures);
        }
    }
    world_fini(&world);
}

static void merge(struct campaign *sum, const struct campaign *part)
{
    sum->runs += part->runs;
    sum->events += part->events;
    sum->votes += part->votes;
    sum->excused += part->excused;
    sum->core_defects += part->core_defects;
    for (unsigned i = 0; i < PROGRAMS_KINDS; i++) {
        add_overlaps(&sum->overlaps[i], part->overlaps[i]);
    }
    sum->faults += part->faults;
    sum->virtual_ms += part->virtual_ms;
    sum->real_runs += part->real_runs;
    sum->rings += part->rings;
    sum->deliveries += part->deliveries;
    for (unsigned i = 0; i < COUNT_KINDS; i++) {
        sum->runs_with[i] += part->runs_with[i];
    }
    if (part->slowest_reform_permille > sum->slowest_reform_permille) {
        sum->slowest_reform_permille = part->slowest_reform_permille;
    }
    if (part->slowest_recovery_permille > sum->slowest_recovery_permille) {
        sum->slowest_recovery_permille = part->slowest_recovery_permille;
    }
    if (part->failures > 0 && (sum->failures == 0 || part->first_failure < sum->first_failure)) {
        sum->first_failure = part->first_failure;
        memcpy(sum->failure, part->failure, sizeof sum->failure);
    }
    sum->failures += part->failures;
}

static void run_in_processes(struct campaign *campaign)
{
    int pipes[64][2];
    unsigned jobs = campaign->jobs < 64 ? campaign->jobs : 64;
    struct campaign sum = *campaign;

    campaign->jobs = jobs;
    (void)fflush(stdout);
    for (unsigned i = 0; i < jobs; i++) {
        if (pipe(pipes[i]) != 0) {
            perror("qsim: pipe");
            exit(1);
        }
        if (fork() == 0) {
            (void)close(pipes[i][0]);
            run_share(campaign, i);
            (void)fflush(stdout);
            if (write(pipes[i][1], campaign, sizeof *campaign) != (ssize_t)sizeof *campaign) {
                _exit(1);
            }
            _exit(0);
        }
        (void)close(pipes[i][1]);
    }
    for (unsigned i = 0; i < jobs; i++) {
        struct campaign part = {.failures = 0};

        if (read(pipes[i][0], &part, sizeof part) != (ssize_t)sizeof part) {
            part.failures = 1;
            part.first_failure = campaign->first;
            (void)snprintf(part.failure, sizeof part.failure, "a process died, see above");
        }
        (void)close(pipes[i][0]);
        merge(&sum, &part);
    }
    while (wait(NULL) > 0) {
    }
    *campaign = sum;
}

static void print_overlaps(const struct campaign *campaign)
{
    static const char *const names[] = {
        [PROGRAMS_OURS] = "our core and device",
        [PROGRAMS_UPSTREAM_CORE] = "upstream's core and our device",
        [PROGRAMS_UPSTREAM_DEVICE] = "upstream's device on some node",
    };

    (void)printf("runs in which a dropped node showed quorum beside a rival, serving or not:\n");
    for (unsigned i = 0; i < PROGRAMS_KINDS; i++) {
        const struct overlaps *overlaps = &campaign->overlaps[i];

        (void)printf("  with %s: %llu", names[i], (unsigned long long)overlaps->runs);
        if (overlaps->runs > 0) {
            (void)printf(", for %llu ms at most (seed %llu)", (unsigned long long)overlaps->longest_ms,
                         (unsigned long long)overlaps->seed);
        }
        (void)printf("\n");
    }
}

static const char *const count_names[COUNT_KINDS] = {
    [COUNT_EXTENDED] = "an extended lease",
    [COUNT_KEPT_EXTENDED] = "quorum kept by it",
    [COUNT_KEPT_HALF] = "by several nodes",
    [COUNT_RELAYED] = "its end relayed",
    [COUNT_REPLACED] = "a node replaced",
    [COUNT_DISK_RESET] = "a disk reset at boot",
    [COUNT_REFUSED] = "a node refused because of it",
    [COUNT_ELECTED] = "an election",
    [COUNT_KEPT_ELECTED] = "quorum kept by it",
    [COUNT_STALE] = "a stale node refused",
    [COUNT_HANDED_BACK] = "the current nodes handed back",
    [COUNT_CONFIRMED_OFF] = "a node confirmed to be off",
    [COUNT_RESUMED] = "the only holders back after a restart",
    [COUNT_HANDOVER] = "a late handover excused",
    [COUNT_OLDER_RING] = "a path repaired for an older ring",
    [COUNT_MOVED_LISTS] = "a working side that lost the vote while node lists differed",
    [COUNT_MOVED_DISPUTED] = "in a disputed view",
    [COUNT_MOVED_BARRED] = "because it was refused, excluded or had promised",
    [COUNT_MOVED_LAPSED] = "after its lease or its arbiter had ended",
    [COUNT_MOVED_CASTING] = "to a rival that was still casting",
    [COUNT_MOVED_BACK] = "away from an heir",
    [COUNT_MOVED_SCORE] = "to a half with a higher score",
    [COUNT_MOVED_KEEP_OFF] = "without keep-active-partition",
    [COUNT_OVERLAP] = "overlapping attempts",
    [COUNT_ATTEMPTS_FULL] = "as many as allowed",
    [COUNT_LATE_WINNER] = "a late winner",
    [COUNT_RUNNER_UP] = "a runner-up",
    [COUNT_LATE_LOOKUP] = "a late lookup",
    [COUNT_REMOVED] = "an attempt's address removed",
    [COUNT_EARLY_SWITCH] = "an early switch",
};

static void print_counts(const struct campaign *campaign)
{
    for (unsigned i = 0; i < COUNT_KINDS; i++) {
        (void)printf("%s %s: %llu", i == 0 ? "runs with" : ";", count_names[i],
                     (unsigned long long)campaign->runs_with[i]);
    }
    (void)printf("\n");
}

/*
 * Fails the campaign if an exception to STEADY was needed in too many runs: it would then hide a needless
 * move of the vote. Each limit is about three times the largest share in any mode.
 */
static void limit_exceptions(struct campaign *campaign)
{
    static const uint64_t permille_max[COUNT_KINDS] = {
        [COUNT_MOVED_LISTS] = 3,   [COUNT_MOVED_DISPUTED] = 30, [COUNT_MOVED_BARRED] = 90,
        [COUNT_MOVED_LAPSED] = 15, [COUNT_MOVED_CASTING] = 6,   [COUNT_MOVED_BACK] = 6,
        [COUNT_MOVED_SCORE] = 70,  [COUNT_MOVED_KEEP_OFF] = 50};

    for (unsigned i = 0; i < COUNT_KINDS && campaign->failures == 0 && campaign_mutation() == NULL; i++) {
        uint64_t limit = EXCEPTIONS_BY_CHANCE + campaign->runs * permille_max[i] / 1000;

        if (permille_max[i] == 0 || campaign->runs_with[i] <= limit) {
            continue;
        }
        campaign->failures++;
        (void)snprintf(campaign->failure, sizeof campaign->failure,
                       "STEADY: %llu runs needed the exception \"%s\", and only %llu may",
                       (unsigned long long)campaign->runs_with[i], count_names[i], (unsigned long long)limit);
        (void)printf("%s\n", campaign->failure);
    }
}

bool campaign_run(struct campaign *campaign)
{
    if (campaign->jobs > 1) {
        run_in_processes(campaign);
    } else {
        run_share(campaign, 0);
    }
    limit_exceptions(campaign);
    if (!campaign->quiet) {
        (void)printf(
            "%llu runs, %llu events, %llu faults, %llu hours of virtual time, %llu ACKs; slowest recovery "
            "%llu %% of its bound; runs with split brain caused by an upstream device beyond its bounds: "
            "%llu, by an upstream core: %llu; with real cores %llu runs, %llu rings, %llu messages "
            "told, slowest re-formation %llu %% of its bound; %llu failures\n",
            (unsigned long long)campaign->runs, (unsigned long long)campaign->events,
            (unsigned long long)campaign->faults, (unsigned long long)(campaign->virtual_ms / 3600000),
            (unsigned long long)campaign->votes,
            (unsigned long long)(campaign->slowest_recovery_permille / 10),
            (unsigned long long)campaign->excused, (unsigned long long)campaign->core_defects,
            (unsigned long long)campaign->real_runs, (unsigned long long)campaign->rings,
            (unsigned long long)campaign->deliveries,
            (unsigned long long)(campaign->slowest_reform_permille / 10),
            (unsigned long long)campaign->failures);
        print_overlaps(campaign);
        print_counts(campaign);
    }
    return campaign->failures == 0;
}
