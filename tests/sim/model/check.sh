#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Searches the models with spin and reports in TAP. The rules must hold, both features must be reachable, and
# each broken rule must be found.
set -euo pipefail

here=$(dirname "$(readlink -f "$0")")
command -v spin >/dev/null || { echo "Bail out! spin is not installed: sudo make soak NAME=model"; exit 1; }
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
count=0 status=0

# Usage: search VIOLATIONS DESCRIPTION FLAG...
search() {
    local expected=$1 description=$2 found states
    shift 2
    spin "$@" -a "$here/$model" >&2
    cc -O1 -w -DSAFETY -DNOREDUCE -DMEMLIM=4000 -o pan pan.c
    ./pan -E -w24 -m10000000 >output 2>&1 || true
    found=$(sed -n 's/.*errors: //p' output)
    states=$(awk '/states, stored/ {print $1}' output)
    if ((expected == 0)) && grep -q 'Search not completed\|max search depth too small' output; then
        found=incomplete
    fi
    if [[ $found != "$expected" ]]; then
        status=1
        sed 's/^/# /' output
        printf 'not '
    fi
    echo "ok $((++count)) - $description ($states states)"
}

model=rings.pml
search 0 "the rules hold when each node has its own view of the ring"
search 1 "the end of a lease is relayed" -DSEE_RELAYED
for rule in LEASE_SURVIVES_RING ONLY_NEWEST_RING REPORT_ENDS_LEASE SAME_NUMBER ENDED_LEASE_RETURNS PROMISE_WAITS; do
    search 1 "$rule gives split brain" "-D$rule"
done

model=halves.pml
search 0 "the rules hold for four nodes"
search 1 "two nodes of four vote by extended leases" -DSEE_SURVIVAL
search 1 "a partition that overlaps a lease is served" -DSEE_OVERLAP_SERVED
for rule in ANY_RING NO_SUSPICION REPLACED_UNCONFIRMED CLAIM_CLEARS_ALL ONE_CONFIRMS_FOR_ALL ONE_OFF_FREES_ALL; do
    search 1 "$rule gives split brain" "-D$rule"
done

model=later_ring.pml
search 0 "a majority in a later ring may end a lease"
search 1 "that happens before the holder has noticed" -DSEE_SUPERSEDED
for rule in LISTED_IS_ENOUGH ANY_AGE; do
    search 1 "$rule gives split brain" "-D$rule"
done

model=stale.pml
for nodes in 2 4; do
    search 0 "of $nodes nodes, the stale ones wait and no others" "-DN=$nodes"
done
search 0 "so do those of 3 nodes under lms" -DN=3 -DLMS
search 1 "a stale node is refused" -DN=2 -DSEE_REFUSAL
for rule in NO_GROWTH SHRINKS_AT_ONCE FORCED_REFUSED LEASE_BEFORE_RECORD NO_DOUBT OLD_RING_COUNTS REINSTALLED_COUNTS \
    LAST_REINSTALLED_WAITS NO_HANDBACK LATE_HANDBACK PRIMARY_HANDS_BACK REINSTALLED_GETS_BACK; do
    search 1 "$rule loses data, or refuses a current node" -DN=2 "-D$rule"
done
search 1 "ONE_HANDS_BACK loses data" -DN=4 -DONE_HANDS_BACK

model=incumbent.pml
search 0 "under lms, a side that has the vote and works keeps it"
search 1 "KEPT_IN_DISPUTE gives split brain" -DKEPT_IN_DISPUTE
search 1 "KEPT_WITHOUT_WORKING blocks a larger side" -DKEPT_WITHOUT_WORKING
for rule in SIZE_DECIDES RECORD_IGNORED NEVER_REFUSED_INHERITS; do
    search 1 "$rule loses data" "-D$rule"
done
for rule in VOTE_INHERITED SMALLER_INHERITS HEIR_FORGOTTEN; do
    search 1 "$rule leaves the vote with the smaller side" "-D$rule"
done

model=model.pml
search 0 "the rules hold for a disk that is reset at each boot" -DOVERLAY
for rule in NOT_RENEWED UNCONFIRMED_ID; do
    search 1 "$rule gives split brain" -DOVERLAY "-D$rule"
done
search 0 "the rules hold for a lease that ends" -DBOUNDED
search 0 "the rules hold for a lease without end" -DALWAYS
search 0 "the rules hold for the election" -DALWAYS -DELECTION
search 1 "a node votes by an extended lease" -DSEE_EXTENDED
search 1 "an elected node votes alone" -DALWAYS -DELECTION -DSEE_ELECTED
for rule in NOT_RECORDED SHORT_GRACE STALE_RECORD AGREED_WITH_ONE WITHOUT_AGREEMENT REDUCED_UNCONFIRMED \
    ANY_CONFIRMATION LEASE_ON_DISK EARLY_CLAIM ANY_PREVIOUS_ID WAIT_MAKES_ID OFF_NEVER_AGREED; do
    search 1 "$rule gives split brain" "-D$rule"
done
for rule in PROMISE_IGNORED PROMISE_IN_MEMORY ELECTED_EARLY KEEPS_OWN_ELECTION ANY_PROMISE ARBITER_ENDS_PROMISE; do
    search 1 "$rule gives split brain" -DALWAYS -DELECTION "-D$rule"
done
echo "1..$count"
exit $status
