# SPDX-License-Identifier: BSD-3-Clause
"""Recipes of the guides that can be followed on one host, taken from their text."""

import os
import pathlib
import re

import pytest

from lab.guides import blocks
from lab.one_host import WORK, run, sandboxed

pytestmark = pytest.mark.ci

CEPH = pathlib.Path("/var/lib/ceph")
FSID = "5b1f0c1e-7a52-11ef-9d3c-525400123456"


def _check_ceph(*directories, fsid=FSID, answer=0, wrapper=()):
    """Runs the guide's check on a node with these directories. Returns its status, and what it has asked `ceph`."""
    run("rm", "-rf", CEPH)
    for directory in directories:
        (CEPH / directory).mkdir(parents=True)
        CEPH.chmod(0o750)
    asked = WORK / "asked"
    asked.write_text("")
    for name, text in {
        "check": blocks("docs/howto/proxmox.md")["sh", "ceph"],
        "ceph": f'#!/bin/sh\n[ "$1" != fsid ] || exec echo {fsid}\necho "$@" >>{asked}\nexit {answer}\n',
        "sleep": "#!/bin/sh\n",
    }.items():
        (WORK / name).write_text(text)
        (WORK / name).chmod(0o755)
    status = run(*wrapper, WORK / "check", status=None, env={"PATH": f"{WORK}:{os.environ['PATH']}"})
    return status, asked.read_text().splitlines()


@sandboxed
def test_ceph_check_asks_about_the_daemons_of_proxmox_and_of_cephadm():
    both = ["osd ok-to-stop 0 12", "mon ok-to-stop n1.example"]
    assert _check_ceph("osd/ceph-0", "osd/ceph-12", "mon/ceph-n1.example", "bootstrap-osd") == (0, both)
    assert _check_ceph(*(f"{FSID}/{name}" for name in ("osd.0", "osd.12", "mon.n1.example", "mgr.n1"))) == (0, both)
    assert _check_ceph(f"{FSID}/osd.0", answer=16) == (1, ["osd ok-to-stop 0"])


@sandboxed
def test_ceph_check_passes_on_a_node_without_daemons():
    assert _check_ceph() == (0, [])
    assert _check_ceph("osd", "mon", f"{FSID}/crash.n1", f"{FSID}/removed/osd.3_2026-01-01") == (0, [])


@sandboxed
def test_ceph_check_fails_if_it_cannot_see_the_daemons_or_their_cluster():
    assert _check_ceph(f"{FSID}/osd.0", fsid="another") == (1, [])
    assert _check_ceph("osd/ceph-0", wrapper=["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]) == (1, [])


def test_compose_file_publishes_only_the_arbiter_to_the_network():
    ports = re.findall(r'ports: \["(.*)"\]', blocks("docs/howto/nas.md")["yaml", "compose"])
    assert ports == ["5403:5403", "127.0.0.1:5480:5480"]
