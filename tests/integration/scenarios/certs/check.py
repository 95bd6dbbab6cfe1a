# SPDX-License-Identifier: BSD-3-Clause
"""`quorate doctor` finds each problem with certificates and with the way to the arbiter, and names its remedy."""

import re
import shutil
import socket
import ssl

import pytest

from lab import doctor
from lab.attackers import Relay
from lab.certs_by_hand import ARBITER_DB, NODE_DB, Hands, run, seen_from_outside
from lab.doctor import follow, shifted, wait_certificates_fine, wait_finding, wait_gone
from lab.enrolment import Enrolment, quorate
from lab.programs import program
from lab.wait import wait_for

pytestmark = pytest.mark.busy

HOUR_S = 3600
DAY_S = 86400


def _edit(node, pattern, replacement):
    conf = node.host.path("etc", "corosync.conf")
    conf.write_text(re.sub(pattern, replacement, conf.read_text(encoding="ascii")), encoding="ascii")


def test_certs_check__doctor_finds_each_problem_of_a_node(lab):
    """In a cluster with votes, the doctor finds nothing, and leaves the arbiter's clients unchanged. Then it finds:
    wrong clocks, loose permissions, a lost store, a certificate that expires, a revocation, and a new CA."""
    hands = Hands(lab)
    hands.upstream_flow("ours", "ours")
    hands.arbiter.wrapper = ["/usr/bin/env", "TZ=IST-5:30"]
    hands.start()
    node, arbiter = hands.cluster.nodes[1], hands.arbiter
    before = arbiter.client_addresses(hands.name)
    for machine, store in ((node, NODE_DB), (arbiter, ARBITER_DB)):
        seen_from_outside(machine.host, f"{store}/key4.db").chmod(0o644)
        seen_from_outside(machine.host, store).chmod(0o757)
        follow(machine, wait_finding(machine, "private_keys", "key4.db"), "chmod")
        wait_certificates_fine(machine)
    wait_gone(node, "clock_offset")
    wait_finding(node, "clock_offset", "3 hours ahead of the arbiter's", env=shifted(lab, 3 * HOUR_S))
    wait_finding(node, "clock_offset", "2 days behind the arbiter's", env=shifted(lab, -2 * DAY_S))
    wait_finding(node, "arbiter_expiry", "A CA that this node trusts expires", env=shifted(lab, 36520 * DAY_S))
    run(node.host, "/bin/mv", NODE_DB, f"{NODE_DB}.away")
    wait_finding(node, "node_store", "invite")
    run(node.host, "/bin/mv", f"{NODE_DB}.away", NODE_DB)
    _edit(node, "host: ", "host: another.example, ")
    wait_finding(node, "file_not_read", "corosync-cfgtool -R")
    hands.qnetd("ours", "--renew", "--days", "9")
    wait_finding(node, "arbiter_expiry", "certificate expires in 8 days")
    follow(arbiter, wait_finding(arbiter, "arbiter_expiry", "8 days"), "corosync-qnetd-certutil")
    assert arbiter.client_addresses(hands.name) == before, "the cluster's connections"

    arbiter.stop()
    arbiter.start(flavour="upstream")
    wait_certificates_fine(node)
    arbiter.stop()
    arbiter.start(flavour="ours")
    quorate(hands.arbiter.host, "revoke", "--force", hands.name)
    wait_finding(node, "arbiter", "is revoked")

    arbiter.stop()
    shutil.rmtree(seen_from_outside(arbiter.host, ARBITER_DB))
    hands.qnetd("ours", "-i")
    arbiter.start()
    wait_finding(node, "arbiter", "new CA")
    wait_finding(arbiter, "qnetd.clients_refused", "see the log of corosync-qdevice on that node")


