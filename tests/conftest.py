# SPDX-License-Identifier: BSD-3-Clause
"""Rules for all tests: their environment, and that a test which did not run has not passed."""

import os
import re
import sys

import pytest

sys.dont_write_bytecode = True  # most tests run as root, in somebody else's clone

from build_info import BUILD, SANITIZED, SRC

EXPECTED_SKIPS = ()
"""Regular expressions for the reasons why a test may be skipped on a supported system. Any other skip fails."""


def pytest_addoption(parser):
    parser.addoption("--allow-skips", action="store_true", help="do not fail tests that cannot run on this machine")


def pytest_configure():
    os.umask(0o022)
    os.environ.update(Q_BUILD=str(BUILD), Q_SRC=str(SRC), PYTHONDONTWRITEBYTECODE="1")
    if SANITIZED:
        os.environ["Q_SANITIZED"] = "1"
        os.environ.setdefault("ASAN_OPTIONS", "detect_leaks=1:strict_string_checks=1")
        os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")


def fail_unexpected_skip(report, config):
    if not report.skipped or config.getoption("allow_skips"):
        return
    reason = report.longrepr[2].removeprefix("Skipped: ") if isinstance(report.longrepr, tuple) else "expected to fail"
    if not any(re.search(pattern, reason) for pattern in EXPECTED_SKIPS):
        report.outcome = "failed"
        report.longrepr = f"Could not run: {reason} (--allow-skips accepts that)"
        vars(report).pop("wasxfail", None)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    fail_unexpected_skip((yield).get_result(), item.config)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_make_collect_report(collector):
    fail_unexpected_skip((yield).get_result(), collector.config)
