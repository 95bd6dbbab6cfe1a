# SPDX-License-Identifier: BSD-3-Clause
"""Three machines with a booted systemd, an arbiter and two nodes, joined by a bridge in a network namespace of their
own."""
import contextlib
import ctypes
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

from lab.isolate import CLONE_NEWNET, unshare
from vm.trees import DIRECTORY, base, call, ours_depend

BOOT = ["systemd", "systemd-sysv", "dbus", "iproute2", "procps", "sudo"]
SSH = ["openssh-server", "openssh-client"]
HOSTS = {"arbiter.example": "10.75.0.1", "n1": "10.75.0.11", "n2": "10.75.0.12"}
ADDRESSES = {**HOSTS, "n3": "10.75.0.13"}  # with a spare node, which most scenarios do not boot
NODES = ("n1", "n2")
OURS = {
    "arbiter.example": ["quorate-arbiter", "quorate"],
    **dict.fromkeys(NODES, ["quorate-core", "quorate-device", "quorate"]),
}
DEADLINE_S = 120
COMMAND_LIMIT_S = 400  # one command of pcs or crm can start a whole cluster
CONFIG = """totem {
    version: 2
    cluster_name: mycluster
    transport: knet
}
nodelist {
    node {
        ring0_addr: n1
        name: n1
        nodeid: 1
    }
    node {
        ring0_addr: n2
        name: n2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
logging {
    to_syslog: yes
    to_stderr: no
}
"""
NETWORK = "[Match]\nName=host0\n[Network]\nAddress=%s/24\n"


def debian_trees():
    """{host: tree}. The nodes have Debian's corosync and Pacemaker; apt can install Debian's device and arbiter without
    a network."""
    common = BOOT + SSH + ["ca-certificates", "curl", "python3-apt"] + ours_depend()
    node = base(
        "node",
        common + ["corosync", "pacemaker", "pacemaker-cli-utils", "psmisc"],
        ["corosync", "corosync-qdevice"],
    )
    arbiter = base("arbiter", common, ["corosync-qnetd", "corosync-qdevice"])
    return {"arbiter.example": arbiter, **dict.fromkeys(NODES, node)}


def check(good, name, detail=""):
    """An assertion that also reports success, so that the output tells how far a long scenario has come."""
    __tracebackhide__ = True
    assert good, f"not true: {name}\n{detail}"
    print(f"ok - {name}\n", end="", flush=True)  # in one piece: threads call this


def holds(name, condition, detail):
    """Wait for the condition."""
    __tracebackhide__ = True
    end = time.monotonic() + DEADLINE_S
    while not (good := condition()) and time.monotonic() < end:
        time.sleep(0.3)
    check(good, name, "" if good else detail())


def matches(text, patterns):
    return all(re.search(pattern, text, re.M) for pattern in patterns)


