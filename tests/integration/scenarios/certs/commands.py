# SPDX-License-Identifier: BSD-3-Clause
"""The command lines, output and errors of the certificate tools. No daemons are involved."""

import json
import os
import re
import shutil
import stat

import pytest

from lab.certs_by_hand import ARBITER_DB, NODE_DB, Hands, run, seen_from_outside, stored
from lab.enrolment import quorate
from lab.programs import program
from lab.wait import wait_for

pytestmark = pytest.mark.busy


def _refused(result, status, *words):
    """Check that it ended with that status, printed no path, and said these words on standard error."""
    assert result.status == status, f"status of {result}"
    assert " stored in " not in result.out, f"no path in {result}"
    for word in words:
        assert word in result.err, f"{word!r} in {result.err!r}"


def test_certs_in_a_container__nameless_user_can_sign_and_run_the_arbiter(lab):
    """A user without a name, who can write only /etc/corosync, creates the CA, signs, and runs the arbiter."""
    hands = Hands(lab)
    host, node, ca = hands.arbiter.host, hands.nodes[0], "/etc/corosync/ca.crt"
    as_user = ["/usr/bin/setpriv", "--reuid=4711", "--regid=4711", "--clear-groups"]
    tool = [*as_user, program("corosync-qnetd-certutil", "ours")]
    run(host, "/usr/bin/chown", "4711", "/etc/corosync")
    for state in (
        "rm -rf /var/lib/corosync-qnetd",
        "mkdir -m 755 /var/lib/corosync-qnetd",
        "chmod 700 /var/lib/corosync-qnetd",
        "mount -t tmpfs -o ro none /var/lib",
    ):
        run(host, "/usr/bin/sh", "-ec", f"rm -r /etc/corosync/qnetd; {state}")
        assert run(host, *tool, "-i").err == "", f"complaints after {state}"
    hands.carry(host, f"{ARBITER_DB}/qnetd-cacert.crt", node, ca)
    hands.device(node, "ours", "-i", "-c", ca)
    hands.carry(node, stored(hands.device(node, "ours", "-r", "-n", hands.name)), host, "/etc/corosync/request")
    run(host, "/usr/bin/chown", "4711", "/etc/corosync/request")
    stored(run(host, *tool, "-s", "-c", "/etc/corosync/request", "-n", hands.name))
    run(host, "/usr/bin/chown", "4711", "/run/corosync-qnetd")
    hands.arbiter.wrapper = as_user
    hands.arbiter.start()


@pytest.mark.ci
def test_certs_command_lines__wrong_usage_fails_like_upstreams_scripts(lab):
    """For wrong command lines, statuses and streams are those of the upstream scripts, and ours name what is wrong."""
    hands = Hands(lab)
    node = hands.nodes[0]
    calls = (
        ("qnetd", ["-x"], "-x"),
        ("qnetd", ["-c"], "-c"),
        ("qnetd", ["-s"], "-c"),
        ("qnetd", ["-s", "-c", "/nowhere", "-n", "a"], "/nowhere"),
        ("qnetd", ["-s", "-c", "/etc/passwd"], "-n"),
        ("device", ["-x"], "-x"),
        ("device", ["-n"], "-n"),
        ("device", ["-i", "-c", "/nowhere"], "/nowhere"),
        ("device", ["-r"], "-n"),
        ("device", ["-m", "-c", "/nowhere"], "/nowhere"),
        ("device", ["-M", "-c", "/nowhere"], "/nowhere"),
        ("device", ["-Q"], "-n"),
        ("device", ["-Q", "-n", "a"], "arbiter"),
        ("device", ["-Q", "-n", "a", "arbiter"], "nodes"),
        ("device", ["-r", "-n", "a"], "-i"),
    )
    for tool, words, named in calls:
        if tool == "qnetd":
            ours, upstream = (hands.qnetd(flavour, *words, status=None) for flavour in ("ours", "upstream"))
        else:
            ours, upstream = (hands.device(node, flavour, *words, status=None) for flavour in ("ours", "upstream"))
        assert ours.status == upstream.status, f"{tool} {words}: status"
        assert upstream.err and f" {named}" in ours.err, f"{tool} {words}: {named!r} in {ours.err!r}"
    for result in (
        hands.qnetd("ours"),
        hands.qnetd("ours", "-h"),
        hands.device(node, "ours"),
        hands.device(node, "ours", "--help"),
    ):
        assert "Usage:" in result.out, f"usage: {result}"
    # An invocation without an operation.
    hands.qnetd("ours", "-c", "/etc/passwd", status=1)
    hands.device(node, "ours", "-n", "a", status=1)
    assert "-s" not in re.findall(r"\s(-\w)\b", hands.device(node, "ours").out), "an option that is not there"


