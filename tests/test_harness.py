# SPDX-License-Identifier: BSD-3-Clause
"""The tests must be red whenever something is wrong. Most of these plant a fault, and run pytest on it."""

import os
import re
import shutil
import signal
import subprocess
import sys
import time
import types

import pytest

from build_info import SRC
from lab import isolate, stalls
from lab.our_device import split_brain_ms
from lab.wait import Failure, wait_for
from lab.watch import Watch, overlaps
from test_programs import check_tap

_PLANTED = SRC / "tests/integration/planted.py"


def _pytest(*arguments, wrapper=()):
    """The exit status and output of another pytest."""
    done = subprocess.run(
        [*wrapper, sys.executable, "-m", "pytest", *arguments],
        cwd=SRC,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout + done.stderr


@pytest.fixture(autouse=True)
def logs_of_failures(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    yield
    shutil.rmtree(tmp_path)


@pytest.mark.ci
def test_planted_faults_fail():
    """Each of them once, for its own reason, and with its timeline."""
    status, output = _pytest("-n", "2", _PLANTED)
    assert status == pytest.ExitCode.TESTS_FAILED and " 5 failed in " in output, output
    for words in (
        "unsafe: nodes 1 and 2 both quorate apart",
        "the whole machine stood still for 5000 ms",
        "node 2 QUORATE {2}",
        "corosync-qdevice: killed by SIGSEGV",
        "ERROR: AddressSanitizer: planted",
        "assert 'planted' in '1,2,3,",
        ",499,500,501,",
        "Could not run: planted",
    ):
        assert words in output


@pytest.mark.ci
def test_empty_selection_fails():
    assert _pytest(_PLANTED, "-k", "no_such_scenario")[0] == pytest.ExitCode.NO_TESTS_COLLECTED
    assert _pytest(_PLANTED, "-n", "1", "--mix", "no_such_mix", "-m", "scenario")[0] != pytest.ExitCode.OK


@pytest.mark.ci
def test_scenarios_fail_without_namespaces():
    """As in a container without CAP_SYS_ADMIN."""
    wrapper = ["setpriv", "--bounding-set=-sys_admin"]
    files = ["tests/integration/scenarios/arbiter/transport.py", "tests/test_programs.py"]
    arguments = [*files, "-k", "pid_lock or qb_listener"]
    status, output = _pytest(*arguments, wrapper=wrapper)
    assert status == pytest.ExitCode.TESTS_FAILED and "namespaces" in output, output
    status, output = _pytest(*arguments, "--allow-skips", wrapper=wrapper)
    assert status == pytest.ExitCode.OK, output
    assert re.match("Skipped 2 .*namespaces.*--privileged", output.splitlines()[-1]), output


@pytest.mark.ci
def test_sandbox_needs_no_pidfd(monkeypatch):
    """Old kernels lack pidfd_open, and some seccomp filters refuse it."""
    monkeypatch.delattr(os, "pidfd_open")
    assert isolate.call(os.getppid, 60) == 1
    with pytest.raises(Failure, match="took longer than"):
        isolate.call(signal.pause, 0.1)


def _make(*arguments, wrapper=()):
    command = [*wrapper, "make", *arguments]
    return subprocess.run(command, cwd=SRC, env={"PATH": os.defpath}, capture_output=True, text=True, check=False)


@pytest.mark.ci
def test_make_check_allows_skips_only_outside_ci():
    arguments = ["--dry-run", "--assume-old=test-build", "check"]
    assert "--allow-skips" in _make(*arguments).stdout
    assert "--allow-skips" not in _make(*arguments, "CI=true").stdout


@pytest.mark.ci
def test_ci_runs_a_scenario_of_every_file():
    directory = SRC / "tests/integration/scenarios"
    status, output = _pytest("--collect-only", "-q", "-m", "check or ci or sanitized", directory)
    assert status == pytest.ExitCode.OK, output
    in_a_tier = {SRC / path for path in re.findall(r"^(\S+?)::", output, re.MULTILINE)}
    assert in_a_tier == set(directory.glob("*/[!_]*.py"))


@pytest.mark.quick
def test_deadline_counts_time(monkeypatch):
    """A slow condition must not extend the deadline."""
    clock = [0.0]

    def sleep(seconds):
        clock[0] += seconds

    monkeypatch.setattr(time, "monotonic", lambda: clock[0])
    monkeypatch.setattr(time, "sleep", sleep)
    with pytest.raises(Failure):
        wait_for("a slow condition", lambda: sleep(0.1), 1)
    assert 1 <= clock[0] <= 1.21


@pytest.mark.quick
def test_only_stalls_during_a_measurement_count(tmp_path):
    path = tmp_path / "stalls"
    assert not stalls.read(path)
    path.write_text("10 programs 70\n20 machine 80\n30 programs 90\n40 programs 100\n50 programs 1")
    assert stalls.late_ms(stalls.read(path), 10) == 190


@pytest.mark.quick
@pytest.mark.parametrize(
    "output, status, outcome",
    [
        pytest.param("ok 1 - a\nok 2 - b\n1..2\n", 0, None, id="passes"),
        pytest.param("1..1\nok 1 - a\n# ok - g\n1..2\nok 1 - b\nok 2 - c\n", 0, None, id="two groups"),
        pytest.param("1..1\nokay\nok 1 - a\n# not ok 2\nnot okay\n", 0, None, id="other words"),
        pytest.param("1..2\nok 1 - a\nnot ok 2 # SKIP b\n", 0, pytest.skip, id="skips"),
        pytest.param("1..2\nnot ok 1 - a\nnot ok 2 # SKIP b\n", 0, pytest.fail, id="fails"),
        pytest.param("1..2\nok 1 - a\n", 0, pytest.fail, id="ends early"),
        pytest.param("1..1\nok 1 - a\n", 23, pytest.fail, id="leaks"),
        pytest.param("", 0, pytest.fail, id="says nothing"),
    ],
)
def test_tap_output_and_exit_status_decide_the_outcome(output, status, outcome):
    try:
        found = check_tap(output, status)
    except (pytest.skip.Exception, pytest.fail.Exception) as exception:
        found = type(exception)
    assert found == (outcome and outcome.Exception)


@pytest.mark.quick
def test_skipped_case_says_what_the_machine_lacks():
    with pytest.raises(pytest.skip.Exception, match="^skips a; this machine lacks IPv6$"):
        check_tap("1..1\n# this machine lacks IPv6\nnot ok 1 # SKIP a\n", 0)


@pytest.mark.quick
@pytest.mark.parametrize("winners, losers", [("1", "2"), ("1,2", "3,4")])
@pytest.mark.parametrize(
    "ring_ms, quorum_ms, expected_ms",
    [
        pytest.param(96, 97, 0, id="core_is_one_time_slice_late"),
        pytest.param(400, 401, 401, id="core_is_much_later"),
        pytest.param(0, 97, 97, id="vote_is_late"),
        pytest.param(96, 160, 160, id="both_are_late"),
    ],
)
def test_only_a_late_core_excuses_an_overlap(tmp_path, winners, losers, ring_ms, quorum_ms, expected_ms):
    """The losers form their ring, and then give up quorum, that long after the winners have become quorate alone."""
    watches = []
    for half, quorate, ring_at, quorum_at in ((winners, 1, 0, 0), (losers, 0, ring_ms, quorum_ms)):
        log = tmp_path / half
        log.write_text(
            f"1 ring id=1.1 nodes={winners},{losers}\n"
            f"1 quorum quorate=1 members={winners},{losers}\n"
            f"{(1000 + ring_at) * 10**6} ring id=1.2 nodes={half}\n"
            f"{(1000 + quorum_at) * 10**6} quorum quorate={quorate} members={half}\n"
        )
        watches += [Watch(int(node), log).update() for node in half.split(",")]
    lab = types.SimpleNamespace(contradictions=lambda **which: overlaps(watches, 2 * 10**9, **which))
    assert split_brain_ms(lab) == expected_ms
