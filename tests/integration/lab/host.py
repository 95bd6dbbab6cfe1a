# SPDX-License-Identifier: BSD-3-Clause
"""A host: network, mount and UTS namespace with the directories a cluster program writes to.

`Host(name, scratch)` makes the namespaces; `/etc/corosync`, `/var/lib`, `/var/log` are directories under
`scratch/<name>/` (also reachable from outside as `host.path("etc", ...)`), `/run` and `/dev/shm` are fresh tmpfs.
Everything else, above all programs, belongs to the machine.

`host.start([...])` starts a program that keeps running and returns a `Process`; `host.run([...])` runs one to its end.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Sequence
from typing import Any

from . import hold, isolate
from .programs import is_ours
from .wait import Failure, check, wait_for

PROMPT = ["/bin/sh", "-c", '(echo -10 >/proc/self/autogroup) 2>/dev/null; exec nice -n -10 "$@"', "sh"]
"""Runs a program ahead of others, since in real life it does not share two processors with eight other scenarios.
Where the kernel schedules by session, only the session's priority counts."""

_COMMAND_TIMEOUT_S = 60
_END_TIMEOUT_S = 60
"""A program that has not ended by then hangs; no scenario depends on this."""

_COMPLAINT = re.compile(r"^.*(?:Sanitizer|runtime error:|Assertion .* failed).*$", re.MULTILINE)
_CRASHES = (signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGSYS)


def _crash(argv: Sequence[object], status: int | None, output: str) -> str | None:
    """Describes the crash of a program of ours, or the complaint of a sanitizer or an assertion. None if all is
    well."""
    if complaint := _COMPLAINT.search(output):
        return complaint[0]
    if status and -status in _CRASHES and is_ours(argv):
        return f"killed by {signal.Signals(-status).name}"
    return None