@pytest.mark.sanitized
def test_certs_requests_refused__bad_files_and_weak_keys_get_no_certificate(lab):
    """A request with CA:TRUE and the arbiter's name gives a certificate only for the cluster and for clients. Files
    that are not requests, weak keys and wrong steps are refused with a status and a message, without a path; a former
    certificate stays.
    """
    hands = Hands(lab)
    arbiter, node = hands.arbiter.host, hands.nodes[0]
    made = arbiter.path("etc", "made")
    made.mkdir()
    _refused(
        hands.qnetd("ours", "-s", "-c", "/etc/passwd", "-n", "a", status=None),
        3,
        "does not contain a certificate request",
    )
    hands.qnetd("ours", "-i")
    _refused(hands.qnetd("ours", "-i", status=None), 1, "A CA already exists")

    def request(name, *options):
        run(
            arbiter,
            "/usr/bin/openssl",
            "req",
            "-new",
            "-nodes",
            "-keyout",
            f"/etc/corosync/made/{name}.key",
            "-out",
            f"/etc/corosync/made/{name}",
            *options,
        )
        return f"/etc/corosync/made/{name}"

    evil = request(
        "evil",
        "-newkey",
        "rsa:2048",
        "-subj",
        "/CN=Qnetd Server",
        "-addext",
        "basicConstraints=critical,CA:TRUE",
        "-addext",
        "subjectAltName=DNS:Qnetd Server",
    )
    signed = stored(hands.qnetd("ours", "-s", "-c", evil, "-n", "alpha"))
    text = run(arbiter, "/usr/bin/openssl", "x509", "-inform", "DER", "-in", signed, "-noout", "-text").out
    assert re.search("Subject: CN ?= ?alpha\n", text) and "CA:TRUE" not in text and "Alternative Name" not in text, text
    assert "TLS Web Client Authentication" in text and "Server Authentication" not in text, text
    before = seen_from_outside(arbiter, signed).read_bytes()
    weak = request("weak", "-newkey", "rsa:1024", "-subj", "/CN=alpha")
    _refused(hands.qnetd("ours", "-s", "-c", weak, "-n", "alpha", status=None), 3, "1024 bits")
    for name in ("Qnetd Server", "QNet CA", "../x", "a*", " a", "ALPHA"):
        result = hands.qnetd("ours", "-s", "-c", evil, "-n", name, status=None)
        _refused(result, 1 if name == "ALPHA" else 2, "cluster")
    assert seen_from_outside(arbiter, signed).read_bytes() == before, "the certificate there was"
    # Codes, too: the node would learn of it when it is too late.
    _refused(
        quorate(hands.arbiter.host, "invite", "--force", "ALPHA", status=None),
        3,
        'a certificate for the cluster "alpha"',
    )
    quorate(hands.arbiter.host, "invite", "--force", "beta")
    _refused(
        quorate(hands.arbiter.host, "invite", "--force", "Beta", status=None),
        3,
        'codes for the cluster "beta"',
        "quorate revoke beta",
    )
    quorate(hands.arbiter.host, "revoke", "--force", "beta")
    quorate(hands.arbiter.host, "invite", "--force", "Beta")

    ca = f"{ARBITER_DB}/qnetd-cacert.crt"
    for path in (ca, signed):
        hands.carry(arbiter, path, node, f"/etc/corosync/{path.rsplit('/', 1)[1]}")
    _refused(hands.device(node, "ours", "-i", "-c", "/etc/passwd", status=None), 255, "does not contain a certificate")
    assert not seen_from_outside(node, f"{NODE_DB}/cert9.db").exists(), "a database without CA"
    _refused(
        hands.device(node, "ours", "-i", "-c", "/etc/corosync/cluster-alpha.crt", status=None), 1, "basicConstraints"
    )
    hands.device(node, "ours", "-i", "-c", "/etc/corosync/qnetd-cacert.crt")
    _refused(hands.device(node, "ours", "-m", "-c", "/etc/passwd", status=None), 18, "PKCS #12")
    _refused(hands.device(node, "ours", "-M", "-c", "/etc/passwd", status=None), 3, "does not contain a certificate")
    _refused(
        hands.device(node, "ours", "-M", "-c", "/etc/corosync/cluster-alpha.crt", status=None),
        1,
        "does not belong to any key",
    )


