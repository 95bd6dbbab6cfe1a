# SPDX-License-Identifier: BSD-3-Clause
"""The cables: bridges in the sandbox's own network namespace, and a virtual cable from each host to each net it is on.

Two nets: "lan" joins the nodes, "arb" joins every node with the arbiter's host; so does "arb2", if a scenario lays its
cables. A cable is plugged into a bridge of its
net; hosts plugged into different bridges do not hear each other. So a partition is silent (packets vanish, no error, no
carrier loss), takes effect at once, and paths are cut independently:

    wires.split("lan", [["n1"], ["n2"]])     n1 and n2 no longer hear each other
    wires.unplug("arb", "n1")                n1 no longer reaches the arbiter, nor it n1
    wires.refuse("n1", addresses)            n1 gets "no route to host" at once instead of silence
    wires.heal("lan")                        one net again
    wires.narrow("lan", ["n1"], ["n2"])      large packets between n1 and n2 are lost, though all interfaces take them
    wires.loose_ends("arb", "n1")            cuts a cable in two, for a process that carries the frames (bad_line.py)

Addresses: lan 10.1.0.<number> / fd01::<number>, arb 10.2.0.<number> / fd02::<number>, arb2 10.3.0.<number> /
fd03::<number>. What is sent to the number SILENT vanishes, without the error that a failed ARP request would cause.
"""

from __future__ import annotations

import subprocess
from collections.abc import Sequence

from .host import Host
from .wait import Failure

SILENT = 248
_NOBODY = "lladdr 02:00:00:00:00:01 nud permanent"


