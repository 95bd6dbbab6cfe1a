#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""How fast the filter on an arbiter's page responds, with 9,000 clusters in Chromium. Needs root."""

import argparse
import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
sys.dont_write_bytecode = True

import side_by_side
from lab import isolate, runner
from lab.cluster import Lab
from scenarios.quorate.serve import crowded_page

TARGET_MS = 100
TIMEOUT_S = 120
# Times each key from before the page's own handler until the layout is done.
TIME_KEYS = """times = [],
    document.addEventListener("input", () => times.push(-performance.now()), true),
    document.addEventListener("input", () => {
        document.body.offsetHeight;
        times.push(times.pop() + performance.now());
    })"""


def measure(lab):
    """The median and the longest time per key, in ms."""
    with crowded_page(lab) as (_, browser):
        browser.type("/")
        browser.value(TIME_KEYS)
        browser.type("cluster-8999")
        times = browser.value("times")
    return statistics.median(times), max(times)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3, help="default %(default)s")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    parser.set_defaults(flavour="ours", only="")
    arguments = parser.parse_args()
    if arguments.inside:
        run, scratch = arguments.inside[0], pathlib.Path(arguments.inside[1])
        isolate.enter()
        with Lab(scratch / run, runner.certificates_path(scratch)) as lab:
            print("measured", *measure(lab))
        return 0

    def measure_one(_index, _flavour, scratch, run):
        return side_by_side.measure([__file__, "--inside", str(run), str(scratch)], TIMEOUT_S)

    results = side_by_side.run(["filter"], arguments, measure_one)
    if not results:
        return 1
    medians, longest = zip(*results[0, "ours"])
    print(
        f"Time per key: median {statistics.median(medians):.0f} ms (target: under {TARGET_MS} ms), "
        f"longest {max(longest):.0f} ms"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
