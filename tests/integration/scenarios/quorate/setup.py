# SPDX-License-Identifier: BSD-3-Clause
"""`quorate invite`, `join` and `leave` on running clusters. lab/systemctl.py stands in for systemd."""

import contextlib
import dataclasses
import os
import pathlib
import re
import shlex
import signal

from lab import doctor, tooltext
from lab.certs_by_hand import run
from lab.programs import program
from lab.our_device import wait_agreed
from lab.wait import check, check_equal, now_ns, wait_for

from .. import ANY_NODES, scenario

_SYSTEMCTL = pathlib.Path(doctor.__file__).with_name("systemctl.py")
_LINE = re.compile(r"^(\S+):  sudo quorate (join \S+)    code (\S+)$", re.M)
_SHARED = "/etc/pve/corosync.conf"

# Like Proxmox's pmxcfs, this copies the shared file to the node and has corosync reload it.
_PMXCFS = f"""
while sleep 0.2; do
    cmp -s {_SHARED} /etc/corosync/corosync.conf && continue
    cp {_SHARED} /etc/corosync/new && mv /etc/corosync/new /etc/corosync/corosync.conf && /usr/sbin/corosync-cfgtool -R
done
"""


def _root(host, path):
    return pathlib.Path(f"/proc/{host.pid}/root{path}")


def _quorate(host, *words, stdin=None, status=0):
    result = host.run([program("quorate/quorate", "ours"), "--timeout=20", *words], stdin=stdin, timeout_s=180)
    check_equal(result.status, status, f"status of quorate {' '.join(words)} on {host.name}: {result}")
    return result


def _add_unit(host, name, flavour, *options):
    _root(host, "/run/systemd/system").mkdir(parents=True, exist_ok=True)
    _root(host, f"/run/systemd/system/{name}.service").write_text(
        f"[Service]\nExecStart={program(name, flavour)} -f {' '.join(options)}\n", encoding="ascii"
    )
    run(host, "/usr/bin/mount", "-t", "tmpfs", "none", "/lib/systemd/system")
    run(host, "/usr/bin/mount", "--bind", _SYSTEMCTL, "/usr/bin/systemctl")


def _unit_is(node, verb):
    return node.host.run(["/usr/bin/systemctl", verb, "corosync-qdevice"]).status == 0


def _conf(node):
    return node.host.path("etc", "corosync.conf").read_text()


def _votes(node):
    shown = node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out
    return tuple(int(re.search(rf"^{name} votes: +(\d+)", shown, re.M)[1]) for name in ("Total", "Expected"))


def _wait_votes(nodes, votes):
    wait_for(f"{votes} of {votes} votes", lambda: all(_votes(node) == (votes, votes) for node in nodes), 60)


def _fresh_certificates(lab, arbiter):
    run(
        arbiter.host,
        "/usr/bin/rm",
        "-rf",
        "/etc/corosync/qnetd",
        "/var/lib/corosync-qnetd",
        "/run/corosync-qnetd/state",
    )
    run(arbiter.host, program("corosync-qnetd-certutil", "ours"), "-i")
    lab.note("the arbiter has a new CA")


def _without_arbiter(lab, **config):
    """A running cluster that knows nothing of the running arbiter."""
    arbiter = lab.arbiter(start=False)
    _fresh_certificates(lab, arbiter)
    arbiter.start()
    cluster = lab.cluster(device=False, real_time=True, start=False, **config)
    for node in cluster.nodes.values():
        _add_unit(node.host, "corosync-qdevice", lab.device_flavour)
    return arbiter, cluster, list(cluster.nodes.values())


def _start(cluster):
    cluster.start()
    cluster.wait_all()
    return now_ns()


def _invite(arbiter, nodes):
    """For each node, the words of its command and its code."""
    result = _quorate(arbiter.host, "invite", "alpha", *(f"n{node.id}" for node in nodes), f"--host={arbiter.address}")
    lines = _LINE.findall(result.out)
    check_equal([name for name, _, _ in lines], [f"n{node.id}" for node in nodes], f"one line for each node: {result}")
    check_equal(len(result.out.splitlines()), len(nodes), "nothing else on standard output")
    return [(shlex.split(command), code + "\n") for _, command, code in lines]


