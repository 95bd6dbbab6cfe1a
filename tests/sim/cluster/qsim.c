/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulator's main program. It runs seeds, and prints for each failure its reason and the command that
 * replays it.
 */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/sim/cluster/campaign.h"
#include "tests/sim/cluster/canon.h"
#include "tests/sim/cluster/ride.h"
#include "tests/sim/mutations/mutations.h"
#include "tests/sim/tap.h"

static void usage(FILE *out)
{
    (void)fprintf(
        out,
        "usage: qsim [--seeds N | --seeds A..B] [--jobs N] [--cores KIND] [--mutate RULE] [--only-safety] "
        "[--several] [--halves | --stale] [--keep-going] [--verbose]\n"
        "       qsim --canon [--mutate RULE]\n"
        "       qsim --ride\n"
        "       qsim --tap\n"
        "  --seeds    random runs: 1..N, or those from A to B\n"
        "  --jobs     processes that share them (default 1)\n"
        "  --cores    membership cores of the nodes: model, real, or seed, as each seed has it (default)\n"
        "  --mutate   break a rule first: losers_first, lease_wait, stable_view, quarantine,\n"
        "             persist_first, size_beats_incumbent, active_not_kept, score_ignored,\n"
        "             vote_inherited,\n"
        "             the names in tests/sim/mutations/device.patch,\n"
        "             consensus_wait, order_gap, recovered, sync_barrier, stale_poll, device_gone, parting;\n"
        "             with --several proof, overtaking, compare, unanswered, bare_forget, living_owner, "
        "expiring_grants,\n"
        "             given_back, former_stream;\n"
        "             with --halves the names in tests/sim/mutations/without_arbiter.patch,\n"
        "             and with --stale those in stale.patch\n"
        "  --only-safety  leave the ledger out: find only split brain\n"
        "  --several  in each run two or three arbiters share a store\n"
        "  --halves    each run has two, four or six nodes with our device, and long outages\n"
        "  --stale    the same with stale_node: wait, and also three or five nodes\n"
        "  --keep-going  do not stop at the first seed that fails\n"
        "  --canon    the canonical decisions, the arbiter killed at every point of each\n"
        "  --ride     what a fault of one of several arbiters costs the node that depends on its vote\n"
        "  --tap      what CI runs\n"
        "  --verbose  print the timeline of every run\n");
}

static bool parse_seeds(const char *text, uint64_t *first, uint64_t *last)
{
    char *end;

    *first = 1;
    *last = strtoull(text, &end, 10);
    if (end != text && strncmp(end, "..", 2) == 0) {
        *first = *last;
        text = end + 2;
        *last = strtoull(text, &end, 10);
    }
    return end != text && *end == '\0' && *first <= *last;
}

int main(int argc, char *argv[])
{
    static const struct option options[] = {
        {"seeds", required_argument, NULL, 's'},
        {"jobs", required_argument, NULL, 'j'},
        {"cores", required_argument, NULL, 'k'},
        {"mutate", required_argument, NULL, 'm'},
        {"canon", no_argument, NULL, 'c'},
        {"tap", no_argument, NULL, 't'},
        {"verbose", no_argument, NULL, 'v'},
        {"only-safety", no_argument, NULL, 'o'},
        {"several", no_argument, NULL, 'e'},
        {"ride", no_argument, NULL, 'r'},
        {"halves", no_argument, NULL, 'p'},
        {"stale", no_argument, NULL, 'W'},
        {"keep-going", no_argument, NULL, 'g'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    struct campaign campaign = {.first = 1, .last = 1000, .jobs = 1, .progress = true};
    bool canon = false;
    int option;

    while ((option = getopt_long(argc, argv, "s:j:k:m:ctvoepgrh", options, NULL)) != -1) {
        switch (option) {
        case 's':
            if (!parse_seeds(optarg, &campaign.first, &campaign.last)) {
                usage(stderr);
                return 2;
            }
            break;
        case 'j':
            campaign.jobs = (unsigned)atoi(optarg) > 0 ? (unsigned)atoi(optarg) : 1;
            break;
        case 'k':
            if (!campaign_cores(optarg, &campaign.cores)) {
                usage(stderr);
                return 2;
            }
            break;
        case 'm':
            if (!campaign_mutate(optarg)) {
                usage(stderr);
                return 2;
            }
            break;
        case 'c':
            canon = true;
            break;
        case 't':
            return tap_run();
        case 'v':
            campaign.verbose = true;
            break;
        case 'o':
            campaign.only_safety = true;
            break;
        case 'e':
            campaign.several = true;
            break;
        case 'W':
            campaign.halves = campaign.stale_waits = true;
            break;
        case 'p':
            campaign.halves = true;
            break;
        case 'g':
            campaign.keep_going = true;
            break;
        case 'r':
            return ride_run() ? 0 : 1;
        case 'h':
            usage(stdout);
            return 0;
        default:
            usage(stderr);
            return 2;
        }
    }
    if (canon) {
        return canon_run() ? 0 : 1;
    }
    return campaign_run(&campaign) ? 0 : 1;
}
