# SPDX-License-Identifier: BSD-3-Clause
"""Enrolment: invitations alone are enough to set up a cluster, and attackers are refused."""

import json
import os
import re
import signal
import socket
import ssl
import time

import pytest

from lab import attackers, certs, costly
from lab.certs_by_hand import ARBITER_DB, NODE_DB, run, seen_from_outside
from lab.programs import program
from lab.enrolment import Enrolment, quorate
from lab.our_device import leases_ended, processes
from lab.qnet import PORT
from lab.attackers import Flood, Middle, Relay, attach, forge, guess, say
from lab.wait import now_ns, pause_ms, wait_for

pytestmark = pytest.mark.busy

INVITATIONS = "corosync-qnetd/invitations"


def _invitations(enrolment):
    return sorted(enrolment.arbiter.host.path("lib", INVITATIONS).glob("*.invitation"))


def _invitation(enrolment, code):
    return next(path for path in _invitations(enrolment) if json.loads(path.read_text())["code"] == code)


@pytest.mark.check
def test_certs_join_from_nothing__invitations_alone_give_a_cluster_the_vote(lab):
    """From empty hosts to a cluster with votes: -i and invite on the arbiter, enrol on each node, no files copied. Each
    node has its own key."""
    enrolment = Enrolment(lab)
    codes = enrolment.invite(nodes=["n1", "n2"])
    for host, code in zip(enrolment.nodes, codes):
        enrolment.join(host, code)
    keys = {enrolment.fingerprint(host) for host in enrolment.nodes}
    assert len(keys) == 2, f"each node has a key of its own: {keys}"
    # These tell pcs and Red Hat's role that a node has its certificate.
    for host in enrolment.nodes:
        assert enrolment.hands.nicknames(host, NODE_DB) == {"QNet CA": "CT", "Cluster Cert": "u"}, "nicknames and trust"
        shown = run(host, "/usr/bin/certutil", "-d", NODE_DB, "-L", "-n", "Cluster Cert").out
        assert f'Subject: "CN={enrolment.name}"' in shown, f"the subject is the cluster alone: {shown}"
    enrolment.start_cluster()


def test_certs_join_pem__nodes_enrol_without_nss_databases(lab):
    """The same with PEM files on all hosts, codes in lower case without hyphens, and no step of the upstream flow on
    the arbiter."""
    enrolment = Enrolment(lab, options=["--pem"])
    for host in enrolment.nodes:
        enrolment.join(host, enrolment.invite()[0].replace("-", "").lower(), "--pem")
    enrolment.start_cluster()


def test_certs_join_as_upstream_user__works_with_a_read_only_database(lab):
    """The arbiter runs as Debian's user, who can read the database of the upstream layout but write nothing in it; so
    does the program that it starts. A node joins, renews, is revoked."""
    enrolment = Enrolment(lab, start=False)
    arbiter = enrolment.arbiter
    user = run(arbiter.host, "/usr/bin/id", "-u", "coroqnetd").out.strip()
    run(arbiter.host, "/usr/bin/chown", f"{user}:{user}", "/run/corosync-qnetd")
    arbiter.wrapper = ["/usr/bin/setpriv", "--reuid=coroqnetd", "--regid=coroqnetd", "--init-groups"]
    arbiter.start()
    host, other = enrolment.nodes
    database = {path: path.stat().st_mtime_ns for path in arbiter.host.path("etc", "qnetd", "nssdb").rglob("*")}
    code, second = enrolment.invite(nodes=["n1", "n2"])
    changed = [
        path.name
        for path in arbiter.host.path("etc", "qnetd", "nssdb").rglob("*")
        if path.is_file() and path.stat().st_mtime_ns != database.get(path)
    ]
    assert changed == [], "files of the database that invite has changed"
    enrolment.join(host, code)
    enrolment.hands.device(host, "ours", "--renew", "--host", arbiter.address)
    owners = {path.stat().st_uid for path in _invitations(enrolment)}
    assert owners == {int(user)}, "owners of invitations"
    assert {path.stat().st_mode & 0o777 for path in _invitations(enrolment)} == {0o600}, "modes of invitations"
    quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, "n1")
    wait_for("the list in force", lambda: "revocations in force: 1" in arbiter.log, 10)
    assert (
        "is revoked" in enrolment.hands.device(host, "ours", "--renew", "--host", arbiter.address, status=None).err
    ), "no renewal"
    enrolment.join(other, second)


