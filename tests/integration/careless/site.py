# SPDX-License-Identifier: BSD-3-Clause
"""Machines that boot from what is on their disks: our programs at their installed paths, started from the real unit
files by lab/systemctl.py, and set up with the README's commands."""

import json
import os
import pathlib
import re
import shutil

from build_info import UPSTREAM
from lab import isolate, runner, systemctl
from lab.wait import Failure, check, now_ns, pause_ms, wait_for

_INSTALLED = pathlib.Path("/usr/lib/qr-programs")
_ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C"}
_QUICK_KEYS = f"LD_PRELOAD={_INSTALLED}/quick-keys.so ASAN_OPTIONS=verify_asan_link_order=0"
"""RSA keys would take most of a round's CPU time."""
_DISK = {"default": "/etc/default", "units": "/etc/systemd/system"}
_SAVED = ("etc", *_DISK)
_HEALTHY_S = 100

OF_THE_LAB = ("pauses", "latency", "link_unstable", "packets_lost", "vote_losses", "quorum_losses")
"""Silenced: a busy machine causes these, and so do the reboots and partitions with which a round tests an answer."""


def copy_programs(target):
    """Take the programs and units from Q_BUILD, so that a later build does not change a running soak."""
    build = pathlib.Path(os.environ["Q_BUILD"])
    target.mkdir()
    for pattern in ("corosync-qnetd*", "corosync-qdevice*", "quorate*", "*/quorate*"):
        for path in build.glob(pattern):
            if path.is_file() and os.access(path, os.X_OK):
                shutil.copy(path, target)
    for path in (*build.glob("init/*.service"), *UPSTREAM.glob("**/system/corosync.service")):
        shutil.copy(path, target)
    shutil.copy(systemctl.__file__, target / "systemctl")
    runner.compile_c("quick-keys.c", target / "quick-keys.so", "-shared", "-fPIC")


def install(programs):
    """Into the sandbox's overlays, for all of its hosts."""
    _INSTALLED.mkdir()
    isolate.mount(programs, _INSTALLED, None, isolate.MS_BIND)
    isolate.mount(programs, "/lib/systemd/system", None, isolate.MS_BIND)
    for program in _INSTALLED.iterdir():
        for directory in ("/usr/bin", "/usr/sbin", "/usr/libexec"):
            pathlib.Path(directory, program.name).unlink(missing_ok=True)
            pathlib.Path(directory, program.name).symlink_to(program)


class Machine:
    """A node, the arbiter's host, or a spare."""

    def __init__(self, lab, host, node=None):
        self.lab, self.host, self.node, self.name = lab, host, node, host.name
        self.at_boot = []
        """Scripts for what a real machine would keep over a reboot: firewall, addresses, mounts."""
        self.has_restarted = False
        """Its daemons have read the changed files, so undoing the change takes another restart."""
        for name in _DISK:
            host.path(name).mkdir()
        self._mount()

    def run(self, script, **options):
        return self.host.run(["/usr/bin/bash", "-ec", script], env=_ENVIRONMENT, timeout_s=240, **options)

    def quorate(self, *words):
        return self.host.run(["/usr/bin/quorate", "--timeout=10", *words], env=_ENVIRONMENT)

    def problems(self):
        """{name: sentences} of what plain `quorate` finds; empty if it says "healthy"."""
        result = self.quorate("--format=json")
        found = [one for one in json.loads(result.out)["findings"] if one["severity"] != "advice"]
        problems = {one["name"]: f"{one['what']} {one['evidence'] or ''}" for one in found if not one["silenced"]}
        check(bool(problems) == bool(result.status), f"the exit status fits the findings: {result}")
        return problems

    def _mount(self):
        mounts = [f"mount --bind {self.host.path(name)} {target}" for name, target in _DISK.items()]
        self.run("\n".join([*mounts, "mkdir -p /run/systemd/system /var/log/units"]), ok=True)

    def power_off(self):
        off_ns = now_ns()
        self.lab.wires.cut_power(self.name)
        if self.node:
            watch = self.node.watch.update()
            watch.died(max(off_ns, watch.beliefs[-1].since_ns))
        self.lab.note(f"{self.name} is off")

    def shut_down(self):
        self.lab.note(f"{self.name} shuts down")
        self.run("systemctl stop corosync corosync-qdevice corosync-qnetd")
        self.power_off()

    def boot(self, without=()):
        """Its cables to the nets in `without` stay pulled."""
        self.lab.note(f"{self.name} boots")
        self.has_restarted = True
        self._mount()
        for script in self.at_boot:
            self.run(script)
        self.lab.wires.plug_in(self.name)
        for net in without:
            self.lab.wires.unplug(net, self.name)
        if self.node:
            self.node.restart_watcher()
        self.start_units()

    def start_units(self):
        for link in sorted(self.host.path("units").glob("*.wants/*")):
            self.run(f"systemctl start {link.name}")

    def save(self):
        self.run(f"cd {self.host.path()}; mkdir saved; cp -a hosts {' '.join(_SAVED)} saved", ok=True)

    def restore(self):
        """Put back the files of `save` that have changed, and remove new ones."""
        self.host.hosts_file.write_bytes(self.host.path("saved", "hosts").read_bytes())
        for name in _SAVED:
            _restore(self.host.path("saved", name), self.host.path(name))


