# SPDX-License-Identifier: BSD-3-Clause
"""A lab without namespaces, for the demo in an ordinary container. It runs only our own programs, as root.

Each host has a loopback address, and a preloaded library (loopback-host.c) gives its programs their own host name,
cluster files and libqb sockets. A call that the library misses reaches the machine's own files. So this lab must never
run on a machine that has cluster files or daemons, and `missing()` says so.
"""

from __future__ import annotations

import contextlib
import glob
import os
import pathlib
import shutil
import signal
import socket
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from build_info import BUILD

from . import isolate, runner
from .arbiter import ARBITER_NUMBER, Arbiter
from .cluster import Cluster, Lab
from .host import Host, Process, Result
from .programs import ALL_OURS, program
from .wait import check_equal, wait_for

CMAP_SOCKET = "\0cmap".ljust(108, "\0")
"""The abstract address on which corosync listens. libqb pads it to the full length."""

_LIBRARY = "loopback-host.so"
_CLUSTER_SOFTWARE = ("corosync", "quorate", "pacemaker", "pve")
_CLUSTER_DIRECTORIES = ("/etc", "/run", "/var/lib", "/var/log")
_CLUSTER_DAEMONS = ("corosync", "corosync-core", "corosync-qdevice", "corosync-qnetd", "pacemakerd", "pmxcfs")
_END_S = 60


# ---- the guard ----


def cluster_files() -> list[str]:
    """Return the machine's own files and directories that belong to cluster software."""
    patterns = [f"{directory}/{name}*" for directory in _CLUSTER_DIRECTORIES for name in _CLUSTER_SOFTWARE]
    return sorted(path for pattern in patterns for path in glob.glob(pattern))