@pytest.mark.sanitized
def test_certs_join_refused__bad_code_gets_its_reason_and_changes_nothing(lab):
    """A code that is mistyped, withdrawn, expired, used, or for another cluster is refused with the right reason, on
    the node and in the arbiter's log, and leaves nothing behind."""
    enrolment = Enrolment(lab)
    first, second = enrolment.nodes
    used, withdrawn, other = enrolment.invite()[0], enrolment.invite()[0], enrolment.invite("elsewhere")[0]
    short = enrolment.invite(options=["--expires=1s"])[0]
    made = time.monotonic()

    mistyped = used[:20] + ("A" if used[20] != "A" else "B") + used[21:]
    enrolment.refused(first, mistyped, "mistyped: compare it", logged="")
    enrolment.refused(first, used[:-1], "19 characters instead of 20", logged="")
    os.unlink(_invitation(enrolment, withdrawn))
    enrolment.refused(first, withdrawn, "does not know the code", logged="no invitation has this code")
    enrolment.refused(first, other, f'the code is for cluster "elsewhere", the node is in cluster "{enrolment.name}"')
    pause_ms(1000 * (made + 1.1 - time.monotonic()))
    enrolment.refused(first, short, "the code expired")
    assert list(seen_from_outside(first, "/etc/corosync/qdevice/net").iterdir()) == [], "what a refused node keeps"

    enrolment.join(first, used)
    enrolment.refused(second, used, "the code was used")
    enrolment.refused(first, used, "the code was used")
    assert not seen_from_outside(second, NODE_DB).exists(), "a refused node has no database"
    assert len(_invitations(enrolment)) == 3, "invitations left: used, other, expired"


def test_certs_join_interrupted__retry_gets_the_same_certificate(lab):
    """A node's disk fails after the arbiter has issued its certificate: the same code with the same key gets the same
    certificate again; another node does not. Then the arbiter adds it to its record."""
    enrolment = Enrolment(lab)
    first, second = enrolment.nodes
    code = enrolment.invite()[0]
    in_the_way = seen_from_outside(first, NODE_DB)
    in_the_way.write_text("in the way")
    assert enrolment.try_join(first, code).status != 0, "it cannot be installed"
    wait_for("the grant in the arbiter's log", lambda: "was issued a certificate" in enrolment.arbiter.log, 10)
    in_the_way.unlink()
    enrolment.refused(second, code, "the code was used")
    enrolment.join(first, code)
    assert list(seen_from_outside(first, "/etc/corosync/qdevice/net").glob("*.key")) == [], "keys left behind"
    enrolment.invite()
    listed = json.loads(enrolment.hands.qnetd("ours", "--list", "--format=json").out)
    assert [one["node"] for one in listed if one["role"] == "cluster"] == ["n1"], "the only certificate, in the record"


def test_certs_join_without_code__is_refused_and_logged(lab):
    """Without a code nobody gets anything, and every attempt is logged: guessed codes, a known invitation with another
    code, a request without a code, with a certificate that the arbiter has not issued, too long, damaged. Good nodes
    get in meanwhile.
    """
    enrolment = Enrolment(lab)
    here = attach(lab, 240)
    codes = enrolment.invite(nodes=["n1", "n2"])
    files = [path.read_bytes() for path in _invitations(enrolment)]
    for words, answer in (
        ("no invitation has this code", guess(enrolment.arbiter.address, "0123456789abcdef", codes[0])),
        ("TLS failed", guess(enrolment.arbiter.address, _invitation(enrolment, codes[0]).name.split(".")[0], codes[1])),
    ):
        assert "BEGIN CERTIFICATE-----\nMII" not in answer.split("Server certificate")[0], f"a guess: {answer}"
        assert "granted" not in answer, f"a guess: {answer}"
        wait_for(f"{words!r} in the log", lambda words=words: words in enrolment.arbiter.log, 10)
    request = run(
        enrolment.nodes[0],
        "/usr/bin/openssl",
        "req",
        "-new",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "/dev/null",
        "-subj",
        f"/CN={enrolment.name}",
    ).out.encode()
    # Each from its own address: the address of an unauthenticated client is not served again for some seconds.
    for number, (data, certificate, words) in enumerate(
        (
            (request, None, "neither a code nor a certificate"),
            (b"", None, "neither a code nor a certificate"),
            (request, forge(lab.scratch), "field issuer"),
            (b"x" * 100, None, "does not contain a certificate request"),
        ),
        230,
    ):
        answer = say(enrolment.arbiter.address, data, attach(lab, number), certificate)
        assert (
            re.match(r"\d+ refused ", answer) and words in answer and "BEGIN" not in answer
        ), f"answer to {data[:20]!r}: {answer!r}"
    assert say(enrolment.arbiter.address, b"x" * 100000, here) == "", "answer to a message without end"
    assert [path.read_bytes() for path in _invitations(enrolment)] == files, "invitations after all this"
    for host, code in zip(enrolment.nodes, codes):
        enrolment.join(host, code)
    enrolment.arbiter.stop()
    enrolment.arbiter.check_health()


