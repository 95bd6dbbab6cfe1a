# SPDX-License-Identifier: BSD-3-Clause
"""Two clusters of one name, told apart by an identity in the certificates from enrolment."""

import json
import re

import pytest

from lab.certs_by_hand import NODE_DB, run
from lab.enrolment import Enrolment, quorate
from lab.wait import wait_for

pytestmark = pytest.mark.busy


def _identity(host):
    """The identity in a node's certificate."""
    der = run(
        host,
        "/bin/sh",
        "-c",
        f"certutil -L -d {NODE_DB} -n 'Cluster Cert' -a | openssl x509 -noout -ext subjectAltName",
    ).out
    found = re.findall(r"URI:quorate-cluster:([0-9a-f-]{36})[,\s]", der)
    assert len(found) == 1, f"identities in the certificate of {host.name}: {der}"
    return found[0]


@pytest.mark.ci
def test_certs_identity_upstream__is_accepted_by_upstreams_daemons(lab):
    """Certificates with an identity serve the upstream arbiter and the upstream device."""
    enrolment = Enrolment(lab, device="upstream")
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(host, code)
    assert _identity(enrolment.nodes[0]) == _identity(enrolment.nodes[1]), "one cluster, one identity"
    enrolment.arbiter.stop()
    enrolment.arbiter.start("upstream")
    enrolment.start_cluster()


def test_certs_identity_two_of_one_name__only_the_first_cluster_is_served(lab):
    """Two nodes have certificates of two clusters of one name: the first to connect is served; the other node's status
    and the arbiter say what to do. With a code for the first one's cluster it gets in. Renewal keeps a certificate's
    identity."""
    enrolment = Enrolment(lab)
    hosts, cluster = enrolment.nodes, enrolment.hands.cluster
    enrolment.join(hosts[0], enrolment.invite(nodes=["n1"])[0])
    # With its corosync.conf, n2 would be recognised as the peer of n1, and refused.
    hosts[1].path("etc", "corosync.conf").unlink()
    enrolment.join(hosts[1], enrolment.invite(nodes=["n2"], options=["--another"])[0])
    cluster.write_config(cluster.nodes[2])
    identities = [_identity(host) for host in hosts]
    assert identities[0] != identities[1], f"two identities: {identities}"
    ambiguous = quorate(enrolment.arbiter.host, "invite", enrolment.name, status=3)
    assert all(identity in ambiguous.err for identity in identities), f"which there are: {ambiguous}"
    assert (
        "--identity" in quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, status=3).err
    ), "nobody is thrown out by a guess"

    cluster.start()
    wait_for("one of them to be served", lambda: len(enrolment.arbiter.nodes_connected(enrolment.name)) == 1, 60)
    served = enrolment.arbiter.nodes_connected(enrolment.name)[0] - 1
    refused = cluster.nodes[2 - served]
    wait_for("the other to be refused", lambda: "these are two clusters of one name" in enrolment.arbiter.log, 30)
    wait_for(
        "its device to say why",
        lambda: "rename one of them (totem.cluster_name)" in refused.device_tool("-s", "-v").out,
        30,
    )
    shown = json.loads(enrolment.arbiter.tool("-l", "--format=json").out)["clusters"][0]
    assert shown["identity"] == identities[served], "the identity that is served"

    before = identities[served]
    code = enrolment.invite(options=["--identity", before[:8]])[0]
    enrolment.join(hosts[1 - served], code, "--replace")
    cluster.wait_all()
    enrolment.hands.device(hosts[served], "ours", "--renew", "--host", enrolment.arbiter.address)
    assert [_identity(host) for host in hosts] == [before, before], "identities in the end"
    other = identities[1 - served]
    said = quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, "--identity", other[:6]).out
    assert "with 1 certificate on record" in said, f"the other cluster's only certificate: {said}"
    listed = [
        (one["role"], one.get("node"), one["state"], one["identity"])
        for one in json.loads(enrolment.hands.qnetd("ours", "--list", "--format=json").out)
    ]
    for row in (("cluster", f"n{2 - served}", "revoked", other), ("cluster", f"n{served + 1}", "valid", before)):
        assert row in listed, f"{row} in the list: {listed}"
    assert (
        sorted(one[2] for one in listed if one[0] == "invitation") == ["used"] * 3
    ), f"what became of the codes: {listed}"
    wait_for("the list in force", lambda: "revocations in force" in enrolment.arbiter.log, 10)
    assert enrolment.arbiter.nodes_connected(enrolment.name) == [1, 2], "nodes of the cluster that was not revoked"
