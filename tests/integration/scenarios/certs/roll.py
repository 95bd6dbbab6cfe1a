# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter's certificate, and then its CA, are changed while clusters vote (docs/howto/certificates.md, "When the CA
ends")."""

import json
import types

import pytest

from lab import doctor
from lab.certs_by_hand import ARBITER_DB, NODE_DB, Hands, run, seen_from_outside, stored
from lab.enrolment import Enrolment
from lab.our_device import leases_ended
from lab.wait import now_ns, wait_for

pytestmark = pytest.mark.busy

LOADED = "new connections use the credentials just loaded"
NEXT = "/etc/corosync/next.crt"


class _Arbiter:
    """Steps on the arbiter, each until the daemon has loaded the result. Otherwise that takes seconds
    (certs_arbiter_takes_new_files)."""

    def __init__(self, hands):
        self.hands = hands

    def done(self, *options):
        before = self.hands.arbiter.log.count(LOADED)
        result = self.hands.qnetd("ours", *options)
        self.hands.arbiter.reload()
        wait_for(
            f"the daemon to take what {options} has made", lambda: self.hands.arbiter.log.count(LOADED) > before, 40
        )
        return result

    def refused(self, *options, words=(), not_words=()):
        result = self.hands.qnetd("ours", *options, status=1)
        assert all(word in result.err for word in words), f"{words} in {result}"
        assert not any(word in result.err for word in not_words), f"none of {not_words} in {result}"

    def trust_by_hand(self, host):
        """The steps in docs/howto/certificates.md for nodes with upstream tools."""
        exported = run(self.hands.arbiter.host, "/usr/bin/certutil", "-L", "-d", ARBITER_DB, "-n", "QNet CA", "-a").out
        seen_from_outside(host, NEXT).write_text(exported)
        run(
            host,
            "/usr/bin/certutil",
            "-A",
            "-d",
            NODE_DB,
            "-f",
            f"{NODE_DB}/pwdfile.txt",
            "-n",
            "QNet CA 2",
            "-t",
            "CT,c,c",
            "-i",
            NEXT,
        )


def _issuers(hands):
    """{node: roles of the CAs that signed its certificates, the current one last}, by fingerprint, because both
    CAs have the same name."""
    listed = json.loads(hands.qnetd("ours", "--list", "--format=json").out)
    roles = {one["sha256"]: one["role"] for one in listed if one["role"] in ("ca", "former_ca")}
    found = {}
    for one in listed:
        if one["role"] in ("cluster", "dropped"):
            found.setdefault(one["node"], []).append(roles.get(one["issuer_sha256"]))
    return {node: sorted(issuers, key=lambda role: role == "ca") for node, issuers in found.items()}


@pytest.mark.ci
def test_certs_roll_over__change_of_ca_costs_no_vote(lab):
    """A new certificate for the arbiter, then another CA, with nodes renewing in between: no vote is lost and no
    lease ends. The second step, which would lock out a node, is refused and names it. At the end a node with a former
    certificate is refused, and the log says why; the others come back after a restart."""
    enrolment = Enrolment(lab)
    arbiter, (first, second) = _Arbiter(enrolment.hands), enrolment.nodes
    guest = lab.host("guest", {"arb": 77})
    guest.path("etc", "qdevice", "net").mkdir(parents=True)
    for host, code in zip((first, second), enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(host, code)
    enrolment.join(guest, enrolment.invite("guests", nodes=["g1"])[0], "--node=g1")
    enrolment.start_cluster()
    cluster, start = enrolment.hands.cluster, now_ns()

    arbiter.done("--renew")
    arbiter.done("--roll-over", "begin")
    arbiter.refused("--renew", words=["--roll-over finish"])
    enrolment.hands.device(first, "ours", "--renew", "--host", enrolment.arbiter.address)
    arbiter.refused("--roll-over", "finish", words=["n2", "g1", "would be locked out"], not_words=["n1"])
    doctor.wait_finding(enrolment.arbiter, "rollover", "--roll-over finish")
    enrolment.join(second, enrolment.invite(nodes=["n2"])[0])  # a new code is as good as --renew
    arbiter.trust_by_hand(guest)
    arbiter.refused("--roll-over", "finish", words=["g1"], not_words=["n1", "n2"])
    assert _issuers(enrolment.hands) == {
        "n1": ["former_ca", "ca"],
        "n2": ["former_ca", "ca"],
        "g1": ["former_ca"],
    }, "who has signed the nodes' certificates"
    arbiter.done("--roll-over", "finish", "--force")
    assert _issuers(enrolment.hands) == {
        "n1": [None, "ca"],
        "n2": [None, "ca"],
        "g1": [None],
    }, "in the end"
    cluster.check_quorate_since([1, 2], start)
    assert [leases_ended(node) for node in cluster.nodes.values()] == [0, 0], "leases that ended meanwhile"

    conf = first.path("etc", "corosync.conf").read_text()
    guest.path("etc", "corosync.conf").write_text(conf.replace(enrolment.name, "guests"))
    doctor.wait_finding(types.SimpleNamespace(host=guest), "test_connection", "certificate")
    wait_for("the reason in the arbiter's log", lambda: "not issued by a trusted CA" in enrolment.arbiter.log, 20)
    enrolment.arbiter.stop()
    enrolment.arbiter.start()
    wait_for("both nodes to be back", lambda: enrolment.arbiter.nodes_connected(enrolment.name) == [1, 2], 40)
    enrolment.arbiter.check_health()


def test_certs_roll_over_upstream__devices_are_accepted_at_each_step(lab):
    """Upstream tools and devices on the nodes: the new CA is installed by hand, then a new certificate by the upstream
    flow. At each step the devices, restarted, are accepted."""
    hands = Hands(lab, device="upstream")
    arbiter, address = _Arbiter(hands), "/etc/corosync/answer"
    hands.upstream_flow("ours", "upstream")
    hands.start()
    first, second = hands.nodes

    def connect_anew():
        before = set(hands.arbiter.client_addresses(hands.name).values())
        for node in hands.cluster.nodes.values():
            node.kill_device()
            node.start_device()
        wait_for(
            "both nodes at the arbiter, by other connections",
            lambda: hands.arbiter.nodes_connected(hands.name) == [1, 2]
            and before.isdisjoint(hands.arbiter.client_addresses(hands.name).values()),
            40,
        )

    arbiter.done("--roll-over", "begin")
    for host in (first, second):
        arbiter.trust_by_hand(host)
    connect_anew()
    request = stored(hands.device(first, "upstream", "-r", "-n", hands.name))
    hands.carry(first, request, hands.arbiter.host, address)
    signed = stored(hands.qnetd("ours", "-s", "-c", address, "-n", hands.name))
    hands.carry(hands.arbiter.host, signed, first, address)
    packed = stored(hands.device(first, "upstream", "-M", "-c", address))
    hands.carry(first, packed, second, address)
    hands.device(second, "upstream", "-m", "-c", address)
    arbiter.refused("--roll-over", "finish", words=[hands.name, "all nodes that share this certificate"])
    arbiter.done("--roll-over", "finish", "--force")
    connect_anew()
