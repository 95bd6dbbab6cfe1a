# SPDX-License-Identifier: BSD-3-Clause
"""An arbiter, nodes, and the lab they run in.

    with Lab(scratch, certificates) as lab:
        arbiter = lab.arbiter(options=["-s", "req"])           starts it
        cluster = lab.cluster(nodes=2, tie_breaker="highest")  corosync + device on each node, waits for quorum
        cluster.partition([1], [2])                            LAN partition, the arbiter stays reachable from both
        cluster.wait_quorate([2], not_quorate=[1])
        lab.verdict()                                          safety: was there ever a contradiction?

Only one lab may exist per sandbox (`isolate.enter()`). Its mix (programs.py) says whose daemons run.
"""

from __future__ import annotations

import pathlib
import re
import signal
import subprocess
from collections.abc import Collection, Sequence
from typing import Any

from . import certs, stalls, tooltext
from .arbiter import ARBITER_NUMBER, READY_S, Arbiter
from .bad_line import BadLine
from .conf import ClusterConfig
from .host import Host, Process, Result
from .net import Wires
from .programs import QUICK_START, Mix, program
from .timeline import Timeline
from .wait import Failure, check, now_ns, poll_pause, wait_for
from .watch import Overlap, Watch, overlaps, quorate_ms, relapses_ms

QUORATE_S = 60
LINK_S = 20

TOLERANCE_MS = 300
"""Contradictions up to this long are within measurement error: the two notifications travel through two corosyncs and
watchers that share two processors with everything else."""

STALLS = "stalls"
"""Output of the stall witness, in the lab's scratch directory."""