def _restore(saved, path):
    if saved.is_symlink():
        if not path.is_symlink():
            path.symlink_to(saved.readlink())
        return
    if not saved.exists():
        (shutil.rmtree if path.is_dir() else os.unlink)(path)
        return
    if saved.is_dir():
        path.mkdir(exist_ok=True)
        for name in {*os.listdir(saved), *os.listdir(path)}:
            _restore(saved / name, path / name)
    elif not path.exists() or path.read_bytes() != saved.read_bytes():
        shutil.copyfile(saved, path)
    was, now = saved.stat(), path.stat()
    if (was.st_mode, was.st_uid, was.st_gid) != (now.st_mode, now.st_uid, now.st_gid):
        os.chown(path, was.st_uid, was.st_gid)
        path.chmod(was.st_mode)


class Site:
    """Two nodes that have joined their arbiter, all healthy, and a spare machine on the arbiter's network."""

    def __init__(self, lab, programs, before_join=lambda site: None):
        install(programs)
        self.lab = lab
        totem = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
        self.cluster = lab.cluster(device=False, real_time=True, start=False, totem=totem, quorum={"two_node": 1})
        self.nodes = [Machine(lab, node.host, node) for node in self.cluster.nodes.values()]
        self.arbiter = Machine(lab, lab.host("arbiter", {"arb": 254}))
        self.spare = Machine(lab, lab.host("spare", {"arb": 253}))
        self.machines = [*self.nodes, self.arbiter]
        self.arbiter.run("; ".join(f"quorate silence {name}" for name in OF_THE_LAB), ok=True)
        self.arbiter.run(f"{_QUICK_KEYS} corosync-qnetd-certutil -i; systemctl enable --now corosync-qnetd", ok=True)
        for machine in self.nodes:
            machine.run(
                r"""cd /etc/corosync; mkdir uidgid.d; printf %0256d 7 >authkey; chmod 400 authkey
                sed -i 's/10.1.0./n/; s|to_logfile: no|to_logfile: yes\nlogfile: /var/log/corosync/log|' corosync.conf
                systemctl enable --now corosync""",
                ok=True,
            )
        self.cluster.wait_quorate([1, 2])
        before_join(self)
        codes = re.findall(r"code (\S+)$", self.arbiter.run("quorate invite alpha n1 n2", ok=True).out, re.M)
        for machine, code in zip(self.nodes, codes, strict=True):
            machine.run(
                f"{_QUICK_KEYS} quorate --timeout=20 join arbiter4 --yes || test $? = 4", stdin=code + "\n", ok=True
            )
        self.wait_healthy("after the README's setup")
        for machine in self.machines:
            machine.save()

    def other(self, machine):
        return next(node for node in self.nodes if node is not machine)

    def problems(self):
        """{machine's name: its problems}, without those that are healthy."""
        return {machine.name: found for machine in self.machines if (found := machine.problems())}

    def ask_until_healthy(self, deadline_s, every_s=5):
        """Returns the problems that remain at the deadline. Asks sparingly, because several labs share the machine."""
        end_ns = now_ns() + deadline_s * 1e9
        suspects = list(reversed(self.machines))
        while now_ns() < end_ns:
            ill = next((machine for machine in suspects if machine.problems()), None)
            if not ill:
                return {}
            suspects.sort(key=lambda machine: machine is not ill)
            pause_ms(1000 * every_s)
        return self.problems()

    def wait_healthy(self, when):
        if problems := self.ask_until_healthy(_HEALTHY_S):
            raise Failure(f"not healthy {when}: {problems}")

    def wait_finding(self, machine, name, words=""):
        try:
            wait_for(name, lambda: (text := machine.problems().get(name)) and words in text, _HEALTHY_S)
        except Failure:
            raise Failure(f"{machine.name} does not find {name} ({words}), but {machine.problems()}") from None
