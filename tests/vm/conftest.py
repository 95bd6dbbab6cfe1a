# SPDX-License-Identifier: BSD-3-Clause
"""The options of these tests, and the fixture that makes machines which can reach each other."""
import contextlib
import os
import re
import signal

import pytest

from lab import isolate
from vm.machines import CONFIG, Machine, bridged_network
from vm.trees import DIRECTORY, need


def pytest_addoption(parser):
    parser.addoption("--machine", choices=("container", "qemu"), default="container", help="what test_units.py boots")
    parser.addoption("--keep-machines", action="store_true", help="leave the machines' files in build-vm/")


@pytest.fixture(scope="session", autouse=True)
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root, to make and boot machines")
    DIRECTORY.mkdir(exist_ok=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # shut the machines down, as after Ctrl-C
    # However pytest exits, the machines' mounts disappear with it.
    isolate.unshare(isolate.CLONE_NEWNS)
    isolate.mount(None, "/", None, isolate.MS_REC | isolate.MS_PRIVATE)
    # systemd-nspawn keeps files here under each machine's name, and scenarios that run side by side use the same names.
    os.makedirs("/run/systemd/nspawn", exist_ok=True)
    isolate.mount("tmpfs", "/run/systemd/nspawn", "tmpfs")


@pytest.fixture
def make_machines(request):
    """A function that turns {host name: tree} into {host name: Machine}; the machines are not booted yet.

    Call it once. From then on the test is in the machines' network, and cannot download anything."""
    need("systemd-nspawn", "systemd-container")
    short_name = re.sub(r"__\w+", "", request.node.name, count=1)  # without the outcome, to keep paths short
    scenario = short_name.removeprefix("test_")

    def make(trees, config=CONFIG):
        cleanup.enter_context(bridged_network())
        machines = {}
        for name, tree in trees.items():
            machines[name] = Machine(scenario, name, tree, config)
            cleanup.callback(machines[name].close, request.config.getoption("keep_machines"))
        return machines

    with contextlib.ExitStack() as cleanup:
        yield make
