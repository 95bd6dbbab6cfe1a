# SPDX-License-Identifier: BSD-3-Clause
"""Our core as a process: every way to start and stop it, access control, logging, and replacing the daemons of a
running ring.
"""

import os
import signal

import pytest

from lab.programs import UPSTREAM, program
from lab.cpg import Groups
from lab.host import wait_gone
from lab.names import Names
from lab.wait import wait_for

from .. import OUR_CORE

_CONFIG = "/etc/corosync/corosync.conf"


def _cluster(lab, letters="o", start=True, **options):
    return lab.cluster(
        nodes=len(letters),
        device=False,
        token_ms=1000,
        start=start,
        cores={i + 1: {"o": "ours", "p": "upstream"}[one] for i, one in enumerate(letters)},
        **options,
    )


def _edit(node, old, new):
    path = node.host.path("etc", "corosync.conf")
    text = path.read_text(encoding="ascii")
    assert old in text, f"{old!r} is not in the configuration"
    path.write_text(text.replace(old, new), encoding="ascii")


def _quorate(host):
    return "Quorate:          Yes" in host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out


def _pid(host):
    return int(host.run(["/usr/bin/cat", "/run/corosync.pid"], ok=True).out)


@pytest.mark.mixes(*OUR_CORE)
def test_core_background__our_daemon_and_upstreams_lock_each_other_out(lab):
    """Starting and ending in the background; our core and upstream's keep each other out."""
    node = _cluster(lab, start=False).nodes[1]
    host, ours = node.host, program("corosync-core", "ours")
    assert host.run([ours]).status == 0, "exit status of a start into the background"
    wait_for("the daemon in the background to serve", lambda: _quorate(host), 10)
    pid = _pid(host)

    # One lock for both flavours.
    for second in (ours, UPSTREAM["corosync-core"]):
        assert host.run([second, "-f"]).status == 18, f"exit status of a second daemon, {second}"
    assert _pid(host) == pid, "process id after attempts to start another"

    assert host.run(["/usr/sbin/corosync-cfgtool", "-H"]).status == 0, "corosync-cfgtool -H"
    wait_gone(pid, 10)
    assert host.run(["/usr/bin/test", "-e", "/run/corosync.pid"]).status != 0, "the lock file is left behind"

    # And the other way around.
    upstream = host.start([UPSTREAM["corosync-core"], "-f"])
    wait_for("the upstream daemon to serve", lambda: _quorate(host), 10)
    assert host.run([ours, "-f"]).status == 18, "exit status beside the upstream daemon"
    upstream.stop()


@pytest.mark.mixes(*OUR_CORE)
def test_core_faulty_configuration__is_reported_with_upstreams_exit_status(lab):
    """A refused configuration is reported on standard error, with the upstream exit status, in the foreground or not,
    and by -t."""
    node = _cluster(lab, start=False).nodes[1]
    path = node.host.path("etc", "corosync.conf")
    good = path.read_text(encoding="ascii")
    ours = program("corosync-core", "ours")
    cases = (
        ("version: 2", "version: 3", 8, "totem.version cannot be 3"),
        ("version: 2", f"version: 2\n    crypto_hash: sha256\n    key: {'k' * 128}", 8, "without crypto_cipher"),
        ("token: 1000", "token: 5", 8, "corosync.conf:5"),
        ("to_syslog: no", "to_syslog: perhaps", 7, "logging.to_syslog"),
        (
            "provider: corosync_votequorum",
            "provider: corosync_votequorum\n    two_node: 1\n    device {\n        model: net\n    }",
            20,
            "remove two_node",
        ),
        ("quorum {", "system {\n    state_dir: /nowhere\n}\nquorum {", 16, "/nowhere"),
        ("quorum {", "quorum", 8, "corosync.conf:"),
    )
    for old, new, status, words in cases:
        assert old in good, f"{old!r} is not in the configuration"
        path.write_text(good.replace(old, new, 1), encoding="ascii")
        for options in ([], ["-f"], ["-t"]):
            result = node.host.run([ours, *options])
            assert result.status == status, f"exit status {' '.join(options)} with {new!r}: {result.err}"
            assert words in result.err, f"{words!r} is not in {result.err!r}"
    path.write_text(good, encoding="ascii")
    assert node.host.run([ours, "-t"]).status == 0, "-t with a good configuration"
    assert node.host.run([ours, "-t", "-c", "/nowhere"]).status == 8, "-t without a file"