def _process_files(name: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the ID of each process, and the strings in its /proc/ID/`name`."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            content = pathlib.Path("/proc", pid, name).read_bytes()
        except OSError:  # the process has exited, or is not ours to read
            continue
        yield int(pid), os.fsdecode(content).split("\0")


def _cluster_daemons() -> list[str]:
    """Return the names of the cluster daemons that run here.

    This build's programs do not count, because other tests run them meanwhile. One that serves a real cluster has
    cluster files. A container may share the network of a node without seeing its processes, so try corosync's socket.
    """
    commands = [argv[0] for _, argv in _process_files("cmdline") if not argv[0].startswith(f"{BUILD}/")]
    names = [name for name in map(os.path.basename, commands) if name in _CLUSTER_DAEMONS]
    with socket.socket(socket.AF_UNIX) as cmap:
        cmap.setblocking(False)
        if cmap.connect_ex(CMAP_SOCKET) == 0:
            names.append("corosync")
    return names


def missing() -> str:
    """Return what this machine, or the build, lacks for this lab, in words that follow "needs"; empty if nothing."""
    if os.geteuid() != 0:
        return "root: use sudo"
    if found := cluster_files() or _cluster_daemons():
        return f"a machine without cluster software, and this one has {found[0]}"
    if sys.maxsize < 2**32:
        return "a 64-bit system"
    for name in ("corosync-core", "corosync-qdevice"):
        if not (BUILD / name).exists():
            return f"{name}, which this build leaves out"
    return runner.foreign_paths(BUILD)


# ---- hosts ----


def address(number: int) -> str:
    """Return the address of a host. It contains the process ID, so that two labs can run at the same time."""
    return f"127.{os.getpid() // 256 % 256}.{os.getpid() % 256}.{number}"


def processes_below(directory: pathlib.Path) -> list[int]:
    """Return the IDs of the processes on those hosts that have their files below this directory."""
    mark = f"QR_HOST_ROOT={directory}/"
    return [pid for pid, variables in _process_files("environ") if any(one.startswith(mark) for one in variables)]


class LoopbackHost(Host):
    """A host whose programs run with the library. `root` has its files."""

    _PARTS = {"etc": "etc/corosync", "lib": "var/lib", "log": "var/log"}
    _VOLATILE = ("dev/shm", "run")

    def __init__(self, name: str, scratch: pathlib.Path, number: int) -> None:
        super().__init__(name, scratch)
        self.root = self.scratch / "root"
        self._variables = {
            # The dynamic linker would split a path in LD_PRELOAD at its spaces.
            "LD_LIBRARY_PATH": str(scratch),
            "LD_PRELOAD": _LIBRARY,
            "QR_HOST_NAME": name,
            "QR_HOST_ROOT": str(self.root),
            "QR_HOST_IP": address(number),
        }
        for directory in ("etc/corosync", "etc/quorate", "var/lib/corosync", "var/log/corosync"):
            (self.root / directory).mkdir(parents=True)
        self._clear_volatile_files()
        # If the dynamic linker cannot load the library, it only warns, and runs the program without it.
        shown = self.run([sys.executable, "-c", "import socket; print(socket.gethostname())"], ok=True)
        check_equal(shown.out.strip(), name, f"the host name with {_LIBRARY} ({shown.err.strip()})")

    def _clear_volatile_files(self) -> None:
        for directory in self._VOLATILE:
            shutil.rmtree(self.root / directory, ignore_errors=True)
        for directory in (*self._VOLATILE, "run/corosync-qnetd", "run/corosync-qdevice"):
            (self.root / directory).mkdir(parents=True)

    def path(self, *parts: str) -> pathlib.Path:
        return self.root.joinpath(self._PARTS[parts[0]], *parts[1:])

    def _hold(self) -> int:
        return 0  # there are no namespaces to hold

    def _command(self, argv: Sequence[object]) -> list[str]:
        return list(map(str, argv))

    def _environment(self, env: dict[str, str] | None) -> dict[str, str]:
        return {**(os.environ if env is None else env), **self._variables}

    def start(
        self, argv: Sequence[object], log: str | None = None, env: dict[str, str] | None = None, **options: Any
    ) -> Process:
        return super().start(argv, log, self._environment(env), preexec_fn=isolate.die_with_parent, **options)

    def run(self, argv: Sequence[object], env: dict[str, str] | None = None, **options: Any) -> Result:
        return super().run(argv, env=self._environment(env), **options)

    def _kill_all(self) -> bool:
        """Send SIGKILL to this host's programs and their descendants. Returns whether there were any.

        All are stopped first, so that the device cannot see its core die, and tell the arbiter."""
        pids = processes_below(self.scratch)
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
        return bool(pids)

    def close(self) -> None:
        wait_for(f"the programs of {self.name} to exit", lambda: not self._kill_all(), _END_S)
        super().close()

    def lose_power(self, interfaces: Sequence[str] = ()) -> None:
        """Kill every program, and empty /run and /dev/shm. Unlike a real loss of power, this closes connections."""
        self.close()
        self._clear_volatile_files()


class LoopbackWires:
    """The part of `net.Wires` that two nodes need. Only the link between the nodes can fail."""

    def __init__(self) -> None:
        self.hosts: dict[str, LoopbackHost] = {}

    def split(self, _net: str, groups: Sequence[Sequence[str]]) -> None:
        for (name,) in groups:
            (self.hosts[name].root / "cut").touch()

    def heal(self, _net: str, *names: str) -> None:
        for name in names:
            (self.hosts[name].root / "cut").unlink(missing_ok=True)

    def cut_power(self, name: str) -> None:
        self.hosts[name].lose_power()

    def plug_in(self, *_names: str) -> None:
        """A host that has lost power has no cable to plug in again."""


# ---- the lab ----


class LoopbackLab(Lab):
    """A `Lab` with its files in scratch/lab. Use it only if `missing()` is empty."""

    def __init__(self, scratch: pathlib.Path) -> None:
        super().__init__(scratch / "lab", mix=ALL_OURS, watcher=runner.watcher_path(scratch))

    def __enter__(self) -> LoopbackLab:
        self.scratch.mkdir()
        runner.compile_c("quorum-watcher.c", self.watcher, "-lvotequorum")
        runner.compile_c("loopback-host.c", self.scratch / _LIBRARY, "-shared", "-fPIC", "-ldl")
        self.wires = LoopbackWires()
        return self

    def host(self, name: str, plugs: dict[str, int]) -> LoopbackHost:
        host = LoopbackHost(name, self.scratch, plugs["arb"])
        self.wires.hosts[name] = host
        self.hosts.append(host)
        return host

    def two_nodes(self, port: int) -> Cluster:
        """Start an arbiter on this port, which requires TLS. Return a cluster with certificates, not yet started."""
        where = address(ARBITER_NUMBER)
        arbiter = self.arbiter(options=["-l", where, "-p", str(port), "-s", "req"], start=False)
        _create_ca(arbiter.host)
        arbiter.start()
        cluster = self.cluster(
            start=False, transport="udpu", addresses={i: address(i) for i in (1, 2)}, host=where, net={"port": port}
        )
        for node in cluster.nodes.values():
            _certify(node.host, arbiter, cluster.config.name)
        return cluster


def _create_ca(host: LoopbackHost) -> None:
    """Create the arbiter's CA. Outside a data directory, the tool would insist on the user of our package."""
    data = host.root / "data"
    host.run([program("corosync-qnetd-certutil", "ours"), "-i"], env={"QUORATE_DATA": str(data)}, ok=True)
    (data / "certificates").rename(host.path("etc", "qnetd"))


def _certify(node: LoopbackHost, arbiter: Arbiter, cluster: str) -> None:
    """Give a node its certificate by upstream's procedure. `quorate enrol` cannot be used here, because the arbiter
    runs its helper with an empty environment, and so without the library."""
    node_tool = [program("corosync-qdevice-net-certutil", "ours"), "--pem"]
    arbiter_tool = [program("corosync-qnetd-certutil", "ours"), "--pem"]
    store = arbiter.host.path("etc", "qnetd", "pem")
    node.run([*node_tool, "-i", "-c", store / "ca.pem"], ok=True)
    node.run([*node_tool, "-r", "-n", cluster], ok=True)
    request = node.path("etc", "qdevice", "net", "pem", "qdevice-net-node.crq")
    arbiter.host.run([*arbiter_tool, "-s", "-c", request, "-n", cluster], ok=True)
    node.run([*node_tool, "-M", "-c", store / f"cluster-{cluster}.pem"], ok=True)
