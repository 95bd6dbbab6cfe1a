# SPDX-License-Identifier: BSD-3-Clause
"""What `quorate` blames at a site with a dead address, a dead name server, or a line that loses large packets."""

import pytest

from lab import doctor
from lab.enrolment import Enrolment, quorate
from lab.names import Names
from lab.our_device import our_cluster, status, watch_for
from lab.programs import program
from lab.untidy import CLOSED_4, LIVE_4, NAME, NO_ROUTE_6, SILENT_4, SILENT_6, give_name
from lab.wait import now_ns, wait_for


def _enrolled(lab, addresses):
    """Returns the `Enrolment` of a running cluster, whose arbiter has a name with these addresses."""
    enrolment = Enrolment(lab, host=NAME)
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"]), strict=True):
        give_name(host, addresses)
        enrolment.join(host, code, where=NAME)
    enrolment.start_cluster()
    return enrolment


def _said(node, *words):
    """Runs quorate with its default timeout, and returns its output on one line."""
    return " ".join(node.host.run([program("quorate/quorate", "ours"), *words]).out.split())


@pytest.mark.parametrize("other", [pytest.param(NO_ROUTE_6, marks=pytest.mark.ci), SILENT_6, CLOSED_4])
def test_cause_refused_certificate__is_not_hidden_by_a_dead_address(lab, other):
    enrolment = _enrolled(lab, (LIVE_4, other))
    cluster = enrolment.hands.cluster
    node = cluster.nodes[1]
    quorate(enrolment.arbiter.host, "revoke", "alpha", "n1", "--force")
    wait_for("the refusal", lambda: "refuses this node" in status(node)["vote"]["why"], 30)
    watch_for("another cause", lambda: "refuses this node" not in status(node)["vote"]["why"], 3)
    doctor.wait_finding(node, "arbiter", "do not accept each other's certificates")
    cluster.block_arbiter(1)
    wait_for("the silence", lambda: "refuses this node" not in status(node)["vote"]["why"], 30)
    assert not status(node)["arbiter"]["closed_cleanly"], "a refusal is taken for a shutdown"


def test_cause_dead_addresses__delay_neither_renewal_nor_the_test_connection(lab):
    enrolment = _enrolled(lab, (SILENT_6, SILENT_4, LIVE_4, NO_ROUTE_6))
    node = enrolment.hands.cluster.nodes[1]
    assert "test connection" not in _said(node, "doctor")
    start = now_ns()
    enrolment.join(node.host, enrolment.invite(nodes=["n1"])[0], where=NAME)
    node.host.run([program("corosync-qdevice-net-certutil", "ours"), "--renew"], ok=True)
    lab.check_took("enrolling and renewing", (now_ns() - start) / 1e6, 20000, start)
    enrolment.arbiter.kill()
    doctor.wait_finding(node, "arbiter", "Connection refused. Check that corosync-qnetd is running")


def test_cause_dead_name_server__is_not_blamed_on_a_firewall(lab):
    _, cluster = our_cluster(lab, host="arbiter4")
    Names(cluster.nodes[1].host, "silent")
    assert "timed out. The host may be off, or the cause may be DNS" in _said(cluster.nodes[1], "doctor")


def test_cause_mtu_black_hole__is_not_blamed_on_enrolment(lab):
    enrolment = Enrolment(lab)
    lab.bad_line("arb", "n1", 0)  # such a line carries no merged segments, which would ignore the MTU
    lab.wires.set_port_mtu("arb", "n1", 600)
    result = enrolment.refused(enrolment.nodes[0], enrolment.invite()[0], "MTU", logged="")
    assert "enrolment=off" not in result.err
