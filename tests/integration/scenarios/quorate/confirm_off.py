# SPDX-License-Identifier: BSD-3-Clause
"""quorate doctor on a node that waits for another one's extended lease."""

from lab.doctor import follow, wait_first
from lab.wait import wait_for

from .. import scenario


@scenario()
def remedy_confirm_off(lab):
    """The last node crashes with an extended lease, and the other one starts. The doctor's command ends its wait."""
    lab.device_flavour = "ours"
    arbiter = lab.arbiter()
    cluster = lab.cluster(net={"without_arbiter": "always"})
    one, two = cluster.nodes.values()
    wait_for(
        "the nodes to agree to extended leases", lambda: "No extended lease" not in one.device_tool("-s", "-v").out, 20
    )
    two.stop()
    wait_for("the extended lease", lambda: "Extended lease left" in one.device_tool("-s", "-v").out, 20)
    one.kill()
    two.start()
    follow(
        two, wait_first(two, "no_quorum", "--confirm-off 1 on the arbiter's host"), "corosync-qnetd-tool", where=arbiter
    )
    cluster.wait_quorate([2])
