#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Usage: tests/fuzz/run.sh MINUTES [TARGET...]
# Runs the fuzz targets, JOBS at a time (default: 1), each for MINUTES of CPU time, such as 10 or 0.5. They have the lowest
# priority, so on a busy machine this may take much longer.
# Q_BUILD is a build made with --enable-fuzzing (default: build-fuzz). `make soak NAME=fuzz` calls this.
#
# A target works in $Q_BUILD/fuzz/TARGET: corpus/ grows from run to run; findings/ keeps what crashed. With
# MINIMISE=1 what the run adds to coverage is put, minimised, into tests/fuzz/corpus/TARGET.hex, for `make check`.
set -euo pipefail

src=${Q_SRC:-$(cd "$(dirname "$0")/../.." && pwd)}
build=${Q_BUILD:-$src/build-fuzz}
minutes=${1:?usage: tests/fuzz/run.sh MINUTES [TARGET...]}
limit_s=$(LC_ALL=C awk -v minutes="$minutes" 'BEGIN { print int(minutes * 60) }')
((limit_s > 0)) || { echo "MINUTES must be a positive number, not $minutes." >&2; exit 2; }
shift
targets=("$@")
if ((${#targets[@]} == 0)); then
    for program in "$build"/tests/fuzz/fuzz_*; do
        [[ -x $program && $program != *.* ]] && targets+=("$(basename "$program")")
    done
fi

export ASAN_OPTIONS=${ASAN_OPTIONS:-allocator_may_return_null=1}
seeds=$build/fuzz/seeds
"$src/tests/fuzz/seeds.py" "$seeds"

# Usage: fuzz TARGET
# Runs one target, and fails if it finds something.
fuzz() {
    name=${1#fuzz_}
    work=$build/fuzz/$name
    corpus=$work/unpacked
    mkdir -p "$work/corpus" "$work/findings" "$seeds/$name"
    rm -rf "$corpus"
    "$src/tests/fuzz/corpus.py" unpack "$name" "$corpus"
    echo "== fuzz_$name: $minutes CPU min; corpus in ${work#"$src"/}, findings in ${work#"$src"/}/findings"
    status=0
    nice -n 19 "$build/tests/fuzz/fuzz_$name" -timeout=60 -rss_limit_mb=1024 \
        -max_len=4096 -print_final_stats=1 -artifact_prefix="$work/findings/" -verbosity=1 \
        "$work/corpus" "$corpus" "$seeds/$name" >"$work/log" 2>&1 &
    pid=$!
    trap 'kill $pid 2>/dev/null || true' EXIT
    cpu_s=0
    while { ((cpu_s < limit_s)) || ! grep -qa INITED "$work/log"; } && kill -0 $pid 2>/dev/null; do
        sleep 2
        cpu_s=$(awk '{ print int(($14 + $15) / 100) }' /proc/$pid/stat 2>/dev/null || echo "$cpu_s")
    done
    kill -USR1 $pid 2>/dev/null || true # libFuzzer finishes in good order
    wait $pid || status=$?
    trap - EXIT
    grep -aE '^#[0-9]' "$work/log" | tail -n 1 || true
    if ((status)); then
        grep -aE 'ERROR|SUMMARY|runtime error|Assertion|Test unit written' "$work/log" || tail -n 20 "$work/log"
        echo "fuzz_$name: FINDING (exit status $status); replay: ${build#"$src"/}/tests/fuzz/fuzz_$name FILE"
        return 1
    fi
    echo "fuzz_$name: $(grep -a number_of_executed_units "$work/log" | grep -oE '[0-9]+' || echo 0) inputs in $cpu_s s of CPU time, no finding"
    if [[ ${MINIMISE:-} == 1 ]]; then
        # By lines reached alone, not by how often, and as few as cover them: enough for `make check`.
        rm -rf "$work/minimal" && mkdir "$work/minimal"
        "$build/tests/fuzz/fuzz_$name" -set_cover_merge=1 -use_counters=0 -max_len=4096 "$work/minimal" "$corpus" "$seeds/$name" \
            "$work/corpus" >"$work/merge.log" 2>&1
        "$src/tests/fuzz/corpus.py" pack "$name" "$work/minimal"
        echo "fuzz_$name: $(wc -l <"$src/tests/fuzz/corpus/$name.hex") inputs kept in tests/fuzz/corpus/$name.hex"
    fi
}

export -f fuzz
export src build seeds minutes limit_s
printf '%s\n' "${targets[@]}" | xargs -n 1 -P "${JOBS:-1}" bash -euo pipefail -c 'fuzz "$0"'
