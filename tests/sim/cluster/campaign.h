/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs many seeds in parallel processes, counts the results, and replays the first failure with its timeline.
 * Called by qsim.c and tap.c.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CAMPAIGN_H
#define QUORATE_TESTS_SIM_CLUSTER_CAMPAIGN_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/cluster/world.h"

struct campaign {
    uint64_t first;
    uint64_t last;
    unsigned jobs;
    bool verbose;  /* print the timeline of every run */
    bool progress; /* print the progress to stderr now and then */
    /* The next five options are copied to struct world, which explains them. */
    bool only_safety;
    enum sim_cores cores;
    bool several;
    bool stale_waits;
    bool halves;
    bool quiet;      /* failures are counted, not shown */
    bool keep_going; /* do not stop a process at its first failure */

    /* Results. */
    uint64_t runs;
    uint64_t failures;
    uint64_t first_failure; /* the seed of the first failed run */
    uint64_t events;
    uint64_t votes;
    uint64_t excused;
    uint64_t core_defects;
    struct overlaps {
        /* The number of runs in which a node still showed quorum after a quorate rival had dropped it. */
        uint64_t runs;
        uint64_t longest_ms;
        uint64_t seed; /* the seed with the longest overlap */
    } overlaps[PROGRAMS_KINDS];
    uint64_t faults;
    uint64_t virtual_ms;
    uint64_t slowest_recovery_permille; /* relative to the time allowed */
    uint64_t real_runs;                 /* runs with real cores */
    uint64_t rings;                     /* rings that real cores formed, counted at each member */
    uint64_t deliveries;                /* messages delivered to CPG clients */
    uint64_t slowest_reform_permille;   /* relative to the time allowed */
    uint64_t runs_with[COUNT_KINDS];
    char failure[SIM_FAILURE_SIZE];
};

/* Runs the seeds and prints the summary. Returns true if all runs passed. */
bool campaign_run(struct campaign *campaign);

/* Switches on the mutation with this name. Returns false if there is none. */
bool campaign_mutate(const char *name);
/* Returns the name of the active mutation, or NULL. */
const char *campaign_mutation(void);
/* Parses "model", "real" or "seed". Returns false for any other name. */
bool campaign_cores(const char *name, enum sim_cores *cores);

/*
 * Prints the timeline's last lines to stdout. Lines about other clusters are left out, unless `cluster` is
 * -1.
 */
void campaign_print_timeline(const struct world *world, size_t lines, int cluster);

/* Installs signal handlers that name the seed if this run aborts or crashes. */
void campaign_guard(const struct world *world, uint64_t seed);

#endif
