# SPDX-License-Identifier: BSD-3-Clause
"""--check: a healthy node and arbiter have no problem, and every fault is found, with its remedy."""

import json
import shutil
import socket
import ssl

from lab.certs_by_hand import ARBITER_DB, NODE_DB, Hands, run, seen_from_outside
from lab.programs import program
from lab.enrolment import Enrolment
from lab.attackers import Relay
from lab.wait import check, check_equal, wait_for

from .. import scenario

HOUR_S = 3600


def _problems(result):
    """{item: sentence} of a --check with --format=json."""
    return {one["what"]: one["text"] for one in json.loads(result.out) if one["level"] == "problem"}


@scenario()
def certs_check(lab):
    """In a cluster with votes, --check finds nothing, does not disturb the device, and leaves the arbiter's clients unchanged. Then it
    finds: the node's clock ahead and behind, loose permissions, the wrong cluster, the wrong port, no arbiter, an upstream arbiter, a
    revoked certificate, another arbiter's CA, nothing there at all."""
    hands = Hands(lab)
    hands.upstream_flow("ours", "ours")
    hands.start()
    node, arbiter = hands.nodes[0], hands.arbiter.host
    before = hands.arbiter.client_addresses(hands.name)

    def node_check(*options, status=1):
        return _problems(hands.device(node, "ours", "--check", "--format=json", *options, status=status))

    check_equal(node_check(status=0), {}, "problems of a healthy node")
    check_equal(_problems(hands.qnetd("ours", "--check", "--format=json")), {}, "problems of a healthy arbiter")
    check("uses the certificate above" in hands.qnetd("ours", "--check").out, "the daemon's certificate")
    text = hands.device(node, "ours", "--check", "--host", f"{lab.the_arbiter.address}, 127.0.0.1", status=1).out
    check(
        "presents a certificate that this node trusts" in text and "127.0.0.1" in text,
        f"each host of a list is checked: {text}",
    )
    text = hands.device(node, "ours", "--check").out
    check("speaks TLSv1.3" in text and "says that it accepts" in text and "differs from the arbiter's by" in text, text)

    text = hands.device_at(node, 3 * HOUR_S, "--check").out
    check(
        "warning  clock          this node's clock is 3 hours ahead of the arbiter's" in text
        and "preferably with NTP on both hosts" in text,
        f"a clock that is wrong: {text}",
    )
    text = hands.device_at(node, -48 * HOUR_S, "--check").out
    check(
        "this node's clock is 2 days behind the arbiter's" in text and "not valid before" in text,
        f"a clock by which no certificate is valid yet: {text}",
    )

    key = seen_from_outside(node, f"{NODE_DB}/key4.db")
    key.chmod(0o644)
    check("chmod o=" in node_check()["permissions"], "the remedy for loose permissions")
    key.chmod(0o640)
    found = node_check("-n", "another")
    check("field subject" in found["name"], f"another cluster's certificate: {found}")
    check("Connection refused" in node_check("--port", "5999")["address"], "a port that nobody listens on")
    check("has no address" in node_check("--host", "no-such-host.invalid")["address"], "a name without address")
    check_equal(hands.arbiter.client_addresses(hands.name), before, "the cluster's connections")
    hands.cluster.wait_quorate([1, 2])

    # What keeps corosync from starting, and what it has not read.
    conf = node.path("etc", "corosync.conf")
    text = conf.read_text(encoding="ascii")
    conf.write_text(text.replace("quorum {", "quorum {\n    two_node: 1"), encoding="ascii")
    check("Remove that line on all nodes" in node_check()["configuration"], "two_node beside a device")
    conf.write_text(text.replace("    host: ", "    host: another.example, "), encoding="ascii")
    check("Run corosync-cfgtool -R" in node_check()["corosync"], "a file that the running corosync has not read")
    conf.write_text(text, encoding="ascii")

    # The daemon uses other certificates than the ones that are checked.
    hands.qnetd("ours", "-i", "--pem")
    found = _problems(hands.qnetd("ours", "--check", "--pem", "--format=json", status=1))
    check("does not present a certificate from this CA" in found["daemon"], f"another CA's daemon: {found}")

    # An upstream arbiter cannot be asked; ours knows what is revoked.
    hands.arbiter.stop()
    hands.arbiter.start(flavour="upstream")
    text = hands.device(node, "ours", "--check").out
    check("does not object" in text and "date -u" in text, text)
    hands.arbiter.stop()
    hands.arbiter.start(flavour="ours")
    hands.qnetd("ours", "--revoke", hands.name)
    wait_for("the revocation to be known", lambda: "is revoked" in node_check().get("acceptance", ""), 10)
    # A list that root has restored from a backup.
    seen_from_outside(arbiter, f"{ARBITER_DB}/revoked").chmod(0o600)
    found = _problems(hands.qnetd("ours", "--check", "--format=json", status=1))
    check("/revoked cannot be read" in found["daemon"], f"a list that only root can read: {found}")

    # The arbiter's certificates are replaced.
    hands.arbiter.stop()
    shutil.rmtree(seen_from_outside(arbiter, ARBITER_DB))
    hands.qnetd("ours", "-i")
    hands.arbiter.start()
    check("new CA" in node_check()["TLS"], "another CA at the arbiter")
    wait_for(
        "the plain status of the arbiter to mention its nodes",
        lambda: "refused in the last" in hands.arbiter.tool("-s").out,
        30,
    )
    found = _problems(hands.qnetd("ours", "--check", "--format=json", status=1))
    check(
        "corosync-qdevice-net-certutil --check shows what to do" in found["clients"],
        f"nodes that the arbiter turns away: {found}",
    )
    seen_from_outside(arbiter, f"{ARBITER_DB}/key4.db").chmod(0o600)
    found = _problems(hands.qnetd("ours", "--check", "--format=json", status=1))
    check("chgrp" in found["daemon"], f"what the daemon cannot read: {found}")
    arbiter.run(["/usr/bin/chmod", "-R", "go=", ARBITER_DB], ok=True)
    remedy = _problems(hands.qnetd("ours", "--check", "--format=json", status=1))["daemon"].partition(": run ")[2]
    arbiter.run(["/bin/sh", "-ec", remedy], ok=True, env={"PATH": "/usr/bin"})
    check(
        "daemon" not in _problems(hands.qnetd("ours", "--check", "--format=json", status=1)), f"{remedy} does not help"
    )
    # As on a machine where systemd-sysusers has not run since our programs were copied there.
    shutil.rmtree(seen_from_outside(arbiter, ARBITER_DB))
    arbiter.path("etc", "passwd").write_text("root:x:0:0:root:/root:/bin/sh\n", encoding="ascii")
    result = arbiter.run(
        [
            "/usr/bin/unshare",
            "-m",
            "/bin/sh",
            "-c",
            f"mount --bind /etc/corosync/passwd /etc/passwd && exec {program('corosync-qnetd-certutil', 'ours')} -i",
        ]
    )
    check(
        result.status == 1 and "Run systemd-sysusers" in result.err, f"-i before the daemon's user is there: {result}"
    )
    check(not seen_from_outside(arbiter, ARBITER_DB).exists(), "nothing was made")
    run(node, "/bin/rm", "-rf", NODE_DB)
    check("-i" in node_check()["files"], "a node without certificates")


