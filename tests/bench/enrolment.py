#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The CPU time of invite, enrol and revoke on an arbiter with few clusters and with many. Needs root.

One node is really enrolled. The other clusters, of two nodes each, are copies of its files with other names and
numbers. Fails if one of 16 nodes that enrol at once gets no certificate.
"""

import argparse
import json
import os
import pathlib
import re
import resource
import ssl
import statistics
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / "integration"), str(TESTS)]
sys.dont_write_bytecode = True

from lab.one_host import BIN, run, sandboxed
from lab.wait import wait_for

QUORATE = BIN / "quorate/quorate"
INVITATIONS = pathlib.Path("/var/lib/corosync-qnetd/invitations")
CROWD = 16
ROUNDS = 7
AIM = 5


def invite(cluster: str) -> str:
    return re.search(r"code (\S+)", run(QUORATE, "invite", "--host=arbiter", cluster, "n1"))[1]


def start_enrolment(cluster: str, code: str, number: int = 1) -> subprocess.Popen:
    """Each node has its own /etc/corosync, and its own address."""
    script = f'mount -t tmpfs none /etc/corosync && echo {code} | "$@"'
    words = ["enrol", f"10.0.0.{number}", f"--cluster={cluster}", "--node=n1", "--pem"]
    return subprocess.Popen(["unshare", "-m", "sh", "-c", script, "-", QUORATE, *words], stdout=subprocess.DEVNULL)


def add_clusters(model: dict, issued: pathlib.Path, numbers: range) -> None:
    der = ssl.PEM_cert_to_DER_cert(model["certificate"])
    serial = der[15 : 15 + der[14]]
    for number in numbers:
        cluster, identity = f"c{number:05}", f"{number:08x}{model['identity'][8:]}"
        (INVITATIONS / f"{identity}.cluster").write_text(cluster)
        for node in (2 * number, 2 * number + 1):
            own = int.from_bytes(serial, "big") - node
            copy = der.replace(b"c00000", cluster.encode()).replace(model["identity"].encode(), identity.encode())
            copy = copy.replace(serial, own.to_bytes(len(serial), "big"))
            (issued / f"{own}.crt").write_bytes(copy)
            members = {"cluster": cluster, "identity": identity, "certificate": ssl.DER_cert_to_PEM_cert(copy)}
            (INVITATIONS / f"{node:016x}.invitation").write_text(json.dumps({**model, **members}, indent=2))


def own_children_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def children_of(pid: int) -> list[str]:
    return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()


def enrolments_s(arbiter: int) -> float:
    """The CPU time of all the processes that have served a node for this arbiter."""
    if not children_of(arbiter):
        return 0  # the program exits when it is idle
    (program,) = children_of(arbiter)
    wait_for("the end of the enrolments", lambda: not children_of(program), 30)
    fields = pathlib.Path(f"/proc/{program}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def measure(arbiter: int, label: str) -> dict[str, float]:
    def cost_s(*words: str) -> float:
        before = own_children_s()
        run(QUORATE, *words)
        return own_children_s() - before

    names = [f"new-{label}-{number}" for number in range(CROWD)]
    codes = [invite(name) for name in names]
    before, began = enrolments_s(arbiter), time.monotonic()
    nodes = [start_enrolment(name, code, 1 + i) for i, (name, code) in enumerate(zip(names, codes))]
    enrolled = sum(node.wait() == 0 for node in nodes)
    print(f"{label} clusters: {enrolled} of {CROWD} nodes enrolled at once, in {time.monotonic() - began:.1f} s")
    assert enrolled == CROWD
    return {
        "enrol": (enrolments_s(arbiter) - before) / CROWD,
        "invite": statistics.median(cost_s("invite", "--host=arbiter", name, "n2") for name in names[:ROUNDS]),
        "revoke": statistics.median(cost_s("revoke", "--force", name) for name in names[:ROUNDS]),
    }


@sandboxed
def compare(few: int, many: int, pem: bool) -> None:
    for number in range(1, CROWD + 1):
        run("ip", "address", "add", f"10.0.0.{number}/32", "dev", "lo")
    run(BIN / "corosync-qnetd-certutil", "-i", *(["--pem"] if pem else []))
    settings = f"enrol_program={BIN}/corosync-qnetd-enrol"
    arbiter = subprocess.Popen([BIN / "corosync-qnetd", "-f", "-S", settings], stderr=subprocess.DEVNULL)
    wait_for("the arbiter", lambda: run(BIN / "corosync-qnetd-tool", "-s", status=None) == 0, 30)
    assert start_enrolment("c00000", invite("c00000")).wait() == 0
    model = json.loads(next(INVITATIONS.glob("*.invitation")).read_text())
    invite("c00000")  # records the certificate
    issued = next(pathlib.Path("/etc/corosync/qnetd").glob("*/issued"))

    add_clusters(model, issued, range(1, few))
    small = measure(arbiter.pid, str(few))
    add_clusters(model, issued, range(few, many))
    large = measure(arbiter.pid, str(many))
    arbiter.kill()
    print(f"| | {few} clusters | {many} clusters | ratio (aim: {AIM}) |\n|---|---|---|---|")
    for name, cost in small.items():
        print(
            f"| `{name}` | {cost * 1000:.0f} ms | {large[name] * 1000:.0f} ms | {large[name] / cost:.1f} |", flush=True
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--few", type=int, default=10)
    parser.add_argument("--many", type=int, default=1000)
    parser.add_argument("--pem", action="store_true", help="keep the certificates in PEM files, not in NSS")
    compare(**vars(parser.parse_args()))


if __name__ == "__main__":
    main()