def _in_turn(nodes, commands, votes):
    """Each node but the last says whom it waits for; the last one counts the votes."""
    for index, (node, (words, stdin)) in enumerate(zip(nodes, commands)):
        last_line = _quorate(node.host, *words, "--yes", stdin=stdin).out.splitlines()[-1]
        later = ", ".join(f"n{other.id}" for other in nodes[index + 1 :])
        wanted = (
            f"Waiting for {later}. Run the same command there."
            if later
            else f"The cluster has {votes} of {votes} votes."
        )
        check_equal(last_line, wanted, f"the last line on n{node.id}")
    _wait_votes(nodes, votes)


def _join(arbiter, nodes, votes, *options):
    _in_turn(nodes, [([*words, *options], code) for words, code in _invite(arbiter, nodes)], votes)


def _leave(nodes):
    _in_turn(nodes, [(["leave"], None)] * len(nodes), len(nodes))


def _commands(node):
    """The pids of `quorate` on this host, including its child processes. A fork shows the same program from its first moment."""
    wanted = (os.readlink(f"/proc/{node.host.pid}/ns/net"), program("quorate/quorate", "ours"))
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (os.readlink(path / "ns/net"), os.readlink(path / "exe")) == wanted:
                found.append(int(path.name))
    return found


def _wait_idle(nodes):
    wait_for("the background commands to end", lambda: not any(map(_commands, nodes)), 60)


def _background_log(node):
    return _root(node.host, "/run/quorate/setup.log").read_text()


def _start_command(node, *words, wrapper=()):
    """Start a command that needs no code and stays in the foreground."""
    return node.host.start(
        [*wrapper, program("quorate/quorate", "ours"), "--timeout=20", *words, "--yes", "--wait"], log="quorate"
    )


def _start_waiting(node, *words):
    """The same; returns when the command waits for other nodes."""
    process = _start_command(node, *words)
    wait_for(f"n{node.id} to wait", lambda: "Waiting for" in process.text() or not process.running, 60)
    check(process.running, f"n{node.id} waits: {process.text()}")
    return process


def _enrol(arbiter, nodes):
    """Give the nodes their certificates. Returns the words of the join command, which then needs no code."""
    commands = _invite(arbiter, nodes)
    for node, (_, code) in zip(nodes, commands):
        _quorate(node.host, "enrol", arbiter.address, stdin=code)
    return commands[0][0]


def _interrupt_after_edit(nodes, words):
    """Freeze the command of n2 at the first barrier, and kill that of n1 when it has edited its file. Returns the frozen process."""
    first, second = nodes
    before = _conf(first)
    frozen = _start_waiting(second, *words)
    frozen.signal(signal.SIGSTOP)
    command = _start_command(first, *words)
    wait_for("n1 to edit its file", lambda: _conf(first) != before, 60)
    command.kill()
    return frozen


def _shut_down(node):
    run(node.host, "/usr/bin/systemctl", "stop", "corosync-qdevice")
    node.stop_corosync()


def _boot(node):
    node.start_corosync()
    wait_for(f"corosync of n{node.id}", lambda: node.watch.update().connected, 60)
    if _unit_is(node, "is-enabled"):
        run(node.host, "/usr/bin/systemctl", "start", "corosync-qdevice")


def _reboot(cluster, nodes):
    """All nodes must have quorum afterwards."""
    for node in nodes:
        _shut_down(node)
    for node in nodes:
        _boot(node)
    cluster.wait_all()


@scenario(ANY_NODES)
def setup_two_nodes(lab):
    """One command on the arbiter and one on each node give a two_node cluster its third vote. Repeating them changes nothing. Leaving
    brings the old file back. Quorum is never lost."""
    arbiter, cluster, nodes = _without_arbiter(lab, quorum={"two_node": 1})
    since_ns, before = _start(cluster), _conf(nodes[0])
    _join(arbiter, nodes, 3)
    _wait_idle(nodes)
    check(
        _background_log(nodes[0]).endswith("The cluster has 3 of 3 votes.\n"),
        f"the log of n1: {_background_log(nodes[0])}",
    )
    for node in nodes:
        check(_unit_is(node, "is-enabled"), "the device starts at boot")
        check_equal(
            [path.read_text() for path in node.host.path("etc").glob("corosync.conf.*")], [before], "one backup"
        )
        again = _quorate(node.host, "join", arbiter.address).out
        check(
            again.endswith("The cluster has 3 of 3 votes.\n") and "needs no change" in again,
            f"nothing is left to do: {again}",
        )
    _leave(nodes)
    for node in nodes:
        check_equal(_conf(node), before, "the file after leaving")
        check(
            not _unit_is(node, "is-enabled") and not _unit_is(node, "is-active"), "the device is disabled and stopped"
        )
    nodes[1].kill_corosync()
    cluster.wait_quorate([1], members=[1])
    cluster.check_quorate_since([1], since_ns)


