# SPDX-License-Identifier: BSD-3-Clause
"""Support tools and runbooks search the log for upstream's phrases. The same events must give the same lines with
either core."""

import re

import pytest

from lab.cpg import Groups
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_COMPLETED = "[MAIN  ] Completed service synchronization, ready to provide service."
_FAILED = [
    "[TOTEM ] Token has not been received in N ms",
    "[TOTEM ] A processor failed, forming new configuration: token timed out (1000ms), waiting 1200ms for consensus.",
]


class _Log:
    """What a core has logged since the last step, without the numbers that differ from run to run."""

    def __init__(self, node):
        self.node = node
        self.start = 0

    def text(self):
        text = re.sub(r"membership \(\w+\.\w+\)", "membership (RING)", self.node.corosync.text()[self.start :])
        return re.sub(r"received in \d+ ms", "received in N ms", text)

    def expect(self, *lines, absent=()):
        """Wait for these lines; a line may go on after a space, but not with more node ids."""

        def missing():
            return [
                line for line in lines if not re.search(re.escape(line) + r"($| (?![0-9]))", self.text(), re.MULTILINE)
            ]

        try:
            wait_for("lines in the log", lambda: not missing(), 20)
        finally:
            assert missing() == [], f"lines missing from\n{self.text()}"
        for phrase in absent:
            assert phrase not in self.text(), f"{phrase!r} is in\n{self.text()}"
        self.skip()

    def skip(self):
        self.start = len(self.node.corosync.text())


def _check_rate_limit(log, since_ns):
    """Our core writes ten retransmit lists at once, then one in 5 s, and explains them once a minute."""

    def retransmitted():
        return int(
            log.node.host.run(
                ["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", "stats.srp.mcast_retx"], ok=True
            ).out.split()[-1]
        )

    wait_for("many retransmissions", lambda: retransmitted() > 200, 20)
    text, seconds = log.text(), (now_ns() - since_ns) / 1e9
    assert text.count("Retransmit List") <= 11 + seconds / 5, f"too many lines:\n{text}"
    assert 1 <= text.count("are being lost") <= 1 + seconds / 60, f"the explanation:\n{text}"


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("core", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_core_log_phrases__match_upstreams(lab, core):
    """A start, packet loss, a clean stop and a crash, as the core logs them."""
    lab.core_flavour = core
    cluster = lab.cluster(nodes=3, device=False, token_ms=1000, wait_for_all=True, transport="udpu", start=False)
    first, second, third = cluster.nodes.values()
    log = _Log(first)
    first.start_corosync()
    wait_for("the start in the log", lambda: re.search(r"Corosync Cluster Engine .* starting up", log.text()), 20)
    log.expect(
        "[QUORUM] Sync members[1]: 1",
        "[QUORUM] Sync joined[1]: 1",
        "[QUORUM] Members[1]: 1",
        _COMPLETED,
        "[TOTEM ] A new membership (RING) was formed. Members joined: 1",
        absent=["primary component"],
    )
    second.start_corosync()
    log.expect("[QUORUM] Members[2]: 1 2", _COMPLETED)
    third.start_corosync()
    log.expect(
        "[QUORUM] This node is within the primary component and will provide service.",
        "[QUORUM] Members[3]: 1 2 3",
        _COMPLETED,
    )

    groups = Groups(cluster)
    groups.add(1, "group", 1000, 10000)
    groups.settle()
    lossy_ns = now_ns()
    third.host.run(
        "/usr/sbin/iptables -A INPUT -i lan -m length --length 500:1500 "
        "-m statistic --mode random --probability 0.7 -j DROP".split(),
        ok=True,
    )
    groups.talk(1)
    wait_for("retransmissions in the log", lambda: re.search(r"\[TOTEM \] Retransmit List: [0-9a-f]+", log.text()), 20)
    if core == "ours":
        _check_rate_limit(log, lossy_ns)
    third.host.run(["/usr/sbin/iptables", "-F"], ok=True)
    groups.settle()
    log.skip()

    third.stop_corosync()
    log.expect(
        "[QUORUM] Sync members[2]: 1 2",
        "[QUORUM] Sync left[1]: 3",
        "[QUORUM] Members[2]: 1 2",
        _COMPLETED,
        "[TOTEM ] A new membership (RING) was formed. Members left: 3",
        absent=["ailed", "primary component"],
    )
    third.start_corosync()
    log.expect("[TOTEM ] A new membership (RING) was formed. Members joined: 3", _COMPLETED)
    second.kill_corosync()
    third.kill_corosync()
    log.expect(
        *_FAILED,
        "[QUORUM] Sync left[2]: 2 3",
        "[TOTEM ] A new membership (RING) was formed. Members left: 2 3",
        "[TOTEM ] Failed to receive the leave message. failed: 2 3",
        "[QUORUM] Members[1]: 1",
        _COMPLETED,
        "[QUORUM] This node is within the non-primary component and will NOT provide any services.",
    )
    first.stop_corosync()
    log.expect("[MAIN  ] Node was shut down by a signal", "[MAIN  ] Corosync Cluster Engine exiting normally")
