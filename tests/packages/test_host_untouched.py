# SPDX-License-Identifier: BSD-3-Clause
"""Preparing for the demo or the tests leaves the machine's cluster software alone.

These tests install and purge packages. They are for a tree of .ci/debian, after `make packages`."""

import os
import pathlib
import subprocess

import pytest

SRC = pathlib.Path("/usr/src/quorate")
OURS = ("quorate-arbiter", "quorate-device", "quorate-core", "quorate")
DAEMONS = ("usr/sbin/corosync", "usr/sbin/corosync-qdevice", "usr/bin/corosync-qnetd")


@pytest.fixture(autouse=True, scope="module")
def disposable_machine():
    if os.geteuid() != 0 or pathlib.Path.cwd() != SRC or os.path.exists("/run/systemd/system"):
        pytest.fail("This changes what is installed on the machine: run it with .ci/debian", pytrace=False)


def run(*argv, status=0):
    """Return all output of a command, which must exit with this status."""
    done = subprocess.run(
        argv,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"},
        text=True,
        check=False,
    )
    assert done.returncode == status, done.stdout
    return done.stdout


def installed(*prefixes):
    """The versions of the installed packages whose names start with one of these prefixes."""
    lines = run("dpkg-query", "-W", "-f", "${db:Status-Status} ${Package} ${Version}\n").splitlines()
    rows = (line.split() for line in lines if line.startswith("installed "))
    return {name: version for _, name, version in rows if name.startswith(prefixes)}


@pytest.fixture
def our_packages():
    added = set(OURS) - set(installed("quorate"))
    archives = [path for name in added for path in sorted(SRC.glob(f"build/packages/*/{name}_*.deb"))[:1]]
    assert len(archives) == len(added), "run `make packages` first"
    try:
        run("apt-get", "install", "-y", "--no-install-recommends", *archives)
        yield
    finally:
        if added:
            run("dpkg", "--purge", *added)


@pytest.fixture
def obstacle(tmp_path):
    """An installed package that conflicts with spin, which the purpose `model` asks for."""
    control = tmp_path / "obstacle/DEBIAN/control"
    control.parent.mkdir(parents=True)
    control.write_text(
        "Package: obstacle\nVersion: 1\nArchitecture: all\nConflicts: spin\nMaintainer: nobody\nDescription: a test\n"
    )
    run("dpkg-deb", "--build", tmp_path / "obstacle")
    run("dpkg", "--install", tmp_path / "obstacle.deb")
    yield
    run("dpkg", "--purge", "obstacle")


@pytest.mark.usefixtures("our_packages")
def test_our_packages_stay_installed():
    before = installed("quorate")

    run(".ci/packages", "build", "test")

    assert installed("quorate") == before
    assert not installed("corosync")
    for daemon in DAEMONS:
        assert (SRC / "build/upstream" / daemon).read_bytes() != pathlib.Path("/", daemon).read_bytes()
    assert run(".ci/packages", "build", "test") == "", "the second run has nothing to do"


@pytest.mark.usefixtures("obstacle")
def test_stops_rather_than_remove_a_package():
    assert "remove obstacle" in run(".ci/packages", "model", status=1)
    assert installed("obstacle")
