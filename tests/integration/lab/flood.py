# SPDX-License-Identifier: BSD-3-Clause
"""Checks that an arbiter keeps serving good clients while it is under attack.

    target = FloodTarget(lab)                 starts our arbiter and warms it up
    with target.probe("alpha") as probe: ...  a peer with the certificate of that name
    target.served("with 3000 silent peers")   a good client gets INIT_REPLY and an echo within a second
    target.unharmed()                         served, nothing left open, not grown, idle, alive; finally a clean exit

Good clients use their own address.

The limit of a second applies on a machine that is not busy. Otherwise ten times what a good client needed before the
attack is allowed.
"""

from __future__ import annotations

import contextlib
import os
import ssl
import time
from collections.abc import Callable, Iterator
from typing import Any

from . import qnet
from .cluster import Lab
from .host import kept_waiting_s
from .wait import Failure, check, wait_for

SERVED_S = 1.0
GROWTH_KIB = 2048
"""What the allocator may keep; every attack leaves less than this behind, however long it lasts."""
SETTLED_S = 40
TIDIED_S = 10.5
"""The arbiter gives freed memory back when for 5 to 10 s nothing has been closed."""
IDLE_SHARE = 0.05
ATTACKER_NUMBER = 250
GOOD_NUMBER = 251


def sanitized() -> bool:
    """Whether our programs are built with sanitizers: these use memory themselves, and everything takes longer."""
    return bool(os.environ.get("Q_SANITIZED"))


class FloodTarget:
    """See the module."""

    def __init__(self, lab: Lab, *options: str, growth_kib: int = GROWTH_KIB) -> None:
        self.lab = lab
        self.growth_kib = growth_kib
        # Members that stand by send no heartbeats, and on a busy machine an attack can take any time.
        timeouts = ["-S", "dpd_interval_coefficient=1000"]
        self.arbiter = lab.arbiter("ours", [*timeouts, *(options or ["-s", "req"])], quiet=True)
        self.address = self.arbiter.address
        lab.wires.attach("arb", ATTACKER_NUMBER)
        lab.wires.attach("arb", GOOD_NUMBER)
        self.contexts = {}
        self.warm_s = 0.0
        self.files = self.rss_kib = 0
        self._next_node = 1000
        times = [self._serve() for _ in range(5)]
        self.warm_s = max(times)
        self.settle()

    # ---- peers ----

    def context(self, who: str, version: ssl.TLSVersion | None = None) -> ssl.SSLContext:
        """TLS context of the probe `who` (certs.PROBES, "" for none); `version` fixes the TLS version."""
        key = (who, version)
        if key not in self.contexts:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.load_verify_locations(self.lab.certificates / "qnetd-pem" / "ca.pem")
            if who:
                context.load_cert_chain(self.lab.certificates / "probe" / f"{who}.pem")
            if version is not None:
                context.minimum_version = context.maximum_version = version
            self.contexts[key] = context
        return self.contexts[key]

    def probe(self, who: str | None = None, version: ssl.TLSVersion | None = None) -> qnet.Probe:
        """A new connection; `who` names its certificate, None is a peer without TLS."""
        return qnet.Probe(self.address, None if who is None else self.context(who, version))

    def member(self, node_id: int, cluster: str = "alpha", **options: Any) -> qnet.Probe:
        """A peer that has joined with its cluster's certificate."""
        return self.probe(cluster).join(cluster, node_id, **options)

    @contextlib.contextmanager
    def crowd(self, count: int, begin: Callable[[qnet.Probe], object]) -> Iterator[list[qnet.Probe]]:
        """`count` connections on which `begin(probe)` was called; closed at the end."""
        peers = []
        try:
            for _ in range(count):
                peers.append(self.probe())
                begin(peers[-1])
            yield peers
        finally:
            for peer in peers:
                peer.close()

    # ---- what must be true ----

    def rounds(self, attack: Callable[[], object], count: int = 3) -> None:
        """The same attack several times. The first one may leave something behind (buffers that are kept, nodes that
        may still hold a vote), but the others must not add to it."""
        attack()
        if not sanitized():
            time.sleep(TIDIED_S)
        self.settle()
        for _ in range(count - 1):
            attack()

    def _kept_waiting_s(self) -> float:
        return kept_waiting_s(self.arbiter.process.pid) + kept_waiting_s("self")

    def _serve(self) -> float:
        """Act as a good client once; returns the seconds it took, without those in which the arbiter or this process
        had no processor."""
        start = time.monotonic() - self._kept_waiting_s()
        self._next_node += 1
        source = self.lab.wires.address("arb", GOOD_NUMBER)
        with qnet.Probe(self.address, self.context("beta"), source) as probe:
            probe.join("beta", self._next_node, heartbeat_ms=1000).echo()
            return time.monotonic() - self._kept_waiting_s() - start

    def served(self, when: str) -> None:
        """Check that a good client is served in time."""
        limit_s = max(SERVED_S, 10 * self.warm_s)
        took_s = self._serve()
        check(took_s <= limit_s, f"{when}: a good client waited {took_s:.2f} s for its echo ({limit_s:.2f} s allowed)")

    def alive(self) -> None:
        check(self.arbiter.process.running, f"the arbiter has ended: {self.arbiter.log[-2000:]}")

    def open_files(self) -> int:
        return len(os.listdir(f"/proc/{self.arbiter.process.pid}/fd"))

    def grown_kib(self) -> int:
        return self.arbiter.process.rss_kib() - self.rss_kib

    def settle(self) -> None:
        """Take the present state as the one that must be restored after the attack; call it when the arbiter has
        allocated everything that an attack needs once and the arbiter keeps."""
        self.idle()
        self.files = self.open_files()
        self.rss_kib = self.arbiter.process.rss_kib()

    def idle(self) -> None:
        """Check that a second in which no client sends anything costs next to nothing, however many are connected."""
        process = self.arbiter.process

        def calm():
            start, before = time.monotonic(), process.cpu_s()
            time.sleep(1)
            return process.cpu_s() - before <= IDLE_SHARE * (time.monotonic() - start)

        # It may have handshakes to work off, so the time in which it has no processor does not count.
        end_s = time.monotonic() - kept_waiting_s(process.pid) + SETTLED_S
        while not calm():
            check(time.monotonic() - kept_waiting_s(process.pid) < end_s, f"the arbiter is busy after {SETTLED_S} s")

    def unharmed(self, last: bool = True) -> None:
        """Check everything that must be true after an attack whose connections have been closed."""
        self.alive()
        self.served("right after the attack")
        try:
            wait_for("descriptors to be given back", lambda: self.open_files() <= self.files, SETTLED_S)
        except Failure as failure:
            raise Failure(f"{failure}: {self.open_files()} open, {self.files} before") from None
        self.idle()
        try:
            wait_for("memory to be given back", lambda: sanitized() or self.grown_kib() <= self.growth_kib, SETTLED_S)
        except Failure as failure:
            raise Failure(f"{failure}: grew by {self.grown_kib()} KiB ({self.growth_kib} allowed)") from None
        self.alive()
        if last:
            self.arbiter.stop()
            self.arbiter.check_health()
