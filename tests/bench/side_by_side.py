# SPDX-License-Identifier: BSD-3-Clause
"""Runs benchmark cases in sandboxes, alternating between our programs and upstream's.

For each measurement, the benchmark runs itself as a child (`--inside INDEX FLAVOUR SCRATCH`), which prints one line,
"measured NUMBER...".
"""

import multiprocessing
import os
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))

from lab import isolate, runner

FLAVOURS = ("ours", "upstream")


def measure(argv, timeout_s):
    """The numbers from one run of `argv`, or None with an explanation on stderr."""
    try:
        done = subprocess.run([sys.executable, *argv], capture_output=True, text=True, timeout=timeout_s, check=False)
    except subprocess.TimeoutExpired:
        print("timed out", file=sys.stderr)
        return None
    for line in done.stdout.splitlines():
        if line.startswith("measured "):
            return tuple(float(word) for word in line.split()[1:])
    print(done.stdout[-2000:], done.stderr[-2000:], file=sys.stderr)
    return None


def _prepare(scratch):
    isolate.enter()
    runner.prepare(scratch)


def run(cases, arguments, measure_one, flavours=FLAVOURS):
    """
    Each of the cases whose name contains `arguments.only`, `arguments.runs` times, for each flavour (or
    `arguments.flavour`): `measure_one(index, flavour, scratch, run)` returns its numbers or None. Returns {(index,
    flavour): [numbers]}; None if the machine lacks something, with an explanation on stderr.
    """
    lacking = runner.missing() or ("" if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build")
    if lacking:
        print(f"this needs {lacking}", file=sys.stderr)
        return None
    scratch = runner.make_scratch()
    results = {}
    try:
        preparing = multiprocessing.get_context("fork").Process(target=_prepare, args=[scratch])
        preparing.start()
        preparing.join()
        if preparing.exitcode != 0:
            return None
        for run in range(arguments.runs):
            for index, name in enumerate(cases):
                if arguments.only not in name:
                    continue
                for flavour in (arguments.flavour,) if arguments.flavour else flavours:
                    numbers = measure_one(index, flavour, scratch, run)
                    print(f"run {run + 1} of {arguments.runs}: {name}: {flavour}: {numbers}", file=sys.stderr)
                    if numbers is not None:
                        results.setdefault((index, flavour), []).append(numbers)
        return results
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