def _ip(*lines: str) -> None:
    done = subprocess.run(
        ["/usr/sbin/ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, capture_output=True, check=False
    )
    if done.returncode != 0:
        raise Failure(f"ip: {done.stderr.strip()} in {lines}")


class Wires:
    """All nets of one lab."""

    NETS = {"lan": 1, "arb": 2, "arb2": 3}

    def __init__(self) -> None:
        self.bridges = {net: [] for net in self.NETS}
        self.plugs = {net: {} for net in self.NETS}
        self.hosts = {}
        self.numbers = {}
        self.unplug_cables = []
        _ip("link set lo up")

    def _bridge(self, net: str, index: int) -> str:
        """Name of the index-th bridge of a net, created when first needed."""
        while len(self.bridges[net]) <= index:
            name = f"qr-{net}{len(self.bridges[net])}"
            _ip(f"link add {name} type bridge forward_delay 0 stp_state 0 mcast_snooping 0", f"link set {name} up")
            self.bridges[net].append(name)
        return self.bridges[net][index]

    @classmethod
    def address(cls, net: str, number: int, family: int = 4) -> str:
        """Address of host `number` on `net`."""
        if family == 4:
            return f"10.{cls.NETS[net]}.0.{number}"
        return f"fd0{cls.NETS[net]}::{number:x}"

    def plug(self, host: Host, net: str, number: int) -> None:
        """Lay a cable: the host gets an interface named after the net, with its IPv4 and IPv6 address."""
        port = f"qr-{host.name}-{net}"
        _ip(
            f"link add {port} type veth peer name {net} netns {host.pid}",
            f"link set {port} master {self._bridge(net, 0)} up",
        )
        self._configure(host, net, number)
        self.plugs[net][host.name] = port
        self.hosts[host.name] = host
        self.numbers[host.name] = number

    def plug_tap(self, name: str, net: str) -> str:
        """Lay a cable for a virtual machine, which sets its own address. Returns the name of the tap device."""
        port = f"qr-{name}-{net}"
        _ip(f"tuntap add {port} mode tap", f"link set {port} master {self._bridge(net, 0)} up")
        self.plugs[net][name] = port
        return port

    def _configure(self, host: Host, net: str, number: int) -> None:
        host.run(
            ["/usr/sbin/ip", "-batch", "-"],
            stdin="\n".join(
                [
                    "link set lo up",
                    f"addr add {self.address(net, number)}/24 dev {net}",
                    f"addr add {self.address(net, number, 6)}/64 dev {net} nodad",
                    f"link set {net} up",
                    *(f"neigh add {self.address(net, SILENT, family)} dev {net} {_NOBODY}" for family in (4, 6)),
                ]
            )
            + "\n",
            ok=True,
        )

    def cut_power(self, name: str) -> None:
        """The host loses power without sending a FIN or a reset. It is left unplugged and empty, ready to boot;
        `deafen` no longer applies to what it sends."""
        self.pull_out(name)
        self.hosts[name].lose_power(self._nets_of(name))
        for net in self._nets_of(name):
            self._configure(self.hosts[name], net, self.numbers[name])

    def _nets_of(self, name: str) -> list[str]:
        return [net for net in self.NETS if name in self.plugs[net]]

    def pull_out(self, *names: str) -> None:
        """Unplug all cables of these hosts at once."""
        _ip(*[f"link set {self.plugs[net][name]} nomaster" for name in names for net in self._nets_of(name)])

    def plug_in(self, *names: str) -> None:
        """Undo `pull_out`."""
        _ip(
            *[
                f"link set {self.plugs[net][name]} master {self._bridge(net, 0)}"
                for name in names
                for net in self._nets_of(name)
            ]
        )

    def attach(self, net: str, number: int) -> None:
        """Put the sandbox itself on a net, as host `number`, for peers that are not cluster nodes."""
        bridge = self._bridge(net, 0)
        # Otherwise a bridge borrows the MAC address of a cable, and changes it when that is pulled.
        _ip(f"link set {bridge} address 02:71:72:ff:ff:ff", f"addr replace {self.address(net, number)}/24 dev {bridge}")

    def split(self, net: str, groups: Sequence[Sequence[str]]) -> None:
        """Only hosts named in the same group hear each other. Hosts not named stay where they are."""
        lines = []
        for index, group in enumerate(groups):
            bridge = self._bridge(net, index)
            lines += [f"link set {self.plugs[net][name]} master {bridge}" for name in group]
        _ip(*lines)

    def unplug(self, net: str, *names: str) -> None:
        """Silence: nothing reaches these hosts over this net, and nothing they send arrives."""
        _ip(*[f"link set {self.plugs[net][name]} nomaster" for name in names])

    def heal(self, net: str, *names: str) -> None:
        """Plug the named hosts (default: all) into the first bridge of the net again."""
        bridge = self._bridge(net, 0)
        _ip(*[f"link set {self.plugs[net][name]} master {bridge}" for name in (names or self.plugs[net])])

    def narrow(self, net: str, here: Sequence[str], there: Sequence[str]) -> None:
        """Two switches, to which all interfaces send packets of up to 9000 bytes, with a cable for 1500 bytes between
        them."""
        self.split(net, [here, there])
        _ip(
            "link add qr-narrow0 type veth peer name qr-narrow1",
            *[f"link set qr-narrow{index} mtu 1500 master {self._bridge(net, index)} up" for index in (0, 1)],
            *[f"link set {self.plugs[net][name]} mtu 9000" for name in (*here, *there)],
        )
        for name in (*here, *there):
            self.hosts[name].run(["/usr/sbin/ip", "link", "set", net, "mtu", "9000"], ok=True)

    def set_port_mtu(self, net: str, name: str, mtu: int) -> None:
        """The switch port of this host loses larger packets in both directions. Only a sender with IP_RECVERR notices,
        by ENOBUFS."""
        _ip(f"link set {self.plugs[net][name]} mtu {mtu}")

    def clog(self, net: str, name: str, other: str) -> None:
        """What this host sends to the other over IPv4 fails with ENOBUFS, as it does when the neighbour table is
        full."""
        self.hosts[name].run(
            ["/usr/sbin/ip", "-batch", "-"],
            stdin="\n".join(
                [
                    # the far end refuses all but the smallest packets
                    "link add clog type veth peer name clog-end mtu 68",
                    "link set clog arp off up",
                    "link set clog-end up",
                    f"route add {self.address(net, self.numbers[other])} dev clog",
                ]
            )
            + "\n",
            ok=True,
        )

    def unclog(self, name: str) -> None:
        """Undo `clog`."""
        self.hosts[name].run(["/usr/sbin/ip", "link", "del", "clog"], ok=True)

    def deafen(self, net: str, name: str, *speakers: str) -> None:
        """This host no longer hears these others, while everybody else does: they send to an address that nobody
        has."""
        for speaker in speakers:
            self._neighbour(net, speaker, name, "replace {} dev {} " + _NOBODY)

    def undeafen(self, net: str, name: str, *speakers: str) -> None:
        """Undo `deafen`."""
        for speaker in speakers:
            self._neighbour(net, speaker, name, "del {} dev {}")

    def _neighbour(self, net: str, speaker: str, name: str, line: str) -> None:
        lines = [f"neigh {line.format(self.address(net, self.numbers[name], family), net)}\n" for family in (4, 6)]
        self.hosts[speaker].run(["/usr/sbin/ip", "-batch", "-"], stdin="".join(lines), ok=True)

    def loose_ends(self, net: str, name: str) -> tuple[str, str]:
        """Cut a host's cable in two. Returns both ends, (host's, net's), between which nothing passes unless it is
        carried; from now on `split`, `unplug` and `heal` move the net's part. Neither end merges segments."""
        near = self.plugs[net][name]
        plug, far = f"qr-{len(self.unplug_cables)}-plug", f"qr-{len(self.unplug_cables)}-end"
        self.unplug_cables.append(near)
        _ip(
            f"link set {near} nomaster",
            f"link add {plug} type veth peer name {far}",
            f"link set {plug} gso_max_segs 1 master {self._bridge(net, 0)} up",
            f"link set {far} up",
        )
        self.hosts[name].run(["/usr/sbin/ip", "link", "set", net, "gso_max_segs", "1"], ok=True)
        self.plugs[net][name] = plug
        return near, far

    def refuse(self, name: str, addresses: Sequence[str]) -> None:
        """Make these addresses unreachable for this host, with an immediate error (no route to host)."""
        self._routes(name, addresses, "replace")

    def accept(self, name: str, addresses: Sequence[str]) -> None:
        """Undo `refuse`."""
        self._routes(name, addresses, "del")

    def _routes(self, name: str, addresses: Sequence[str], verb: str) -> None:
        lines = []
        for address in addresses:
            family = "-6" if ":" in address else "-4"
            lines.append((family, f"route {verb} unreachable {address}"))
        for family, line in lines:
            self.hosts[name].run(["/usr/sbin/ip", family, *line.split()], ok=True)