@scenario()
def certs_check_of_a_new_node(lab):
    """What new users run into: the tool of the other machine, also without the core's libraries; missing root
    privileges; a closed firewall; certificates that only --list knew of; a core that is down."""
    enrolment = Enrolment(lab)
    arbiter, node = enrolment.arbiter.host, enrolment.nodes[0]
    tool = program("corosync-qdevice-net-certutil", "ours")

    result = arbiter.run(
        [
            "/usr/bin/unshare",
            "-m",
            "/bin/sh",
            "-c",
            f"for file in /usr/lib/*/libcmap.so.*; do mount --bind /dev/null $file; done; exec {tool} --check",
        ]
    )
    check(
        "this machine looks like an arbiter: check it with corosync-qnetd-certutil --check" in result.out,
        f"on an arbiter: {result}",
    )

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
        lambda: "5999/tcp must be open in the arbiter's firewall" in unreached.text(),
        60,
    )
    check(unreached.running, f"enrol has given up: {unreached.text()}")
    unreached.stop()

    enrolment.join(node, enrolment.invite(nodes=["n1"])[0])
    check(
        "1 certificates were issued" in enrolment.hands.qnetd("ours", "--check").out,
        "a certificate that --list has not shown yet",
    )
    elsewhere = run(node, program("corosync-qnetd-certutil", "ours"), "--check", status=1).out
    check(
        "this machine looks like a node: check it with corosync-qdevice-net-certutil --check" in elsewhere,
        f"on a node: {elsewhere}",
    )
    as_user = ["/usr/bin/setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    said = run(node, *as_user, tool, "--check", status=1).out
    check("Run this as root" in said and "exist" not in said, f"without root's rights: {said}")

    conf = node.path("etc", "corosync.conf")
    conf.write_text(conf.read_text(encoding="ascii").replace("quorum {", "quorum {\n    two_node: 1"), encoding="ascii")
    said = run(node, tool, "--check", status=1).out
    check(
        said.startswith("problem  corosync       it is not running: run systemctl start corosync"),
        f"a core that is down: {said}",
    )
    check("corosync-cfgtool" not in said, f"nothing that needs a running core: {said}")


class _WrongClock(Relay):
    """Has the arbiter's key. It passes the device's protocol on, and answers the tool's question with a time of its own."""

    time_ms = 0

    def serve(self, client):
        if client.recv(1, socket.MSG_PEEK) != b"\x16":
            super().serve(client)
            return
        with self.context.wrap_socket(client, server_side=True) as secure:
            secure.sendall(b"%d granted\n" % self.time_ms)
            secure.unwrap()


@scenario()
def certs_check_impossible_time(lab):
    """--check does not calculate with a time that would overflow."""
    arbiter, node = lab.arbiter("ours"), lab.cluster(start=False).nodes[1].host
    with _WrongClock(lab, arbiter.address) as liar:
        liar.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        liar.context.load_cert_chain(
            lab.certificates / "qnetd-pem" / "cert.pem", lab.certificates / "qnetd-pem" / "key.pem"
        )
        for liar.time_ms, expected in (
            (0, "days ahead of the arbiter's"),
            (-(2**63), "cannot be compared"),
            (2**63 - 1, "cannot be compared"),
        ):
            text = node.run([program("corosync-qdevice-net-certutil", "ours"), "--check", "--host", liar.address]).out
            check(expected in text, f"at {liar.time_ms}: {text}")
