# SPDX-License-Identifier: BSD-3-Clause
"""An administrator who runs `quorate join`, `leave` and `set`. systemctl.py stands in for systemd."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import pathlib
import re
import shlex
from collections.abc import Sequence
from typing import Any

from .arbiter import Arbiter
from .certs_by_hand import run
from .cluster import Lab, Node
from .host import Process, Result
from .programs import program
from .proxmox import Proxmox
from .wait import check, check_equal, now_ns, wait_for

FAILED, WAITING = 3, 4
"""Exit statuses."""

_SYSTEMCTL = pathlib.Path(__file__).with_name("systemctl.py")
_LINE = re.compile(r"^(\S+):  sudo quorate (join \S+)    code (\S+)$", re.M)


def root(node: Node | Arbiter, path: str) -> pathlib.Path:
    return pathlib.Path(f"/proc/{node.host.pid}/root{path}")


def command(*words: str) -> list[str]:
    return [program("quorate/quorate", "ours"), "--timeout=20", *words]


def quorate(
    node: Node | Arbiter, *words: str, stdin: str | None = None, status: int | None = 0, says: Sequence[str] = ()
) -> Result:
    """Run it on a node or the arbiter, and return the `Result`. It must say these phrases, however it wraps them."""
    result = node.host.run(command(*words), stdin=stdin, timeout_s=240)
    what = f"quorate {' '.join(words)} on {node.host.name}: {result}"
    check(status in (None, result.status), f"status {status} from {what}")
    for phrase in says:
        check(phrase in " ".join((result.out + result.err).split()), f"{phrase!r} from {what}")
    return result


def start_command(node: Node, *words: str, wrapper: Sequence[str] = ()) -> Process:
    """Start a command that needs no code and stays in the foreground."""
    return node.host.start([*wrapper, *command(*words, "--wait")], log="quorate")


def start_waiting(node: Node, *words: str) -> Process:
    """The same; returns when the command waits for other nodes."""
    process = start_command(node, *words)
    wait_for(f"n{node.id} to wait", lambda: "Waiting for" in process.text() or not process.running, 60)
    check(process.running, f"n{node.id} waits: {process.text()}")
    return process


def wait_commands(node: Node, count: int) -> None:
    """Waits until that many commands have passed their own checks, and joined their process group."""

    def commands_in_group():
        return run(node.host, "/usr/sbin/corosync-cpgtool", "-d", ",").out.count("quorate-rollout")

    wait_for(f"{count} commands in their group", lambda: commands_in_group() == count, 60)


def systemctl(node: Node, verb: str, unit: str = "corosync-qdevice") -> bool:
    """Whether it has succeeded."""
    return node.host.run(["/usr/bin/systemctl", verb, unit]).status == 0


def conf(node: Node) -> str:
    return node.host.path("etc", "corosync.conf").read_text()


def write_conf(nodes: Sequence[Node], text: str) -> None:
    for node in nodes:
        node.host.path("etc", "new").write_text(text, encoding="ascii")
        node.host.path("etc", "new").replace(node.host.path("etc", "corosync.conf"))


def write_key(node: Node, word: str) -> None:
    """The ring's key, made of this word."""
    key = node.host.path("etc", "authkey")
    key.write_text(word * 128)
    key.chmod(0o600)


def state(node: Node) -> tuple[str, str, bool, bool]:
    """The file without its version, the running quorum section, and whether the device is enabled and active."""
    running = node.host.run(["/usr/sbin/corosync-cmapctl", "quorum."], ok=True).out
    text = re.sub(r"config_version: \d+", "", conf(node))
    return text, running, systemctl(node, "is-enabled"), systemctl(node, "is-active")


def _votes(node: Node) -> list[int]:
    shown = node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out
    return [int(number) for number in re.findall(r"^(?:Total|Expected) votes: +(\d+)", shown, re.M)]


def total_votes(node: Node) -> int:
    return _votes(node)[1]


def wait_votes(nodes: Sequence[Node], votes: int) -> None:
    wait_for(f"{votes} of {votes} votes", lambda: all(_votes(node) == [votes, votes] for node in nodes), 60)


def _runs_quorate(node: Node) -> bool:
    """Child processes count too. A fork shows the same program from its first moment."""
    wanted = (os.readlink(f"/proc/{node.host.pid}/ns/net"), program("quorate/quorate", "ours"))
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (os.readlink(path / "ns/net"), os.readlink(path / "exe")) == wanted:
                return True
    return False


def wait_idle(nodes: Sequence[Node]) -> None:
    wait_for("the background commands to end", lambda: not any(map(_runs_quorate, nodes)), 60)


def background_log(node: Node) -> str:
    return root(node, "/run/quorate/setup.log").read_text()


def shut_down(node: Node) -> None:
    check(systemctl(node, "stop"), "the device stops")
    node.stop_corosync()


def boot(node: Node) -> None:
    node.start_corosync()
    wait_for(f"corosync of n{node.id}", lambda: node.watch.update().connected, 60)
    if systemctl(node, "is-enabled"):
        check(systemctl(node, "start"), "the device starts")


def in_turn(nodes: Sequence[Node], *words: str, votes: int, codes: Sequence[str] | None = None) -> None:
    """Each node but the last says whom it waits for; the last one counts the votes."""
    for index, node in enumerate(nodes):
        later = ", ".join(f"n{other.id}" for other in nodes[index + 1 :])
        result = quorate(node, *words, stdin=codes and codes[index], status=WAITING if later else 0)
        wanted = f"Waiting for {later}. Run the same command there." if later else f"The cluster has {votes} of "
        check((result.out + result.err).count(wanted) == 1, f"{wanted!r} on n{node.id}: {result}")
    wait_idle(nodes)


