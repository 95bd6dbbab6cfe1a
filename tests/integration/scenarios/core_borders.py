# SPDX-License-Identifier: BSD-3-Clause
"""What local users can and cannot do to our core (docs/security.md)."""

import os
import pathlib
import signal

from lab.cluster import program
from lab.wait import check, pause_ms, wait_for

from . import register

_LAB = pathlib.Path(__file__).resolve().parent.parent / "lab"
_KNOCK = _LAB / "knock.py"
_INTRUDER = _LAB / "intruder.py"
_NOBODY_ID = 65534
_NOBODY = ["/usr/bin/setpriv", f"--reuid={_NOBODY_ID}", f"--regid={_NOBODY_ID}", "--clear-groups"]
_DESCRIPTORS = 1024
"""The privileges that systemd gives a service."""


def _open_files(node):
    return len(os.listdir(f"/proc/{node.corosync.pid}/fd"))


def _served(node):
    return node.host.run(["/usr/sbin/corosync-cmapctl", "-g", "totem.version"], timeout_s=10).status == 0


def _crowd(count, admitted=False):
    """A scenario function: see the registrations."""
    def run(lab):
        cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"})
        one, two = cluster.nodes[1], cluster.nodes[2]
        one.host.run(["/usr/bin/prlimit", f"--nofile={_DESCRIPTORS}", "--pid", one.corosync.pid], ok=True)
        if admitted:
            one.host.run(["/usr/sbin/corosync-cmapctl", "-s", f"uidgid.uid.{_NOBODY_ID}", "u8", "1"], ok=True)
        crowd = one.host.start([*_NOBODY, "/usr/bin/python3", _KNOCK, count], log="crowd")
        wait_for("the crowd", lambda: "held" in crowd.text() or not crowd.running, 60)
        check(crowd.running, crowd.text())
        check(_served(one), "root is not served beside the crowd")
        check(_open_files(one) < _DESCRIPTORS // 2, f"{_open_files(one)} descriptors are in use")

        logged, used_s = len(one.corosync.text()), one.corosync.threads_in_user_s()
        pause_ms(2000)
        used_s, logged = one.corosync.threads_in_user_s() - used_s, len(one.corosync.text()) - logged
        check(used_s < 1, f"the core has used {used_s} s of 2 s")
        check(logged < 10000, f"the core has logged {logged} bytes in 2 s")

        two.stop_corosync()
        wait_for("node 1 to be alone", lambda: one.watch.update().members == frozenset([1]), 20)
        two.start_corosync()
        cluster.wait_all()
        check(one.corosync.running, "the core has ended")
        check(_served(one), "root is not served after the ring has changed twice")
        crowd.kill()
        one.stop_corosync()
        two.stop_corosync()
    return run


def _greedy(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]

    def highest_kib():
        status = pathlib.Path(f"/proc/{node.corosync.pid}/status").read_text(encoding="ascii")
        return int(status.partition("VmHWM:")[2].split()[0])
    before = highest_kib()
    crowd = node.host.start([*_NOBODY, "/usr/bin/python3", _KNOCK, 20, 30 << 20], log="crowd")
    wait_for("the crowd", lambda: "held" in crowd.text(), 20)
    check(_served(node), "root is not served")
    check(highest_kib() - before < 15 << 10, f"the core has taken {highest_kib() - before} KiB for strangers")
    crowd.kill()
    node.stop_corosync()


register("core_greedy_stranger", "A user who may not connect asks for buffers of 30 MiB: the core allocates none.", _greedy)


_SQUATTER = """import signal, socket
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
port.bind(("", 5405))
print("bound", flush=True)
signal.pause()"""


def _port_taken(lab):
    """A scenario: see its registration."""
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


register("core_port_taken", "A user takes the ring's port while the interface is down: the node returns once that process has ended.", _port_taken)


def _refused(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    shared = f"/proc/{node.corosync.pid}/root/dev/shm"
    os.utime(shared, (0, 0))
    refused = node.host.run([*_NOBODY, "/usr/sbin/corosync-cmapctl"])
    check("CS_ERR_ACCESS" in refused.err, f"the stranger is not told why: {refused}")
    check(os.stat(shared).st_mtime == 0, "the core has written to /dev/shm for a stranger")
    wait_for("the log to say why", lambda: "not allowed by uidgid" in node.corosync.text(), 10)
    node.stop_corosync()


register("core_refused_stranger", "The core refuses a user without access and does not touch /dev/shm, which that user can keep locked.", _refused)


def _guest(lab):
    """A scenario: see its registration."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"})
    node = cluster.nodes[1]
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", f"uidgid.uid.{_NOBODY_ID}", "u8", "1"], ok=True)
    target = node.host.path("etc", "written-by-root")

    def guest(tool, *options):
        return node.host.run([*_NOBODY, f"/usr/sbin/corosync-{tool}", *options])
    guest("cmapctl", "-s", "logging.logfile", "str", "/etc/corosync/written-by-root")
    guest("cmapctl", "-s", "logging.to_logfile", "str", "yes")
    guest("cmapctl", "-s", "logging.debug", "str", "on")
    check(not target.exists(), f"the core writes where a guest wants it: {target}")
    for key in ("uidgid.uid.1", "quorum.device.heuristics.exec_x", "quorum.two_node", "runtime.votequorum.this_node_id", "totem.token"):
        check("CS_ERR_ACCESS" in guest("cmapctl", "-s", key, "str", "/bin/true").err, f"a guest may set {key}")
    check("CS_ERR_ACCESS" in guest("cmapctl", "-d", "quorum.provider").err, "a guest may delete keys")
    for tool in (("quorumtool", "-e", "3"), ("quorumtool", "-v", "3"), ("cfgtool", "-k", "2"), ("cfgtool", "-R")):
        refused = guest(*tool)
        check(refused.status != 0 or "CS_ERR_ACCESS" in refused.err, f"a guest may call corosync-{tool}")    # cfgtool 3.1.9 ends with 0
    guest("cfgtool", "-H")  # the tool's status does not show whether it worked

    check(guest("cmapctl", "-s", "mine.colour", "str", "red").status == 0, "a guest may not have keys of its own")
    check(guest("cmapctl", "-g", "totem.version").status == 0, "a guest may not read")
    check(guest("cfgtool", "-s").status == 0, "a guest may not see the links")
    check("Quorate:          Yes" in guest("quorumtool", "-s").out, "a guest may not see the quorum")
    cluster.wait_all()


register("core_guest", "An admitted user who is not root, such as Pacemaker's group haclient, can read everything and create keys, but "
         "cannot name a file, admit anybody, cast a vote or stop a node.", _guest)


register("core_crowd_of_strangers", "A user without access connects 10,000 times and says nothing: root is served, the ring changes, "
         "the log stays short.", _crowd(10000))
register("core_crowd_of_an_admitted_user", "A user with access connects 1,100 times: there is still room for others.",
         _crowd(1100, admitted=True))


_DISGUISED_CLIENT = f"""import ctypes, os
cmap, handle = ctypes.CDLL("libcmap.so.4"), ctypes.c_uint64()
os.setegid({_NOBODY_ID})
os.seteuid({_NOBODY_ID})
ctypes.CDLL(None).setfsuid(0)
cmap.cmap_initialize(ctypes.byref(handle))
for key, value in ((b"logfile", b"/etc/corosync/written-by-root"), (b"to_logfile", b"yes"), (b"debug", b"on")):
    cmap.cmap_set_string(handle, b"logging." + key, value)"""
"""Connects as a stranger and asks as root: a connection has the effective ids, and a message has the real ones."""


def _disguised(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    node.host.run(["/usr/bin/python3", "-c", _DISGUISED_CLIENT], ok=True)
    check(_served(node), "root is not served")
    check(not node.host.path("etc", "written-by-root").exists(), "the core obeys a client that connects as a user without access")
    node.stop_corosync()


register("core_disguised_client", "A client that connects as one user and asks as another is refused.", _disguised)


_IDLE_CLIENT = """import ctypes, signal
print("result", ctypes.CDLL("libcmap.so.4").cmap_initialize(ctypes.byref(ctypes.c_uint64())), flush=True)
signal.pause()"""


def _injected_request(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, start=False, wait=False, device=False, cores={1: "ours"}).nodes[1]
    with open(node.host.path("etc", "corosync.conf"), "a", encoding="ascii") as file:
        file.write("system {\n    qb_ipc_type: socket\n}\n")
    node.start_corosync()
    wait_for("root to be served", lambda: _served(node), 20)
    client = node.host.start(["/usr/bin/python3", "-c", _IDLE_CLIENT], log="client")
    wait_for("root's client", lambda: "result 1\n" in client.text(), 20)
    node.host.run([*_NOBODY, "/usr/bin/python3", _INTRUDER, "inject"], ok=True)
    check("uidgid.uid" not in node.host.run(["/usr/sbin/corosync-cmapctl"], ok=True).out, "a stranger has set a key of root's")
    check("shared memory is used instead" in node.corosync.text(), "the log does not say that the option is ignored")
    client.kill()
    node.stop_corosync()


register("core_injected_request", "With qb_ipc_type: socket a user without access cannot send requests over root's connections.", _injected_request)


def _lingering(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    before = _open_files(node)

    def attack(who, log):
        os.kill(node.corosync.pid, signal.SIGSTOP)  # so that the intruder always closes its copies first
        intruder = node.host.start([*who, "/usr/bin/python3", _INTRUDER, "linger"], log=log)
        wait_for("the intruder", lambda: "held" in intruder.text(), 20)
        os.kill(node.corosync.pid, signal.SIGCONT)
        return intruder
    intruders = [attack(_NOBODY, "user")]
    check(_served(node), "root is not served beside the user")
    check(_open_files(node) < before + 60, f"{_open_files(node)} descriptors are in use, {before} before")
    intruders.append(attack(_NOBODY, "at-the-end"))
    node.stop_corosync()
    for intruder in intruders:
        intruder.kill()


register("core_lingering_descriptors", "A user without access sends descriptors that take minutes to close: the core "
         "goes on serving, and stops when it is told to.", _lingering)


def _pinned(number):
    """A scenario function: see the registrations."""
    def run(lab):
        cluster = lab.cluster(nodes=3, device=False, cores={1: "ours", 2: "ours", 3: "ours"}, token_ms=10000)
        node = cluster.nodes[1]
        node.host.run(["/usr/bin/prlimit", "--core=0", "--pid", node.corosync.pid], ok=True)
        os.kill(node.corosync.pid, signal.SIGSTOP)  # so that the intruder closes its copy first
        user = node.host.start([*_NOBODY, "/usr/bin/python3", _INTRUDER, "pin"], log="user")
        try:
            wait_for("the intruder", lambda: "held" in user.text(), 20)
            os.kill(node.corosync.pid, signal.SIGCONT)
            check(_served(node), "root is not served")
            if number is not None:
                node.corosync.signal(number)
            else:
                cluster.nodes[2].host.run(["/usr/sbin/corosync-cfgtool", "-k", "1"], ok=True)
            wait_for("the clients to notice", lambda: 1 not in cluster.quorate(), 8)
        finally:
            user.kill()
        node.corosync.wait(10)
    return run


_PINNED = "A user keeps a thread of the core in the kernel, so that the process cannot end"
register("core_pinned_and_killed", f"{_PINNED}: when it is told to die, its clients notice.", _pinned(None))
register("core_pinned_and_crashed", f"{_PINNED}: when it crashes, its clients notice.", _pinned(signal.SIGILL))
register("core_pinned_and_sigkill", f"{_PINNED}: after SIGKILL, its clients notice.", _pinned(signal.SIGKILL))


def _locked_shm(client_leaves):
    """A scenario function: see the registrations."""
    def run(lab):
        cluster = lab.cluster(nodes=3, device=False, cores={1: "ours", 2: "ours", 3: "ours"})
        node = cluster.nodes[1]
        track = ["/usr/bin/stdbuf", "-oL", "/usr/sbin/corosync-quorumtool", "-m"]
        client = node.host.start(track, log="client")
        wait_for("the client to connect", lambda: "Quorate:" in client.text(), 10)
        user = node.host.start(["/usr/bin/python3", _LAB / "lock_directory.py", "/dev/shm"], log="user")
        try:
            wait_for("the lock", lambda: "locked" in user.text() or not user.running, 10)
            check(user.running, user.text())
            if client_leaves:
                client.kill()
            else:
                node.host.start(track, log="newcomer")
            cluster.wait_quorate([2, 3], not_quorate=[1], deadline_s=15)
            wait_for("the reason in the log", lambda: "/dev/shm has been blocked" in node.corosync.text(), 5)
        finally:
            user.kill()
        check(node.corosync.wait(10) == 15, "the core should exit with status 15")
        node.start_corosync()
        cluster.wait_all()
    return run


_NO_FUSE = "" if os.path.exists("/dev/fuse") else "this machine has no /dev/fuse"
register("core_locked_shm_connect", "A local user keeps /dev/shm locked, and a client connects: the core hangs, but its clients stop "
         "believing that it is quorate before the others go on.", _locked_shm(False), unsettled=_NO_FUSE)
register("core_locked_shm_disconnect", "The same when a client disconnects.", _locked_shm(True), unsettled=_NO_FUSE)


def _locked_shm_repeatedly(lab):
    """A scenario: see its registration."""
    cluster = lab.cluster(nodes=3, device=False, cores={1: "ours", 2: "ours", 3: "ours"}, totem={"token_coefficient": 0})
    node = cluster.nodes[1]
    users = []

    def lock():
        users.append(node.host.start(["/usr/bin/python3", _LAB / "lock_directory.py", "/dev/shm"], log="user"))
    try:
        lock()
        wait_for("the lock", lambda: "locked" in users[0].text(), 10)
        cluster.cut([1], [2, 3])
        while 1 in cluster.quorate() and len(users) < 20:
            for _ in range(2):
                node.host.start(["/usr/sbin/corosync-quorumtool", "-s"], log="client")
            lock()  # it queues behind the core
            pause_ms(cluster.config.consensus_ms)  # less than one stall may take
            users[-2].kill()
        cluster.wait_quorate([2, 3], not_quorate=[1])
    finally:
        for user in users:
            user.kill()


register("core_locked_shm_repeatedly", "The lock is released just in time, again and again, so that a core that is cut off only crawls: "
         "its clients stop believing that it is quorate.", _locked_shm_repeatedly, unsettled=_NO_FUSE)


def _locked_proc(lab):
    """A scenario: see its registration."""
    cluster = lab.cluster(nodes=3, device=False, cores={1: "ours", 2: "ours", 3: "ours"})
    node = cluster.nodes[1]
    users = []

    def wait_state(process, state):
        stat = pathlib.Path(f"/proc/{process.pid}/stat")
        wait_for(f"{process.name} in state {state}", lambda: state in stat.read_text(encoding="ascii"), 10)
    client = node.host.start(["/bin/sh", "-c", "kill -STOP $$; exec /usr/sbin/corosync-cmapctl"], log="client")
    wait_state(client, "(sh) T")
    try:
        for pid in (client.pid, node.corosync.pid):
            users.append(node.host.start(["/usr/bin/python3", _LAB / "lock_directory.py", f"/proc/{pid}"], log="user"))
            wait_for("the lock", lambda: "locked" in users[-1].text(), 10)
            wait_state(node.host.start([*_NOBODY, "/usr/bin/mkdir", f"/proc/{pid}/x"]), "(mkdir) D")  # readers queue behind a writer
        client.signal(signal.SIGCONT)
        cluster.wait_quorate([2, 3], not_quorate=[1], deadline_s=15)
    finally:
        for user in users:
            user.kill()
    check(node.corosync.wait(10) == 15, "the core should exit with status 15")


register("core_locked_proc", "A local user locks the directories of the core and of a new client in /proc: the core hangs, but its clients "
         "stop believing that it is quorate.", _locked_proc, unsettled=_NO_FUSE)


def _locked_log(lab):
    """A scenario: see its registration."""
    cluster = lab.cluster(nodes=1, device=False, cores={1: "ours"}, start=False)
    node = cluster.nodes[1]
    node.corosync = node.host.start([program("corosync-core", "ours"), "-f"], env={**os.environ, "WATCHDOG_USEC": "4000000"})
    cluster.wait_quorate([1])
    node.host.path("etc", "log").mkdir()
    for key, value in (("logging.logfile", "/etc/corosync/log/core"), ("logging.to_logfile", "yes")):
        node.host.run(["/usr/sbin/corosync-cmapctl", "-s", key, "str", value], ok=True)
    log = node.host.path("etc", "log", "core")
    wait_for("the log file", log.exists, 30)
    log.unlink()
    stat = pathlib.Path(f"/proc/{node.corosync.pid}/stat")
    user = node.host.start(["/usr/bin/python3", _LAB / "lock_directory.py", "/etc/corosync/log"], log="user")
    try:
        wait_for("the lock", lambda: "locked" in user.text(), 30)
        node.corosync.signal(signal.SIGHUP)
        wait_for("the core to hang", lambda: ") D " in stat.read_text(encoding="ascii"), 30)
        cluster.wait_quorate([], not_quorate=[1], deadline_s=30)
    finally:
        user.kill()
    check(node.corosync.wait(30) == 15, "the core should exit with status 15")


register("core_locked_log", "A local user locks the log directory during a rotation: the core's clients stop believing that it "
         "is quorate, without help from systemd.", _locked_log, unsettled=_NO_FUSE)


def _same_group(lab):
    """A scenario: see its registration."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", "uidgid.uid.1000", "u8", "1"], ok=True)
    connect = "import ctypes, signal; ctypes.CDLL('libcmap.so.4').cmap_initialize(ctypes.byref(ctypes.c_uint64())); signal.pause()"
    client = node.host.start(["/usr/bin/setpriv", "--reuid=1000", f"--regid={_NOBODY_ID}", "--clear-groups", "/usr/bin/python3", "-c", connect])
    find = ["/usr/bin/find", "/dev/shm", "-uid", "1000", "-name", "qb-event-cmap-header"]
    file = wait_for("the client to connect", lambda: node.host.run(find).out.strip(), 30)
    check(node.host.run([*_NOBODY, "/usr/bin/mv", file, file + ".old"]).status != 0, "another user has moved the client's file")
    client.kill()


register("core_same_group", "A user who only shares the group of an admitted user cannot replace the files of that user's connections.", _same_group)