@pytest.mark.mixes(*OUR_CORE)
def test_core_help_and_version__every_program_accepts_both_options(lab):
    """Every daemon and every tool accepts --help and --version."""
    host = lab.host("n1", {"lan": 1})
    for name in UPSTREAM:
        for option, words in (("--help", "usage:"), ("--version", "0.")):
            result = host.run([program(name, "ours"), option])
            assert result.status == 0 and words in result.out.lower() and not result.err, f"{name} {option}: {result}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_names_late__startup_waits_for_the_name_service(lab):
    """The name service answers late at boot: the daemon waits for it. A name that does not exist ends the start."""
    node = _cluster(lab, start=False).nodes[1]
    ours, address = program("corosync-core", "ours"), lab.wires.address("lan", 1)
    names = Names(node.host, "silent")
    node.host.path("resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:1 attempts:1\n", encoding="ascii")
    _edit(node, f"ring0_addr: {address}", "ring0_addr: late.test")

    node.start_corosync()
    wait_for("the daemon to wait", lambda: "Waiting for the name service" in node.corosync.text(), 30)
    result = node.host.run([ours, "-t"])
    assert result.status == 8 and "the name service did not answer" in result.err, f"-t while nobody answers: {result}"
    assert node.corosync.running, "it has given up"
    names.say(address)
    wait_for("the daemon to serve", lambda: _quorate(node.host), 30)
    node.stop_corosync()

    names.say("unknown")
    result = node.host.run([ours, "-f"])
    assert result.status == 8 and "gives no address" in result.err, f"a start with a name that does not exist: {result}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_loopback_name__causes_a_warning(lab):
    """This host's name is 127.0.1.1 in /etc/hosts: -t and the start warn about it."""
    cluster = _cluster(lab, "oo", start=False)
    node = cluster.nodes[1]
    _edit(node, f"ring0_addr: {lab.wires.address('lan', 1)}", "ring0_addr: n1")
    node.host.hosts_file.write_text("127.0.0.1 localhost\n127.0.1.1 n1\n", encoding="ascii")
    for text in (node.host.run([program("corosync-core", "ours"), "-t"], ok=True).err, None):
        if text is None:
            node.start_corosync()
            wait_for("the daemon to serve", lambda: node.watch.update().connected, 10)
            text = node.corosync.text()
        for word in ("corosync.conf:", "ring0_addr n1 of node 1 is 127.0.1.1", "/etc/hosts"):
            assert word in text, f"{word!r} is not in {text!r}"
    node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_logs__follow_rotation_and_changed_settings(lab):
    """Log files of subsystems, SIGHUP after renaming them, and settings changed in the map."""
    cluster = _cluster(lab, start=False)
    node = cluster.nodes[1]
    _edit(
        node,
        "to_logfile: no",
        "to_logfile: yes\n    logfile: /var/log/corosync/core.log\n"
        "    logger_subsys {\n        subsys: CFG\n        logfile: /var/log/corosync/cfg.log\n    }",
    )
    cluster.start()
    cluster.wait_all()
    log, cfg = node.host.path("log", "corosync", "core.log"), node.host.path("log", "corosync", "cfg.log")
    assert "[MAIN  ] Completed service synchronization, ready to provide service." in log.read_text()

    log.rename(log.with_suffix(".old"))
    node.corosync.signal(signal.SIGHUP)
    wait_for("a new log file", log.exists, 10)
    node.reload()
    wait_for("the reload in the log of CFG", lambda: "[CFG   ] Node 1 asks for a reload" in cfg.read_text(), 10)
    assert "[CFG " not in log.read_text(), "lines of CFG are in the other file"

    # A key of the map takes effect at once, and wrong ones are ignored.
    def cmap(key, value):
        node.host.run(["/usr/sbin/corosync-cmapctl", "-s", key, "str", value], ok=True)

    cmap("logging.debug", "on")
    cmap("logging.to_logfile", "perhaps")
    node.host.run(["/usr/sbin/corosync-cmapctl", "-d", "logging.to_logfile"], ok=True)
    cmap("logging.to_logfile", "yes")
    node.host.run(["/usr/sbin/corosync-cpgtool"], ok=True)
    wait_for("debug lines", lambda: " debug " in log.read_text(), 10)
    node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_access__only_root_and_admitted_users_may_connect(lab):
    """Who may connect: nobody but root, then a group by a key, then a user by a file and a reload."""
    node = _cluster(lab).nodes[1]
    nobody = ["/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]

    def connects():
        return node.host.run([*nobody, "/usr/sbin/corosync-cmapctl", "totem.version"]).status == 0

    assert not connects(), "an unauthorised user is served"
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", "uidgid.gid.65534", "u8", "1"], ok=True)
    assert connects(), "a group that was let in is not served"
    node.host.run(["/usr/sbin/corosync-cmapctl", "-d", "uidgid.gid.65534"], ok=True)
    assert not connects(), "a group that was taken out again is served"

    directory = node.host.path("etc", "uidgid.d")
    directory.mkdir()
    (directory / "somebody").write_text("uidgid {\n    uid: 65534\n}\n", encoding="ascii")
    node.reload()
    wait_for("the user of a file in uidgid.d to be served", connects, 10)
    node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_clients_die__no_descriptors_or_buffers_are_left(lab):
    """Clients that are killed leave nothing behind."""
    node = _cluster(lab).nodes[1]
    before = len(os.listdir(f"/proc/{node.corosync.pid}/fd"))
    clients = [node.host.start([lab.watcher], log="client") for _ in range(12)]

    def connected():
        out = node.host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "stats.ipcs.global.active"], ok=True).out
        return int(out.split()[-1]) - 1

    wait_for("the clients to be connected", lambda: connected() == 13, 10)  # and the watcher
    for one in clients:
        one.kill()
    wait_for("the daemon to notice", lambda: connected() == 1, 10)
    wait_for("descriptors to be given back", lambda: len(os.listdir(f"/proc/{node.corosync.pid}/fd")) <= before + 1, 10)
    left = node.host.run(["/bin/sh", "-c", "ls /dev/shm | grep -c ^qb-"]).out.split()[0]
    assert int(left) <= 1, f"{left} rings of clients are left in /dev/shm"
    node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_client_stopped__delays_nobody_and_catches_up_later(lab):
    """A stopped client holds up nobody else, and gets everything it has missed when it continues."""
    cluster = _cluster(lab)
    groups = Groups(cluster)
    talker = groups.add(1, "g", 60000, 100)
    stopped = groups.add(1, "g", 100, 1000000)
    groups.settle()
    stopped.process.signal(signal.SIGSTOP)
    goal = talker.sent_count() + 4000  # far more than may wait for all before senders are slowed down
    talker.talk()
    wait_for("the other client to go on", lambda: talker.sent_count() >= goal, 60)
    stopped.process.signal(signal.SIGCONT)
    groups.settle()
    groups.check()

    def told(client):
        return sum(line.startswith("message ") for line in client.lines())

    wait_for("what had waited for the stopped client", lambda: told(stopped) == talker.sent_count(), 10)


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_rolling_replacement__majority_keeps_quorum_throughout(lab):
    """Three upstream daemons are replaced by ours one by one, and back: two of three always have quorum."""
    cluster = _cluster(lab, "ppp")
    for flavour in ("ours", "upstream"):
        for i, node in cluster.nodes.items():
            others = [j for j in cluster.nodes if j != i]
            node.stop_corosync()
            cluster.wait_quorate(others)
            node.start_corosync(flavour)
            cluster.wait_all()
