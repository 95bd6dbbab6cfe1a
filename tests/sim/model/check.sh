#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Searches model.pml with spin and reports in TAP. The rules must hold, both features must be reachable, and
# each broken rule must be found.
set -euo pipefail

model=$(dirname "$(readlink -f "$0")")/model.pml
command -v spin >/dev/null || { echo "Bail out! spin is not installed: sudo make soak NAME=model"; exit 1; }
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
count=0 status=0

# Usage: search VIOLATIONS DESCRIPTION FLAG...
search() {
    local expected=$1 description=$2 found states
    shift 2
    spin "$@" -a "$model" >/dev/null
    cc -O1 -w -DSAFETY -DNOREDUCE -DCOLLAPSE -DMEMLIM=4000 -o pan pan.c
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

search 0 "the rules hold for a lease that ends" -DBOUNDED
search 0 "the rules hold for a lease without end" -DALWAYS
search 0 "the rules hold for the election" -DALWAYS -DELECTION
search 1 "a node votes by an extended lease" -DSEE_EXTENDED
search 1 "a lease is renewed without an agreement" -DSEE_RENEWED
search 1 "an elected node votes alone" -DALWAYS -DELECTION -DSEE_ELECTED
for rule in NOT_RECORDED SHORT_GRACE STALE_RECORD AGREED_WITH_ONE WITHOUT_AGREEMENT REDUCED_UNCONFIRMED \
    ANY_CONFIRMATION LEASE_ON_DISK EARLY_CLAIM; do
    search 1 "$rule gives split brain" "-D$rule"
done
for rule in PROMISE_IGNORED PROMISE_IN_MEMORY ELECTED_EARLY KEEPS_OWN_ELECTION ANY_PROMISE ARBITER_ENDS_PROMISE; do
    search 1 "$rule gives split brain" -DALWAYS -DELECTION "-D$rule"
done
echo "1..$count"
exit $status