class Node:
    """A cluster node: host, core ("corosync", ours or upstream's), device, and the watcher of its beliefs."""

    def __init__(self, lab: Lab, cluster: Cluster, node_id: int) -> None:
        self.lab = lab
        self.cluster = cluster
        self.id = node_id
        number = cluster.config.host_number(node_id)
        self.host = lab.host(f"n{number}", {"lan": number, "arb": number})
        self.core_flavour = cluster.config.cores.get(node_id, lab.core_flavour)
        self.corosync: Process | None = None
        self.device: Process | None = None
        self.device_wrapper: list[str] = []
        self.device_options: list[str] = []
        watcher = self.host.start([lab.watcher], log="watch")
        self.watch = Watch(node_id, watcher.log)

    def restart_watcher(self) -> None:
        """Start the watcher again after the host has lost power."""
        self.watch.continue_in(self.host.start([self.lab.watcher], log="watch").log)

    def start_corosync(self, flavour: str | None = None) -> None:
        """Start the core (again), perhaps as the other flavour."""
        self.core_flavour = flavour or self.core_flavour
        self.corosync = self.host.start(
            [program("corosync-core", self.core_flavour), "-f"], log=f"corosync.{self.core_flavour}"
        )

    def kill_corosync(self) -> None:
        """SIGKILL the core of a node without device."""
        self.corosync.kill()
        self.watch.update().died(now_ns())
        self.lab.note(f"core of node {self.id} killed (SIGKILL)")

    def hang_corosync(self) -> None:
        """SIGSTOP the core; the device keeps running. What its clients were last told no longer counts as a belief:
        nobody can withdraw it, or act on it through the ring. From SIGCONT on, beliefs count again."""
        self.corosync.signal(signal.SIGSTOP)
        self.watch.update().died(now_ns())
        self.lab.note(f"core of node {self.id} hangs (SIGSTOP)")

    def wake_corosync(self) -> None:
        """SIGCONT."""
        self.corosync.signal(signal.SIGCONT)
        self.lab.note(f"core of node {self.id} goes on (SIGCONT)")

    def stop_corosync(self) -> None:
        """SIGTERM the core of a node without device: it leaves cleanly."""
        status = self.corosync.stop()
        self.watch.update().died(now_ns())
        self.lab.note(f"core of node {self.id} stopped")
        check(status == 0, f"core of node {self.id} ends with status {status}")

    def reload(self, flavour: str = "upstream", ok: bool = True) -> Result:
        """Run `corosync-cfgtool -R` of this flavour, and return the `Result`. Both cores answer CS_ERR_TRY_AGAIN while
        a ring forms, which can happen at any time on a busy machine; the request is then repeated."""
        tool = program("corosync-cfgtool", "ours") if flavour == "ours" else "/usr/sbin/corosync-cfgtool"

        def answered():
            result = self.host.run([tool, "-R"])
            return None if "CS_ERR_TRY_AGAIN" in result.err else [result]

        (result,) = wait_for(f"corosync of node {self.id} to answer a reload", answered, READY_S)
        check(not ok or result.status == 0, f"corosync-cfgtool -R on node {self.id}: {result}")
        return result

    def rings_formed(self) -> int:
        """How many rings its core has logged. Clients do not learn of those that break before the services have
        synchronised."""
        return self.corosync.text().count("A new membership")

    def start_device(self) -> None:
        wait_for(f"corosync of node {self.id}", lambda: self.watch.update().connected, READY_S)
        self.start_device_alone()

    def start_device_alone(self) -> None:
        """Start the device whether or not there is a core."""
        self.lab.devices.add(self.lab.device_flavour)
        options = ["-f", "-d", *self.device_options]
        self.device = self.host.start(
            [*self.device_wrapper, program("corosync-qdevice", self.lab.device_flavour), *options],
            log="corosync-qdevice",
        )

    def start_second_device(self) -> Process:
        """Start a second device beside the running one; returns the `Process`."""
        return self.host.start(
            [program("corosync-qdevice", self.lab.device_flavour), "-f"], log="corosync-qdevice.second"
        )

    def wait_device_answers(self) -> None:
        """Wait until the device answers its tool, even if it knows nothing yet."""
        wait_for(f"device of node {self.id} to answer", lambda: self.device_tool("-s").status in (0, 4), READY_S)

    def start(self) -> None:
        """Start both."""
        self.start_corosync()
        self.start_device()

    def kill_device(self) -> None:
        """SIGKILL only the device; corosync keeps running."""
        self.device.kill()
        self.lab.note(f"device of node {self.id} killed (SIGKILL)")

    def freeze_device(self) -> None:
        """SIGSTOP only the device."""
        self.device.signal(signal.SIGSTOP)
        self.lab.note(f"device of node {self.id} stopped (SIGSTOP)")

    def thaw_device(self) -> None:
        """SIGCONT."""
        self.device.signal(signal.SIGCONT)
        self.lab.note(f"device of node {self.id} goes on (SIGCONT)")

    def kill(self) -> None:
        """SIGKILL the device and corosync, in this order: a device that sees corosync die first ends cleanly."""
        self.device.popen.kill()
        self.corosync.popen.kill()
        self.corosync.wait(10)
        self.device.wait(10)
        self.watch.update().died(now_ns())
        self.lab.note(f"node {self.id} killed (SIGKILL)")

    def crash_corosync(self) -> None:
        """SIGKILL corosync; the device notices, disconnects cleanly from the arbiter and exits (ours waits for corosync
        to return)."""
        self.corosync.kill()
        self.watch.update().died(now_ns())
        self.lab.note(f"corosync of node {self.id} killed (SIGKILL)")
        if self.lab.device_flavour == "upstream":
            self.device.wait(READY_S)

    def stop(self) -> None:
        """Stop both cleanly, as systemd does."""
        if self.lab.device_flavour == "upstream":
            self.device.wait_asleep()
        check(self.device.stop() == 0, f"device of node {self.id} did not end cleanly")
        self.corosync.stop()
        self.lab.note(f"node {self.id} stopped")

    def power_off(self) -> None:
        """The host loses power. /run is lost, the disk stays."""
        off_ns = now_ns()
        self.lab.wires.cut_power(self.host.name)
        self.watch.update().died(max(off_ns, self.watch.beliefs[-1].since_ns))
        self.lab.note(f"node {self.id} is off")

    def boot(self) -> None:
        """Start the host again after `power_off`."""
        self.lab.wires.plug_in(self.host.name)
        self.lab.note(f"node {self.id} boots")
        self.restart_watcher()
        self.start()

    def round_trips_ms(self) -> list[float]:
        """The shortest round trip of each TCP connection of this host, as TCP has measured it."""
        return [
            float(rtt) for rtt in re.findall(r"\bminrtt:([0-9.]+)", self.host.run(["/usr/bin/ss", "-tin"], ok=True).out)
        ]

    def reached_over(self, link: int) -> list[int]:
        """Ids of the other nodes to which this knet link is connected, according to corosync-cfgtool -s."""
        here, ids = None, []
        for line in self.host.run(["/usr/sbin/corosync-cfgtool", "-s"]).out.splitlines():
            words = line.split()
            if words[:2] == ["LINK", "ID"]:
                here = int(words[2])
            elif words[:1] == ["nodeid:"] and words[2] == "connected" and here == link:
                ids.append(int(words[1].rstrip(":")))
        return ids

    def device_tool(self, *options: str) -> Result:
        return self.host.run([program("corosync-qdevice-tool", self.lab.device_flavour), *options])

    def connected(self) -> bool:
        """True while its device says it is connected to the arbiter."""
        return tooltext.fields(self.device_tool("-s").out).get("State") == "Connected"