@scenario(ANY_NODES)
def setup_three_nodes(lab):
    """An odd number of nodes gets lms, and keeps quorum while it joins and leaves."""
    arbiter, cluster, nodes = _without_arbiter(lab, nodes=3)
    since_ns = _start(cluster)
    _join(arbiter, nodes, 5)
    check("algorithm: lms" in _conf(nodes[0]), "lms")
    _leave(nodes)
    cluster.check_quorate_since([1, 2, 3], since_ns)


def _list_nodes(cluster, text, count):
    """`text` with a node list of the first `count` nodes."""
    section = re.compile(r"^nodelist \{$.*?^\}$", re.M | re.S)
    return section.sub(section.search(dataclasses.replace(cluster.config, nodes=count).text(""))[0], text)


def _write_conf(nodes, text):
    for node in nodes:
        node.host.path("etc", "new").write_text(text, encoding="ascii")
        node.host.path("etc", "new").replace(node.host.path("etc", "corosync.conf"))


def _wait_listed(nodes, count):
    """A reload reaches the other nodes a little later."""

    def listed(node):
        return node.host.run(["/usr/sbin/corosync-cmapctl", "nodelist.node."]).out.count(".nodeid ")

    wait_for(f"corosync to list {count} nodes", lambda: all(listed(node) == count for node in nodes), 60)


def _reload(nodes, count):
    nodes[0].reload()
    _wait_listed(nodes, count)


def _fit_algorithm(arbiter, nodes, code=None):
    """One command on each node; only the last one may need a code."""
    join, is_even = ["join", arbiter.address], len(nodes) % 2 == 0
    _in_turn(nodes, [(join, None)] * (len(nodes) - 1) + [(join, code)], len(nodes) + (1 if is_even else len(nodes) - 1))
    _wait_idle(nodes)
    served = tooltext.clusters(arbiter.tool("-l").out)["alpha"]
    check(("Fifty-Fifty" if is_even else "LMS") in str(served), f"the algorithm for {len(nodes)} nodes: {served}")
    check_equal(sorted(served["nodes"]), [node.id for node in nodes], "the nodes at the arbiter")


@scenario(ANY_NODES)
def setup_add_and_remove_nodes(lab):
    """A cluster grows from two nodes to four and shrinks again, as in docs/howto/nodes.md. Each time `join` on every node changes the
    algorithm. The first two nodes never lose quorum."""
    arbiter, cluster, nodes = _without_arbiter(lab, nodes=4)
    _write_conf(nodes[:2], _list_nodes(cluster, _conf(nodes[0]), 2))
    for node in nodes[:2]:
        _boot(node)
    cluster.wait_quorate([1, 2])
    since_ns = now_ns()
    _join(arbiter, nodes[:2], 3)
    _wait_idle(nodes)
    for count in (3, 4):
        *old, new = nodes[:count]
        _write_conf(nodes[:count], _list_nodes(cluster, _conf(nodes[0]), count))
        refusal = _quorate(old[0].host, "join", arbiter.address, "--yes", status=3).err
        check("corosync-cfgtool -R" in refusal, f"the new node list must be in force first: {refusal}")
        _reload(old, count)
        _boot(new)
        cluster.wait_quorate(range(1, count + 1))
        ((_, code),) = _invite(arbiter, [new])
        _fit_algorithm(arbiter, nodes[:count], code)
    for count in (3, 2):
        _shut_down(nodes[count])
        cluster.wait_quorate(range(1, count + 1))
        _write_conf(nodes[:count], _list_nodes(cluster, _conf(nodes[0]), count))
        _reload(nodes[:count], count)
        _fit_algorithm(arbiter, nodes[:count])
    cluster.check_quorate_since([1, 2], since_ns)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