class Machine:
    """A container with its own tree, an overlay on `tree`. A node gets `config` as its corosync.conf, unless that is
    None."""

    def __init__(self, scenario, name, tree, config=CONFIG):
        self.name = name
        self.port = "vb-" + name.split(".", maxsplit=1)[0]
        self.directory = DIRECTORY / f"run-{scenario}-{name}"
        self.tree = self.directory / "root"
        self.console = DIRECTORY / f"console-{scenario}-{name}.log"
        self.process = None
        # Without control groups of their own, the machines would share those of their units, and remove each other's.
        mounts = [pathlib.Path("/sys/fs/cgroup", part) for part in ("", "systemd", "unified")]
        self.cgroups = [mount / f"qr-{scenario}-{name}" for mount in mounts if (mount / "cgroup.procs").exists()]
        self._make_tree(tree, config)

    def _make_tree(self, tree, config):
        name = self.name
        shutil.rmtree(self.directory, ignore_errors=True)
        for part in ("root", "changes", "work"):
            (self.directory / part).mkdir(parents=True)
        call(
            "mount",
            "-t",
            "overlay",
            "-o",
            f"lowerdir={tree},upperdir={self.directory}/changes,workdir={self.directory}/work,volatile",
            "overlay",
            self.tree,
            log=self.console,
        )
        etc = self.tree / "etc"
        (etc / "hostname").write_text(name + "\n")
        (etc / "hosts").write_text(
            "127.0.0.1 localhost\n" + "".join(f"{ip} {host}\n" for host, ip in ADDRESSES.items())
        )
        (etc / "machine-id").write_text("")
        (etc / "systemd/network/10-host0.network").write_text(NETWORK % ADDRESSES[name])
        self.at_boot("enable", "systemd-networkd")
        if name in NODES and config:
            (etc / "corosync").mkdir(exist_ok=True)
            (etc / "corosync/corosync.conf").write_text(config)

    def at_boot(self, verb, *units):
        call("systemctl", f"--root={self.tree}", verb, *units)

    def _enter_cgroups(self):
        for cgroup in self.cgroups:
            cgroup.mkdir(exist_ok=True)
            (cgroup / "cgroup.procs").write_text("0", encoding="ascii")

    def boot(self):
        with open(self.console, "ab") as out:
            self.process = subprocess.Popen(
                [
                    "systemd-nspawn",
                    "--quiet",
                    "--register=no",
                    "--keep-unit",
                    "--network-bridge=br0",
                    "--capability=all",
                    "--console=pipe",
                    f"--machine={self.port[3:]}",
                    f"--directory={self.tree}",
                    "--boot",
                    "SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1",
                ],  # Debian 13's systemd otherwise refuses older control groups of the host
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                preexec_fn=self._enter_cgroups,
            )

    def wait_booted(self):
        holds(
            f"{self.name} is up",
            lambda: self.run("systemctl is-system-running --wait")[1].strip() in ("running", "degraded"),
            lambda: self.run("systemctl list-jobs")[1],
        )

    def _init(self):
        """Pid of its systemd; "": there is none yet."""
        pid = self.process.pid
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()
        for child in children:
            try:
                if pathlib.Path(f"/proc/{child}/comm").read_text(encoding="ascii").strip() == "systemd":
                    return child
            except (FileNotFoundError, ProcessLookupError):
                pass
        return ""

    def command(self, text):
        """The command line that runs these shell commands, up to the first one that fails, on the machine; None: it is
        not up yet."""
        init = self._init()
        return init and [
            "nsenter",
            "-t",
            init,
            "-m",
            "-u",
            "-i",
            "-n",
            "-p",
            "-C",
            "env",
            "-i",
            "HOME=/root",
            "LC_ALL=C.UTF-8",
            "PATH=/usr/sbin:/usr/bin",
            "bash",
            "-ec",
            "cd; " + text,
        ]

    def run(self, text):
        """Run shell commands up to the first one that fails; returns status and output."""
        command = self.command(text)
        if not command:
            return -1, "not up yet"
        try:
            done = subprocess.run(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                timeout=COMMAND_LIMIT_S,
                check=False,
                start_new_session=True,
            )  # no terminal for ssh or debconf to ask on
        except subprocess.TimeoutExpired as late:
            return -1, f"{late}\n{late.stdout}"
        return done.returncode, done.stdout

    def must(self, text):
        """Run commands that must succeed; returns the output."""
        status, output = self.run(text)
        journal = "" if status == 0 else self.run("journalctl --no-pager -n 25 -o cat")[1]
        commands = "; ".join(text.strip().splitlines())
        check(status == 0, f"{self.name}: {commands}", f"status {status}\n{output}\n{journal}")
        return output

    def says(self, text, *patterns):
        """Run commands that must succeed, and whose output must match all these regular expressions."""
        output = self.must(text)
        check(matches(output, patterns), "it says " + ", ".join(patterns), output)

    def wait_says(self, text, *patterns):
        """Wait until the output of these commands matches all these regular expressions, whatever their status."""
        holds(
            f"{self.name}: {text} says " + ", ".join(patterns),
            lambda: matches(self.run(text)[1], patterns),
            lambda: self.run(text)[1] + self.run("journalctl --no-pager -n 30 -o cat")[1],
        )

    def power_off(self):
        call("ip", "link", "set", self.port, "down")
        os.kill(int(self._init()), signal.SIGKILL)

    def shut_down(self):
        """Like its power button."""
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        for cgroup in self.cgroups:
            for directory, _, _ in os.walk(cgroup, topdown=False):
                with contextlib.suppress(OSError):  # a machine that had to be killed may still have processes
                    os.rmdir(directory)

    def replace(self, tree):
        """Cut its power, and boot a new machine with the same name and address."""
        os.kill(int(self._init()), signal.SIGKILL)
        self.close(keep_files=False)
        self._make_tree(tree, config=None)
        reboot([self])

    def close(self, keep_files):
        self.shut_down()
        call("umount", "--lazy", self.tree)
        if not keep_files:
            shutil.rmtree(self.directory, ignore_errors=True)


