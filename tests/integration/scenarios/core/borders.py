# SPDX-License-Identifier: BSD-3-Clause
"""What local users can and cannot do to our core (SECURITY.md)."""

import os
import pathlib

import pytest

from lab.programs import program
from lab.wait import pause_ms, wait_for

from .. import OUR_CORE

_LAB = pathlib.Path(__file__).resolve().parents[2] / "lab"
_KNOCK = _LAB / "knock.py"
_NOBODY_ID = 65534
_NOBODY = ["/usr/bin/setpriv", f"--reuid={_NOBODY_ID}", f"--regid={_NOBODY_ID}", "--clear-groups"]
_DESCRIPTORS = 1024
"""The privileges that systemd gives a service."""


def _open_files(node):
    return len(os.listdir(f"/proc/{node.corosync.pid}/fd"))


def _served(node):
    return node.host.run(["/usr/sbin/corosync-cmapctl", "-g", "totem.version"], timeout_s=10).status == 0


def _crowd(lab, count, admitted=False):
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"})
    one, two = cluster.nodes[1], cluster.nodes[2]
    one.host.run(["/usr/bin/prlimit", f"--nofile={_DESCRIPTORS}", "--pid", one.corosync.pid], ok=True)
    if admitted:
        one.host.run(["/usr/sbin/corosync-cmapctl", "-s", f"uidgid.uid.{_NOBODY_ID}", "u8", "1"], ok=True)
    crowd = one.host.start([*_NOBODY, "/usr/bin/python3", _KNOCK, count], log="crowd")
    wait_for("the crowd", lambda: "held" in crowd.text() or not crowd.running, 60)
    assert crowd.running, crowd.text()
    assert _served(one), "root is not served beside the crowd"
    assert _open_files(one) < _DESCRIPTORS // 2, f"{_open_files(one)} descriptors are in use"

    logged, used_s = len(one.corosync.text()), one.corosync.cpu_s()
    pause_ms(2000)
    used_s, logged = one.corosync.cpu_s() - used_s, len(one.corosync.text()) - logged
    assert used_s < 1, f"the core has used {used_s} s of 2 s"
    assert logged < 10000, f"the core has logged {logged} bytes in 2 s"

    two.stop_corosync()
    wait_for("node 1 to be alone", lambda: one.watch.update().members == frozenset([1]), 20)
    two.start_corosync()
    cluster.wait_all()
    assert one.corosync.running, "the core has ended"
    assert _served(one), "root is not served after the ring has changed twice"
    crowd.kill()
    one.stop_corosync()
    two.stop_corosync()


_CONNECT = """import ctypes, sys
connect = ctypes.CDLL("libqb.so.100").qb_ipcc_connect
connect.restype = ctypes.c_void_p
sys.exit(connect(b"cmap", ctypes.c_size_t(int(sys.argv[1]))) is None)"""


@pytest.mark.mixes(*OUR_CORE)
def test_core_buffer_limit__ordinary_user_is_refused_large_buffers(lab):
    """A user other than root gets buffers of 1 MiB, but not of 3 MiB."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", f"uidgid.uid.{_NOBODY_ID}", "u8", "1"], ok=True)
    node.host.run([*_NOBODY, "/usr/bin/python3", "-c", _CONNECT, 1 << 20], ok=True)
    node.host.run([*_NOBODY, "/usr/bin/python3", "-c", _CONNECT, 3 << 20])
    wait_for("the refusal", lambda: "asks for buffers of more than" in node.corosync.text(), 10)
    node.stop_corosync()


_SQUATTER = """import signal, socket
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
port.bind(("", 5405))
print("bound", flush=True)
signal.pause()"""


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_port_taken__node_returns_when_the_port_is_free(lab):
    """A user takes the ring's port while the interface is down: the node returns once that process has ended."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"}, transport="udpu")
    node = cluster.nodes[1]
    node.host.run(["/usr/sbin/ip", "link", "set", "lan", "down"], ok=True)
    wait_for("the core to close its port", lambda: "its interface is down" in node.corosync.text(), 10)
    squatter = node.host.start([*_NOBODY, "/usr/bin/python3", "-c", _SQUATTER], log="squatter")
    wait_for("the user to take the port", lambda: "bound" in squatter.text(), 10)
    node.host.run(["/usr/sbin/ip", "link", "set", "lan", "up"], ok=True)
    wait_for("the core to complain", lambda: "cannot be opened" in node.corosync.text(), 10)
    cluster.wait_quorate([], not_quorate=[1, 2])
    squatter.kill()
    cluster.wait_all()