@scenario(ANY_NODES)
def setup_shared_file(lab):
    """On Proxmox, the shared file is edited once, with config_version raised, and only when every node is ready."""
    arbiter, cluster, nodes = _without_arbiter(lab, totem={"config_version": 7})
    shared = lab.scratch / "pve"
    shared.mkdir()
    (shared / "corosync.conf").write_text(_conf(nodes[0]), encoding="ascii")
    since_ns, before = _start(cluster), _conf(nodes[0])
    for node in nodes:
        doctor.own_etc(node)
        run(node.host, "/usr/bin/mount", "--mkdir", "--bind", shared, "/etc/pve")
        node.host.start(["/usr/bin/sh", "-c", _PMXCFS], log="pmxcfs")
    commands = _invite(arbiter, nodes)
    _quorate(nodes[1].host, *commands[1][0], "--yes", stdin=commands[1][1])
    check_equal((shared / "corosync.conf").read_text(), before, "the file while n1 is not ready")
    _quorate(nodes[0].host, *commands[0][0], "--yes", stdin=commands[0][1])
    _wait_votes(nodes, 3)
    check("config_version: 8\n" in _conf(nodes[1]), f"the version is raised once: {_conf(nodes[1])}")
    _leave(nodes)
    check_equal(
        (shared / "corosync.conf").read_text(),
        before.replace("config_version: 7", "config_version: 9"),
        "after leaving",
    )
    cluster.check_quorate_since([1, 2], since_ns)


@scenario(ANY_NODES)
def setup_refusals(lab):
    """Without confirmation, with a wrong code, or with a file that is in doubt, nothing changes. Nodes that name different arbiters
    do not meet. `leave` cancels a join that is waiting."""
    arbiter, cluster, (first, second) = _without_arbiter(lab, quorum={"two_node": 1})
    _start(cluster)
    before = _conf(first)
    (words, code), (_, other_code) = _invite(arbiter, [first, second])
    shown = _quorate(first.host, *words, "--dry-run").out
    check(
        re.search(r"^- +two_node: 1$", shown, re.M) and re.search(r"^\+ +algorithm: ffsplit$", shown, re.M),
        f"the change: {shown}",
    )
    check("--yes" in _quorate(first.host, *words, stdin=code, status=3).err, "a script must confirm")
    check("code" in _quorate(first.host, *words, "--yes", status=3).err, "a code is needed")
    _quorate(first.host, *words, "--yes", stdin="AAAAA-AAAAA\n", status=3)
    first.host.path("etc", "corosync.conf").write_text(before + "quorum {\n}\n", encoding="ascii")
    refusal = _quorate(first.host, *words, "--yes", stdin=code, status=3).err
    check(
        'second "quorum"' in refusal and f"host: {arbiter.address}" in refusal,
        f"the reason, and the section to paste: {refusal}",
    )
    first.host.path("etc", "corosync.conf").write_text(before, encoding="ascii")

    _quorate(first.host, *words, "--yes", stdin=code)
    with second.host.hosts_file.open("a") as hosts:
        hosts.write(f"{arbiter.address} other.example\n")
    check(
        "Waiting for n1." in _quorate(second.host, "join", "other.example", "--yes", stdin=other_code).out, "n2 waits"
    )
    for node in (first, second):
        _quorate(node.host, "leave")
        _wait_idle([node])
        check(_conf(node) == before and not _unit_is(node, "is-enabled"), "nothing has changed")
        check(not list(node.host.path("etc").glob("corosync.conf.*")), "there is no backup either")


@scenario(ANY_NODES)
def setup_newest_command_counts(lab):
    """A command stops an earlier one that waits on the same node, even if that one has only just moved to the background. The earlier
    command says why it has stopped."""
    arbiter, cluster, (first, _) = _without_arbiter(lab, quorum={"two_node": 1})
    _start(cluster)
    ((words, code),) = _invite(arbiter, [first])
    quorate = shlex.join([program("quorate/quorate", "ours"), "--timeout=20", "--yes"])
    result = first.host.run(
        ["/usr/bin/sh", "-c", f"{quorate} {shlex.join(words)} && {quorate} leave"], stdin=code, timeout_s=180
    )
    check(
        result.status == 0 and result.out.endswith("The cluster has 2 of 2 votes.\n"),
        f"leave right after join: {result}",
    )
    _wait_idle([first])
    check("a newer join or leave" in _background_log(first), f"the log of the join: {_background_log(first)}")

    waiting = _start_waiting(first, *words)
    check("Stopping an earlier" in _quorate(first.host, "leave").out, "the newer command says what it does")
    check(
        waiting.wait(60) == 3 and "a newer join or leave" in waiting.text(),
        f"so does the earlier one: {waiting.text()}",
    )