def test_certs_join_member_asks_without_end__is_rate_limited(lab):
    """Each question is logged, so after a burst a member has to wait like an unauthenticated client."""
    arbiter, here = lab.arbiter("ours"), attach(lab, 240)
    start, answered = time.monotonic(), 0
    while time.monotonic() < start + (10 if answered else 60):
        answered += say(arbiter.address, b"", here, lab.certificates / "probe" / "alpha.pem") != ""
    assert 0 < answered <= 105 + 2 * (time.monotonic() - start), f"{answered} questions were answered"


def test_certs_join_after_flood__same_address_is_served_again(lab):
    """Two unauthenticated clients use both places of an address, and leave. Three seconds later the next one from there
    is served, although nobody has connected meanwhile."""
    enrolment = Enrolment(lab)
    arbiter, here = enrolment.arbiter.address, attach(lab, 240)
    attackers_there = [socket.create_connection((arbiter, PORT), 10, (here, 0)) for _ in range(2)]
    for one in attackers_there:
        one.sendall(b"\x16")
    assert say(arbiter, b"", here) == "", "answer while both places are taken"
    for one in attackers_there:
        one.close()
    wait_for("the arbiter to notice", lambda: enrolment.arbiter.log.count("the peer closed the connection") == 2, 20)
    # The penalty begins when the processes that served them have ended; the one that started them stays.
    wait_for(
        "the processes of the unauthenticated clients to end",
        lambda: [name for name, _, _ in processes().values()].count("corosync-qnetd-") == 1,
        20,
    )
    pause_ms(4000)  # longer than the penalty
    assert "neither a code nor a certificate" in say(arbiter, b"", here), "an answer after the penalty"


def test_certs_join_man_in_the_middle__gains_nothing_and_the_code_stays_valid(lab):
    """A man in the middle who ends TLS himself learns nothing, and the node says why it stops; one who
    passes the bytes on and replays them gets nothing; the code is still good."""
    enrolment = Enrolment(lab)
    first, second = enrolment.nodes
    code, another = enrolment.invite(nodes=["n1", "n2"])
    with Middle(lab, enrolment.arbiter.address, forge(lab.scratch)) as middle:
        enrolment.refused(first, code, "does not know the code", where=middle.address, logged="")
        enrolment.refused(first, code, "Nothing was sent", where=middle.address, logged="")
        assert (middle.handshakes, middle.heard) == (0, b""), "what the man in the middle got"
    with Relay(lab, enrolment.arbiter.address) as relay:
        enrolment.join(first, code, where=relay.address)
        assert len(relay.noted) > 1000, "the relay has noted the bytes"
        before = [path.read_bytes() for path in _invitations(enrolment)]
        for _ in range(3):
            back = attackers.replay(enrolment.arbiter.address, relay.noted)
            assert back[:1] in (b"", b"\x16", b"\x15"), f"what comes back of a replay: {back[:40]!r}"
        assert [path.read_bytes() for path in _invitations(enrolment)] == before, "invitations after the replay"
    assert "refused: TLS failed" in enrolment.arbiter.log, "the replay is logged"
    enrolment.join(second, another)


