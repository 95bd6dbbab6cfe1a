#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Fencing and shared storage on two emulated machines; see README.md in this directory. Speaks TAP."""

import argparse
import os
import pathlib
import shutil
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path += [str(TESTS), str(TESTS / "integration")]
os.environ.setdefault("Q_BUILD", str(TESTS.parent / "build"))

# pylint: disable=wrong-import-position
import gfs2  # noqa: E402
import machines  # noqa: E402
import sbd  # noqa: E402
import tap  # noqa: E402
from lab import isolate, runner  # noqa: E402
from lab.cluster import Lab  # noqa: E402
from lab.wait import Failure  # noqa: E402


def run(site, cases, results):
    """Cases with the same setup share the machines, until one fails."""
    installed = None
    for name, setup, case in cases:
        started = time.monotonic()
        try:
            if setup != installed:
                setup.install(site)
            site.note(f"case {name}")
            passed, report = True, case(site)
            site.arbiter.check_health()
        except Failure as failure:
            passed, report = False, f"{failure}\nsee {site.timeline.name}"
            site.note(f"failed: {failure}\nThe arbiter's log:\n{site.arbiter.log}")
        installed = setup if passed else None
        results.ok(passed, name)
        results.comment(f"{report} ({time.monotonic() - started:.0f} s, load {os.getloadavg()[0]:.1f})")
    site.power_off()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", metavar="TEXT", help="run the cases whose name contains TEXT")
    parser.add_argument("--list", action="store_true", help="print the names of the cases")
    parser.add_argument(
        "--log",
        metavar="FILE",
        default=pathlib.Path(os.environ["Q_BUILD"], "kernels.log"),
        help="where to write the machines' logs (default: %(default)s)",
    )
    options = parser.parse_args()
    cases = gfs2.cases() + sbd.cases()
    for text in options.only or ():
        if not any(text in name for name, _, _ in cases):
            parser.error(f"no case has {text} in its name")
    cases = [case for case in cases if any(text in case[0] for text in options.only or [""])]
    if options.list:
        print("\n".join(name for name, _, _ in cases))
        return
    lacking = runner.missing()
    if not lacking and not (machines.packages().is_dir() and shutil.which("qemu-system-x86_64")):
        lacking = "qemu and a kernel, which `sudo make soak-kernels` fetches"
    if lacking:
        sys.exit(f"These tests need {lacking}")
    scratch = pathlib.Path(os.environ["Q_BUILD"], "kernels").resolve()
    scratch.mkdir(exist_ok=True)

    # However the run ends, the kernel removes the sandbox's processes, networks, and this tmpfs.
    isolate.enter()
    isolate.mount("tmpfs", scratch, "tmpfs")
    machines.prefer(os.getpid())
    results = tap.Tap()
    try:
        with results:
            runner.prepare(scratch)
            machines.unpack_kernel(scratch)
            machines.make_initramfs(scratch)
            with Lab(scratch, runner.certificates_path(scratch)) as lab, open(
                options.log, "w", buffering=1, encoding="utf-8"
            ) as timeline:
                run(machines.Site(lab, timeline), cases, results)
    finally:
        print(f"{results.count - results.failed} passed, {results.failed} failed", flush=True)


main()