def test_certs_identity_lost__arbiter_learns_a_complete_identity_again(lab):
    """An arbiter that has lost its register of clusters accepts a complete identity, says so, and knows it from then
    on; it does not accept another cluster's. It can still revoke what it does not know."""
    hands = Hands(lab)
    register = hands.arbiter.host.path("lib", "corosync-qnetd", "invitations")

    def identities():
        return {
            one["identity"]
            for one in json.loads(hands.qnetd("ours", "--list", "--format=json").out)
            if one["name"] == "alpha"
        }

    hands.qnetd("ours", "-i")
    quorate(hands.arbiter.host, "invite", "--force", "alpha")
    identity = identities().pop()
    quorate(hands.arbiter.host, "revoke", "--force", "alpha")
    next(register.glob("*.cluster")).unlink()
    _refused(
        quorate(hands.arbiter.host, "invite", "--force", "alpha", "--identity", identity[:8], status=None),
        3,
        "give it in full",
    )
    said = quorate(hands.arbiter.host, "invite", "--force", "alpha", "--identity", identity)
    assert "accepts it because you gave it in full" in said.err, f"the note: {said}"
    assert f"quorate revoke alpha --identity {identity}" in said.err, f"the note: {said}"
    said = quorate(hands.arbiter.host, "invite", "--force", "alpha", "--identity", identity[:8])
    assert "in full" not in said.err, f"known afterwards: {said}"
    assert identities() == {identity}, "identities of alpha"
    _refused(
        quorate(hands.arbiter.host, "invite", "--force", "beta", "--identity", identity, status=None),
        3,
        'belongs to the cluster "alpha"',
    )
    _refused(
        quorate(hands.arbiter.host, "revoke", "--force", "beta", "--identity", identity, status=None),
        3,
        'belongs to the cluster "alpha"',
    )
    lost = "5" * 8 + identity[8:]
    said = quorate(hands.arbiter.host, "revoke", "--force", "alpha", "--identity", lost)
    assert f'knows no cluster "alpha" with the identity {lost}' in said.err, f"what it cannot know: {said}"
    assert "with 0 certificates on record" in said.out, f"what it cannot know: {said}"
    assert (
        lost in hands.arbiter.host.path("etc", "qnetd", "nssdb", "revoked").read_text()
    ), "the list of what is revoked"


