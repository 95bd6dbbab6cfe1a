# SPDX-License-Identifier: BSD-3-Clause
"""Tests that must fail, most of them although their own checks pass. tests/test_harness.py runs them."""

import signal

import pytest

from lab.cluster import STALLS
from lab.wait import now_ns


def test_split_brain_beside_stalls(lab):
    """Two nodes with two_node are partitioned, while the witness reports that the machine has stood still."""
    cluster = lab.cluster(device=False, token_ms=1000, quorum={"two_node": 1})
    cluster.partition([1], [2])
    for node_id in cluster.nodes:
        cluster.wait_belief(node_id, {node_id})
    cluster.hold("split brain", [1, 2], cluster.tolerance_ms / 1000 + 1)
    lab.witness.kill()
    (lab.scratch / STALLS).write_text(f"{now_ns()} machine 5000\n{now_ns()} programs 5000\n", encoding="ascii")


def test_crash(lab):
    node = lab.cluster(start=False).nodes[1]
    node.start_device_alone()
    node.wait_device_answers()
    node.device.signal(signal.SIGSEGV)
    node.device.wait(10)


def test_sanitizer_report_of_a_command(lab):
    lab.host("n1", {}).run(["/bin/sh", "-c", "echo ERROR: AddressSanitizer: planted >&2; exit 1"])


def test_false_assertion(lab):
    """The number 500 is only in the middle of a long value, which pytest would normally abbreviate."""
    assert "planted" in lab.host("n1", {}).run(["/usr/bin/seq", "-s", ",", "1000"]).out


def test_skip():
    pytest.skip("planted")
