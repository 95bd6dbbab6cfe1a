# SPDX-License-Identifier: BSD-3-Clause
"""An arbiter, ours or upstream's, on a host of the lab."""

from __future__ import annotations

import json
import pathlib
import re
import signal
import socket
from collections.abc import Sequence
from typing import TYPE_CHECKING

from . import tooltext
from .host import Host, Process, Result, wait_gone
from .net import Wires
from .programs import program
from .wait import check, wait_for

if TYPE_CHECKING:  # cluster.py imports this module
    from .cluster import Lab

ARBITER_NUMBER = 254
"""Host number of the arbiter; node i is host i."""

READY_S = 10
KNOWN_S = 40
RUN_DIR = "/run/corosync-qnetd"


class Arbiter:
    """An arbiter on the host "arbiter". After `kill` or `stop`, `start` runs it again."""

    SOCKET = "/run/corosync-qnetd/corosync-qnetd.sock"

    def __init__(self, lab: Lab, host: Host, flavour: str, options: Sequence[str]) -> None:
        self.lab = lab
        self.host = host
        self.flavour = flavour
        self.options = list(options)
        self.process: Process | None = None
        self.wrapper: list[str] = []
        self.meant_to_run = False
        self.quiet = False

    def start(
        self, flavour: str | None = None, options: Sequence[str] | None = None, expect_ready: bool = True
    ) -> Arbiter:
        """Start it (again), perhaps as the other flavour; returns when its tool answers."""
        self.flavour = flavour or self.flavour
        self.options = list(self.options if options is None else options)
        argv = self.wrapper + [
            program("corosync-qnetd", self.flavour),
            "-f",
            *([] if self.quiet else ["-d"]),
            *self.options,
        ]
        if self.flavour == "ours":
            argv += ["-S", f"enrol_program={program('corosync-qnetd-enrol', 'ours')}"]
        self.process = self.host.start(argv, log=f"corosync-qnetd.{self.flavour}")
        self.meant_to_run = True
        if expect_ready:
            wait_for(f"the {self.flavour} arbiter to answer its tool", self._answers, READY_S)
            self.lab.note(f"arbiter started ({self.flavour})")
        return self

    def _answers(self) -> bool:
        check(self.process.running, f"arbiter ended at once: {self.process.text()}")
        return self.tool("-s").status == 0

    def kill(self) -> None:
        """SIGKILL."""
        self.meant_to_run = False
        self.process.kill()
        self.lab.note("arbiter killed (SIGKILL)")

    def stop(self) -> None:
        """SIGTERM; its exit status must be 0."""
        self.meant_to_run = False
        if self.flavour == "upstream":
            self.process.wait_asleep()
        status = self.process.stop()
        self.lab.note("arbiter stopped")
        check(status == 0, f"arbiter's exit status after SIGTERM is {status}")

    def shut_down(self, tool: str | None = None) -> None:
        """Shut it down with corosync-qnetd-tool -H; both exit statuses must be 0."""
        self.meant_to_run = False
        result = self.tool("-H", flavour=tool)
        check(result.status == 0, f"corosync-qnetd-tool -H: {result}")
        status = self.process.wait(READY_S)
        self.lab.note("arbiter shut down by its tool")
        check(status == 0, f"arbiter's exit status after shutdown is {status}")

    def power_off(self) -> None:
        """Its host loses power. /run is lost, the disk stays."""
        self.meant_to_run = False
        self.lab.wires.cut_power(self.host.name)
        self.lab.note("the arbiter's host is off")

    def boot(self) -> None:
        """Start its host again after `power_off`."""
        self.lab.wires.plug_in(self.host.name)
        self.start()

    def freeze(self) -> None:
        """SIGSTOP."""
        self.process.signal(signal.SIGSTOP)
        self.lab.note("arbiter frozen (SIGSTOP)")

    def thaw(self) -> None:
        """SIGCONT."""
        self.process.signal(signal.SIGCONT)
        self.lab.note("arbiter goes on (SIGCONT)")

    def reload(self) -> None:
        """SIGHUP."""
        self.process.signal(signal.SIGHUP)
        self.lab.note("arbiter told to reload (SIGHUP)")

    def start_another(self, options: Sequence[str]) -> Process:
        """A second daemon on the same host; returns the `Process`."""
        return self.host.start([program("corosync-qnetd", self.flavour), "-f", *options], log="corosync-qnetd.second")

    def start_detached(self) -> None:
        """Start it as an init script does, without -f; returns when its tool answers."""
        self.host.run([program("corosync-qnetd", self.flavour), *self.options], ok=True)
        wait_for("the detached arbiter to answer its tool", lambda: self.tool("-s").status == 0, READY_S)

    def shut_down_detached(self) -> None:
        """End a daemon started by `start_detached`."""
        pid = int(self.host.run(["/usr/bin/cat", "/run/corosync-qnetd/corosync-qnetd.pid"], ok=True).out)
        check(self.tool("-H").status == 0, "corosync-qnetd-tool -H")
        wait_gone(pid, READY_S)

    def ask(self, request: bytes) -> bytes:
        """Send raw bytes to its local socket; returns all it answers until it closes (b"" if it resets)."""
        answer = b""
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as control:
            control.settimeout(READY_S)
            control.connect(f"/proc/{self.host.pid}/root{self.SOCKET}")
            try:
                control.sendall(request)
                while chunk := control.recv(65536):
                    answer += chunk
            except (ConnectionResetError, BrokenPipeError):
                pass
        return answer

    @property
    def address(self) -> str:
        """Its IPv4 address."""
        return Wires.address("arb", ARBITER_NUMBER)

    def tool(self, *options: str, flavour: str | None = None) -> Result:
        """Run corosync-qnetd-tool beside it (default: of the same flavour); returns a `Result`."""
        return self.host.run([program("corosync-qnetd-tool", flavour or self.flavour), *options], env={"LC_ALL": "C"})

    def know_all(self, run_dir: str | pathlib.Path = RUN_DIR) -> None:
        """Make it an arbiter that has been running for long: it knows that no votes from before its start are
        outstanding, and need not wait for their end (19 s). Only before any cluster has been served. `run_dir` has
        its lock file."""
        if self.flavour != "ours":
            return
        if run_dir == RUN_DIR:
            self.kill()
        else:
            self.stop()  # on a disk, only a clean exit leaves trusted records
        for marker in pathlib.Path(f"/proc/{self.host.pid}/root{run_dir}").glob("*/marker"):
            text, found = re.subn(r"(?m)^unknown [0-9]+$", f"unknown {0:020}", marker.read_text(encoding="ascii"))
            check(found == 1, f"no start is noted in {marker}")
            marker.write_text(text, encoding="ascii")
        self.start()

    def wait_all_known(self) -> None:
        """Wait until every vote is known: an arbiter that starts without records waits longer for votes than later
        on."""

        def known():
            return json.loads(self.tool("-s", "--format=json").out)["grace_period_until"] is None

        if self.flavour == "ours":
            wait_for("the end of the startup grace period after the arbiter's start", known, KNOWN_S)

    def listing(self, cluster_name: str, *options: str) -> dict[int, dict[str, str]]:
        """What it lists for a cluster: {node id: {field: text}}."""
        return tooltext.clusters(self.tool("-l", *options).out).get(cluster_name, {"nodes": {}})["nodes"]

    def status(self, *options: str) -> dict[str, str]:
        """Its status: {field: text}."""
        return tooltext.fields(self.tool("-s", *options).out)

    def nodes_connected(self, cluster_name: str) -> list[int]:
        """Ids of the nodes it lists for a cluster."""
        return sorted(self.listing(cluster_name))

    def client_addresses(self, cluster_name: str) -> dict[int, str]:
        """{node id: address and port of its connection}."""
        return {node: fields["Client address"] for node, fields in self.listing(cluster_name).items()}

    def votes(self, cluster_name: str) -> dict[int, str | None]:
        """{node id: "ACK" or "NACK" as last sent, or None}."""
        return {node: _effective_vote(fields.get("Vote", "")) for node, fields in self.listing(cluster_name).items()}

    @property
    def log(self) -> str:
        """All that it has logged so far. Ours writes the log from a thread, which gets time to catch up."""
        wait_for("the arbiter to write its log", lambda: not self._has_busy_thread(), KNOWN_S)
        return self.process.text()

    def _has_busy_thread(self) -> bool:
        """Whether a thread other than the main one is running, or waiting for a processor."""
        tasks = pathlib.Path(f"/proc/{self.process.pid}/task")
        try:
            stats = [(task / "stat").read_text() for task in tasks.iterdir() if task.name != str(self.process.pid)]
        except (FileNotFoundError, ProcessLookupError):  # a thread has ended, or the process
            return self.process.running
        return any(stat.rsplit(")", 1)[1].split()[0] == "R" for stat in stats)

    def check_health(self) -> None:
        """Check that it has not ended unasked, and that no sanitizer has complained in any of its runs."""
        check(not self.meant_to_run or self.process.running, f"arbiter ended: status {self.process.popen.poll()}")
        self.host.check_no_crash()


def _effective_vote(text: str) -> str | None:
    """The word in brackets of `No change (ACK)` or `ACK (ACK)`."""
    return text[text.index("(") + 1 : -1] if "(" in text else (text if text in ("ACK", "NACK") else None)
