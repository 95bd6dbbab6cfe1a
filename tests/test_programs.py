# SPDX-License-Identifier: BSD-3-Clause
"""Runs the tests that are written in C: unit tests, traces, fuzz corpora and simulators.

The build lists them in tests.list (Makefile.am). Each program is one test here, and reports its own cases in TAP.
Q_EMULATOR names a program that runs them if they were built for another architecture.
"""

import os
import re
import subprocess

import pytest

from build_info import BUILD, SRC

_SIMULATOR_ARGUMENTS = {"qsim": ["--tap"], "ringsim": ["--tap"], "pathsim": ["0", "60"], "shrinksim": []}
_SLOW = """
    qsim pathsim ringsim test_tls_nss test_transport_knet test_certs_roll shrinksim
    test_stack_overdue test_tls_handshake test_identity test_certs_store
""".split()
"""Too slow for `make check`; CI runs them with sanitizers. They start first, so that no run ends waiting for them."""
_TIMEOUT_S = 1800


def _tier(name):
    if name == "test_votequorum_matrix":  # five times as slow with sanitizers, which test_votequorum_rules runs under
        return pytest.mark.ci
    return pytest.mark.sanitized if name in _SLOW else pytest.mark.quick


def _programs():
    """(suite, path in the build) for each."""
    listing = BUILD / "tests.list"
    if not listing.exists():
        pytest.skip(f"{listing} is missing: run make check-build, which needs cmocka", allow_module_level=True)
    found = []
    for suite, path in map(str.split, listing.read_text(encoding="utf-8").splitlines()):
        name = os.path.basename(path)
        found.append(pytest.param(suite, path, id=name, marks=_tier(name)))
    return sorted(found, key=lambda program: [*_SLOW, program.id].index(program.id))


def _skipped_case(line):
    """Its name comes after the directive in cmocka 1, and before it in cmocka 2."""
    return re.sub(r"^(not )?ok \d+( -)?|# SKIP", "", line).strip()


def check_tap(output, status):
    """Fail unless a program has run all the cases that it planned, and none has failed. Skip if it has skipped any."""
    results = re.findall(r"^(?:not )?ok\b.*", output, re.MULTILINE)
    planned = sum(map(int, re.findall(r"^1\.\.(\d+)", output, re.MULTILINE)))  # cmocka has a plan for each group
    skipped = [line for line in results if "# SKIP" in line]  # cmocka says "not ok" for these
    failed = [line for line in results if line.startswith("not") and line not in skipped]
    if failed or status != 0 or not results or len(results) != planned:
        summary = f"{len(results)} of {planned} cases ran, and the exit status is {status}"
        pytest.fail("\n".join([*failed, summary]), pytrace=False)
    if skipped:
        cases = ", ".join(_skipped_case(line) for line in skipped)
        lacks = sorted(set(re.findall(r"^# (this machine lacks .*)", output, re.MULTILINE)))  # unit/support/unit.h
        pytest.skip("; ".join([f"skips {cases}", *lacks]))


def _run(argv, **environment):
    done = subprocess.run(
        [*os.environ.get("Q_EMULATOR", "").split(), *argv],
        cwd=BUILD,
        env={**os.environ, "CMOCKA_MESSAGE_OUTPUT": "TAP", **environment},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        errors="replace",
        timeout=_TIMEOUT_S,
        start_new_session=True,
        check=False,
    )
    print(done.stdout)
    check_tap(done.stdout, done.returncode)


@pytest.mark.parametrize("name", ["qsim", "ringsim"])
def test_simulator_in_full_passes(name):
    """With more seeds, and with the mutations that few seeds show."""
    _run([BUILD / "tests/sim" / name, *_SIMULATOR_ARGUMENTS[name]])


@pytest.mark.check
def test_simulator_briefly_passes():
    subprocess.run([BUILD / "tests/sim/qsim", "--seeds", "300"], timeout=_TIMEOUT_S, check=True)


@pytest.mark.parametrize("suite, path", _programs())
def test_program_passes(suite, path):
    name = os.path.basename(path)
    if suite == "fuzz":
        _run([BUILD / path, SRC / f"tests/fuzz/corpus/{name.removeprefix('fuzz_')}.hex"])
    elif suite == "sim":
        _run([BUILD / path, *_SIMULATOR_ARGUMENTS[name]], Q_SHORT="1")
    else:
        _run([BUILD / path])