def test_certs_names__special_characters_survive_signing_and_import(lab):
    """Names with every character that breaks the upstream script survive request, signing and packing, and reach the
    other node unchanged."""
    hands = Hands(lab)
    arbiter, (first, second) = hands.arbiter.host, hands.nodes
    hands.qnetd("ours", "-i")
    for node in hands.nodes:
        hands.carry(arbiter, f"{ARBITER_DB}/qnetd-cacert.crt", node, "/etc/corosync/ca")
        hands.device(node, "ours", "-i", "-c", "/etc/corosync/ca")
    for name in ('a,b "c"+d=e', "Universität", "..", "-s", hands.name):
        hands.carry(first, stored(hands.device(first, "ours", "-r", "-n", name)), arbiter, "/etc/corosync/request")
        hands.carry(
            arbiter,
            stored(hands.qnetd("ours", "-s", "-c", "/etc/corosync/request", "-n", name)),
            first,
            "/etc/corosync/signed",
        )
        hands.carry(
            first,
            stored(hands.device(first, "ours", "-M", "-c", "/etc/corosync/signed")),
            second,
            "/etc/corosync/packed",
        )
        said = hands.device(second, "ours", "-m", "-c", "/etc/corosync/packed")
        assert ("is not for the cluster" in said.err) == (name != hands.name), f"whether -m warns about {name}"
        listed = json.loads(hands.device(second, "ours", "--list", "--format=json").out)
        assert [one["name"] for one in listed] == ["QNet CA", name], "names on the other node"


def test_certs_lifetimes_and_list__show_who_has_a_certificate_until_when(lab):
    """--days and --server-name: the arbiter's list says who has what until when; OpenSSL's own client verifies the
    arbiter's certificate by host name and by address."""
    hands = Hands(lab)
    arbiter = hands.arbiter.host
    hands.qnetd("ours", "-i", "--days", "400", "--server-name", "arbiter4", "--server-name", hands.arbiter.address)
    run(
        arbiter,
        "/usr/bin/openssl",
        "req",
        "-new",
        "-nodes",
        "-newkey",
        "rsa:2048",
        "-keyout",
        "/dev/null",
        "-subj",
        "/CN=x",
        "-out",
        "/etc/corosync/request",
    )
    for name, days in (("alpha", "30"), ("beta", "20000")):
        hands.qnetd("ours", "-s", "-c", "/etc/corosync/request", "-n", name, "--days", days)
    listed = json.loads(hands.qnetd("ours", "--list", "--format=json").out)
    assert [(one["role"], one["name"]) for one in listed] == [
        ("ca", "QNet CA"),
        ("arbiter", "Qnetd Server"),
        ("cluster", "alpha"),
        ("cluster", "beta"),
    ], "the list"
    serials = [one["serial"] for one in listed]
    assert sorted(set(serials), key=int) == serials, "serial numbers grow with time"
    for one, days in zip(listed, (400, 400, 30, 400), strict=True):
        assert days - 1 <= one["days_left"] <= days, f"nothing outlives its issuer: {one}"
    assert re.search(
        rf"^{serials[2]} +cluster +alpha .*expires 20\d\d-\d\d-\d\d", hands.qnetd("ours", "--list").out, re.M
    ), "the list as text"
    # Another key for the same name, as from a second cluster of that name: the tool says so, and the former certificate
    # stays on record, although the upstream script would not have kept a copy.
    seen_from_outside(arbiter, f"{ARBITER_DB}/issued/{serials[2]}.crt").unlink()
    run(
        arbiter,
        "/usr/bin/openssl",
        "req",
        "-new",
        "-nodes",
        "-newkey",
        "rsa:2048",
        "-keyout",
        "/dev/null",
        "-subj",
        "/CN=x",
        "-out",
        "/etc/corosync/another",
    )
    said = [hands.qnetd("ours", "-s", "-c", "/etc/corosync/another", "-n", "alpha").err for _ in range(2)]
    assert ["already has a certificate for another key" in words for words in said] == [
        True,
        False,
    ], "whether there was another key"
    recorded = [
        one["serial"]
        for one in json.loads(hands.qnetd("ours", "--list", "--format=json").out)
        if one["name"] == "alpha"
    ]
    assert len(recorded) == 3 and recorded[0] == serials[2], f"certificates of alpha on record: {recorded}"
    _refused(hands.qnetd("ours", "-i", "--days", "0", status=None), 1, "not a number of days")
    # In the arbiter's own protocol TLS comes only after other messages; here an OpenSSL server shows the certificate.
    run(arbiter, program("corosync-qnetd-certutil", "ours"), "--convert", "pem")
    server = arbiter.start(
        [
            "/usr/bin/openssl",
            "s_server",
            "-accept",
            "5999",
            "-cert",
            "/etc/corosync/qnetd/pem/server.pem",
            "-key",
            "/etc/corosync/qnetd/pem/server.pem",
            "-quiet",
        ],
        log="s_server",
    )

    def verified(*options):
        return (
            run(
                arbiter,
                "/usr/bin/openssl",
                "s_client",
                "-connect",
                f"{hands.arbiter.address}:5999",
                "-CAfile",
                "/etc/corosync/qnetd/pem/ca.pem",
                "-verify_return_error",
                *options,
                status=None,
            ).status
            == 0
        )

    wait_for("a verified handshake", lambda: verified("-verify_hostname", "arbiter4"), 10)
    assert verified("-verify_ip", hands.arbiter.address), "verified by address"
    assert not verified("-verify_hostname", "elsewhere"), "another name is refused"
    server.kill()


