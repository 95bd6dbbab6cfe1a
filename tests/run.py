#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the tests of one or several builds and adds up their results in TAP.

    tests/run.py [--set quick|check] [--suites "unit sim"] [--jobs N] [--verbose] BUILD...

Each BUILD directory has a tests.list (made by its Makefile) of suite, path and, if the test cannot run, the
reason. The path is a program in the build or a script in the source tree. Tests get Q_BUILD, Q_SRC,
Q_SANITIZED=1 in a build with sanitizers, and Q_SHORT=1 with --set. Q_EMULATOR runs the unit tests of a build for another machine. Integration tests run one after the
other and report their progress, the others beside them. The last line is the total: "N passed, N failed, N skipped".
"""
import argparse
import concurrent.futures
import os
import re
import signal
import subprocess
import sys
import threading
import time

SRC = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
SUITES = ("lint", "unit", "trace", "fuzz", "sim", "program", "integration")
SETS = {  # what make calls so; README.md says what else there is
    "quick": ("lint", "unit", "trace", "fuzz"),
    "check": ("lint", "unit", "trace", "fuzz", "sim", "integration"),
}
SERIAL = ("integration",)  # these have jobs of their own, which mostly wait
# These start first; test_transport_knet mostly waits.
LONGEST = (
    "tests/unit/core/test_transport_knet",
    "tests/sim/cluster/check.sh",
    "tests/sim/ring/check.sh",
    "tests/unit/certs/test_certs_roll",
    "tests/integration/certs_crash.py",
    "tests/integration/core_config.py",
)
ONCE = (
    "lint",
    "program",
)  # one build is enough: lint looks at the source tree, programs at the words and files of ours
TIMEOUT_S = {"integration": 3600, "sim": 1800, "program": 1800}  # whatever runs for so long hangs
EXCERPT_LINES = 60
RESULT = re.compile(r"^(not )?ok\b\s*(\d+)?\s*(.*)$")
PLAN = re.compile(r"^1\.\.(\d+)\s*(?:#\s*skip\S*\s*(.*))?$", re.IGNORECASE)


class Tally:
    """The results of one test program."""

    def __init__(self):
        self.passed = self.failed = self.skipped = 0
        self.planned = None
        self.reasons = []
        self.failures = []

    def fail(self, name):
        self.failed += 1
        self.failures.append(name)

    def line(self, text):
        """One line of output. A program may print several TAP groups, each with its own plan."""
        plan = PLAN.match(text)
        if plan:
            self.planned = (self.planned or 0) + int(plan.group(1))
            if int(plan.group(1)) == 0:
                self.skipped += 1
                self.reasons.append(plan.group(2) or "")
            return
        result = RESULT.match(text)
        if not result:
            return
        # cmocka says "not ok N # SKIP name" for a skipped test.
        skip = re.search(r"#\s*skip\S*\s*(.*)", result.group(3), re.IGNORECASE)
        if skip:
            self.skipped += 1
            self.reasons.append(skip.group(1))
        elif result.group(1):
            self.fail(result.group(3).removeprefix("- "))
        else:
            self.passed += 1

    def end(self, status, timeout_s):
        """What exit status and plan say beyond the single results."""
        run = self.passed + self.failed + (self.skipped if self.planned else 0)
        if timeout_s is not None:
            self.fail("finishes within %d s" % timeout_s)
        elif self.planned is None:
            self.fail("prints a TAP plan (exit status %d)" % status)
        elif run != self.planned:
            self.fail("runs the %d tests of its plan (it ran %d, exit status %d)" % (self.planned, run, status))
        elif status != 0 and self.failed == 0:
            self.fail("exits with status 0 (it was %d)" % status)

    def closing_line(self):
        skipped = ", %d skipped" % self.skipped if self.skipped else ""
        return "%d passed, %d failed%s" % (self.passed, self.failed, skipped)


def environment(build):
    env = dict(os.environ, Q_BUILD=build, Q_SRC=SRC, CMOCKA_MESSAGE_OUTPUT="TAP", PYTHONDONTWRITEBYTECODE="1")
    env["PYTHONPATH"] = os.path.join(SRC, "tests")
    if sanitized(build):
        env["Q_SANITIZED"] = "1"
        env.setdefault("ASAN_OPTIONS", "detect_leaks=1:strict_string_checks=1")
        env.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
    return env


def sanitized(build):
    try:
        with open(os.path.join(build, "config.h")) as config:
            return "#define Q_SANITIZED 1" in config.read()
    except OSError:
        return False


def command(suite, path, build):
    found = os.path.join(build, path)
    if not os.path.exists(found):
        found = os.path.join(SRC, path)
    if suite == "fuzz":
        corpus = os.path.basename(path).replace("fuzz_", "", 1)
        return [found, os.path.join(SRC, "tests/fuzz/corpus", corpus + ".hex")]
    if suite == "unit" and os.environ.get("Q_EMULATOR"):
        return [os.environ["Q_EMULATOR"], found]
    return [found]


def run(suite, path, build, progress):
    """Runs one test program; returns its tally, its output and the seconds it took. `progress` is called with each line."""
    timeout_s = TIMEOUT_S.get(suite, 900)
    tally = Tally()
    start = time.monotonic()
    late = []
    try:
        process = subprocess.Popen(
            command(suite, path, build),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=environment(build),
            cwd=build,
            start_new_session=True,
        )
    except OSError as error:
        tally.fail("starts (%s)" % error)
        return tally, "", 0.0

    def end():
        late.append(timeout_s)
        os.killpg(process.pid, signal.SIGKILL)

    guard = threading.Timer(timeout_s, end)
    guard.start()
    lines = []
    for line in process.stdout:
        lines.append(line.decode(errors="replace").rstrip("\n"))
        tally.line(lines[-1])
        progress(lines[-1])
    process.wait()
    guard.cancel()
    tally.end(process.returncode, late[0] if late else None)
    return tally, "\n".join(lines), time.monotonic() - start


def show_progress(line):
    """One line for each test of a program that runs for minutes, for why it failed, and for each that it runs again."""
    if RESULT.match(line) or line.startswith("# lab.wait.Failure: ") or line.endswith("runs again"):
        print("    %s\n" % line, end="", flush=True)


def read_list(build):
    with open(os.path.join(build, "tests.list")) as lines:
        for line in lines:
            suite, path, *reason = line.split(None, 2)
            yield suite, path, reason[0].strip() if reason else None


def excerpt(output, tally):
    """The relevant part of the output: each failed test with its diagnostics, else the end."""
    lines = output.splitlines()
    shown, inside = [], False
    for text in lines:
        if RESULT.match(text):
            inside = text.startswith("not ok") and not re.search(r"#\s*skip", text, re.IGNORECASE)
        if inside:
            shown.append(text)
    if not shown or tally.failed > sum(text.startswith("not ok") for text in shown):
        shown += ["..."] + lines[-EXCERPT_LINES:]
    return shown[: 10 * EXCERPT_LINES]


def report(total, label, tally, output, seconds, verbose):
    total.passed += tally.passed
    total.failed += tally.failed
    total.skipped += tally.skipped
    words = ["%d passed" % tally.passed]
    if tally.failed:
        words.append("%d FAILED" % tally.failed)
    if tally.skipped:
        words.append("%d skipped" % tally.skipped)
    print("%-58s %6.1f s  %s" % (label, seconds, ", ".join(words)))
    for reason in sorted(set(tally.reasons)):
        print("    skipped: %s" % (reason or "(no reason given)"))
    shown = output.splitlines() if verbose else excerpt(output, tally) if tally.failed else []
    print("".join("    | %s\n" % text for text in shown), end="")
    for name in tally.failures:
        print("    FAILED: %s: %s" % (label, name))
        total.failures.append("%s: %s" % (label, name))
    sys.stdout.flush()


def main():
    parser = argparse.ArgumentParser(description="run the tests of one or several builds")
    parser.add_argument("--set", choices=SETS, help="what finds most breakage in little time (default: everything)")
    parser.add_argument("--suites", help="which, separated by spaces (default: all, or those of the set)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--verbose", action="store_true", help="print the output of what passed as well")
    parser.add_argument("builds", nargs="+", metavar="BUILD")
    options = parser.parse_args()
    suites = options.suites.split() if options.suites else SETS.get(options.set, SUITES)
    if options.set:
        os.environ["Q_SHORT"] = "1"
    unknown = set(suites) - set(SUITES)
    if unknown:
        parser.error("no such suite: %s (there are: %s)" % (" ".join(unknown), " ".join(SUITES)))

    total = Tally()
    jobs = {False: [], True: []}
    seen = set()
    for build in (os.path.abspath(b) for b in options.builds):
        for suite, path, reason in read_list(build):
            if suite not in suites or (suite in ONCE and path in seen):
                continue
            seen.add(path)
            label = "%s %s" % (os.path.basename(build), path)
            if reason:
                tally = Tally()
                tally.line("1..0 # SKIP " + reason)
                report(total, label, tally, "", 0.0, False)
            else:
                order = -1 if path in LONGEST else SUITES.index(suite)
                jobs[suite in SERIAL].append((order, label, (suite, path, build)))

    pool = concurrent.futures.ThreadPoolExecutor
    with pool(1) as in_turn, pool(max(1, options.jobs) + (not jobs[True])) as side_by_side:
        running = {in_turn.submit(run, *job, show_progress): label for _, label, job in jobs[True]}
        for _, label, job in sorted(jobs[False], key=lambda job: job[0]):
            running[side_by_side.submit(run, *job, lambda _: None)] = label
        for future in concurrent.futures.as_completed(running):
            report(total, running[future], *future.result(), options.verbose)

    if total.failures:
        print("\nFailed:")
        for name in total.failures:
            print("    " + name)
    print(total.closing_line())
    return 1 if total.failed or not total.passed + total.skipped else 0


if __name__ == "__main__":
    sys.exit(main())