@pytest.mark.mixes(*OUR_CORE)
def test_core_shm_is_cleaned(lab):
    """Nothing stays in /dev/shm after clients that were served or refused, or after the core has stopped."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    shared = f"/proc/{node.corosync.pid}/root/dev/shm"
    before = set(os.listdir(shared))  # the lab's watcher
    refused = node.host.run([*_NOBODY, "/usr/sbin/corosync-cmapctl"])
    assert "CS_ERR_ACCESS" in refused.err, f"a user without access is not told why: {refused}"
    wait_for("the log to say why", lambda: "not allowed by uidgid" in node.corosync.text(), 10)
    for name in ("corosync-cmapctl", "corosync-quorumtool", "quorate/quorate"):
        node.host.run([program(name, "ours")])
    wait_for("the clients' directories to go", lambda: set(os.listdir(shared)) <= before, 10)
    node.stop_corosync()
    wait_for("an empty /dev/shm", lambda: not node.host.run(["/bin/ls", "/dev/shm"], ok=True).out, 10)


@pytest.mark.mixes(*OUR_CORE)
def test_core_guest__admitted_user_can_read_but_not_control_the_node(lab):
    """An admitted user who is not root, such as Pacemaker's group haclient, can read everything and create keys, but
    cannot name a file, admit anybody, cast a vote or stop a node."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"})
    node = cluster.nodes[1]
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", f"uidgid.uid.{_NOBODY_ID}", "u8", "1"], ok=True)
    target = node.host.path("etc", "written-by-root")

    def guest(tool, *options):
        return node.host.run([*_NOBODY, f"/usr/sbin/corosync-{tool}", *options])

    guest("cmapctl", "-s", "logging.logfile", "str", "/etc/corosync/written-by-root")
    guest("cmapctl", "-s", "logging.to_logfile", "str", "yes")
    guest("cmapctl", "-s", "logging.debug", "str", "on")
    assert not target.exists(), f"the core writes where a guest wants it: {target}"
    for key in (
        "uidgid.uid.1",
        "quorum.device.heuristics.exec_x",
        "quorum.two_node",
        "runtime.votequorum.this_node_id",
        "totem.token",
    ):
        assert "CS_ERR_ACCESS" in guest("cmapctl", "-s", key, "str", "/bin/true").err, f"a guest may set {key}"
    assert "CS_ERR_ACCESS" in guest("cmapctl", "-d", "quorum.provider").err, "a guest may delete keys"
    for tool in (("quorumtool", "-e", "3"), ("quorumtool", "-v", "3"), ("cfgtool", "-k", "2"), ("cfgtool", "-R")):
        refused = guest(*tool)
        assert (
            refused.status != 0 or "CS_ERR_ACCESS" in refused.err
        ), f"a guest may call corosync-{tool}"  # cfgtool 3.1.9 ends with 0
    guest("cfgtool", "-H")  # the tool's status does not show whether it worked

    assert guest("cmapctl", "-s", "mine.colour", "str", "red").status == 0, "a guest may not have keys of its own"
    assert guest("cmapctl", "-g", "totem.version").status == 0, "a guest may not read"
    assert guest("cfgtool", "-s").status == 0, "a guest may not see the links"
    assert "Quorate:          Yes" in guest("quorumtool", "-s").out, "a guest may not see the quorum"
    cluster.wait_all()


@pytest.mark.mixes(*OUR_CORE)
def test_core_crowd_of_users__root_is_still_served(lab):
    """A user without access connects 10,000 times and says nothing: root is served, the ring changes, the log stays
    short."""
    _crowd(lab, 10000)


@pytest.mark.mixes(*OUR_CORE)
def test_core_crowd_of_an_admitted_user__leaves_room_for_other_clients(lab):
    """A user with access connects 1,100 times: there is still room for others."""
    _crowd(lab, 1100, admitted=True)


@pytest.mark.mixes(*OUR_CORE)
def test_core_ignores_socket_mode(lab):
    """qb_ipc_type: socket is ignored, with a warning."""
    node = lab.cluster(nodes=1, start=False, wait=False, device=False, cores={1: "ours"}).nodes[1]
    with open(node.host.path("etc", "corosync.conf"), "a", encoding="ascii") as file:
        file.write("system {\n    qb_ipc_type: socket\n}\n")
    node.start_corosync()
    wait_for("the watcher to connect", lambda: node.watch.update().connected, 20)
    assert node.host.run(["/usr/bin/find", "/dev/shm", "-name", "qb-request-*-data"]).out, "no shared memory"
    assert "shared memory is used instead" in node.corosync.text(), "the log has no warning"
    node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_same_group__user_cannot_replace_another_users_ipc_files(lab):
    """A user who only shares the group of an admitted user cannot replace the files of that user's connections."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", "uidgid.uid.1000", "u8", "1"], ok=True)
    connect = (
        "import ctypes, signal; "
        "ctypes.CDLL('libcmap.so.4').cmap_initialize(ctypes.byref(ctypes.c_uint64())); signal.pause()"
    )
    client = node.host.start(
        [
            "/usr/bin/setpriv",
            "--reuid=1000",
            f"--regid={_NOBODY_ID}",
            "--clear-groups",
            "/usr/bin/python3",
            "-c",
            connect,
        ]
    )
    find = ["/usr/bin/find", "/dev/shm", "-uid", "1000", "-name", "qb-event-cmap-header"]
    file = wait_for("the client to connect", lambda: node.host.run(find).out.strip(), 30)
    assert (
        node.host.run([*_NOBODY, "/usr/bin/mv", file, file + ".old"]).status != 0
    ), "another user has moved the client's file"
    client.kill()
