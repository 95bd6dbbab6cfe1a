# SPDX-License-Identifier: BSD-3-Clause
"""Runs `quorate` on the hosts of a lab, and checks its findings."""

from __future__ import annotations

import json
import pathlib
import shlex
from collections.abc import Collection, Sequence
from typing import Any

from . import runner
from .arbiter import Arbiter
from .cluster import Cluster, Lab, Node
from .host import Result
from .programs import program
from .wait import Failure, check, check_equal, wait_for

_CRYPTO = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
_NOTICED_S = 30
"""Of pauses between attempts, which take longer themselves."""
OF_THE_MACHINE = {"pauses": "was not scheduled", "memory_not_locked": "memory is not locked"}
"""Found wherever tests run on a busy machine, or in a container; with words of the finding."""
_OF_THE_PAST = ("quorum_losses", "vote_losses", "reset")
_STATUS = {"advice": 0, "warning": 1, "problem": 2}

_OWN_ETC = """
mkdir /run/upper /run/work /run/corosync-etc
mount --bind /etc/corosync /run/corosync-etc
mount -t overlay none -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc
mount --bind /run/corosync-etc /etc/corosync
mkdir -p /etc/quorate/hooks.d
"""


def own_etc(node: Node | Arbiter) -> None:
    """Give its host, which otherwise shares /etc with the machine, its own /etc/quorate."""
    node.host.run(["/usr/bin/sh", "-ec", _OWN_ETC], ok=True)
    node.host.run(["/usr/bin/mount", "--bind", node.host.hosts_file, "/etc/hosts"], ok=True)


def add_hook(node: Node | Arbiter, name: str, script: str) -> None:
    """After `own_etc`."""
    path = pathlib.Path(f"/proc/{node.host.pid}/root/etc/quorate/hooks.d", name)
    path.write_text(f"#!/bin/sh\n{script}\n", encoding="ascii")
    path.chmod(0o755)


def quorate(node: Node | Arbiter, *words: str, env: dict[str, str] | None = None) -> Result:
    """Run it on the host of a node or an arbiter; it waits for a busy machine as long as it takes."""
    return node.host.run([program("quorate/quorate", "ours"), "--timeout=20", *words], env=env)


def shifted(lab: Lab, seconds: int) -> dict[str, str]:
    """The environment of a command whose clock is ahead by so much."""
    return {
        "LD_PRELOAD": str(runner.clock_shift_path(lab.scratch.parent)),
        "ASAN_OPTIONS": "verify_asan_link_order=0",
        "CLOCK_SHIFT_S": str(seconds),
    }


def findings(node: Node | Arbiter, wanted: Collection[str] = (), **options: Any) -> list[dict[str, Any]]:
    """What it finds, without what only this machine is to blame for and what is over, unless that is wanted."""
    result = quorate(node, "doctor", "--format=json", **options)
    found = json.loads(result.out)["findings"]
    check_equal(
        result.status,
        max((_STATUS[one["severity"]] for one in found if not one["silenced"]), default=0),
        f"exit status with {found}",
    )
    return [one for one in found if one["name"] in wanted or one["name"] not in (*OF_THE_MACHINE, *_OF_THE_PAST)]


def wait_first(node: Node | Arbiter, name: str, words: str, **options: Any) -> dict[str, Any]:
    """Wait until the doctor names this first, with these words in what it says; returns the finding."""
    seen = []

    def named():
        seen[:] = findings(node, [name], **options)
        return (
            seen
            and seen[0]["name"] == name
            and any(words in (seen[0][part] or "") for part in ("what", "evidence", "remedy"))
        )

    try:
        wait_for(f"the doctor to name {name}: {words}", named, _NOTICED_S)
    except Failure as failure:
        raise Failure(f"{failure}; it says {seen}") from None
    node.lab.note(f"doctor: {seen[0]['what']}")
    return seen[0]


def healthy_cluster(lab: Lab, totem: dict[str, Any] | None = None, links: int = 2, **options: Any) -> Cluster:
    """Encrypted, and by default with two networks; every link is up."""
    cluster = lab.cluster(start=False, links=links, totem={**_CRYPTO, **(totem or {})}, **options)
    for node in cluster.nodes.values():
        key = node.host.path("etc", "authkey")
        key.write_bytes(b"k" * 256)
        key.chmod(0o400)
    cluster.start()
    cluster.wait_all()
    for link in range(links):
        cluster.wait_link(link)
    return cluster