def test_certs_check_of_the_arbiter__doctor_finds_damaged_and_lost_files(lab):
    """A daemon with other certificates, a unit that is not enabled, and files that are damaged, lost, or hidden from
    the daemon's user."""
    hands = Hands(lab)
    hands.upstream_flow("ours", "ours")
    machine, arbiter, pem = hands.arbiter, hands.arbiter.host, "/etc/corosync/qnetd/pem"
    hands.qnetd("ours", "-i", "--pem", "--days", "999")
    machine.start(
        options=["-S", f"tls_cert_file={pem}/server.pem,tls_key_file={pem}/server.pem,tls_ca_file={pem}/ca.pem"]
    )
    wait_finding(machine, "other_certificate", ARBITER_DB)
    run(arbiter, "/bin/mkdir", "-p", "/run/systemd/system")
    run(arbiter, "/bin/mount", "-t", "tmpfs", "none", "/etc/systemd")
    wait_finding(machine, "arbiter_boot", "systemctl enable corosync-qnetd")
    machine.stop()

    quorate(hands.arbiter.host, "revoke", "--force", hands.name)
    for name in ("revoked", "key4.db", ""):
        run(arbiter, "/bin/chmod", "-R", "go=", f"{ARBITER_DB}/{name}")
        remedy = wait_finding(machine, "arbiter_access", f"{ARBITER_DB}/{name}")["remedy"]
        arbiter.run(
            ["/bin/sh", "-ec", remedy.removeprefix("Run ").removesuffix(".")], ok=True, env={"PATH": "/usr/bin"}
        )
        wait_certificates_fine(machine)
    for name, words in (("issued/1.crt", "1 of the issued"), ("revoked", "list of revoked"), ("cert9.db", "database")):
        seen_from_outside(arbiter, f"{ARBITER_DB}/{name}").write_text("damaged")
        wait_finding(machine, "arbiter_store", words)
    shutil.rmtree(seen_from_outside(arbiter, pem))

    # As on a machine where systemd-sysusers has not run since our programs were copied there.
    shutil.rmtree(seen_from_outside(arbiter, ARBITER_DB))
    arbiter.path("etc", "passwd").write_text("root:x:0:0:root:/root:/bin/sh\n", encoding="ascii")
    result = arbiter.run(
        [
            "/usr/bin/unshare",
            "-m",
            "/bin/sh",
            "-c",
            f"mount --bind /etc/corosync/passwd /etc/passwd && exec '{program('corosync-qnetd-certutil', 'ours')}' -i",
        ]
    )
    assert (
        result.status == 1 and "run systemd-sysusers" in result.err
    ), f"-i before the daemon's user is there: {result}"
    assert not seen_from_outside(arbiter, ARBITER_DB).exists(), "nothing was made"
    evidence = wait_finding(machine, "arbiter_store", "quorate restore")["evidence"]
    assert evidence == "There is no CA."


@pytest.mark.ci
def test_certs_check_of_a_new_node__doctor_finds_common_setup_mistakes(lab):
    """What new users run into: a closed firewall, missing root privileges, mistakes in corosync.conf, and a core that
    is down."""
    enrolment = Enrolment(lab)
    node = enrolment.nodes[0]

    unreached = node.start(
        [
            "/bin/bash",
            "-c",
            f'exec "$@" <<<{enrolment.invite()[0]}',
            "-",
            program("quorate/quorate", "ours"),
            "enrol",
            enrolment.arbiter.address,
            "--port=5999",
        ]
    )
    wait_for(
        "advice about a port that does not answer",
        lambda: "port 5999: Connection refused. Check that" in unreached.text(),
        60,
    )
    assert unreached.running, f"enrol has given up: {unreached.text()}"
    unreached.stop()

    enrolment.join(node, enrolment.invite(nodes=["n1"])[0])
    machine, address = enrolment.hands.cluster.nodes[1], enrolment.arbiter.address
    wait_certificates_fine(machine)
    as_user = ["/usr/bin/setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    said = run(node, *as_user, program("quorate/quorate", "ours"), "doctor", status=2).out
    assert "certificate" not in said, f"a store that only root can read is not blamed: {said}"

    for hosts, words in ((f"{address}, 127.0.0.1", "127.0.0.1, port 5403"), ("no-such-host.invalid", "has no address")):
        _edit(machine, "host: .*", f"host: {hosts}")
        wait_finding(machine, "test_connection", words)
    _edit(machine, "host: .*", f"host: {address}\nport: 5999")
    wait_finding(machine, "test_connection", "Connection refused")
    _edit(machine, "5999", "70939")
    wait_finding(machine, "test_connection", "is not a port")
    _edit(machine, "cluster_name: .*", "cluster_name: another")
    wait_finding(machine, "node_store", "field subject")
    wait_finding(machine, "corosync", "systemctl start corosync")
    _edit(machine, "quorum {", "quorum {\n    two_node: 1")
    wait_finding(machine, "two_node_with_device", "Remove the two_node line from the quorum section")


class _WrongClock(Relay):
    """Has the arbiter's key. It passes the device's protocol on, and answers the doctor's question with a time of its
    own."""

    time_ms = 0

    def serve(self, client):
        if client.recv(1, socket.MSG_PEEK) != b"\x16":
            super().serve(client)
            return
        with self.context.wrap_socket(client, server_side=True) as secure:
            secure.sendall(b"%d granted\n" % self.time_ms)
            secure.unwrap()


def test_certs_check_impossible_time__doctor_ignores_a_time_that_would_overflow(lab):
    """The doctor does not calculate with a time that would overflow."""
    arbiter, node = lab.arbiter("ours"), lab.cluster(start=False).nodes[1]
    with _WrongClock(lab, arbiter.address) as liar:
        liar.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        liar.context.load_cert_chain(
            lab.certificates / "qnetd-pem" / "cert.pem", lab.certificates / "qnetd-pem" / "key.pem"
        )
        _edit(node, "host: .*", f"host: {liar.address}")
        wait_finding(node, "clock_offset", "days ahead of the arbiter's")
        for liar.time_ms in (-(2**63), 2**63 - 1):
            found = doctor.findings(node)
            assert "clock_offset" not in [one["name"] for one in found], f"at {liar.time_ms}: {found}"
