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
    bool verbose;     /* timelines of all runs */
    bool progress;    /* a line on stderr now and then */
    bool only_safety; /* see world.h */
    enum sim_cores cores;
    bool several; /* arbiters */
    bool stale_waits;
    bool halves;     /* see world.h */
    bool quiet;      /* failures are counted, not shown */
    bool keep_going; /* otherwise each process stops at its first failure */

    /* Results. */
    uint64_t runs;
    uint64_t failures;
    uint64_t first_failure; /* seed */
    uint64_t events;
    uint64_t votes;
    uint64_t excused;
    uint64_t core_defects;
    struct overlaps {
        uint64_t runs; /* in which a dropped node has shown quorum beside a rival, for whatever reason */
        uint64_t longest_ms;
        uint64_t seed; /* of the longest */
    } overlaps[PROGRAMS_KINDS];
    uint64_t faults;
    uint64_t virtual_ms;
    uint64_t slowest_recovery_permille; /* of the bound */
    uint64_t real_runs;                 /* with real cores */
    uint64_t rings;                     /* these formed, counted at each member */
    uint64_t deliveries;                /* messages their clients of process groups were told */
    uint64_t slowest_reform_permille;   /* of the bound */
    uint64_t runs_with[COUNT_KINDS];
    char failure[SIM_FAILURE_SIZE];
};

/* Runs the seeds and prints the summary. True: all passed. */
bool campaign_run(struct campaign *campaign);

/* Breaks the rule of that name in this process; false if there is none. */
bool campaign_mutate(const char *name);
const char *campaign_mutation(void); /* NULL: none */
/* "model", "real" or "seed"; false: neither. */
bool campaign_cores(const char *name, enum sim_cores *cores);

/* Prints the timeline's last lines to stdout; for one cluster and common events, or for all clusters (-1). */
void campaign_print_timeline(const struct world *world, size_t lines, int cluster);

/* When an assertion of the logic fails: say in which run. */
void campaign_guard(const struct world *world, uint64_t seed);

#endif
