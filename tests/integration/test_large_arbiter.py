# SPDX-License-Identifier: BSD-3-Clause
"""The tools beside an arbiter with thousands of clients, which this process plays on the loopback interface."""

import json
import resource
import subprocess

import pytest

from lab import qnet
from lab.one_host import BIN, run, sandboxed
from lab.wait import wait_for

TOOL = BIN / "corosync-qnetd-tool"


def connect(clusters, nodes):
    """Returns the connections, which have to be kept."""
    ids, devices = range(1, nodes + 1), []
    lists = qnet.lists(ids)
    for number in range(clusters):
        for node_id in ids:
            devices.append(
                qnet.Probe("127.0.0.1", source=f"127.0.0.{1 + number % 200}").join(
                    f"c{number}", node_id, heartbeat_ms=120000
                )
            )
            devices[-1].send(lists)
    return devices


@pytest.mark.ci
@sandboxed
def test_large_clusters_are_listed_in_pages_that_fit():
    """Like 200 clusters of 32 nodes with the default ipc_max_send_size, but smaller."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    arbiter = subprocess.Popen([BIN / "corosync-qnetd", "-f", "-s", "off", "-S", "ipc_max_send_size=1000000"])
    wait_for("the arbiter", lambda: run(TOOL, "-s", status=None) == 0, 30)
    devices = connect(40, 32)
    clusters = json.loads(run(TOOL, "-l", "--format=json"))["clusters"]
    arbiter.kill()
    assert [one["name"] for one in clusters] == [f"c{number}" for number in range(40)]
    assert sum(len(one["nodes"]) for one in clusters) == len(devices)
