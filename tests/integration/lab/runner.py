# SPDX-License-Identifier: BSD-3-Clause
"""What a lab needs before it can start, in the scenarios, the demo, the soaks and the benchmarks.

`missing()` says what the machine lacks. `prepare(scratch)` compiles the lab's own programs and makes the certificates,
in the working directory of a run.
"""

from __future__ import annotations

import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

from build_info import SRC, UPSTREAM, prepare_environment

from . import certs, isolate
from .cluster import Lab
from .programs import Mix, program
from .wait import Failure

HERE = pathlib.Path(__file__).resolve().parent
NEEDS_UNPACKED = ("usr/sbin/corosync", "usr/sbin/corosync-qdevice", "usr/bin/corosync-qnetd")
NEEDS = {
    "/usr/bin/certutil": "libnss3-tools",
    "/usr/bin/nsenter": "util-linux",
    "/usr/bin/openssl": "openssl",
    "/usr/bin/strace": "strace",
    "/usr/sbin/ip": "iproute2",
    "/usr/include/corosync/cpg.h": "libcpg-dev",
    "/usr/include/corosync/votequorum.h": "libvotequorum-dev",
}
_PROBE_TIMEOUT_S = 60
_STAGGER_S = 2
"""Between the starts of two rounds, because the setup is the only part that needs much CPU."""


PATHS = {"prefix": "/usr", "sysconfdir": "/etc", "localstatedir": "/var", "runstatedir": "/run"}
"""Paths for which the build must be configured; each host has its own copy of these directories."""


def foreign_paths(build: str | pathlib.Path) -> str:
    """Why the programs in the directory `build` cannot be used: with other paths they would change the machine's own
    files. Empty if they can."""
    try:
        lines = (pathlib.Path(build) / "Makefile").read_text(encoding="utf-8").splitlines()
    except OSError as error:
        return f"a build: {error}"
    said = dict(line.split(" = ", 1) for line in lines if line.split(" = ")[0] in PATHS and " = " in line)
    for inner in PATHS:
        said = {name: value.replace("${%s}" % inner, said.get(inner, "")) for name, value in said.items()}
    if all(said.get(name) == path for name, path in PATHS.items()):
        return ""
    wrong = " ".join(f"{name}={said.get(name, '?')}" for name, path in PATHS.items() if said.get(name) != path)
    return f"a build with Debian's paths, and this one has {wrong}: run `make distclean`, and try again"


def _try_network() -> None:
    """Make a host with a cable, as every lab does. Call it inside the sandbox."""
    with tempfile.TemporaryDirectory(prefix="qr-") as scratch, Lab(scratch) as lab:
        lab.host("n1", {"lan": 1})


def missing(also_unpacked: Sequence[str] = ()) -> str:
    """Return what this machine, or the build in Q_BUILD, lacks, in words that follow "needs"; empty if nothing."""
    namespaces = subprocess.run([SRC / ".ci/namespaces"], stdout=subprocess.PIPE, text=True, check=False)
    if namespaces.returncode != 0:
        return namespaces.stdout.strip()
    if not shutil.which("dpkg-query"):
        return "upstream's daemons from Debian's packages, and this system has no dpkg"
    packages = sorted({package for path, package in NEEDS.items() if not os.path.exists(path)})
    if packages:
        return "Debian packages: apt-get install " + " ".join(packages)
    if not all((UPSTREAM / path).exists() for path in (*NEEDS_UNPACKED, *also_unpacked)):
        return (
            f"upstream's daemons in {UPSTREAM}: run `.ci/packages test pacemaker`, "
            "which unpacks them without installing them"
        )
    try:
        isolate.call(_try_network, _PROBE_TIMEOUT_S)
    except Failure as error:
        return f"a kernel with overlayfs, bridges, veth and IPv6 ({str(error).splitlines()[0]})"
    return foreign_paths(os.environ["Q_BUILD"]) if "Q_BUILD" in os.environ else ""


def make_scratch() -> pathlib.Path:
    """Prepare the environment for a run, and return a new directory for it."""
    prepare_environment()
    return pathlib.Path(tempfile.mkdtemp(prefix="qr-"))


def watcher_path(scratch: pathlib.Path) -> pathlib.Path:
    return scratch / "quorum-watcher"


def witness_path(scratch: pathlib.Path) -> pathlib.Path:
    return scratch / "stall-witness"


def cpg_client_path(scratch: pathlib.Path) -> pathlib.Path:
    return scratch / "cpg-client"


def clock_shift_path(scratch: pathlib.Path) -> pathlib.Path:
    return scratch / "clock-shift.so"


def certificates_path(scratch: pathlib.Path) -> pathlib.Path:
    return scratch / "certificates"


def compile_c(source: str, target: pathlib.Path, *options: str) -> None:
    """Compile one file of this directory."""
    done = subprocess.run(
        [os.environ.get("CC", "cc").split()[0], "-std=gnu2x", "-O2", "-Wall", "-o", target, HERE / source, *options],
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise Failure(f"cannot compile {source}: {done.stderr}")


def prepare(scratch: pathlib.Path, flavour: str = "ours") -> None:
    """Compile the tests' own programs and make the certificates, with our tools or upstream's; call it inside the
    sandbox."""
    compile_c("quorum-watcher.c", watcher_path(scratch), "-lvotequorum")
    compile_c("stall-witness.c", witness_path(scratch), "-lpthread")
    compile_c("cpg-client.c", cpg_client_path(scratch), "-lcpg")
    compile_c("clock-shift.c", clock_shift_path(scratch), "-shared", "-fPIC")
    certificates_path(scratch).mkdir()
    tools = certs.Tools(program("corosync-qnetd-certutil", flavour), program("corosync-qdevice-net-certutil", flavour))
    certs.make(certificates_path(scratch), scratch / "ca", tools)
    shutil.rmtree(scratch / "ca")


def make_lab(scratch: pathlib.Path, name: str, mix: Mix) -> Lab:
    """A `Lab` that uses what `prepare` has made, with its hosts' files in scratch/name."""
    return Lab(scratch / name, certificates_path(scratch), mix, watcher_path(scratch), witness_path(scratch))


def run_rounds(
    seeds: Iterator[str],
    play: Callable[[str], object],
    report: Callable[[str, isolate.Job], bool],
    jobs: int,
    timeout_s: float,
) -> tuple[dict[str, bool], float]:
    """Call `play` for each seed of a soak, in `jobs` sandboxes at a time. `report` says whether a round has passed.
    Returns {seed: whether it has passed}, and the seconds of all finished rounds together."""
    running, outcomes, lab_s = {}, {}, 0
    try:
        while True:
            if len(running) < jobs and (seed := next(seeds, None)):
                running[seed] = isolate.Job(functools.partial(play, seed), timeout_s)
            if not running:
                break
            time.sleep(_STAGGER_S)
            for seed in [seed for seed, job in running.items() if job.is_over()]:
                lab_s += running[seed].seconds
                outcomes[seed] = report(seed, running.pop(seed))
    except KeyboardInterrupt:
        print("Interrupted; the unfinished rounds count as failed.", flush=True)
        for seed, job in running.items():
            job.kill()
            outcomes[seed] = False
    return outcomes, lab_s
