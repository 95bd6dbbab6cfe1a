# SPDX-License-Identifier: BSD-3-Clause
"""Certificates made during a scenario, on hosts that have none, as an administrator or a front end would make them.

    hands = Hands(lab)                             an arbiter and two nodes without certificates, nothing started
    hands.upstream_flow("ours", "upstream")        flavour of the tool on the arbiter, and on the nodes
    hands.start()                                  until the cluster is quorate and every node connected to the arbiter

Files are carried between hosts by the test: there is no network between the tools.
"""

from __future__ import annotations

import pathlib
import re
import shutil
from collections.abc import Callable
from typing import Any

from . import runner
from .cluster import Lab
from .host import Host, Result
from .programs import program
from .wait import Failure, check

ARBITER_DB = "/etc/corosync/qnetd/nssdb"
NODE_DB = "/etc/corosync/qdevice/net/nssdb"
NODE_PEM = "/etc/corosync/qdevice/net/pem"
ARBITER_PEM = "/etc/corosync/qnetd/pem"
AS_PCS = {"LC_ALL": "C"}
"""The environment in which pcs runs everything."""
_TOOL_TIMEOUT_S = 300
"""Upstream's tool calls pk12util, which needs seconds of CPU time, and so over a minute beside other scenarios."""


class Hands:
    """See the module."""

    def __init__(self, lab: Lab, arbiter: str = "ours", device: str = "ours", **config: Any) -> None:
        self.lab = lab
        lab.certificates = None
        lab.device_flavour = device
        self.arbiter = lab.arbiter(arbiter, start=False)
        self.cluster = lab.cluster(start=False, **config)
        self.name = self.cluster.config.name
        self.nodes = [node.host for node in self.cluster.nodes.values()]
        self.arbiter.host.path("etc", "qnetd").mkdir(exist_ok=True)
        for node in self.nodes:
            node.path("etc", "qdevice", "net").mkdir(parents=True, exist_ok=True)

    def start(self) -> None:
        """Start everything; returns when all nodes are quorate, connected, and have a vote."""
        self.arbiter.start()
        self.cluster.start()
        self.cluster.wait_all()

    def qnetd(self, flavour: str, *options: str, status: int | None = 0) -> Result:
        """Run corosync-qnetd-certutil on the arbiter; returns the `Result`."""
        return run(self.arbiter.host, program("corosync-qnetd-certutil", flavour), *options, status=status)

    @staticmethod
    def device(host: Host, flavour: str, *options: str, status: int | None = 0) -> Result:
        """Run corosync-qdevice-net-certutil on a node; returns the `Result`."""
        return run(host, program("corosync-qdevice-net-certutil", flavour), *options, status=status)

    def device_at(self, host: Host, shift_s: int, *options: str, status: int | None = 0) -> Result:
        """Run our corosync-qdevice-net-certutil with the node's clock wrong by so many seconds; returns the
        `Result`."""
        library = runner.clock_shift_path(self.lab.scratch.parent)
        # Sanitizers must be loaded before anything else, unless told otherwise.
        return run(
            host,
            "/usr/bin/env",
            f"LD_PRELOAD={library}",
            f"CLOCK_SHIFT_S={shift_s}",
            "ASAN_OPTIONS=verify_asan_link_order=0",
            program("corosync-qdevice-net-certutil", "ours"),
            *options,
            status=status,
        )

    @staticmethod
    def carry(source: Host, path: str, target: Host, to: str) -> None:
        """Copy a file (absolute paths under /etc/corosync) from host to host."""
        shutil.copy(seen_from_outside(source, path), seen_from_outside(target, to))

    def upstream_flow(self, arbiter_tool: str, node_tool: str, *options: str) -> None:
        """The five steps of certificates.md section 1. `options` are passed to every call, such as --pem."""
        made = self.qnetd(arbiter_tool, "-i", *options)
        exported = re.search(r"^QNetd CA certificate is exported as (/.+)$", made.out, re.M)
        check(exported, f"where the CA is: {made}")
        self.certify_nodes(exported[1], arbiter_tool, node_tool, *options)

    def certify_nodes(self, exported_ca: str, arbiter_tool: str, node_tool: str, *options: str) -> None:
        """Run the steps that follow the creation of the CA, which is in this file on the arbiter."""
        first, ca, answer = self.nodes[0], "/etc/corosync/ca.crt", "/etc/corosync/answer"
        for node in self.nodes:
            self.carry(self.arbiter.host, exported_ca, node, ca)
            self.device(node, node_tool, "-i", "-c", ca, *options)
        request = stored(self.device(first, node_tool, "-r", "-n", self.name, *options))
        self.carry(first, request, self.arbiter.host, answer)
        signed = stored(self.qnetd(arbiter_tool, "-s", "-c", answer, "-n", self.name, *options))
        self.carry(self.arbiter.host, signed, first, answer)
        packed = stored(self.device(first, node_tool, "-M", "-c", answer, *options))
        for node in self.nodes[1:]:
            self.carry(first, packed, node, answer)
            self.device(node, node_tool, "-m", "-c", answer, *options)

    def nicknames(self, host: Host, database: str) -> dict[str, str]:
        """{nickname: trust for TLS} as certutil lists them. What it shows for other uses depends on its version."""
        text = run(host, "/usr/bin/certutil", "-L", "-d", database).out
        return dict(re.findall(r"^(\S.*?) +([A-Za-z]*),[A-Za-z]*,[A-Za-z]*\s*$", text, re.M))

    def keys(self, host: Host, database: str) -> int:
        """The number of private keys."""
        return len(
            re.findall(
                r"^<", run(host, "/usr/bin/certutil", "-K", "-d", database, "-f", f"{database}/pwdfile.txt").out, re.M
            )
        )


def run(host: Host, *argv: object, status: int | None = 0) -> Result:
    """Run a program as pcs does; the exit status must be this one (None: any)."""
    result = host.run(argv, _TOOL_TIMEOUT_S, env=AS_PCS)
    if status is not None and result.status != status:
        raise Failure(f"{' '.join(map(str, argv))} on {host.name}: status {result.status}, not {status}: {result}")
    return result


def make_bare_ca(run_on_arbiter: Callable[..., object], subject: str = "CN=QNet CA") -> None:
    """Make the arbiter's database with certutil alone, so that no certificate has any extension."""
    script = f"""
        PATH=/usr/bin:/bin
        mkdir -p {ARBITER_DB}
        cd {ARBITER_DB}
        touch pwdfile.txt
        echo 100 >serial.txt
        head -c 64 /dev/urandom >noise.txt
        certutil -N -d . --empty-password
        certutil -S -d . -z noise.txt -v 120 -m 1 -n "QNet CA" -s "{subject}" -t CT,, -x
        certutil -S -d . -z noise.txt -v 120 -m 2 -n "QNetd Cert" -s "CN=Qnetd Server" -t u,u,u -c "QNet CA"
        certutil -L -d . -n "QNet CA" -a >qnetd-cacert.crt
    """
    run_on_arbiter("/bin/sh", "-ec", script)


def stored(result: Result) -> str:
    """The path that pcs takes from the output: the one in the last line that has any."""
    paths = re.findall(r"^Certificate(?: request)? stored in (.+)$", result.out, re.M)
    check(paths and paths[-1].startswith("/"), f"a path in {result}")
    return paths[-1]


def seen_from_outside(host: Host, path: str) -> pathlib.Path:
    """The path of a host's file for this process."""
    check(path.startswith("/etc/corosync/"), f"{path} is not in a host's own directory")
    return host.path("etc", path[len("/etc/corosync/") :])