@contextlib.contextmanager
def bridged_network():
    """Meanwhile, this thread and whatever it starts are in a new network that has only the bridge br0."""
    with open("/proc/thread-self/ns/net", "rb") as real:
        unshare(CLONE_NEWNET)
        try:
            call("ip", "link", "add", "br0", "type", "bridge")
            call("ip", "link", "set", "br0", "up")
            yield
        finally:
            if ctypes.CDLL(None).setns(real.fileno(), CLONE_NEWNET) != 0:
                raise OSError("cannot return to the real network")


def copy_packages(directory, machines):
    """Each machine gets those of our packages that it needs, in the directory packages of root's home."""
    for name, machine in machines.items():
        call("rm", "-rf", machine.tree / "root/packages")
        (machine.tree / "root/packages").mkdir()
        for package in OURS[name]:
            shutil.copy(next(directory.rglob(f"{package}_*.deb")), machine.tree / "root/packages")


def debians_left(machine):
    """Debian's packages that are installed."""
    return re.findall(
        r"^installed (corosync.*)", machine.run("dpkg-query -W -f '${db:Status-Status} ${Package}\\n'")[1], re.M
    )


def allow_ssh(machines):
    """Root can log in from each machine to each."""
    keys = "".join(
        machine.must("ssh-keygen -q -t rsa -b 2048 -N '' -f ~/.ssh/id_rsa; cat .ssh/id_rsa.pub") for machine in machines
    )
    for machine in machines:
        (machine.tree / "root/.ssh/authorized_keys").write_text(keys)
        (machine.tree / "root/.ssh/config").write_text("BatchMode yes\nStrictHostKeyChecking accept-new\n")


def quorate(machine):
    return re.search(r"^Quorate:\s+Yes", machine.run("corosync-quorumtool -s")[1], re.M) is not None


def wait_quorate(nodes):
    """Wait until these nodes have quorum. Corosync forms its first ring some seconds after systemd has started it."""
    for node in nodes:
        node.wait_says("corosync-quorumtool -s", "Quorate: +Yes")


def three_votes(machine):
    text = machine.run("corosync-quorumtool -s || true")[1]
    return re.search(r"^Total votes:\s+3$", text, re.M) and re.search(r"^\s+0\s+1\s+Qdevice", text, re.M)


def wait_three_votes(nodes, when):
    for node in nodes:
        holds(
            f"{node.name} counts three votes {when}",
            lambda: three_votes(node),
            lambda: node.run("corosync-quorumtool -s; corosync-qdevice-tool -s; journalctl --no-pager -n 30 -o cat")[1],
        )


def reboot(machines):
    for machine in machines:
        machine.shut_down()
    for machine in machines:
        machine.boot()
    for machine in machines:
        machine.wait_booted()


def isolate(nodes, on):
    """The nodes can still reach the arbiter."""
    for node in nodes:
        call("bridge", "link", "set", "dev", node.port, "isolated", "on" if on else "off")
