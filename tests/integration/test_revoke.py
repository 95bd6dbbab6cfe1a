# SPDX-License-Identifier: BSD-3-Clause
"""What `quorate revoke` and `invite` choose and print. A fake arbiter says which certificates the nodes use,
unless a test needs a real one."""

import contextlib
import json
import pathlib
import re
import socket
import socketserver
import subprocess
import threading

import pytest

from lab.one_host import BIN, run, sandboxed
from lab.wait import wait_for

SOCKET = pathlib.Path("/run/corosync-qnetd/corosync-qnetd.sock")
INVITATIONS = pathlib.Path("/var/lib/corosync-qnetd/invitations")


class FakeArbiter(socketserver.StreamRequestHandler):
    """Gives one answer, which serves as both the status and the roster."""

    certified = {}

    def handle(self):
        self.rfile.readline()
        nodes = [{"name": name, "certified": used, "connected": True} for name, used in self.certified.items()]
        answer = {"schema": 1, "certificate_directory": "/etc/corosync/qnetd/pem", "nodes": nodes}
        self.wfile.write(f"OK\n{json.dumps(answer)}\n".encode())


def invite(*nodes):
    INVITATIONS.mkdir(parents=True)
    unused = {"identity": "", "created": 1, "expires": 2**32, "used": 0, "used_from": "", "certificate": ""}
    for number, node in enumerate(nodes):
        invitation = {"code": "7Q3KD-9MX4T-0VN8R-3HCWE", "cluster": "alpha", "node": node, **unused}
        (INVITATIONS / f"{number:016x}.invitation").write_text(json.dumps(invitation))


def plan(node, **certified):
    FakeArbiter.certified = certified
    return run(BIN / "quorate/quorate", "revoke", "--dry-run", "alpha", node)


@pytest.mark.ci
@sandboxed
def test_exact_name_is_preferred_to_a_shared_certificate():
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    invite("n1", "n2", "old")
    SOCKET.parent.mkdir()
    server = socketserver.UnixStreamServer(str(SOCKET), FakeArbiter)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    said = plan("n2", n1="n1", n2="n1")
    assert "codes of n2 in" in said
    assert "n2 uses the certificate of n1, which stays valid" in said
    assert "codes of n2 in" in plan("n2", n1="old", n2="old")
    assert "codes of n2 in" in plan("n2", n1="", n2="n1")
    assert "codes of old in" in plan("n2", n1="n1", n2="old"), "no other node uses that certificate"
    assert "Warning: n1 is connected" in plan("n3", n1="n1", n3="n1"), "n3 has only the shared certificate"


def invite_really(*words, status=0):
    return run(BIN / "quorate/quorate", "invite", "--force", *words, status=status)


@pytest.mark.ci
@pytest.mark.parametrize("name", ["Lab DB", "$(touch x)", "-it's"])
@sandboxed
def test_printed_commands_name_the_same_cluster_in_a_shell(name):
    def words_of(output, command):
        """What a shell passes to the last such command in the output."""
        line = output[output.rindex(f"quorate {command} ") :].split(" any node:")[0].split(" Run each")[0]
        return run("sh", "-c", f'quorate() {{ printf "<%s>" "$@"; }}; {line}').replace("<-->", "")

    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    identity = "01234567-0123-4123-8123-0123456789ab"
    said = invite_really("--host=a", f"--identity={identity}", "--", name)
    assert words_of(said, "revoke").replace(f"<--identity><{identity}>", "") == f"<revoke><{name}>"
    assert words_of(invite_really("--host=a", "--", name.upper(), status=3), "revoke") == f"<revoke><{name}>"
    invite_really("--host=a", "--", name, "n1")
    said = run(BIN / "quorate/quorate", "revoke", "--force", "--", name, "n1")
    assert words_of(said, "invite") == f"<invite><{name}>"


@pytest.mark.ci
@sandboxed
def test_invite_prints_only_commands_that_can_work():
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    for host in ("10.0.0.5:5403", "nas:5403", "[fd00::5]:5403", "[fd00::5]", "1:2:3:4:5:6:7:8:5403", "tcp://nas"):
        assert "--port" in invite_really(f"--host={host}", "alpha", status=3)
    for host in ("fd00::5", "fe80::5%eth0", "nas"):
        assert f"join {host} code" in invite_really(f"--host=\u00a0{host} ", "alpha")
    assert "U+00AD" in invite_really("--host=n\u00adas", "alpha", status=3)
    assert "one node" in invite_really("--host=nas", "alpha", "n1\u00a0n2", status=3)


@pytest.mark.ci
@sandboxed
def test_node_is_told_to_give_a_port_with_its_option():
    certutil = BIN / "corosync-qdevice-net-certutil"
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    run(certutil, "-i", "--pem", "-c", "/etc/corosync/qnetd/pem/ca.pem")
    for command in ("enrol", "join"):
        assert "--port" in run(BIN / "quorate/quorate", command, "127.0.0.1:5403", status=3)
    assert "--port" in run(certutil, "--renew", "--host=127.0.0.1:5403", status=2)


@contextlib.contextmanager
def real_arbiter():
    with subprocess.Popen([BIN / "corosync-qnetd", "-f", "-l", "127.0.0.1"]) as daemon:
        try:
            wait_for("the arbiter", lambda: run(BIN / "corosync-qnetd-tool", "-s", status=None) == 0, 60)
            yield
        finally:
            daemon.terminate()


def enrol_n2():
    code = re.search(r"code (\S+)", invite_really("--host=127.0.0.1", "alpha", "n2"))[1]
    run("sh", "-c", f"echo {code} | {BIN}/quorate/quorate --timeout=60 enrol 127.0.0.1")


@pytest.mark.ci
@sandboxed
def test_revocation_is_undone_by_a_new_code_or_an_edit_but_not_by_a_restore():
    def renew(status):
        return run(BIN / "corosync-qdevice-net-certutil", "--renew", "--host=127.0.0.1", status=status)

    def restore():
        run(BIN / "quorate/quorate", "restore", "backup", "--replace", "--force")

    socket.sethostname("n2")
    pathlib.Path("/etc/corosync/corosync.conf").write_text(
        "totem {\ncluster_name: alpha\n}\nnodelist {\nnode {\nname: n2\nnodeid: 2\nring0_addr: 127.0.0.1\n}\n}\n"
    )
    SOCKET.parent.mkdir()
    INVITATIONS.mkdir(parents=True)
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    with real_arbiter():
        enrol_n2()
        run(BIN / "quorate/quorate", "backup", "backup")
        run(BIN / "quorate/quorate", "revoke", "--force", "alpha", "n2")
    restore()
    with real_arbiter():
        assert "revoked" in renew(status=3)
        enrol_n2()
    restore()
    with real_arbiter():
        renew(status=0)
        run(BIN / "quorate/quorate", "revoke", "--force", "alpha", "n2")
        renew(status=3)
        run("sed", "-i", r"\| n2/alpha$|d", "/etc/corosync/qnetd/pem/revoked")
        renew(status=0)