def test_certs_links__root_does_not_write_through_planted_links(lab):
    """Where the arbiter's user owns the directory of the certificates, as in the RPM layout, that user adds links:
    root's tool neither writes nor changes a mode where they lead, and either does its work or says what is in the
    way."""
    hands = Hands(lab)
    arbiter = hands.arbiter.host
    parent, victim = arbiter.path("etc", "qnetd"), arbiter.path("etc", "victim")
    user = int(run(arbiter, "/usr/bin/id", "-u", "coroqnetd").out)

    def attack(name, directory=False):
        """Make a link of that name to another user's directory, or to a file in it."""
        victim.mkdir(exist_ok=True)
        (victim / "file").write_text("precious")
        (victim / "file").chmod(0o600)
        victim.chmod(0o711)
        link = parent / name
        if link.is_dir() and not link.is_symlink():
            shutil.rmtree(link)
        link.unlink(missing_ok=True)
        link.symlink_to("/etc/corosync/victim" + ("" if directory else "/file"))

    def check_victim(what):
        found = [
            (path.name, stat.S_IMODE(path.stat().st_mode), path.stat().st_uid) for path in (victim, *victim.iterdir())
        ]
        assert found == [("victim", 0o711, 0), ("file", 0o600, 0)], f"what the link of {what} leads to"
        assert (victim / "file").read_text() == "precious", f"the file after {what}"

    def own():
        for path in (parent, *parent.rglob("*")):
            os.chown(path, user, user, follow_symlinks=False)

    own()
    attack(".nssdb.new", directory=True)
    hands.qnetd("ours", "-i", status=None)
    check_victim(".nssdb.new")
    (parent / ".nssdb.new").unlink(missing_ok=True)
    hands.qnetd("ours", "-i")
    run(
        arbiter,
        "/usr/bin/openssl",
        "req",
        "-new",
        "-nodes",
        "-newkey",
        "rsa:2048",
        "-keyout",
        "/dev/null",
        "-subj",
        "/CN=x",
        "-out",
        "/etc/corosync/request",
    )
    for name, directory in (
        ("nssdb/.new", True),
        ("nssdb/issued", True),
        ("nssdb/serial.txt", False),
        ("nssdb/revoked", False),
        ("nssdb/cluster-alpha.crt", False),
        ("nssdb/qnetd-cacert.crt", False),
        ("nssdb/key4.db-journal", False),
    ):
        own()
        attack(name, directory)
        for command in (
            ["-s", "-c", "/etc/corosync/request", "-n", "alpha"],
            ["--renew"],
            ["--list"],
        ):
            hands.qnetd("ours", *command, status=None)
            check_victim(f"{name} after {command[0]}")
        quorate(hands.arbiter.host, "revoke", "--force", "alpha", "--identity=all", status=None)
        check_victim(f"{name} after revoke")
        (parent / name).unlink(missing_ok=True)
    attack("nssdb", directory=True)
    hands.qnetd("ours", "-i", status=None)
    check_victim("nssdb")


