# SPDX-License-Identifier: BSD-3-Clause
"""Our device on hosts that are less than ideal: busy, or without permission for real-time scheduling."""

from lab.our_device import our_cluster
from lab.wait import check, check_equal

from . import scenario


@scenario(ours_only=True)
def device_stays_in_its_cgroup(lab):
    """Real-time scheduling is refused. The device says so and stays in its control group."""
    _, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[1]
    node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"], ok=True)
    node.host.run(["/usr/bin/touch", "/sys/fs/cgroup/cgroup.procs"], ok=True)
    node.device_wrapper = ["/usr/bin/prlimit", "--rtprio=0", "/usr/bin/setpriv", "--bounding-set=-sys_nice"]
    node.start_device_alone()
    node.wait_device_answers()
    check("Could not set SCHED_RR" in node.device.text(), f"a warning: {node.device.text()}")
    check_equal(node.host.run(["/usr/bin/cat", "/sys/fs/cgroup/cgroup.procs"], ok=True).out, "", "moves into the root group")
