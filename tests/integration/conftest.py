# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `lab`, and the parameter `mix` that says whose daemons run in it.

A test that takes `lab` runs in a sandbox of its own (lab/isolate.py), and ends with the lab's verdict. If it fails,
pytest shows its timeline, and its logs are kept. It is never repeated.
"""

import fcntl
import fnmatch
import shutil
import signal

import pytest

from lab import isolate, runner
from lab.programs import QUICK_START
from lab.wait import Failure
from scenarios import tiers

_PREPARE_S = 300
_FOREVER_S = 7 * 24 * 3600


def pytest_generate_tests(metafunc):
    """A test runs with its first mix, and with those that a tier names, unless --mix asks for others."""
    if "mix" not in metafunc.fixturenames:
        return
    marker = metafunc.definition.get_closest_marker("mixes")
    mixes = marker.args if marker else (QUICK_START,)
    name, wanted = metafunc.definition.name, metafunc.config.getoption("mix")
    parameters = []
    for mix in mixes:
        labels = {f"{name}[{mix.name}]", name} if mix is mixes[0] else {f"{name}[{mix.name}]"}
        marks = [getattr(pytest.mark, tier) for tier, names in tiers.TIERS.items() if labels & set(names)]
        is_usual = mix is mixes[0] or bool(marks)
        if any(fnmatch.fnmatchcase(name, pattern) for pattern in tiers.BUSY):
            marks.append(pytest.mark.busy)
        if not (wanted in ("all", mix.name) if wanted else is_usual):
            marks.append(pytest.mark.other_mix)
        parameters.append(pytest.param(mix, id=mix.name, marks=[pytest.mark.scenario, *marks]))
    metafunc.parametrize("mix", parameters)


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
def lab(request, scratch, mix):
    """A `Lab` with the daemons of `mix`. Its hosts and networks exist only in the sandbox in which the test runs."""
    return runner.make_lab(scratch, request.node.name.replace("[", "+").rstrip("]"), mix)


def _run_in_lab(test, arguments, limit_s):
    def out_of_time(*_):
        raise TimeoutError(f"took longer than {limit_s} s")

    signal.signal(signal.SIGALRM, out_of_time)
    signal.alarm(limit_s)
    with arguments["lab"] as lab:
        try:
            test(**arguments)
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
        isolate.call(lambda: _run_in_lab(pyfuncitem.obj, arguments, limit_s), limit_s + 60)
    except Failure as failure:
        raise pytest.fail.Exception(f"{failure}\nThe logs are in {logs}", pytrace=False) from None
    shutil.rmtree(logs)
    return True
