#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures the traffic between two idle nodes and their arbiter, with upstream's daemons and ours.

It counts the Ethernet frames on the arbiter's cable, in both directions. Needs root and Q_BUILD, and takes five
minutes.
"""

import functools
import json
import os
import pathlib
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
sys.dont_write_bytecode = True

from lab import isolate, runner
from recovery import MIXES, measure

SETTLE_S = 30
MEASURED_S = 240
MONTH_S = 30 * 24 * 3600


def bytes_so_far(host):
    shown = host.run(["/usr/sbin/ip", "-json", "-stats", "link", "show", "arb"], ok=True).out
    counters = json.loads(shown)[0]["stats64"]
    return counters["rx"]["bytes"] + counters["tx"]["bytes"]


def bytes_per_second(lab, seconds):
    host = lab.arbiter(quiet=True).host
    lab.cluster()
    time.sleep(SETTLE_S)
    before = bytes_so_far(host)
    time.sleep(seconds)
    return (bytes_so_far(host) - before) / seconds


def main():
    if lacking := runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build":
        return f"traffic.py needs {lacking}"
    scratch = runner.make_scratch()
    isolate.call(lambda: runner.prepare(scratch), 300)
    results = measure(
        [("idle", mix, functools.partial(bytes_per_second, seconds=MEASURED_S)) for mix in MIXES], scratch
    )
    shutil.rmtree(scratch)
    rates = [results["idle", mix][0] for mix in MIXES]
    print("| two idle nodes and their arbiter | upstream | Quorate |\n|---|---|---|")
    print("| bytes a second", *(f"{rate:.0f}" for rate in rates), sep=" | ", end=" |\n")
    print("| GB a month", *(f"{rate * MONTH_S / 1e9:.2f}" for rate in rates), sep=" | ", end=" |\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