class Process:
    """A program running on a host, in its own process group; its output goes to `log`."""

    def __init__(self, popen: subprocess.Popen, name: str, log: pathlib.Path) -> None:
        self.popen = popen
        self.name = name
        self.log = pathlib.Path(log)
        self.may_crash = False
        """Set by a scenario that makes it crash."""

    @property
    def pid(self) -> int:
        return self.popen.pid

    @property
    def running(self) -> bool:
        return self.popen.poll() is None

    def text(self) -> str:
        """All it has written so far."""
        return self.log.read_text(errors="replace")

    def signal(self, number: int) -> None:
        if self.running:
            self.popen.send_signal(number)

    def raise_priority(self) -> None:
        """Prefer the program and its children to other scenarios, where the kernel schedules by session."""
        with contextlib.suppress(FileNotFoundError, PermissionError):
            pathlib.Path(f"/proc/{self.pid}/autogroup").write_text("-15")

    def wait_asleep(self) -> None:
        """Wait until it is idle. The upstream daemons do work in their signal handlers: if a signal interrupts a call
        that holds a lock, they deadlock."""
        stat = pathlib.Path(f"/proc/{self.pid}/stat")
        wait_for(
            f"{self.name} to have nothing to do",
            lambda: not self.running or stat.read_text().rsplit(")", 1)[1].split()[0] == "S",
            10,
        )

    def kill(self) -> int:
        """SIGKILL; returns once it is gone. Returns the exit status."""
        self.signal(signal.SIGKILL)
        return self.wait(_END_TIMEOUT_S)

    def stop(self, timeout_s: float = _END_TIMEOUT_S) -> int:
        """SIGTERM; returns once it is gone. Returns the exit status."""
        self.signal(signal.SIGTERM)
        return self.wait(timeout_s)

    def wait(self, timeout_s: float) -> int:
        """Wait for its end; returns the exit status (negative: signal)."""
        try:
            return self.popen.wait(timeout_s)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} (pid {self.pid}) does not end within {timeout_s:g} s") from None

    def cpu_s(self) -> float:
        """Processor time used so far, in seconds."""
        fields = pathlib.Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def times_woken(self) -> int:
        """How often it has gone to sleep, and woken up again."""
        status = pathlib.Path(f"/proc/{self.pid}/status").read_text()
        return int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0])

    def rss_kib(self) -> int:
        """Resident memory."""
        for line in pathlib.Path(f"/proc/{self.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1])
        return 0


def kept_waiting_s(pid: int | str) -> float:
    """How long a process has been waiting for a processor so far, in seconds."""
    return int(pathlib.Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9


class Result:
    """Outcome of `Host.run`: `status`, `out`, `err`."""

    def __init__(self, status: int, out: str, err: str) -> None:
        self.status = status
        self.out = out
        self.err = err

    def __repr__(self) -> str:
        return f"Result(status={self.status}, out={self.out!r}, err={self.err!r})"


class Host:
    """See the module. `close()` ends every program on it."""

    def __init__(self, name: str, scratch: pathlib.Path) -> None:
        self.name = name
        self.scratch = pathlib.Path(scratch) / name
        self.logs = self.scratch / "output"
        self.processes: list[Process] = []
        for part in ("etc", "lib/corosync", "log/corosync", "output"):
            (self.scratch / part).mkdir(parents=True, exist_ok=True)
        self.hosts_file = self.scratch / "hosts"
        self.hosts_file.write_text("127.0.0.1 localhost\n::1 localhost\n")
        self.pid = self._hold()
        self._log_count = {}
        self._crashes = []
        self._held = []

    def path(self, *parts: str) -> pathlib.Path:
        """A file of the host, as seen from outside: path("etc", ...) is /etc/corosync, "lib" /var/lib, "log"
        /var/log."""
        return self.scratch.joinpath(*parts)

    def _hold(self) -> int:
        """Fork the process whose namespaces are the host's; returns its pid once all is mounted."""
        reader, writer = os.pipe()
        pid = os.fork()
        if pid == 0:
            try:
                os.close(reader)
                isolate.die_with_parent()
                isolate.unshare(isolate.CLONE_NEWNET | isolate.CLONE_NEWNS | isolate.CLONE_NEWUTS)
                for source, target in (("etc", "/etc/corosync"), ("lib", "/var/lib"), ("log", "/var/log")):
                    isolate.mount(self.scratch / source, target, None, isolate.MS_BIND)
                isolate.mount(self.hosts_file, "/etc/hosts", None, isolate.MS_BIND)
                isolate.mount("tmpfs", "/run", "tmpfs", 0, "mode=755")
                isolate.mount("tmpfs", "/dev/shm", "tmpfs", 0, "mode=1777")
                for directory in ("/run/corosync-qnetd", "/run/corosync-qdevice", "/run/lock"):
                    os.mkdir(directory, 0o770)
                with open("/proc/sys/kernel/hostname", "w", encoding="ascii") as file:
                    file.write(self.name)
                os.write(writer, b"k")
                os.close(writer)
                os.execv("/usr/bin/sleep", ["sleep", "infinity"])
            except BaseException as error:
                os.write(writer, str(error).encode())
            finally:
                os._exit(1)
        os.close(writer)
        answer = os.read(reader, 4096)
        os.close(reader)
        if answer != b"k":
            os.waitpid(pid, 0)
            raise Failure(f"cannot make host {self.name}: {answer.decode()}")
        return pid

    def _command(self, argv: Sequence[object]) -> list[str]:
        return [
            "/usr/bin/nsenter",
            f"--net=/proc/{self.pid}/ns/net",
            f"--mount=/proc/{self.pid}/ns/mnt",
            f"--uts=/proc/{self.pid}/ns/uts",
            "--",
            *map(str, argv),
        ]

    def start(
        self, argv: Sequence[object], log: str | None = None, env: dict[str, str] | None = None, **options: Any
    ) -> Process:
        """Start a program; stdout and stderr go to output/<log>[.<n>] of the host. Returns a `Process`."""
        base = log or os.path.basename(str(argv[0]))
        number = self._log_count.get(base, 0)
        self._log_count[base] = number + 1
        path = self.logs / (base if number == 0 else f"{base}.{number}")
        with open(path, "wb") as output:
            popen = subprocess.Popen(
                self._command(argv),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=env,
                start_new_session=True,
                cwd="/",
                **options,
            )
        process = Process(popen, f"{base} on {self.name}", path)
        self.processes.append(process)
        return process

    def run(
        self,
        argv: Sequence[object],
        timeout_s: float = _COMMAND_TIMEOUT_S,
        env: dict[str, str] | None = None,
        stdin: str | None = None,
        ok: bool | None = None,
    ) -> Result:
        """Run a program to its end; with `ok=True` a status other than 0 is a `Failure`."""
        try:
            done = subprocess.run(
                self._command(argv),
                capture_output=True,
                text=True,
                errors="replace",
                timeout=timeout_s,
                env=env,
                cwd="/",
                check=False,
                start_new_session=True,
                **({"input": stdin} if stdin is not None else {"stdin": subprocess.DEVNULL}),
            )
        except subprocess.TimeoutExpired:
            raise Failure(f"{argv[0]} on {self.name} does not end within {timeout_s:g} s") from None
        if crash := _crash(argv, done.returncode, done.stderr):
            self._crashes.append(f"{' '.join(map(str, argv))} on {self.name}: {crash}\n{done.stderr}")
        if ok and done.returncode != 0:
            raise Failure(
                f"{' '.join(map(str, argv))} on {self.name}: status {done.returncode}: " f"{done.stderr}{done.stdout}"
            )
        return Result(done.returncode, done.stdout, done.stderr)

    def check_no_crash(self) -> None:
        """Check that no program of ours has crashed here, and that no sanitizer or assertion has complained. That
        includes commands whose exit status the scenario has ignored."""
        check(not self._crashes, "\n".join(self._crashes))
        for process in self.processes:
            crash = _crash(process.popen.args, None if process.may_crash else process.popen.poll(), process.text())
            check(not crash, f"{process.log}: {crash}")

    def signal_all(self, number: int) -> set[int]:
        """Send a signal to every program on this host, and to the children that they have forked. Returns their
        IDs. To imitate a paused machine, use `pause`."""
        own = os.readlink(f"/proc/{self.pid}/ns/net")
        signalled = {self.pid}
        while True:  # again, because a process may have forked meanwhile
            pids = [int(name) for name in os.listdir("/proc") if name.isdigit() and _net_namespace(name) == own]
            if signalled.issuperset(pids):
                return signalled - {self.pid}
            for pid in sorted(set(pids) - signalled):
                signalled.add(pid)
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)

    def pause(self) -> None:
        """Stop every program until `resume`, including a voter of our device, which would undo a mere SIGSTOP."""
        self._held = [pid for pid in self.signal_all(signal.SIGSTOP) if _live_name(pid) == "qdevice-voter"]
        for pid in self._held:
            hold.hold(pid)

    def resume(self) -> None:
        while self._held:
            hold.release(self._held.pop())
        self.signal_all(signal.SIGCONT)

    def lose_power(self, interfaces: Sequence[str]) -> None:
        """Kill every program and replace the namespaces: /run, /dev/shm and all sockets are lost, the disk stays. The
        `interfaces` move to the new namespace, without their addresses. Use `Wires.cut_power`, which makes sure that no
        peer notices.
        """
        self.signal_all(signal.SIGKILL)
        successor = self._hold()
        self.run(
            ["/usr/sbin/ip", "-batch", "-"],
            stdin="".join(f"link set {name} netns {successor}\n" for name in interfaces),
            ok=True,
        )
        self.close()
        self.pid = successor

    def close(self) -> None:
        """Kill everything that still runs here and drop the namespaces."""
        for process in self.processes:
            if process.running:
                process.kill()
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
            self.pid = 0


def _net_namespace(pid: int | str) -> str | None:
    """The network namespace of a process; None if it has exited."""
    try:
        return os.readlink(f"/proc/{pid}/ns/net")
    except OSError:
        return None


def _live_name(pid: int) -> str | None:
    """The name of a process; None if it has exited."""
    try:
        name = pathlib.Path(f"/proc/{pid}/comm").read_text().strip()
    except OSError:
        return None
    return name if _net_namespace(pid) else None


def wait_gone(pid: int, deadline_s: float) -> None:
    """Wait until process `pid`, which may be anybody's child, has ended."""

    def gone():
        try:
            state = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]
        except (FileNotFoundError, ProcessLookupError):  # the second: it ended after the file was opened
            return True
        return state == "Z"

    wait_for(f"end of process {pid}", gone, deadline_s)