def leave_alone(last: Node, other: Node) -> None:
    """Stop the other node of two, and wait until the last one has its extended lease."""
    wait_for("the agreement", lambda: "No extended lease" not in last.device_tool("-s", "-v").out, _NOTICED_S)
    other.stop()
    wait_for("the extended lease", lambda: "Extended lease left" in last.device_tool("-s", "-v").out, _NOTICED_S)


def wait_names(node: Node | Arbiter, names: Sequence[str]) -> None:
    """Wait until it finds just these."""
    seen = []

    def found():
        seen[:] = [finding["name"] for finding in findings(node)]
        return seen == names

    try:
        wait_for(f"the doctor to find {names}", found, _NOTICED_S)
    except Failure as failure:
        raise Failure(f"{failure}; it finds {seen}") from None


def wait_finding(node: Node | Arbiter, name: str, words: str = "", **options: Any) -> dict[str, Any]:
    """Wait until the doctor has this finding, with these words in it; returns the finding."""
    seen = []

    def found():
        seen[:] = findings(node, [name], **options)
        return next(
            (
                one
                for one in seen
                if one["name"] == name and words in f"{one['what']} {one['evidence']} {one['remedy']}"
            ),
            None,
        )

    try:
        return wait_for(f"the doctor to find {name}: {words}", found, _NOTICED_S)
    except Failure as failure:
        raise Failure(f"{failure}; it says {seen}") from None


def wait_certificates_fine(node: Node | Arbiter) -> None:
    """Wait until the doctor finds nothing wrong with certificates, or with the connection to the arbiter."""
    names = {
        "arbiter",
        "test_connection",
        "node_store",
        "arbiter_store",
        "arbiter_access",
        "arbiter_expiry",
        "private_keys",
        "other_certificate",
    }
    wait_for(
        f"the doctor to find none of {names}", lambda: not names & {one["name"] for one in findings(node)}, _NOTICED_S
    )


def wait_gone(node: Node | Arbiter, name: str) -> None:
    """Wait until the doctor no longer has this finding."""
    wait_for(
        f"the doctor to be content about {name}",
        lambda: name not in [one["name"] for one in findings(node, [name])],
        _NOTICED_S,
    )


def command_in(finding: dict[str, Any], start: str) -> list[str]:
    """The words of the command in a remedy that starts like this."""
    found = [command for command in finding["remedy_parts"][1::2] if command.startswith(start)]
    check(found, f"no command {start} in {finding}")
    return shlex.split(found[0])


def follow(
    node: Node | Arbiter, finding: dict[str, Any], start: str, where: Node | Arbiter | None = None
) -> Result | None:
    """Run that command as the administrator would, on this node or another host. The lab stands in for systemd."""
    where = where or node
    words = command_in(finding, start)
    node.lab.note(f"remedy: {' '.join(words)}")
    if words[0] == "systemctl":
        return _systemctl(where, words[1:])
    if words[0] == "quorate":
        return quorate(where, *words[1:])
    if words[0].startswith("corosync-q") and words[0] != "corosync-quorumtool":
        words[0] = program(words[0], "ours")
    return where.host.run(["/usr/bin/env", "PATH=/usr/sbin:/usr/bin", *words], ok=True)


def _systemctl(where: Node | Arbiter, words: Sequence[str]) -> None:
    if words[:2] == ["start", "corosync"]:
        where.start_corosync()
        if "corosync-qdevice" in words:
            where.start_device()
    elif words == ["enable", "--now", "corosync-qdevice"]:
        where.start_device()
    elif words == ["restart", "corosync-qdevice"]:
        where.device.kill()
        where.start_device()
    elif words == ["enable", "--now", "corosync-qnetd"]:
        where.start()
    elif words == ["restart", "corosync-qnetd"]:
        where.stop()
        where.start()
    else:
        raise Failure(f"the lab cannot run systemctl {words}")
