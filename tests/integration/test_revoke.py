# SPDX-License-Identifier: BSD-3-Clause
"""Which name `quorate revoke` chooses. A fake arbiter says which certificates the nodes use."""

import json
import pathlib
import socketserver
import threading

import pytest

from lab.one_host import BIN, run, sandboxed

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