def test_certs_links_for_reading__root_does_not_open_planted_links(lab):
    """Nor does root open what such links lead to when it only reads: that may be another service's key, or a device."""
    hands = Hands(lab)
    arbiter = hands.arbiter.host
    hands.qnetd("ours", "-i", "--pem")
    run(
        arbiter,
        "/bin/sh",
        "-c",
        "cd /etc/corosync && cp -a qnetd/pem victim && touch victim/revoked && chmod -R go= victim && "
        "chown -R coroqnetd: qnetd && ln -s ../../victim/revoked qnetd/pem/revoked",
    )

    def check_unopened(name, *options):
        calls = arbiter.run(
            [
                "/usr/bin/strace",
                "-fy",
                "-e",
                "trace=openat",
                "-E",
                "ASAN_OPTIONS=detect_leaks=0",
                program(name, "ours"),
                *options,
            ]
        ).err
        opened = re.findall(r"= \d+<(/etc/corosync/victim.*)>", calls)
        assert "openat" in calls and not opened, f"{name} {options} has opened {opened}"

    check_unopened("corosync-qnetd-certutil", "--list")
    run(arbiter, "/bin/sh", "-c", "cd /etc/corosync/qnetd && rm -r pem && ln -s ../victim pem")
    check_unopened("quorate/quorate")
    check_unopened("corosync-qnetd-certutil", "--convert", "nss")


def test_certs_database_of_another_user__tools_drop_root_before_loading_it(lab):
    """However the arbiter's user comes to control the database, root's tools work, and every process gives up
    root and root's terminal before it loads NSS's database code."""
    hands = Hands(lab)
    host = hands.arbiter.host
    run(
        host,
        "/usr/bin/openssl",
        "req",
        "-new",
        "-nodes",
        "-newkey",
        "rsa:2048",
        "-keyout",
        "/dev/null",
        "-subj",
        "/CN=x",
        "-out",
        "/etc/corosync/request",
    )
    run(host, "/usr/bin/chmod", "600", "/etc/corosync/request")

    def check_unprivileged(layout, name, options):
        trace = "/etc/corosync/trace"
        command = (
            f"strace -fo {trace} -e trace=openat,setuid,ioctl -E ASAN_OPTIONS=detect_leaks=0 "
            f"'{program(name, 'ours')}' {options}"
        )
        done = host.run(["/usr/bin/script", "-qec", command, "/dev/null"])
        good = 'of="arbiter"' in done.out if options.endswith("metrics") else done.status == 0
        assert good, f"{layout}, {options}: {done}"
        calls = seen_from_outside(host, trace).read_text()
        readers = list(re.finditer(r"^(\d+) +openat\(.*libsoftokn", calls, re.M))
        assert readers, f"{layout}, {options}: no process loads NSS"
        for reader in readers:
            for call in (r"setuid\([1-9]", r"ioctl\(\d+, TIOCNOTTY"):
                assert re.search(
                    rf"^{reader[1]} +{call}", calls[: reader.start()], re.M
                ), f"{layout}, {options}: NSS is loaded without {call}"

    def prepare(layout):
        run(host, "/bin/sh", "-c", "rm -rf /etc/corosync/qnetd")
        hands.qnetd("ours", "-i")
        run(host, "/bin/sh", "-c", f"rm -r /var/lib/corosync-qnetd && cd /etc/corosync/qnetd && {layout}")
        check_unprivileged(layout, "quorate/quorate", "--timeout=20 metrics")
        check_unprivileged(layout, tool, "--list")

    tool = "corosync-qnetd-certutil"
    for layout in ("chmod -R g+w nssdb", "chown -R coroqnetd: nssdb", "chown -R coroqnetd: ."):
        prepare(layout)
        for options in ("invite --force alpha", "revoke --force alpha"):
            check_unprivileged(layout, "quorate/quorate", options)
        for options in ("-s -c /etc/corosync/request -n beta", "--renew"):
            check_unprivileged(layout, tool, options)
    check_unprivileged("the RPM layout", tool, "--convert pem")
    run(host, "/bin/sh", "-c", "rm -r /etc/corosync/qnetd/* /var/lib/corosync-qnetd")
    check_unprivileged("the empty RPM layout", tool, "-i")
    run(host, "/bin/sh", "-c", "rm -r /etc/corosync/qnetd/* && chown daemon: /etc/corosync/qnetd")
    check_unprivileged("an arbiter that runs as another user", tool, "-i")
    prepare("chmod g+w nssdb/cert9.db")
    _refused(hands.qnetd("ours", "--renew", status=None), 1, "this tool runs as that user")
    prepare("chgrp -R nogroup nssdb && chmod -R g+w nssdb")
    _refused(hands.qnetd("ours", "--renew", status=None), 1, "chmod -R g-w")


