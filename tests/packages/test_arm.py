# SPDX-License-Identifier: BSD-3-Clause
"""The unit tests on ARM, under the statically linked emulator of Debian 13.

Debian cannot install the libraries of two of these architectures together, and they replace the machine's own. So each
needs a tree to itself, and the mark keeps them out of a run of the whole directory. Choose one: -m soak -k arm64.
"""
import concurrent.futures
import os
import re

import pytest

from packages.system import must, run

pytestmark = pytest.mark.soak


def failure(build, emulator, program):
    """Run a unit test. Returns its output if it has failed, or has exited before its last test; otherwise ""."""
    environment = f"Q_BUILD=$PWD Q_EMULATOR={emulator} CMOCKA_MESSAGE_OUTPUT=TAP"
    status, output = run(f"cd {build}; {environment} timeout 900 {emulator} {program}")
    planned = sum(map(int, re.findall(r"^1\.\.(\d+)", output, re.M)))
    passed = len(re.findall(r"^(?:ok \d|not ok \d+ # SKIP)", output, re.M))
    return "" if status == 0 and passed == planned > 0 else f"{program}: status {status}\n{output}"


@pytest.mark.parametrize(
    "architecture, host, emulator",
    [("arm64", "aarch64-linux-gnu", "qemu-aarch64"), ("armhf", "arm-linux-gnueabihf", "qemu-arm")],
    ids=["arm64", "armhf"],
)
def test_unit_tests_pass(architecture, host, emulator):
    build = f"build-{architecture}"
    must(f".ci/packages {architecture}")
    must(f"./autogen.sh; mkdir {build}; cd {build}; ../configure -q --host={host} --enable-werror")
    must(f"make -C {build} --eval 'unit-tests.list: ; echo $(UNIT_TESTS) >$@' unit-tests.list")
    programs = must(f"cat {build}/unit-tests.list").split()
    assert programs
    must(f"make -C {build} -j$(nproc) all {' '.join(programs)}")

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        failed = list(filter(None, pool.map(lambda program: failure(build, emulator, program), programs)))
    assert not failed, "\n".join(failed)