@scenario(ANY_NODES)
def setup_interrupted(lab):
    """n1 is killed after it has edited its file, and restarts with it; n2 has not edited its own. Repeating the command finishes."""
    arbiter, cluster, nodes = _without_arbiter(lab, quorum={"two_node": 1})
    first, second = nodes
    _start(cluster)
    words = _enrol(arbiter, nodes)
    frozen = _interrupt_after_edit(nodes, words)
    frozen.kill()
    check("device {" not in _conf(second) and _votes(first) == (2, 2), "there was no reload")
    _reboot(cluster, [first])
    _quorate(first.host, *words, "--yes")
    unit = _root(second.host, "/run/systemd/system/corosync-qdevice.service")
    unit.rename(unit.with_suffix(".away"))
    check("systemctl enable" in _quorate(second.host, *words, "--yes", status=3).err, "n2 says what has failed")
    unit.with_suffix(".away").rename(unit)
    _quorate(second.host, *words, "--yes")
    _wait_votes(nodes, 3)


@scenario(ANY_NODES)
def setup_restart_before_reload(lab):
    """During `join --replace`, and during `leave`, n1 restarts between its edit and the reload, and so has the change before n2. Its
    repeated command waits until n2 has the change too."""
    arbiter, cluster, nodes = _without_arbiter(lab, quorum={"two_node": 1})
    first, second = nodes
    _start(cluster)
    _join(arbiter, nodes, 3)
    for words, votes in ((["join", "arbiter4", "--replace"], 3), (["leave"], 2)):
        frozen = _interrupt_after_edit(nodes, words)
        if words == ["leave"]:  # as if n2 had got this far; otherwise n1 would wait for that device anyway
            run(second.host, "/usr/bin/systemctl", "stop", "corosync-qdevice")
        _reboot(cluster, [first])
        repeated = _start_waiting(first, *words)
        frozen.signal(signal.SIGCONT)
        for command in (repeated, frozen):
            check(
                command.wait(180) == 0 and command.text().endswith(f"{votes} of {votes} votes.\n"),
                f"{words}: {command.text()}",
            )
        check_equal(_conf(first), _conf(second), "the two files")


def _killed_at(lab, steps):
    """`steps` has a name and a wrapper for each kill. n2 is the victim; the command on n1 gets as far as it can."""
    arbiter, cluster, nodes = _without_arbiter(lab, quorum={"two_node": 1})
    first, second = nodes
    _start(cluster)
    join, without_device = _enrol(arbiter, nodes), _conf(first)
    for step, wrapper in steps:
        for words, votes in ((join, 3), (["leave"], 2)):
            before = _conf(first)
            other, victim = _start_command(first, *words), _start_command(second, *words, wrapper=wrapper)
            if words != join and step == "before systemctl start":  # leave starts nothing
                check_equal((victim.wait(180), other.wait(180)), (0, 0), "the statuses of leave")
                continue
            check_equal(victim.wait(180), -signal.SIGKILL, f"{words[0]} is killed {step}: {victim.text()}")
            lab.note(f"{words[0]} killed {step}")
            _kill_command(other)
            _reboot(cluster, nodes)
            # A node that already has the change ends at once unless another is waiting for it, so it goes last.
            for node in sorted(nodes, key=lambda node, before=before: _conf(node) != before):
                _quorate(node.host, *words, "--yes")
            _wait_idle(nodes)
            _wait_votes(nodes, votes)
            check_equal(_conf(first), _conf(second), "the two files")
            check_equal(
                [_unit_is(node, "is-enabled") for node in nodes],
                [words == join] * 2,
                "whether the devices start at boot",
            )
        check_equal(_conf(second), without_device, "the file after leaving")