def test_certs_join_renewed_and_revoked__node_returns_only_with_a_new_code(lab):
    """With a running cluster: a node renews its certificate; it is revoked and disconnected within a second, can
    neither come back nor renew nor join with an older code that names no node, and joins again with a new code; its
    device loads the new certificate unasked. The other node does not notice. Then the whole cluster is revoked."""
    enrolment = Enrolment(lab)
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(host, code)
    enrolment.start_cluster()
    first, start = enrolment.nodes[0], now_ns()

    def renew(status):
        return enrolment.hands.device(first, "ours", "--renew", "--host", enrolment.arbiter.address, status=status)

    def connected():
        return enrolment.arbiter.nodes_connected(enrolment.name)

    before = enrolment.fingerprint(first)
    renew(0)
    assert enrolment.fingerprint(first) != before, "another certificate"
    assert (
        enrolment.hands.qnetd("ours", "--list").out.split("\nCodes\n")[0].count("n1") == 2
    ), "certificates of n1 on record"
    assert connected() == [1, 2], "nodes that stay connected"
    assert leases_ended(enrolment.hands.cluster.nodes[1]) == 0, "leases of n1 that ended during its renewal"

    older, elsewhere = enrolment.invite()[0], enrolment.invite("elsewhere")[0]
    revoked = time.monotonic()
    said = quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, "n1")
    assert "were withdrawn (1)" in said.err, f"what became of the older code: {said}"
    wait_for("n1 to be gone", lambda: connected() == [2], 1 + time.monotonic() - revoked)
    wait_for("the reason in the log", lambda: enrolment.arbiter.log.count("its certificate has been revoked") >= 2, 20)
    assert "is revoked" in renew(None).err, "a revoked node does not renew"
    enrolment.refused(first, older, "does not know the code", logged="no invitation has this code")
    assert _invitation(enrolment, elsewhere), "another cluster's code is still there"
    enrolment.join(first, enrolment.invite(nodes=["n1"])[0])
    wait_for("n1 to be back", lambda: connected() == [1, 2], 20)
    enrolment.hands.cluster.check_quorate_since([1, 2], start)
    assert leases_ended(enrolment.hands.cluster.nodes[2]) == 0, "leases of n2 that ended meanwhile"

    quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name)
    wait_for("both to be gone", lambda: connected() == [], 10)
    listed = seen_from_outside(enrolment.arbiter.host, f"{ARBITER_DB}/revoked").read_text().splitlines()[1:-1]
    assert len(listed) == 1 and listed[0].startswith("until "), f"one entry for all: {listed}"
    enrolment.arbiter.stop()
    enrolment.arbiter.start()
    assert connected() == [], "nodes that come back after a restart"


def test_certs_revoked_for_a_minute__device_slows_down_until_it_has_a_new_certificate(lab):
    """A revoked node retries every second for a minute, and then pauses for 7.5 to 15 s. A reload of its certificates
    brings the normal pace back, and a new certificate the vote."""
    enrolment = Enrolment(lab)
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"]), strict=True):
        enrolment.join(host, code)
    enrolment.start_cluster()
    cluster = enrolment.hands.cluster
    node = cluster.nodes[1]

    def connections():
        names, values = re.findall(r"^Tcp: (.*)", run(node.host, "/usr/bin/cat", "/proc/net/snmp").out, re.M)
        return int(dict(zip(names.split(), values.split()))["ActiveOpens"])

    def attempts_within(seconds):
        before = connections()
        pause_ms(seconds * 1000)
        return connections() - before

    quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, "n1")
    cluster.wait_listed([2])
    assert attempts_within(65) > 30
    assert 1 <= attempts_within(30) <= 5
    node.device.signal(signal.SIGHUP)
    assert attempts_within(15) > 5
    enrolment.join(node.host, enrolment.invite(nodes=["n1"])[0])
    cluster.wait_all()


def test_certs_renewal_with_explicit_curve__is_refused(lab):
    """A member asks to renew its certificate for a key that spells out its curve. No program of ours would read that
    certificate, not even the arbiter in its own records, so the arbiter refuses. The node can still renew with a new
    key."""
    enrolment = Enrolment(lab)
    host = enrolment.nodes[0]
    enrolment.join(host, enrolment.invite(nodes=["n1"])[0])
    run(
        host,
        "/usr/bin/openssl",
        "ecparam",
        "-genkey",
        "-noout",
        "-name",
        "prime256v1",
        "-param_enc",
        "explicit",
        "-out",
        "/etc/corosync/qdevice/net/enrol-renewal.key",
    )
    result = enrolment.hands.device(host, "ours", "--renew", "--host", enrolment.arbiter.address, status=None)
    assert result.status != 0, f"--renew: {result}"
    assert "The arbiter refuses" in result.err, f"--renew: {result}"
    assert "named curve" in result.err, f"--renew: {result}"
    enrolment.hands.device(host, "ours", "--renew", "--host", enrolment.arbiter.address)


