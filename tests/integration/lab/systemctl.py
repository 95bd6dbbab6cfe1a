#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replaces systemctl on a lab's host, where no systemd runs: mount it over /usr/bin/systemctl.

Supports what pcs uses, with the machine's own unit files and those in /run/systemd/system: start, stop, restart, kill,
enable, disable, is-active, is-enabled, cat, list-unit-files. In a unit it evaluates ExecStart, ExecStop,
EnvironmentFile, Type=notify (start returns when the daemon says that it is ready), User, StateDirectory,
RuntimeDirectory, SendSIGKILL and Requires, the last both ways. Enabled and running units are recorded under /run/units.

A host that has mounted its own /etc/systemd/system gets the links of enabled units there, and can have drop-ins and
masks. One that has /var/log/units keeps the logs there.

While the file /run/network-offline exists, a start waits in the queue, as it does for network-online.target. As with
systemd, only a stop cancels it, and the unit is not active meanwhile. Without --no-block, the command waits too.
"""

from __future__ import annotations

import math
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

STATE = pathlib.Path("/run/units")
UNITS = (pathlib.Path("/run/systemd/system"), pathlib.Path("/lib/systemd/system"))
ETC = pathlib.Path("/etc/systemd/system") if os.path.ismount("/etc/systemd/system") else STATE
WANTS = ETC / "multi-user.target.wants"
LOGS = pathlib.Path("/var/log/units") if os.path.isdir("/var/log/units") else STATE
OFFLINE = pathlib.Path("/run/network-offline")
READY_S = 60
STOP_S = 10


def unit_files() -> list[pathlib.Path]:
    """Of all services."""
    return sorted(path for directory in UNITS for path in directory.glob("*.service"))


class Unit:
    """A service by its name without ".service"."""

    def __init__(self, name: str) -> None:
        self.name = name.removesuffix(".service")
        self.options = {}
        path = next((path for path in unit_files() if path.stem == self.name), None)
        if not path:
            sys.exit(f"Unit {self.name}.service could not be found.")
        self.path = path
        files = [path, *sorted(ETC.glob(f"{path.name}.d/*.conf"))]
        for line in "\n".join(file.read_text() for file in files).splitlines():
            key, equals, value = line.partition("=")
            if equals and not line.startswith("#"):
                self.options.setdefault(key, []).append(value)
        self.pid_file = STATE / f"{self.name}.pid"
        self.job_file = STATE / f"{self.name}.job"

    def one(self, key: str, default: str = "") -> str:
        return self.options.get(key, [default])[-1]

    def required(self) -> list[str]:
        """Names of the services it requires."""
        return [
            word.removesuffix(".service")
            for value in self.options.get("Requires", [])
            for word in value.split()
            if word.endswith(".service")
        ]

    def pid(self) -> int:
        """Of its process, 0 if there is none."""
        try:
            pid = int(self.pid_file.read_text())
            state = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]
        except (FileNotFoundError, ProcessLookupError):
            return 0
        return 0 if state == "Z" else pid

    def environment(self) -> dict[str, str]:
        values = {"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C"}
        for name in self.options.get("EnvironmentFile", []):
            path = pathlib.Path(name.removeprefix("-"))
            if not path.exists():
                continue
            for line in path.read_text().replace("\\\n", "").splitlines():
                if line.strip() and not line.startswith("#"):
                    key, _, value = line.partition("=")
                    values[key] = " ".join(shlex.split(value))
        return values

    def command(self, key: str, values: dict[str, str]) -> list[str]:
        """Its command line; a variable that is not set is nothing, a set one its words."""
        words = []
        for word in shlex.split(self.one(key)):
            words += values.get(word[1:], "").split() if word.startswith("$") else [word]
        return words

    def start(self) -> None:
        if self.pid():
            return
        if (ETC / self.path.name).is_char_device():
            sys.exit(f"Unit {self.path.name} is masked.")
        for name in self.required():
            Unit(name).start()
        values = self.environment()
        user = self.one("User") or None
        for name in self.one("RuntimeDirectory").split():
            directory = pathlib.Path("/run", name)
            directory.mkdir(exist_ok=True)
            directory.chmod(int(self.one("RuntimeDirectoryMode", "755"), 8))
            shutil.chown(directory, user or "root", user or "root")
        for name in self.one("StateDirectory").split():
            if not os.path.isdir(directory := f"/var/lib/{name}"):
                os.mkdir(directory, int(self.one("StateDirectoryMode", "755"), 8))
                shutil.chown(directory, user or "root", user or "root")
        address = str(STATE / f"{self.name}.notify")
        pathlib.Path(address).unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify, open(LOGS / f"{self.name}.log", "ab") as log:
            notify.bind(address)
            os.chmod(address, 0o666)
            if self.one("Type") == "notify":
                values["NOTIFY_SOCKET"] = address
            who = {"user": user, "group": user, "extra_groups": []} if user else {}
            child = subprocess.Popen(
                self.command("ExecStart", values),
                env=values,
                cwd="/",
                start_new_session=True,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                **who,
            )
            self.pid_file.write_text(str(child.pid))
            if self.one("Type") == "notify":
                self._wait_ready(notify, child)

    def _wait_ready(self, notify: socket.socket, child: subprocess.Popen) -> None:
        notify.settimeout(0.1)
        end = time.monotonic() + READY_S
        while time.monotonic() < end and child.poll() is None:
            try:
                if b"READY=1" in notify.recv(4096).split(b"\n"):
                    return
            except TimeoutError:
                pass
        sys.exit(f"Job for {self.name}.service failed because the control process exited with error code.")

    def stop(self) -> None:
        self.job_file.unlink(missing_ok=True)
        for path in [*STATE.glob("*.pid"), *STATE.glob("*.job")]:
            other = Unit(path.stem)
            if self.name in other.required():
                other.stop()
        pid = self.pid()
        if not pid:
            return
        if "ExecStop" in self.options:
            values = self.environment()
            subprocess.run(
                self.command("ExecStop", values),
                env=values,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                check=False,
            )
        for number in (signal.SIGTERM, signal.SIGKILL):
            end = time.monotonic() + (math.inf if self.one("SendSIGKILL") == "no" else STOP_S)
            if self.pid():
                os.kill(pid, number)
            while self.pid() and time.monotonic() < end:
                time.sleep(0.02)
        self.pid_file.unlink(missing_ok=True)


def start_when_online(units: list[Unit]) -> None:
    for unit in units:
        unit.job_file.touch()
    if "--no-block" in sys.argv:
        if os.fork():
            return
        os.setsid()
        for descriptor in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
    while OFFLINE.exists():
        time.sleep(0.05)
    for unit in units:
        if unit.job_file.exists():
            unit.job_file.unlink()
            unit.start()


def main(verb: str, *names: str) -> int:
    STATE.mkdir(exist_ok=True)
    names = [name for name in names if not name.startswith("-")]
    if verb == "start" and OFFLINE.exists():
        start_when_online([Unit(name) for name in names])
        return 0
    if verb == "list-unit-files":
        for path in unit_files():
            print(f"{path.name:<50} {'enabled' if (WANTS / path.name).exists() else 'disabled'}")
        return 0
    for unit in map(Unit, names):
        marker = WANTS / unit.path.name
        if verb == "start":
            unit.start()
        elif verb == "restart":
            unit.stop()
            unit.start()
        elif verb == "stop":
            unit.stop()
        elif verb == "cat":
            print("\n".join(f"{key}={value}" for key, values in unit.options.items() for value in values))
        elif verb == "kill":
            if unit.pid():
                os.kill(unit.pid(), signal.SIGTERM)
        elif verb == "enable":
            WANTS.mkdir(exist_ok=True)
            if not marker.is_symlink():
                marker.symlink_to(unit.path)
            if "--now" in sys.argv:
                unit.start()
        elif verb == "disable":
            marker.unlink(missing_ok=True)
        elif verb == "is-enabled":
            print("enabled" if marker.exists() else "disabled")
            return 0 if marker.exists() else 1
        elif verb == "is-active":
            print("active" if unit.pid() else "inactive")
            return 0 if unit.pid() else 3
        else:
            sys.exit(f"Unknown command verb {verb}.")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
