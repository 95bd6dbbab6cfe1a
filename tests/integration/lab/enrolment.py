# SPDX-License-Identifier: BSD-3-Clause
"""Enrols nodes as an administrator would, and checks that bad attempts are refused.

Usage:
    enrolment = Enrolment(lab)                a running arbiter with certificates, and nodes without any
    code = enrolment.invite()[0]              quorate invite
    enrolment.join(host, code)                quorate enrol on that host
    enrolment.refused(host, code, "expired")  the same, but it must fail, and node and arbiter must say these words
    enrolment.start_cluster()                 cores and devices, until all have votes
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from .certs_by_hand import NODE_DB, Hands, run
from .cluster import Lab
from .host import Host, Result
from .programs import program
from .wait import check, check_equal, wait_for

CODE = re.compile(r"\b[0-9A-Z]{5}(?:-[0-9A-Z]{5}){3}$", re.M)


def quorate(
    host: Host, *words: str, code: str | None = None, status: int | None = 0, wrapper: Sequence[str] = ()
) -> Result:
    """Run quorate, perhaps with a code on standard input; the exit status must be this one (None: any)."""
    argv = [*wrapper, program("quorate/quorate", "ours"), "--timeout=20", *words]
    result = host.run(argv, stdin=code and code + "\n", timeout_s=180)
    check(status in (None, result.status), f"status {status} of quorate {words} on {host.name}: {result}")
    return result


class Enrolment:
    """See the module."""

    def __init__(
        self, lab: Lab, device: str = "ours", options: Sequence[str] = (), start: bool = True, **config: Any
    ) -> None:
        self.lab = lab
        self.hands = Hands(lab, device=device, **config)
        self.arbiter = self.hands.arbiter
        self.nodes = self.hands.nodes
        self.name = self.hands.name
        self.hands.qnetd("ours", "-i", *options)
        if start:
            self.arbiter.start()

    def invite(self, cluster: str | None = None, nodes: Sequence[str] = (), options: Sequence[str] = ()) -> list[str]:
        """The codes, one per node named, else one."""
        result = quorate(self.arbiter.host, "invite", cluster or self.name, *nodes, *options)
        codes = CODE.findall(result.out)
        check_equal(len(codes), max(1, len(nodes)), f"number of codes in {result}")
        return codes

    def try_join(self, host: Host, code: str, *options: str, where: str | None = None) -> Result:
        """Run quorate enrol; returns the `Result`."""
        return quorate(host, "enrol", where or self.arbiter.address, *options, code=code, status=None)

    def join(self, host: Host, code: str, *options: str, where: str | None = None) -> Result:
        """Run quorate enrol, which must succeed."""
        result = self.try_join(host, code, *options, where=where)
        check_equal(result.status, 0, f"status of quorate enrol on {host.name}: {result}")
        return result

    def refused(
        self, host: Host, code: str, words: str, *options: str, logged: str | None = None, where: str | None = None
    ) -> Result:
        """Run quorate enrol, which must fail with these words; `logged` must then be in the arbiter's log (default: the
        words)."""
        before = len(self.arbiter.log)
        result = self.try_join(host, code, *options, where=where)
        check(result.status != 0 and words in result.err, f"quorate enrol on {host.name} says {words!r}: {result}")
        if logged != "":
            wait_for(
                f"{logged or words!r} in the arbiter's log", lambda: (logged or words) in self.arbiter.log[before:], 10
            )
        return result

    def fingerprint(self, host: Host) -> str:
        """The fingerprint of the node's public key."""
        text = run(host, "/usr/bin/certutil", "-L", "-d", NODE_DB, "-n", "Cluster Cert").out
        found = re.search(r"Fingerprint \(SHA-256\):\s+(\S+)", text)
        check(found, f"a certificate on {host.name}: {text}")
        return found[1]

    def start_cluster(self) -> None:
        """Start cores and devices on all nodes; returns when all are quorate with votes."""
        cluster = self.hands.cluster
        cluster.start()
        cluster.wait_all()