def _kill_command(process):
    """Returns when the programs that it has called, such as systemctl, have ended too."""

    def is_group_empty():
        try:
            os.killpg(process.pid, 0)
        except ProcessLookupError:
            return True
        return False

    process.kill()
    wait_for(f"the children of {process.name} to end", is_group_empty, 120)


@scenario(ANY_NODES)
def setup_killed_between_steps(lab):
    """join and leave are killed after each change to the device's unit, and join also after the reload. Each time the whole cluster
    restarts with quorum, and repeating the command finishes the change."""

    def wrapper(name, script):
        path = lab.scratch / name / "systemctl"
        path.parent.mkdir()
        path.write_text(f"#!/bin/sh\n{script}\n", encoding="ascii")
        path.chmod(0o755)
        return ["/usr/bin/env", f"PATH={path.parent}:/usr/sbin:/usr/bin"]

    real = '/usr/bin/systemctl "$@" || exit'
    _killed_at(
        lab,
        [
            ("after systemctl enable or disable", wrapper("able", f"{real}; case $1 in *able) kill -9 $PPID; esac")),
            ("after systemctl stop", wrapper("stop", f"{real}; case $1 in stop) kill -9 $PPID; esac")),
            ("before systemctl start", wrapper("start", f"case $1 in *start) kill -9 $PPID; exit; esac; {real}")),
        ],
    )


@scenario(ANY_NODES)
def setup_killed_while_editing(lab):
    """The same with a kill before and after each rename, of the backup and of corosync.conf."""
    _killed_at(
        lab,
        [
            (
                f"at fsync {number}",
                [
                    "/usr/bin/strace",
                    "-o",
                    "/dev/null",
                    "-e",
                    "trace=fsync",
                    "-e",
                    f"inject=fsync:signal=KILL:when={number}",
                ],
            )
            for number in range(1, 5)
        ],
    )


@scenario(ANY_NODES)
def setup_replace_lost_arbiter(lab):
    """Without a backup, nodes move to a new arbiter with --replace."""
    arbiter, cluster, nodes = _without_arbiter(lab, quorum={"two_node": 1})
    since_ns = _start(cluster)
    _join(arbiter, nodes, 3)
    arbiter.stop()
    _fresh_certificates(lab, arbiter)
    arbiter.start()
    commands = _invite(arbiter, nodes)
    check(
        "--replace" in _quorate(nodes[0].host, *commands[0][0], stdin=commands[0][1], status=3).err,
        "another arbiter needs --replace",
    )
    for node, (words, code) in zip(nodes, commands):
        _quorate(node.host, *words, "--replace", stdin=code)
    cluster.wait_votes({1: "ACK", 2: "ACK"}, 60)
    _wait_votes(nodes, 3)
    cluster.check_quorate_since([1, 2], since_ns)


@scenario(ANY_NODES)
def setup_replace_while_node_is_off(lab):
    """The arbiter is lost without a backup while n2 is off. n1 moves to a new one at the same address, and has quorum once n2 is
    confirmed to be off. n2 follows when it is back."""
    lab.device_flavour = "ours"
    arbiter, cluster, (first, second) = _without_arbiter(lab, quorum={"two_node": 1})
    _start(cluster)
    _join(arbiter, [first, second], 3)
    _wait_idle([first, second])
    wait_agreed(cluster)
    arbiter.stop()
    _shut_down(second)
    cluster.wait_quorate([], not_quorate=[1])
    _fresh_certificates(lab, arbiter)
    arbiter.start()
    ((words, code),) = _invite(arbiter, [first])
    refusal = _quorate(first.host, *words, "--replace", "--yes", stdin=code, status=3).err
    check("does not have the arbiter's vote" in refusal, f"n1 is set up, but has no vote yet: {refusal}")
    wait_for("n1 to wait for n2", lambda: "--confirm-off 2" in first.device_tool("-s").out, 30)
    check_equal(arbiter.tool("-c", "alpha", "--confirm-off", "2", "--yes").status, 0, "status of --confirm-off")
    cluster.wait_quorate([1])
    second.start_corosync()
    cluster.wait_quorate([1, 2], members=[1, 2])
    ((words, code),) = _invite(arbiter, [second])
    _quorate(second.host, *words, "--replace", "--yes", stdin=code)
    _wait_votes([first, second], 3)