class Cluster:
    """Nodes with a common configuration."""

    def __init__(self, lab: Lab, config: ClusterConfig) -> None:
        self.lab = lab
        self.config = config
        self.nodes = {i: Node(lab, self, i) for i in config.node_ids}
        for node in self.nodes.values():
            self.write_config(node)
            if lab.certificates and config.device and config.tls != "off":
                certs.install_device(node.host, lab.certificates, config.name)

    def write_config(self, node: Node) -> None:
        address = Wires.address("arb", ARBITER_NUMBER, self.config.family)
        node.host.path("etc", "corosync.conf").write_text(self.config.text(address), encoding="ascii")

    def start(self) -> None:
        """Start the cores everywhere, then the devices."""
        for node in self.nodes.values():
            node.start_corosync()
        for node in self.nodes.values():
            if self.config.device:
                node.start_device()

    def bad_lines(self, delay_ms: float, seeds: Sequence[int] = (1, 2)) -> dict[int, BadLine]:
        """Give each node its own bad line to the arbiter; returns {node id: line}."""
        return {
            i: self.lab.bad_line("arb", node.host.name, delay_ms, seed)
            for (i, node), seed in zip(self.nodes.items(), seeds, strict=True)
        }

    def _hosts(self, ids: Collection[int]) -> list[str]:
        return [self.nodes[i].host.name for i in ids]

    def partition(self, *groups: Collection[int]) -> None:
        """LAN partition: only nodes in the same group hear each other."""
        self.lab.wires.split("lan", [self._hosts(group) for group in groups])
        self.lab.note("LAN partition: " + " | ".join(",".join(map(str, group)) for group in groups))

    def heal(self) -> None:
        """Reconnect everything, LAN and arbiter net."""
        self.lab.wires.heal("lan", *self._hosts(self.nodes))
        self.lab.wires.heal("arb", *self._hosts(self.nodes))
        self.lab.note("network healed")

    def deafen(self, *pairs: tuple[int, int]) -> None:
        """For each pair of node ids, the first no longer hears the second."""
        for pair in pairs:
            self.lab.wires.deafen("lan", *self._hosts(pair))
        self.lab.note(", ".join(f"node {one} does not hear node {other}" for one, other in pairs))

    def undeafen(self, *pairs: tuple[int, int]) -> None:
        """Undo `deafen`."""
        for pair in pairs:
            self.lab.wires.undeafen("lan", *self._hosts(pair))
        self.lab.note("the paths are repaired")

    def block_arbiter(self, *ids: int) -> None:
        """Cut these nodes off from the arbiter; packets vanish."""
        self.lab.wires.unplug("arb", *self._hosts(ids))
        self.lab.note(f"arbiter unreachable from {','.join(map(str, ids))} (silent)")

    def heal_arbiter(self, *ids: int) -> None:
        self.lab.wires.heal("arb", *self._hosts(ids))
        self.lab.note(f"arbiter reachable again from {','.join(map(str, ids))}")

    def isolate_host(self, node_id: int) -> None:
        """Power failure as the others see it: neither LAN nor arbiter."""
        self.lab.wires.unplug("arb", *self._hosts([node_id]))
        self.lab.wires.unplug("lan", *self._hosts([node_id]))
        self.lab.note(f"node {node_id} cut off from everything")

    def watches(self) -> list[Watch]:
        return [node.watch.update() for node in self.nodes.values()]

    def quorate(self) -> list[int]:
        """Ids of the nodes that believe they are quorate now."""
        return [watch.node_id for watch in self.watches() if watch.quorate]

    def wait_quorate(
        self,
        ids: Collection[int],
        not_quorate: Collection[int] = (),
        members: Collection[int] | None = None,
        deadline_s: float = QUORATE_S,
    ) -> None:
        """Wait until exactly these are quorate (with exactly these members, default themselves) and those are not."""
        wanted = frozenset(ids if members is None else members)

        def settled():
            states = {watch.node_id: watch for watch in self.watches()}
            return all(states[i].quorate and states[i].members == wanted for i in ids) and not any(
                states[i].quorate for i in not_quorate
            )

        try:
            wait_for(f"nodes {list(ids)} quorate, {list(not_quorate)} not", settled, deadline_s)
        except Failure as failure:
            raise Failure(f"{failure}; quorate are {self.quorate()}") from None
        self.lab.note(f"quorate: {','.join(map(str, self.quorate())) or 'nobody'}")

    def wait_belief(self, node_id: int, members: Collection[int], deadline_s: float = QUORATE_S) -> None:
        """Wait until this node is quorate with these members, whatever the others believe."""
        watch = self.nodes[node_id].watch
        wait_for(
            f"node {node_id} quorate with {sorted(members)}",
            lambda: watch.update().quorate and watch.members == frozenset(members),
            deadline_s,
        )

    def wait_one_quorate(self, deadline_s: float = QUORATE_S) -> None:
        """Wait until exactly one node is quorate."""
        wait_for("exactly one node quorate", lambda: len(self.quorate()) == 1, deadline_s)
        self.lab.note(f"quorate: {self.quorate()[0]}")

    def wait_all(self, deadline_s: float = QUORATE_S) -> None:
        """Wait until all nodes form one quorate membership with every device connected."""
        self.wait_quorate(list(self.nodes), deadline_s=deadline_s)
        if self.config.device:
            self.wait_connected(list(self.nodes), deadline_s)

    def wait_link(self, link: int, is_up: bool = True) -> None:
        """Wait until every node sees this knet link up, or down, to all the others. `wait_all` does not imply that,
        because one link is enough for a membership."""
        for node in self.nodes.values():
            wanted = [i for i in self.nodes if i != node.id] if is_up else []
            wait_for(
                f"node {node.id} to see link {link} {'up' if is_up else 'down'}",
                lambda node=node, wanted=wanted: node.reached_over(link) == wanted,
                LINK_S,
            )

    def wait_connected(self, ids: Collection[int], deadline_s: float = QUORATE_S) -> None:
        """Wait until the arbiter lists these nodes, each with a vote."""
        arbiter = self.lab.the_arbiter

        def listed():
            votes = arbiter.votes(self.config.name)
            return all(votes.get(i) for i in ids)

        wait_for(f"nodes {ids} at the arbiter", listed, deadline_s)

    def wait_listed(self, ids: Collection[int], deadline_s: float = QUORATE_S) -> None:
        """Wait until the arbiter lists exactly these nodes of the cluster."""
        wait_for(
            f"exactly nodes {ids} at the arbiter",
            lambda: self.lab.the_arbiter.nodes_connected(self.config.name) == sorted(ids),
            deadline_s,
        )

    def wait_votes(self, votes: dict[int, str], deadline_s: float = QUORATE_S) -> None:
        """Wait until the arbiter shows these votes: {node id: "ACK" or "NACK"}."""
        arbiter = self.lab.the_arbiter

        def shown():
            current = arbiter.votes(self.config.name)
            return all(current.get(i) == vote for i, vote in votes.items())

        try:
            wait_for(f"votes {votes}", shown, deadline_s)
        except Failure as failure:
            raise Failure(f"{failure}; shown are {arbiter.votes(self.config.name)}") from None

    def hold(self, what: str, ids: Collection[int], duration_s: float) -> None:
        """Nodes `ids` must stay quorate, and all others must not be, for this long (the one place where time itself is
        tested: something must not happen)."""
        start = now_ns()
        end = start + int(duration_s * 1e9)
        wanted = sorted(ids)
        while now_ns() < end:
            got = self.quorate()
            if got != wanted:
                raise Failure(f"{what}: quorate are {got}, not {wanted}, {(now_ns() - start) / 1e9:.1f} s later")
            poll_pause()

    @property
    def tolerance_ms(self) -> int:
        """How long settled beliefs may contradict each other. Without a device, neither an arbiter nor Totem holds the
        winners back: a node that is cut off keeps its old membership until it has missed the token for a token timeout
        and has waited for consensus, both counted from its last token before the partition. The others may finish as
        soon as they have counted from theirs, up to one rotation of the token earlier, which may take nearly a token
        timeout on a busy machine."""
        return TOLERANCE_MS + (0 if self.config.device else self.config.ring_change_ms)

    @property
    def disconnected_frozen_ms(self) -> float:
        """How long an upstream device without an arbiter leaves its node frozen: up to half of quorum.device.timeout
        between two polls, and up to 0.45 of it sleeping before a new connection."""
        return self.config.device_timeout_ms * 0.95 + TOLERANCE_MS

    def relapses_ms(self, ids: Collection[int] | None = None) -> list[float]:
        """How long each relapse of votequorum lasted, on these nodes or any (see watch.py). On a node that wins in the
        end, it may also be an ACK that came at once."""
        return [
            lasted
            for watch in self.watches()
            if ids is None or watch.node_id in ids
            for lasted in relapses_ms(watch, now_ns())
        ]

    def check_quorate_since(self, ids: Collection[int], since_ns: int) -> None:
        """These nodes must have been quorate all the time since then."""
        until = now_ns()
        for i in ids:
            lost = (until - since_ns) / 1e6 - quorate_ms(self.nodes[i].watch.update(), since_ns, until)
            check(lost < 1, f"node {i} was not quorate for {lost:.0f} ms")

    def check_not_quorate_since(self, ids: Collection[int], since_ns: int) -> None:
        """These nodes must not have been quorate at any time since then."""
        for i in ids:
            had = quorate_ms(self.nodes[i].watch.update(), since_ns, now_ns())
            check(had < 1, f"node {i} was quorate for {had:.0f} ms")


