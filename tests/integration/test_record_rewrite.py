# SPDX-License-Identifier: BSD-3-Clause
"""The real arbiter drops an ended grant from its record. tests/trace/scenarios/ended_grants.trace has the rules."""

import socket
import subprocess

import pytest

from build_info import BUILD
from lab import qnet
from lab.wait import wait_for

HOST = "127.0.0.1"
TIMEOUT_S = 60


@pytest.fixture
def port(tmp_path):
    """Runs an arbiter without TLS, with its files in `tmp_path`. Yields its port."""
    with socket.socket() as reserved, open(tmp_path / "log", "wb") as log:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind((HOST, 0))
        number = reserved.getsockname()[1]
        files = ",".join(f"{name}={tmp_path / name}" for name in ("lock_file", "state_dir", "durable_dir"))
        argv = [BUILD / "corosync-qnetd", "-fd", "-s", "off", "-l", HOST, "-p", str(number), "-S", files]
        with subprocess.Popen([*argv, "-S", f"local_socket_file={tmp_path}/s"], stderr=log) as arbiter:
            try:
                wait_for_log(tmp_path, " started, and listens")
                yield number
            finally:
                arbiter.kill()


def wait_for_log(directory, words):
    wait_for(f"{words!r} in the log", lambda: words in (directory / "log").read_text(), TIMEOUT_S)


def join(port, node_id, heartbeat_ms):
    node = qnet.Probe(HOST, port=port, timeout_s=TIMEOUT_S)
    node.join("alpha", node_id, algorithm=qnet.LMS, heartbeat_ms=heartbeat_ms)
    node.send(qnet.lists([1, 2]))
    node.wait_vote(qnet.ACK)
    return node


@pytest.mark.ci
def test_a_failed_rewrite_leaves_the_records_trusted_and_is_repeated(tmp_path, port):
    state = tmp_path / "state_dir"
    record = state / "cluster-alpha.grants"
    with join(port, 1, 120000) as survivor:
        with join(port, 2, 2000):
            (state / "writing").mkdir()  # in place of the temporary file, this makes every write fail
        wait_for_log(tmp_path, "its vote must have expired")
        survivor.send(qnet.node_list(qnet.MEMBERSHIP, [1, 2], ring=(1, 2)))
        survivor.wait_vote(qnet.ACK)
        assert "holder 2 " in record.read_text()
        assert "trusted 1" in (state / "marker").read_text()

        (state / "writing").rmdir()
        wait_for("the rewrite", lambda: "holder 2 " not in record.read_text(), TIMEOUT_S)
        assert "holder 1 " in record.read_text()
