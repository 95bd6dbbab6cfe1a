# SPDX-License-Identifier: BSD-3-Clause
"""Imitates /etc/pve, the file system that the nodes of Proxmox VE share, with corosync.conf and the guests' state.

- Each node has its own copy. A write reaches the members of the writer's ring. At a merge, the copy that was written
  last wins as a whole.
- Without quorum, writes fail, for root too (with EROFS here, and EACCES on Proxmox). While the service is stopped,
  the directory is empty.
- /etc/corosync/corosync.conf is overwritten after a write, a merge or a start, but never by a lower config_version.
  Only the writer has corosync reload, a second later.
- Writers lock the file with a directory. An old lock is removed when somebody sets its times to 0.
- Proxmox's own tools sort the keys and drop all comments (`rewrite`).
- .members, .vmlist, .rrd and HA's status files have the formats of pve-cluster 9.1.6 and pve-ha-manager 5.2.0. HA
  itself is not imitated: no guest is moved, and no node is reset.

A thread does the work, so all of this happens a few milliseconds late.
"""

from __future__ import annotations

import contextlib
import json
import pathlib
import re
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from . import doctor
from .cluster import Cluster, Node
from .host import Process
from .wait import POLL_S, wait_for
from .watch import Watch

_CONTAINER = """mkdir -p /sys/fs/cgroup/lxc/{0}; printf 'populated 1\nfrozen 0\n' >/sys/fs/cgroup/lxc/{0}/cgroup.events
exec sleep infinity"""
_VM = "mkdir -p /run/qemu-server; echo $$ >/run/qemu-server/{}.pid; exec sleep infinity"
_RELOAD = ["/usr/bin/sh", "-c", "sleep 1; exec /usr/sbin/corosync-cfgtool -R"]


def version(text: str) -> int:
    return int(re.search(r"config_version: (\d+)", text)[1])


def _replace(path: pathlib.Path, text: str) -> None:
    path.with_suffix(".copying").write_text(text, encoding="ascii")
    path.with_suffix(".copying").replace(path)


def _sorted(lines: Iterator[str], indent: str = "") -> str:
    """Formats the section whose remaining lines come from this iterator."""
    items = []
    for line in lines:
        if line == "}":
            break
        body = f"{_sorted(lines, indent + '  ')}{indent}}}\n" if line.endswith("{") else ""
        items.append((line.split()[0], f"{indent}{line}\n{body}"))
    return "".join(text for _, text in sorted(items, key=lambda item: item[0]))


class _Copy:
    def __init__(self, node: Node, private: pathlib.Path) -> None:
        self.node = node
        self.watch = Watch(node.id, node.watch.path)
        self.own = node.host.path("etc", "corosync.conf")
        self.file = node.host.path("pve", "corosync.conf")
        self.text, self.written_ns, self.is_writable = self.own.read_text(), 0, True
        self.published = {}
        self.file.parent.mkdir()
        self.file.write_text(self.text, encoding="ascii")
        doctor.own_etc(node)
        self.mount("-t", "tmpfs", "none", "/sys/fs/cgroup")
        self.mount("--mkdir", "--bind", self.file.parent, "/etc/pve")
        self.mount("--mkdir", "--bind", private, "/etc/pve/priv")

    def mount(self, *words: object) -> None:
        self.node.host.run(["/usr/bin/mount", *words], ok=True)

    def publish(self, files: dict[str, Any]) -> None:
        """{name: text, or a value for JSON}"""
        for name, content in files.items():
            if self.published.get(name) != content:
                path = self.file.parent / name
                path.parent.mkdir(parents=True, exist_ok=True)
                _replace(path, content if isinstance(content, str) else json.dumps(content))
        self.published = files

    def update_own_file(self) -> None:
        if version(self.text) >= version(self.own.read_text()):
            _replace(self.own, self.text)

    def follow_quorum(self) -> None:
        if self.watch.update().quorate != self.is_writable:
            for path in ("/etc/pve", "/etc/pve/priv"):
                self.mount("-o", f"remount,bind,{'ro' if self.is_writable else 'rw'}", path)
            self.is_writable = not self.is_writable

    def notice_write(self) -> None:
        if (text := self.file.read_text()) != self.text:
            self.text, self.written_ns = text, time.monotonic_ns()
            self.update_own_file()
            self.node.host.start(_RELOAD, log="pmxcfs")

    def catch_up(self, other: _Copy) -> None:
        if other.written_ns > self.written_ns and self.node.id in other.watch.members:
            self.text, self.written_ns = other.text, other.written_ns
            _replace(self.file, self.text)
            self.update_own_file()