class Lab:
    """See the module."""

    def __init__(
        self,
        scratch: str | pathlib.Path,
        certificates: pathlib.Path | None = None,
        mix: Mix = QUICK_START,
        watcher: pathlib.Path | None = None,
        witness: pathlib.Path | None = None,
    ) -> None:
        self.scratch = pathlib.Path(scratch)
        self.certificates = certificates
        self.arbiter_flavour = mix.arbiter
        self.device_flavour = mix.device
        self.core_flavour = mix.core
        self.watcher = watcher
        self.witness = witness
        self.hosts: list[Host] = []
        self.lines: list[BadLine] = []
        self.clusters: list[Cluster] = []
        self.the_arbiter: Arbiter | None = None
        self.timeline = Timeline()
        self.wires: Wires | None = None
        self.devices: set[str] = set()
        """Flavours of the devices that have been started."""
        self.net_options: dict[str, Any] = {}
        """For the net section of every cluster."""
        self.safety_demanded = True
        self.frozen_allowed_ms: float = 0
        """How long a frozen belief (watch.py) may contradict the other side. Set by scenarios in which no arbiter can
        prevent it: the winner has a majority of its own, or the loser's device had already lost the arbiter and
        repeats its NACK for the new ring only when its timer fires (`Cluster.disconnected_frozen_ms`). Ignored where
        all nodes run our device."""

    def __enter__(self) -> Lab:
        self.scratch.mkdir(parents=True, exist_ok=True)
        self.wires = Wires()
        if self.witness:
            with open(self.scratch / STALLS, "wb") as output:
                self.witness = subprocess.Popen([self.witness], stdin=subprocess.DEVNULL, stdout=output)
        return self

    def __exit__(self, *_: object) -> None:
        if self.witness:
            self.witness.kill()
            self.witness.wait()
        for line in self.lines:
            line.close()
        for host in self.hosts:
            host.close()

    def host(self, name: str, plugs: dict[str, int]) -> Host:
        """A host on the given nets: {net: number}."""
        host = Host(name, self.scratch)
        for net, number in plugs.items():
            self.wires.plug(host, net, number)
        host.hosts_file.write_text(self._hosts_text(), encoding="ascii")
        self.hosts.append(host)
        return host

    def bad_line(self, net: str, name: str, delay_ms: float, seed: int = 1) -> BadLine:
        """Make this host's cable to that net a bad line; `delay_ms` is one way. It loses nothing until told to."""
        line = BadLine(self.wires.loose_ends(net, name), delay_ms, seed)
        self.lines.append(line)
        self.note(f"{name}: {delay_ms:g} ms each way on its {net} cable")
        return line

    @staticmethod
    def _hosts_text() -> str:
        lines = ["127.0.0.1 localhost", "::1 localhost"]
        lines += [f"{Wires.address('lan', i)} n{i}" for i in range(1, 20)]
        lines += [
            f"{Wires.address('arb', ARBITER_NUMBER)} arbiter arbiter4",
            f"{Wires.address('arb', ARBITER_NUMBER, 6)} arbiter arbiter6",
        ]
        return "\n".join(lines) + "\n"

    def arbiter(
        self, flavour: str | None = None, options: Sequence[str] = (), start: bool = True, quiet: bool = False
    ) -> Arbiter:
        """The arbiter and its host; started unless `start=False`, without debug messages if `quiet`."""
        host = self.host("arbiter", {"arb": ARBITER_NUMBER})
        if self.certificates:
            certs.install_arbiter(host, self.certificates)
        self.the_arbiter = Arbiter(self, host, flavour or self.arbiter_flavour, options)
        self.the_arbiter.quiet = quiet
        if start:
            self.the_arbiter.start()
        return self.the_arbiter

    def cluster(self, wait: bool = True, start: bool = True, **options: Any) -> Cluster:
        """A cluster with `ClusterConfig(**options)`, started; waits until all are quorate and connected to the
        arbiter."""
        options["net"] = self.net_options | options.get("net", {})
        if self.core_flavour == "upstream" and options.get("transport", "knet") == "knet":
            # A cut can spoil libknet's measurement of the MTU, and upstream's core then takes a minute or more to
            # rejoin (docs/spec/observed.md). With a fixed MTU, there is no measurement.
            options["totem"] = {"knet_mtu": 1500} | options.get("totem", {})
        cluster = Cluster(self, ClusterConfig(**options))
        self.clusters.append(cluster)
        if start:
            cluster.start()
        if wait and start:
            cluster.wait_all()
        return cluster

    def note(self, text: str) -> None:
        """Add an entry to the timeline."""
        self.timeline.add(now_ns(), text)

    def contradictions(self, **which: Any) -> list[Overlap]:
        """All overlaps so far, of all clusters; `which` as in `watch.overlaps`."""
        end = now_ns()
        return [overlap for cluster in self.clusters for overlap in overlaps(cluster.watches(), end, **which)]

    def verdict(self) -> None:
        """The safety assertion. No two nodes of a cluster may contradict each other for longer than its `tolerance_ms`
        or, where a scenario allows frozen beliefs, its `frozen_allowed_ms`. A relapse of votequorum, which is not the
        arbiter's fault, must end with the device's next poll. And no program of ours may have crashed."""
        if self.the_arbiter and self.the_arbiter.process:
            self.the_arbiter.check_health()
        for host in self.hosts:
            host.check_no_crash()
        if not self.safety_demanded:
            return
        for cluster in self.clusters:
            self._verdict_of(cluster)

    def _verdict_of(self, cluster: Cluster) -> None:
        def demand(allowed, what, **which):
            for overlap in overlaps(cluster.watches(), now_ns(), **which):
                check(overlap.ms <= allowed, f"{what}: {overlap} ({allowed:.0f} ms allowed)")

        settled = cluster.tolerance_ms
        frozen = settled if self.devices == {"ours"} else max(settled, self.frozen_allowed_ms)
        demand(settled, "unsafe", frozen=False, relapses=False)
        demand(frozen, "unsafe", relapses=False)
        demand(
            max(frozen, cluster.config.device_timeout_ms / 2 + TOLERANCE_MS), "a relapse of votequorum took too long"
        )

    def worst_ms(self, frozen: bool = True) -> float:
        """Longest contradiction; without `frozen`, only of settled beliefs."""
        return max((overlap.ms for overlap in self.contradictions(frozen=frozen, relapses=False)), default=0.0)

    def check_took(self, what: str, took_ms: float, limit_ms: float, start_ns: int) -> None:
        """Check that what began at `start_ns` took at most `limit_ms`, not counting the time in which the programs had
        no processor."""
        late_ms = stalls.late_ms(stalls.read(self.scratch / STALLS), start_ns)
        check(
            took_ms < limit_ms + late_ms,
            f"{what}: {took_ms:.0f} ms, {limit_ms:.0f} allowed (and {late_ms} for the busy machine)",
        )

    def measured(self) -> str:
        """Longest contradiction and relapses, in words."""
        relapses = [f"{lasted:.0f}" for cluster in self.clusters for lasted in cluster.relapses_ms()]
        return (
            f"longest contradiction {self.worst_ms():.0f} ms, of settled beliefs {self.worst_ms(False):.0f} ms; "
            f"relapses of votequorum: {', '.join(relapses) or 'none'}"
        )

    def report(self) -> str:
        """The timeline with the nodes' beliefs, as text, and when nothing could happen (stall-witness.c)."""
        for stall in stalls.read(self.scratch / STALLS):
            self.timeline.add(stall.end_ns, str(stall))
        return self.timeline.text(self.clusters)