def test_certs_costly_ca__is_not_installed(lab):
    """A CA certificate outside the limits of common/tls/vetting.h is not installed. The answers to enrol and --renew
    take the same way as this file."""
    enrolment = Enrolment(lab)
    host = enrolment.nodes[0]
    for words, certificate in (
        ("relative name", costly.relative_points()),
        ("explicit parameters", costly.own_curve()),
        ("too many name attributes", costly.long_name()),
    ):
        host.path("etc", "costly.crt").write_text(ssl.DER_cert_to_PEM_cert(certificate), encoding="ascii")
        result = host.run([program("corosync-qdevice-net-certutil", "ours"), "-i", "-c", "/etc/corosync/costly.crt"])
        assert result.status != 0 and words in result.err, f"{words}: {result}"
        assert not seen_from_outside(host, NODE_DB).exists(), "a database was made"

    # The upstream tools do not refuse it, so the daemons do.
    arbiter = enrolment.arbiter
    arbiter.host.path("etc", "costly.crt").write_text(
        ssl.DER_cert_to_PEM_cert(costly.relative_points()), encoding="ascii"
    )
    run(
        arbiter.host,
        "/usr/bin/certutil",
        "-A",
        "-d",
        ARBITER_DB,
        "-n",
        "costly",
        "-t",
        "CT,c,c",
        "-a",
        "-i",
        "/etc/corosync/costly.crt",
    )
    wait_for(
        "the arbiter to refuse it",
        lambda: '"costly" in the database' in arbiter.log and "relative name" in arbiter.log,
        20,
    )


def test_certs_arbiter_made_anew__old_codes_fail_and_nodes_can_join_again(lab):
    """The certificates of a running arbiter are replaced, as after a theft. Codes of the former CA no longer work,
    its certificates are listed as dropped; a node that joins again is on record, and can be revoked within a second."""
    enrolment = Enrolment(lab)
    first, unused = enrolment.invite(nodes=["n1", "n2"])
    enrolment.join(enrolment.nodes[0], first)
    before = len(enrolment.arbiter.log)
    run(enrolment.arbiter.host, "/usr/bin/rm", "-r", "/etc/corosync/qnetd/nssdb")
    enrolment.hands.qnetd("ours", "-i")
    wait_for(
        "the arbiter to load them",
        lambda: "new connections use the credentials just loaded" in enrolment.arbiter.log[before:],
        20,
    )
    enrolment.refused(enrolment.nodes[1], unused, "before the arbiter's CA was replaced")
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(host, code, "--replace")
    enrolment.start_cluster()
    listed = json.loads(enrolment.hands.qnetd("ours", "--list", "--format=json").out)
    assert sorted((one["role"], one["node"]) for one in listed if one["role"] in ("cluster", "dropped")) == [
        ("cluster", "n1"),
        ("cluster", "n2"),
        ("dropped", "n1"),
    ], "certificates on record"
    assert [one["state"] for one in listed if one["role"] == "invitation"] == ["used"] * 3, "the listed codes"
    quorate(enrolment.arbiter.host, "revoke", "--force", enrolment.name, "n1")
    wait_for("the node to be gone", lambda: enrolment.arbiter.nodes_connected(enrolment.name) == [2], 10)


def test_certs_arbiter_takes_new_files(lab):
    """The arbiter's database is replaced, directory and all: within seconds the arbiter uses the new certificate,
    without being told; while there is no database, it keeps the previous one."""
    arbiter = lab.arbiter("ours")
    certs.install_arbiter(arbiter.host, lab.certificates, "qnetd-renewed")
    wait_for("the arbiter to load them", lambda: "new connections use the credentials just loaded" in arbiter.log, 20)
    arbiter.stop()
    arbiter.check_health()


def test_certs_join_flood__voting_continues_and_a_good_node_enrols(lab):
    """A flood of unfinished enrolments from eight addresses: the voting cluster does not notice, the arbiter itself
    stays idle, and a good node gets in."""
    enrolment = Enrolment(lab)
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(host, code)
    enrolment.start_cluster()
    cluster = enrolment.hands.cluster
    guest = lab.host("guest", {"arb": 77})
    guest.path("etc", "qdevice", "net").mkdir(parents=True)
    code = enrolment.invite("guests")[0]
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    # Enrolment gets only the CPU time that the arbiter leaves, and beside a dozen scenarios the flood would leave none.
    enrolment.arbiter.process.raise_priority()
    start = now_ns()
    with Flood(lab, enrolment.arbiter.address) as flood:
        wait_for("the flood", lambda: flood.count > 600, 20)
        wait_for("the flood to be refused", lambda: "connections refused: too many" in enrolment.arbiter.log, 20)
        enrolment.join(guest, code)
    cluster.check_quorate_since([1], start)
    assert [leases_ended(node) for node in cluster.nodes.values()] == [0, 0], "leases that ended in the flood"
    wait_for(
        "descriptors to be given back", lambda: len(os.listdir(f"/proc/{enrolment.arbiter.process.pid}/fd")) < 40, 15
    )
    enrolment.arbiter.check_health()