class Proxmox:
    """Gives the nodes of a running cluster /etc/pve. Their file needs a config_version."""

    def __init__(self, cluster: Cluster) -> None:
        private = cluster.lab.scratch / "pve-priv"
        self.lock = private / "lock" / "file-corosync_conf"
        self.lock_expiry_s = 120
        self.lock.parent.mkdir(parents=True)
        self._copies = {node.id: _Copy(node, private) for node in cluster.nodes.values()}
        self._guests = []
        self.files = {"storage.cfg": "nfs: nas\n\tserver nas\n\nlvmthin: thin\n\nzfspool: tank\n\tsparse\n"}
        """More files, as for `publish`."""
        self.lrm = {i: {} for i in self._copies}
        """What differs from the status of an idle pve-ha-lrm, by node ID."""
        for copy in self._copies.values():
            copy.publish(self._status_files(copy))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        free_at = time.monotonic()
        while True:
            for copy in self._copies.values():
                copy.follow_quorum()
                copy.notice_write()
                copy.publish(self._status_files(copy))
                for other in self._copies.values():
                    copy.catch_up(other)
            try:
                if self.lock.stat().st_mtime == 0 and time.monotonic() - free_at > self.lock_expiry_s:
                    self.lock.rmdir()
            except FileNotFoundError:
                free_at = time.monotonic()
            time.sleep(POLL_S)

    def _status_files(self, copy: _Copy) -> dict[str, Any]:
        members, guests = copy.watch.update().members, list(self._guests)
        nodes = {f"n{i}": {"id": i, "online": int(i in members)} for i in self._copies}
        cluster = {"nodes": len(nodes), "quorate": int(bool(copy.watch.quorate))}
        kinds = {"vm": "qemu", "ct": "lxc"}
        ids = {name[3:]: {"node": node, "type": kinds[name[:2]], "version": 1} for name, node, _ in guests}
        managed = {name: {"node": node, "state": "started", "running": 1} for name, node, ha in guests if ha}
        lrm = {"mode": "active", "state": "wait_for_agent_lock", "timestamp": int(time.time()) // 10 * 10}
        return {
            ".members": {"nodename": copy.node.host.name, "version": 1, "cluster": cluster, "nodelist": nodes},
            ".vmlist": {"version": 1, **({"ids": ids} if ids else {})},
            ".rrd": "".join(f"pve-vm-9.0/{number}:55:guest:running:0\n" for number in ids),
            "ha/manager_status": {"service_status": managed},
            "ha/resources.cfg": "".join(f"{name[:2]}: {name[3:]}\n\n" for name in managed),
            **{f"nodes/n{i}/lrm_status": {**lrm, **changes} for i, changes in self.lrm.items()},
            **self.files,
        }

    def write(self, files: dict[str, Any]) -> None:
        """Add to `files`, and wait until all nodes have them."""
        self.files.update(files)
        wait_for(
            "the files", lambda: all(files.items() <= copy.published.items() for copy in self._copies.values()), 30
        )

    def start_guest(self, node: Node, name: str, ha: bool = False) -> Process:
        """`name` is "vm:100" or "ct:100". Returns the process that stands in for it."""
        directory, disk = ("qemu-server", "scsi0") if name.startswith("vm") else ("lxc", "rootfs")
        self.files[f"nodes/{node.host.name}/{directory}/{name[3:]}.conf"] = f"{disk}: nas:disk,size=8G\n"
        self._guests.append((name, node.host.name, ha))
        return self.start_process(node, name, ha)

    def start_process(self, node: Node, name: str, ha: bool) -> Process:
        """Without `start_guest`, this makes the node the target of a live migration."""
        if ha:
            self.arm_watchdog(node)
            self.lrm[node.id] = {"state": "active"}
        script = _VM if name.startswith("vm") else _CONTAINER
        return node.host.start(["/usr/bin/sh", "-c", script.format(name[3:])], log="guest")

    @staticmethod
    def write_job_states(node: Node, states: Any) -> None:
        """Write the node's own record of its replication jobs: a text, a value for JSON, or None for no file."""
        path = node.host.path("lib", "pve-manager", "pve-replication-state.json")
        path.parent.mkdir(exist_ok=True)
        if states is None:
            path.unlink(missing_ok=True)
        else:
            _replace(path, states if isinstance(states, str) else json.dumps(states))

    @staticmethod
    def arm_watchdog(node: Node) -> None:
        """That happens on a node with HA guests, and also on HA's master, although that is not reset without quorum."""
        node.host.run(["/usr/bin/mkdir", "-p", "/run/watchdog-mux.active"], ok=True)

    def text(self, node: Node) -> str:
        """The shared corosync.conf, as this node sees it."""
        return self._copies[node.id].file.read_text()

    def rewrite(self, node: Node, edit: Callable[[str], str] = lambda text: text) -> None:
        """Change the file as pvecm does, and wait until this node's corosync has reloaded it."""
        text = edit(self.text(node))
        raised = version(text) + 1
        lines = map(str.strip, re.sub(r"(?<=config_version: )\d+", str(raised), text).splitlines())
        _replace(self._copies[node.id].file, _sorted(line for line in lines if line and line[0] != "#"))
        asking = ["/usr/sbin/corosync-cmapctl", "-g", "totem.config_version"]
        wait_for(f"config_version {raised}", lambda: node.host.run(asking).out.endswith(f"= {raised}\n"), 30)

    @contextlib.contextmanager
    def stopped(self, node: Node) -> Iterator[None]:
        self._copies[node.id].mount("-t", "tmpfs", "none", "/etc/pve")
        yield
        node.host.run(["/usr/bin/umount", "--lazy", "/etc/pve"], ok=True)
        self._copies[node.id].update_own_file()
