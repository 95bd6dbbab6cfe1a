# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `lab`, and the parameter `mix` that says whose daemons run in it.

A test that takes `lab` runs in a sandbox of its own (lab/isolate.py), and ends with the lab's verdict. If it fails,
pytest shows its timeline, and its logs are kept. It is never repeated.
"""

import contextlib
import fcntl
import pathlib
import re
import shutil
import signal
import tempfile

import pytest

from lab import isolate, runner
from lab.cluster import Lab
from lab.disk import Disk, missing as missing_for_disk
from lab.programs import QUICK_START
from lab.wait import Failure

_TIERS = ("check", "ci", "sanitized")
_PREPARE_S = 300
_FOREVER_S = 7 * 24 * 3600


def _mixes(test):
    marker = test.get_closest_marker("mixes")
    return marker.args if marker else (QUICK_START,)


@pytest.hookimpl(trylast=True)  # so that the mix comes last in the test's ID
def pytest_generate_tests(metafunc):
    if "mix" in metafunc.fixturenames:
        mixes = _mixes(metafunc.definition)
        metafunc.parametrize("mix", [pytest.param(mix, id=mix.name, marks=pytest.mark.scenario) for mix in mixes])


def pytest_itemcollected(item):
    """Limit each tier's mark to one mix of a scenario: the first, unless the mark names another with `mix=`.

    A scenario runs with its first mix and with the mixes that are in a tier, unless --mix asks for others."""
    if "mix" not in item.fixturenames:
        return
    mix, mixes = item.callspec.params["mix"], _mixes(item)
    runs_by_default = mix == mixes[0]
    for tier in [mark for mark in item.own_markers if mark.name in _TIERS]:
        tier_mix = tier.kwargs.get("mix", mixes[0])
        if tier_mix not in mixes:
            raise pytest.UsageError(f"{item.nodeid}: the mark {tier.name} names a mix that the scenario does not have")
        if tier_mix == mix:
            runs_by_default = True
        else:
            item.own_markers.remove(tier)
    wanted = item.config.getoption("mix")
    if not (wanted in ("all", mix.name) if wanted else runs_by_default):
        item.add_marker(pytest.mark.other_mix)


@pytest.fixture(scope="session")
def scratch(pytestconfig):
    """The directory of this run, with the certificates and the lab's own programs. The first worker prepares it."""
    if lacking := runner.missing():
        pytest.skip(f"needs {lacking}")
    directory = pytestconfig.scratch
    with open(directory / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "prepared").exists():
            isolate.call(lambda: runner.prepare(directory), _PREPARE_S)
            (directory / "prepared").touch()
    return directory


@pytest.fixture
def lab(request, scratch, mix) -> Lab:
    """A `Lab` with the daemons of `mix`. Its hosts and networks exist only in the sandbox in which the test runs."""
    short_name = re.sub(r"__\w+", "", request.node.name, count=1)  # without the outcome, to keep paths short
    directory = short_name.removeprefix("test_").replace("[", "+").rstrip("]")
    return runner.make_lab(scratch, directory, mix)


@pytest.fixture
def disk():
    """A `Disk`, which the test's sandbox and its hosts see at the same path."""
    if lacking := runner.missing() or missing_for_disk():
        pytest.skip(f"needs {lacking}")
    with tempfile.TemporaryDirectory(prefix="qr-") as directory:
        with contextlib.closing(Disk(pathlib.Path(directory, "disk"))) as mounted:
            yield mounted


def _run_in_lab(item, arguments, limit_s):
    def out_of_time(*_):
        raise TimeoutError(f"took longer than {limit_s} s")

    # A failure may be hard to reproduce, so assert must show its values in full. This affects only the forked process.
    item.config.option.verbose = 2
    signal.signal(signal.SIGALRM, out_of_time)
    signal.alarm(limit_s)
    with arguments["lab"] as lab:
        try:
            item.obj(**arguments)
        finally:
            print(lab.report() + lab.measured())
            lab.verdict()  # also after a failure, which a crash or a split brain would explain


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    if "lab" not in pyfuncitem.funcargs:
        return None
    wanted = pyfuncitem.function.__code__.co_varnames[: pyfuncitem.function.__code__.co_argcount]
    arguments = {name: pyfuncitem.funcargs[name] for name in wanted}
    limit_s = pyfuncitem.config.getoption("time_limit") or _FOREVER_S
    logs = arguments["lab"].scratch
    try:
        isolate.call(lambda: _run_in_lab(pyfuncitem, arguments, limit_s), limit_s + 60)
    except Failure as failure:
        raise pytest.fail.Exception(f"{failure}\nThe logs are in {logs}", pytrace=False) from None
    shutil.rmtree(logs)
    return True