def add_unit(node: Node | Arbiter, daemon: str, flavour: str = "ours") -> None:
    """Give the host a systemctl, and a unit for this daemon. Call it once for a host."""
    units = root(node, "/run/systemd/system")
    units.mkdir(parents=True, exist_ok=True)
    (units / f"{daemon}.service").write_text(f"[Service]\nExecStart='{program(daemon, flavour)}' -f\n")
    run(node.host, "/usr/bin/mount", "-t", "tmpfs", "none", "/lib/systemd/system")
    run(node.host, "/usr/bin/mount", "-t", "tmpfs", "none", "/etc/systemd/system")
    run(node.host, "/usr/bin/mount", "--bind", _SYSTEMCTL, "/usr/bin/systemctl")


def _add_units(node: Node, flavour: str) -> None:
    add_unit(node, "corosync-qdevice", flavour)
    root(node, "/run/systemd/system/corosync.service").write_text("[Service]\n")
    check(systemctl(node, "enable", "corosync"), "corosync is enabled")


class Site:
    """A running arbiter, and a running cluster that knows nothing of it. Only the first `listed` nodes are in it.
    A second site in the same lab shares the first one's arbiter."""

    def __init__(
        self, lab: Lab, nodes: int = 2, listed: int | None = None, proxmox: bool = False, **config: Any
    ) -> None:
        self.arbiter = lab.the_arbiter
        if not self.arbiter:
            self.arbiter = lab.arbiter(start=False)
            self.reinstall_arbiter()
        if proxmox:
            config["totem"] = {"config_version": 7}
        elif nodes == 2:
            config["quorum"] = {"two_node": 1}
        self.cluster = lab.cluster(device=False, real_time=True, start=False, nodes=nodes, **config)
        for node in self.cluster.nodes.values():
            _add_units(node, lab.device_flavour)
            write_key(node, "first")
        self.nodes = list(self.cluster.nodes.values())[:listed]
        write_conf(self.nodes, self.with_nodes(conf(self.nodes[0]), len(self.nodes)))
        for node in self.nodes:
            node.start_corosync()
        self.cluster.wait_quorate([node.id for node in self.nodes])
        self.since_ns = now_ns()
        self.proxmox = Proxmox(self.cluster) if proxmox else None
        self.joining = ["join", self.arbiter.address]

    def reinstall_arbiter(self) -> None:
        """Start the stopped arbiter with a new CA and no records."""
        directories = ("/etc/corosync/qnetd", "/var/lib/corosync-qnetd", "/run/corosync-qnetd/state")
        run(self.arbiter.host, "/usr/bin/rm", "-rf", *directories)
        run(self.arbiter.host, program("corosync-qnetd-certutil", "ours"), "-i")
        self.arbiter.start()

    def invite(self, nodes: Sequence[Node] | None = None, arbiter: Arbiter | None = None) -> list[str]:
        """A code for each node."""
        arbiter, names = arbiter or self.arbiter, [f"n{node.id}" for node in nodes or self.nodes]
        result = quorate(arbiter, "invite", self.cluster.config.name, *names, f"--host={arbiter.address}")
        lines = _LINE.findall(result.out)
        wanted = [(name, shlex.join(["join", arbiter.address])) for name in names]
        check_equal([line[:2] for line in lines], wanted, f"one line for each node: {result}")
        check_equal(len(result.out.splitlines()), len(names), "nothing else on standard output")
        return [code + "\n" for _, _, code in lines]

    def join(self, votes: int = 3, consent: str = "--yes") -> Site:
        in_turn(self.nodes, *self.joining, consent, votes=votes, codes=self.invite())
        wait_votes(self.nodes, votes)
        return self

    def stage_certificates(self) -> None:
        """Afterwards, `join` needs no code."""
        for node, code in zip(self.nodes, self.invite()):
            quorate(node, *self.joining, "--yes", stdin=code, status=WAITING)
            quorate(node, "cancel")

    def with_nodes(self, text: str, count: int) -> str:
        """`text` with a node list of the first `count` nodes."""
        section = re.compile(r"^nodelist \{$.*?^\}$", re.M | re.S)
        return section.sub(section.search(dataclasses.replace(self.cluster.config, nodes=count).text(""))[0], text)

    def list_nodes(self, count: int) -> None:
        """Change the node list, and reload it on the nodes that run and stay."""

        def listed(node):
            return node.host.run(["/usr/sbin/corosync-cmapctl", "nodelist.node."]).out.count(".nodeid ")

        staying, self.nodes = self.nodes[:count], list(self.cluster.nodes.values())[:count]
        if self.proxmox:
            self.proxmox.rewrite(staying[0], lambda text: self.with_nodes(text, count))
        else:
            write_conf(self.nodes, self.with_nodes(conf(staying[0]), count))
            staying[0].reload()
        wait_for(f"corosync to list {count} nodes", lambda: all(listed(node) == count for node in staying), 60)

    def lose(self, *ids: int) -> None:
        """These nodes lose power; the others keep quorum."""
        for i in ids:
            self.cluster.nodes[i].power_off()
        self.cluster.wait_quorate([node.id for node in self.nodes if node.id not in ids])
        self.since_ns = now_ns()

    def states(self) -> list[tuple[str, str, bool, bool]]:
        return [state(node) for node in self.nodes]

    def check_kept_quorum(self, nodes: Sequence[Node] | None = None) -> None:
        """Stricter than `Cluster.check_quorate_since`: Pacemaker would act on a loss of any length."""
        for node in nodes or self.nodes:
            losses = [one for one in node.watch.update().beliefs if one.since_ns > self.since_ns and not one.quorate]
            check(node.watch.quorate and not losses, f"n{node.id} has lost quorum")
