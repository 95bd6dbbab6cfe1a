# SPDX-License-Identifier: BSD-3-Clause
"""Runs the cases of drbd.py, gfs2.py and sbd.py.

The machines outlive a case, and they need a sandbox that pytest itself cannot enter. So one process stays in the
sandbox for all cases, and each test asks it to run one.
"""

import multiprocessing
import os
import shutil
import traceback

import pytest

from build_info import BUILD
from kernels import drbd, gfs2, machines, sbd
from lab import isolate, runner
from lab.cluster import Lab

CASES = {name: (setup, case) for name, setup, case in gfs2.cases() + sbd.cases() + drbd.cases()}
LOG = BUILD / "kernels.log"
CASE_TIMEOUT_S = 3600


def run_cases(site, connection):
    """Answer each name with (passed, report). Cases with the same setup share the machines, until one fails."""
    installed = None
    while True:
        name = connection.recv()
        setup, case = CASES[name]
        try:
            if setup != installed:
                setup.install(site)
            site.note(f"case {name}")
            passed, report = True, case(site)
            site.arbiter.check_health()
        except Exception as error:
            passed, report = False, f"{error}\nsee {LOG}\n\n{traceback.format_exc()}"
            site.note(f"failed: {error}\nThe arbiter's log:\n{site.arbiter.log}")
        installed = setup if passed else None
        connection.send((passed, report))


def serve(connection):
    """However this process exits, the kernel removes the sandbox's processes, networks and tmpfs."""
    scratch = BUILD / "kernels"
    scratch.mkdir(exist_ok=True)
    isolate.die_with_parent()
    isolate.enter()
    isolate.mount("tmpfs", scratch, "tmpfs")
    machines.prefer(os.getpid())
    runner.prepare(scratch)
    machines.unpack_kernel(scratch)
    machines.make_initramfs(scratch)
    with Lab(scratch, runner.certificates_path(scratch)) as lab, open(LOG, "w", buffering=1, encoding="utf-8") as log:
        run_cases(machines.Site(lab, log), connection)


@pytest.fixture(scope="module")
def site():
    """The connection to the process that has the machines. If that process fails, it says why on stderr."""
    if lacking := runner.missing():
        pytest.skip("needs " + lacking)
    if not (machines.packages().is_dir() and shutil.which("qemu-system-x86_64")):
        pytest.skip("needs qemu and a kernel: see tests/kernels/README.md")
    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(target=serve, args=(theirs,))
    process.start()
    theirs.close()
    yield ours
    process.kill()
    process.join()


@pytest.mark.parametrize("name", CASES)
def test_case_passes_on_emulated_machines(name, site):
    site.send(name)
    if not site.poll(CASE_TIMEOUT_S):
        site.close()  # or the next case would get this one's answer
        pytest.fail(f"no result after {CASE_TIMEOUT_S} s; see {LOG}")
    passed, report = site.recv()
    load = f"(load {os.getloadavg()[0]:.1f})"
    assert passed, f"{report} {load}"
    print(report, load)