def test_certs_false_key_in_archive__import_is_refused(lab):
    """-m refuses an RSA key whose private numbers do not belong to its public ones.
    And it refuses more certificates than the store could read again."""
    hands = Hands(lab)
    node = hands.nodes[0]
    run(
        node,
        "/bin/sh",
        "-c",
        "cd /etc/corosync && openssl req -x509 -nodes -newkey rsa:2048 -subj /CN=alpha -keyout key -out cert && "
        "openssl rsa -in key -traditional -outform DER -out key.der",
    )
    key = bytearray(node.path("etc", "key.der").read_bytes())
    key[-200] ^= 1  # in the exponent dQ
    node.path("etc", "key.der").write_bytes(key)
    run(
        node,
        "/bin/sh",
        "-c",
        "cd /etc/corosync && openssl rsa -inform DER -in key.der -out key && "
        "openssl pkcs12 -export -inkey key -in cert -passout pass: -out archive",
    )
    _refused(hands.device(node, "ours", "-m", "-c", "/etc/corosync/archive", status=None), 18, "private key", "damaged")
    run(
        node,
        "/bin/sh",
        "-c",
        "cd /etc/corosync && for i in $(seq 32); do cat cert; done > many && "
        "openssl pkcs12 -export -inkey key -in cert -certfile many -passout pass: -out archive",
    )
    _refused(
        hands.device(node, "ours", "-m", "-c", "/etc/corosync/archive", status=None), 18, "more than 32 certificates"
    )


def test_certs_revoked_until_the_end_of_time__signing_says_that_no_serial_is_left(lab):
    """A certificate on record with the largest serial number is revoked. No later number is left, and signing says
    so."""
    hands = Hands(lab)
    host = hands.arbiter.host
    hands.qnetd("ours", "-i")
    run(
        host,
        "/bin/sh",
        "-c",
        f"mkdir -p {ARBITER_DB}/issued && cd /etc/corosync && openssl req -new -nodes -newkey rsa:2048 -subj "
        f"/CN=old -keyout key -out request && openssl x509 -req -in request -key key -set_serial {2**63 - 1} "
        f"-outform DER -out {ARBITER_DB}/issued/{2**63 - 1}.crt",
    )
    quorate(hands.arbiter.host, "revoke", "--force", "old")
    _refused(
        hands.qnetd("ours", "-s", "-c", "/etc/corosync/request", "-n", "beta", status=None), 1, "after the year 2248"
    )
