# SPDX-License-Identifier: BSD-3-Clause
"""Rules for all tests: their environment, and that a test which did not run has not passed."""

import collections
import os
import pathlib
import re
import shutil
import sys
import tempfile

import pytest

from build_info import BUILD, SANITIZED, SRC, prepare_environment

# Every worker imports all tests, so they need a cache. Keep it out of the clone, which may not belong to root.
sys.pycache_prefix = str(BUILD / "pycache")
sys.dont_write_bytecode = False

EXPECTED_SKIPS = (
    r"^skips denied_real_time_falls_back_to_the_highest_nice_priority$",  # where root may not raise its resource limits
    r"^the tree is formatted with ",  # other versions than Debian 12's and 13's format differently
    *([r"^skips memory_is_locked_with_only_cap_ipc_lock$"] if SANITIZED else []),  # AddressSanitizer ignores mlockall()
)
"""Regular expressions for the reasons why a test may be skipped on a supported system. Any other skip fails."""


def pytest_addoption(parser):
    parser.addoption("--allow-skips", action="store_true", help="do not fail tests that cannot run on this machine")
    parser.addoption("--mix", help="run the scenarios with this mix of programs, or with all (lab/programs.py)")
    parser.addoption("--time-limit", type=int, default=900, help="seconds after which a scenario fails; 0 for none")


def pytest_configure(config):
    os.umask(0o022)
    prepare_environment()
    os.environ.update(Q_BUILD=str(BUILD), Q_SRC=str(SRC), PYTHONDONTWRITEBYTECODE="1")
    if SANITIZED:
        os.environ["Q_SANITIZED"] = "1"
        os.environ.setdefault("ASAN_OPTIONS", "detect_leaks=1:strict_string_checks=1")
        os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
    # By default, ThreadSanitizer kills a forked child that starts a thread, as the device's prober does.
    os.environ.setdefault("TSAN_OPTIONS", f"die_after_fork=0:suppressions='{SRC}/tests/tsan.supp'")
    if not hasattr(config, "workerinput"):  # xdist's workers inherit the environment, and share this directory
        os.environ["Q_SCRATCH"] = tempfile.mkdtemp(prefix="qr-")
    config.scratch = pathlib.Path(os.environ["Q_SCRATCH"])


def pytest_sessionfinish(session):
    if not hasattr(session.config, "workerinput") and not session.testsfailed:
        shutil.rmtree(session.config.scratch)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """Most scenarios only wait, so many workers can run them side by side. With `--dist loadgroup`, the tests that need
    a processor stay on a few of these workers."""
    config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("other_mix")])
    items[:] = [item for item in items if not item.get_closest_marker("other_mix")]
    busy = [item for item in items if item.get_closest_marker("busy") or not item.get_closest_marker("scenario")]
    lanes = len(os.sched_getaffinity(0)) + 1  # these tests also wait now and then
    for number, item in enumerate(busy):
        item.add_marker(pytest.mark.xdist_group(f"cpu{number % lanes}"))


def unexpected_skip(report):
    """Why the test was skipped; None if it has run, or if the skip is expected."""
    if not report.skipped:
        return None
    reason = report.longrepr[2].removeprefix("Skipped: ") if isinstance(report.longrepr, tuple) else "expected to fail"
    return None if any(re.search(pattern, reason) for pattern in EXPECTED_SKIPS) else reason


def describe_skips(reasons):
    """One sentence on all the skips. pytest has listed them before."""
    reason, count = collections.Counter(reasons).most_common(1)[0]
    skipped = f"Skipped {len(reasons)} of the tests, as listed above"
    if reason.startswith("skips "):  # cases of a test in C
        if any("this machine lacks" in other for other in reasons):  # privileges would not help
            return f"{skipped}."
        return f"{skipped}: run them as root, and in a container with --privileged."
    if count == len(reasons):
        return f"{skipped}, because {reason.replace('needs', 'they need', 1)}."
    return f"{skipped}, {count} of them because {reason.replace('needs', 'they need', 1)}."


def pytest_unconfigure(config):
    """This comes after pytest's own last line."""
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    if reporter and not hasattr(config, "workerinput"):
        if reasons := list(filter(None, map(unexpected_skip, reporter.stats.get("skipped", [])))):
            reporter.write_line(describe_skips(reasons))


def fail_unexpected_skip(report, config):
    reason = unexpected_skip(report)
    if reason is not None and not config.getoption("allow_skips"):
        report.outcome = "failed"
        report.longrepr = f"Could not run: {reason} (--allow-skips accepts that)"
        vars(report).pop("wasxfail", None)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    fail_unexpected_skip((yield).get_result(), item.config)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_make_collect_report(collector):
    fail_unexpected_skip((yield).get_result(), collector.config)
