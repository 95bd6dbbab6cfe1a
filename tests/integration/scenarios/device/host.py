# SPDX-License-Identifier: BSD-3-Clause
"""Our device on hosts that are less than ideal: busy, or without permission for real-time scheduling."""

import os
import signal

import pytest

from lab.our_device import helper, leases_ended, our_cluster, wait_cast
from lab.wait import pause_ms

from .. import ANY_CORE


@pytest.mark.mixes(*ANY_CORE)
def test_device_stays_in_its_cgroup(lab):
    """Real-time scheduling is refused. The device says so and stays in its control group."""
    _, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[1]
    node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"], ok=True)
    node.host.run(["/usr/bin/touch", "/sys/fs/cgroup/cgroup.procs"], ok=True)
    node.device_wrapper = ["/usr/bin/prlimit", "--rtprio=0", "/usr/bin/setpriv", "--bounding-set=-sys_nice"]
    node.start_device_alone()
    node.wait_device_answers()
    assert "(SCHED_RR) was denied" in node.device.text(), f"a warning: {node.device.text()}"
    assert (
        node.host.run(["/usr/bin/cat", "/sys/fs/cgroup/cgroup.procs"], ok=True).out == ""
    ), "moves into the root group"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_rides_out_stalls(lab):
    """The core or the voter gets no processor for 400 ms, again and again. The device neither complains nor starts
    another voter."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    wait_cast(node, "yes")
    voter, before = helper(node, "qdevice-voter"), len(node.device.text())
    for pid in (node.corosync.pid, voter) * 3:
        os.kill(pid, signal.SIGSTOP)
        pause_ms(400)
        os.kill(pid, signal.SIGCONT)
        assert "The voter" not in node.device.text()[before:], f"a complaint: {node.device.text()[before:]}"
        pause_ms(100)
    assert helper(node, "qdevice-voter") == voter, "the voter"
    assert leases_ended(node) == 0, "leases that ended"
