# SPDX-License-Identifier: BSD-3-Clause
"""Two emulated machines with a shared disk and one disk each, and their arbiter, on the networks of the lab.

Everything that a machine logs goes to a virtual console. The host stamps each line as it arrives,
and also the moment at which qemu exits, which is what a reset does. So events on different machines
are compared on one clock.
"""

import bisect
import contextlib
import dataclasses
import lzma
import os
import pathlib
import re
import shutil
import socket
import subprocess
import threading
import time
import typing

from build_info import BUILD
from lab import runner
from lab.cluster import program
from lab.conf import ClusterConfig
from lab.net import Wires
from lab.wait import Failure, check, wait_for

GUEST = pathlib.Path(__file__).resolve().parent / "guest"
MODULES = (
    "virtio_pci",
    "virtio_console",
    "virtio_net",
    "virtio_blk",
    "virtio_rng",
    "9pnet_virtio",
    "9p",
    "overlay",
    "crc32c_generic",
    "gfs2",
    "drbd",
    "ext4",
    "softdog",
)
FAST_KERNEL = "mitigations=off cryptomgr.notests init_on_alloc=0 apparmor=0 randomize_kstack_offset=0 norandmaps"
"""With norandmaps, qemu translates a library once instead of once for each process."""
DEADLINE_S = 420
"""For anything that a case waits for. It only ends a case that hangs; no verdict depends on it."""
OWN_NUMBER = 200
"""The address from which commands are sent, on the arbiter's network."""
COMMAND_PORT = 9000
DISK_SIZE = 256 << 20
OWN_DISK_SIZE = 64 << 20
REPLICATION_NET = "arb2"
NICE = -5
XZ_MAGIC = b"\xfd7zXZ\0\0\1"


def packages():
    """Where `.ci/packages --guest` has unpacked the kernel and the programs that only the machines need."""
    return (BUILD / "guest").resolve()


def unpack_kernel(scratch):
    """Write scratch/kernel. qemu boots the uncompressed image directly, which saves seconds of emulation."""
    (image,) = packages().glob("boot/vmlinuz-*")
    data = image.read_bytes()
    start = data.find(XZ_MAGIC)
    (scratch / "kernel").write_bytes(data if start < 0 else lzma.LZMADecompressor().decompress(data[start:]))


def make_initramfs(scratch):
    """Write scratch/initramfs: busybox, guest/init, and the modules, numbered in the order of loading."""
    tree = scratch / "initramfs.d"
    (tree / "modules").mkdir(parents=True)
    (tree / "bin").mkdir()
    shutil.copy(packages() / "bin/busybox", tree / "bin")
    shutil.copy(GUEST / "init", tree)
    (version,) = os.listdir(packages() / "lib/modules")
    needed = subprocess.check_output(
        ["/usr/sbin/modprobe", "-C", "/dev/null", "-d", packages(), "-S", version, "--show-depends", "-a", *MODULES],
        text=True,
    )
    for number, path in enumerate(dict.fromkeys(re.findall(r"(?m)^insmod (.*\.ko\S*)", needed))):
        if "crc32c-intel" not in path:  # the emulated processor lacks the instruction
            with (lzma.open if path.endswith(".xz") else open)(path, "rb") as module:
                (tree / f"modules/{number:02}.ko").write_bytes(module.read())
    subprocess.run(
        "find . | bin/busybox cpio -o -H newc >../initramfs", shell=True, cwd=tree, check=True, capture_output=True
    )


def prefer(pid):
    """Raise the priority of a session's leader: a machine that gets no processor for 5 s is reset by its watchdog.
    Where the kernel groups processes by session, only the group's nice value counts against other sessions."""
    os.setpriority(os.PRIO_PROCESS, pid, NICE)
    with contextlib.suppress(FileNotFoundError):
        pathlib.Path(f"/proc/{pid}/autogroup").write_text(str(NICE), encoding="ascii")


class Line(typing.NamedTuple):
    """A line of a machine's log, and when it arrived (time.monotonic)."""

    at: float
    text: str


class Machine:
    """One node. `log` covers all its boots; `off_at` is when it last stopped running."""

    def __init__(self, site, number):
        self.site = site
        self.number = number
        self.name = f"n{number}"
        self.disk = site.lab.scratch / self.name
        self.taps = [site.lab.wires.plug_tap(self.name, net) for net in ("lan", "arb", REPLICATION_NET)]
        self.log = []
        self.qemu = None
        self.reader = None
        self.booted_at = None
        self.off_at = None

    @property
    def running(self):
        return self.reader is not None and self.reader.is_alive()

    def write(self, path, text):
        """Give the machine a file, from its next boot on."""
        target = self.disk / "files" / path.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text, encoding="ascii")

    def power_on(self):
        scratch = self.site.lab.scratch
        options = (
            f'console=hvc0 quiet panic=-1 no_timer_check tsc=reliable {FAST_KERNEL} node={self.number} guest="{GUEST}"'
        )
        argv = [
            "qemu-system-x86_64",
            "-accel",
            "tcg",
            "-cpu",
            "qemu64",
            "-m",
            "1024",
            "-nodefaults",
            "-no-reboot",
            "-display",
            "none",
            "-kernel",
            scratch / "kernel",
            "-initrd",
            scratch / "initramfs",
            "-append",
            options,
            "-device",
            "virtio-rng-pci",
            "-chardev",
            "file,id=log,path=/dev/stdout",
            "-device",
            "virtio-serial-pci",
            "-device",
            "virtconsole,chardev=log",
            "-drive",
            f"file={scratch}/shared-disk,format=raw,if=none,id=shared,file.locking=off,cache=unsafe",
            "-device",
            "virtio-blk-pci,drive=shared,share-rw=on",
            "-drive",
            f"file={self.disk}/own-disk,format=raw,if=none,id=own,cache=unsafe",
            "-device",
            "virtio-blk-pci,drive=own",
        ]
        for tag, path, mode in (("host", "/", "on"), ("packages", packages(), "on"), ("disk", self.disk, "off")):
            argv += [
                "-virtfs",
                f"local,path={path},mount_tag={tag},security_model=none,readonly={mode},multidevs=remap",
            ]
        for index, tap in enumerate(self.taps):
            argv += [
                "-netdev",
                f"tap,id={tap},ifname={tap},script=no,downscript=no",
                "-device",
                f"virtio-net-pci,netdev={tap},mac=52:54:00:00:0{index}:0{self.number},romfile=",
            ]
        self.booted_at = self.site.note(f"{self.name} is switched on")
        self.qemu = subprocess.Popen(
            argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True
        )
        prefer(self.qemu.pid)
        self.reader = threading.Thread(target=self._read_log, daemon=True)
        self.reader.start()

    def _read_log(self):
        with self.qemu.stdout as output:
            for line in output:
                text = line.decode(errors="replace").rstrip()
                self.log.append(Line(self.site.note(text, self.name), text))
        self.off_at = self.site.note(f"qemu has exited with status {self.qemu.wait()}", self.name)

    def power_off(self):
        if self.running:
            self.site.note(f"{self.name} loses power")
            self.qemu.kill()
            self.reader.join()

    def wait_reset(self):
        """Wait until the watchdog has reset the machine. Returns when that was."""
        wait_for(f"a reset of {self.name}", lambda: not self.running, DEADLINE_S)
        check(self.last("softdog: Initiating system reboot"), f"{self.name} has stopped, but not by its watchdog")
        return self.off_at

    def lines(self, pattern, since):
        """The lines of the log that match and arrived after `since`."""
        return [line for line in self.log[bisect.bisect(self.log, (since,)) :] if re.search(pattern, line.text)]

    def wait(self, what, condition):
        """`wait_for`, but fails at once if the machine stops."""

        def holds():
            check(self.running, f"{self.name} stopped while waiting for {what}")
            return condition()

        return wait_for(f"{what} on {self.name}", holds, DEADLINE_S)

    def wait_line(self, pattern, since):
        """Wait for a line that matches. Returns when the first one arrived."""
        return self.wait(f"'{pattern}'", lambda: self.lines(pattern, since))[0].at

    def run(self, script):
        """Run shell commands, which must succeed. Returns their output."""
        try:
            with socket.create_connection((Wires.address("arb", self.number), COMMAND_PORT), DEADLINE_S) as shell:
                shell.sendall(f"(set -e\n{script}\n) </dev/null 2>&1; echo status=$?; exit\n".encode())
                output, _, status = shell.makefile(errors="replace").read().rpartition("status=")
        except OSError as error:
            raise Failure(f"{self.name} does not answer to `{script}`: {error}") from None
        check(status == "0\n", f"`{script}` fails on {self.name}: {output}")
        return output

    def start(self, command):
        """Run a program in the background, with its output in the log."""
        self.run(f"{command} &>/dev/hvc0 &")

    def freeze(self, daemon):
        """Stop all processes of "core" or "device" at once."""
        self.run(f"echo 1 >/sys/fs/cgroup/{daemon}/cgroup.freeze")
        self.site.note(f"the {daemon} of {self.name} is frozen")

    def start_daemon(self, daemon, path):
        """Start "core" or "device" in a control group of that name."""
        self.run(f"cd /sys/fs/cgroup; mkdir {daemon}; (echo 0 >{daemon}/cgroup.procs; exec {path} -f) &>/dev/hvc0 &")

    def last(self, pattern):
        """The newest line since the boot that matches, or an empty string."""
        lines = self.lines(pattern, self.booted_at)
        return lines[-1].text if lines else ""


@dataclasses.dataclass(frozen=True)
class Mix:
    """Whose programs run: "ours" or "upstream"."""

    arbiter: str = "ours"
    device: str = "ours"
    core: str = "ours"


MIXES = {"ours": Mix(), "upstream_core": Mix(core="upstream")}


class Site:
    """The machines n1 and n2, and the arbiter. In a partition the tie-breaker prefers n1."""

    def __init__(self, lab, timeline):
        self.lab = lab
        self.timeline = timeline
        self.started_at = time.monotonic()
        self.mix = None
        self.arbiter = lab.arbiter(start=False, quiet=True)
        lab.wires.attach("arb", OWN_NUMBER)
        self.n1, self.n2 = self.machines = [Machine(self, number) for number in (1, 2)]

    def note(self, text, who="=="):
        """Add a line to the timeline. Returns the present time."""
        now = time.monotonic()
        self.timeline.write(f"{now - self.started_at:8.2f} {who} {text}\n")
        return now

    def power_off(self):
        for machine in self.machines:
            machine.power_off()

    def install(self, mix, **options):
        """Start afresh: empty disks, a new arbiter, and both machines off. `options` are those of ClusterConfig."""
        self.power_off()
        self.mix = mix
        with open(self.lab.scratch / "shared-disk", "wb") as disk:
            disk.truncate(DISK_SIZE)
        self.arbiter.power_off()
        shutil.rmtree(self.arbiter.host.path("lib", "corosync-qnetd"), ignore_errors=True)
        self.arbiter.host.path("lib", "corosync-qnetd").mkdir()
        self.arbiter.flavour = mix.arbiter
        self.arbiter.boot()
        # By default the token makes 30 more rounds after each message, which keeps an emulated machine busy.
        config = ClusterConfig(timeout_ms=10000, totem={"seqno_unchanged_const": 3}, **options)
        for machine in self.machines:
            machine.log.clear()
            shutil.rmtree(machine.disk, ignore_errors=True)
            for directory in ("corosync", "corosync-qdevice"):
                (machine.disk / directory).mkdir(parents=True)
            with open(machine.disk / "own-disk", "wb") as disk:
                disk.truncate(OWN_DISK_SIZE)
            machine.write("/etc/corosync/corosync.conf", config.text(self.arbiter.address))
            machine.write("/etc/hosts", self.arbiter.host.hosts_file.read_text(encoding="ascii"))
            shutil.copytree(
                self.lab.certificates / "device" / config.name, machine.disk / "files/etc/corosync/qdevice/net"
            )

    def switch_on(self, machines):
        """Boot these machines, and start their cores and devices."""
        for machine in machines:
            machine.power_on()
        for machine in machines:
            machine.wait_line("boot: ready", machine.booted_at)
            machine.start_daemon("core", program("corosync-core", self.mix.core))
            machine.start(runner.watcher_path(self.lab.scratch))
        for machine in machines:
            machine.wait_line(r"\d up node=", machine.booted_at)
            machine.start_daemon("device", program("corosync-qdevice", self.mix.device))

    def boot(self):
        """Heal the network, boot the machines that are off, and wait until both have all three votes.
        Returns the machines that were booted."""
        self.heal()
        off = [machine for machine in self.machines if not machine.running]
        self.switch_on(off)
        self.arbiter.wait_all_known()
        for machine in self.machines:
            machine.wait("quorum", lambda m=machine: re.search("=1 members=.,.", m.last("quorum quorate=")))
        wait_for("the arbiter's votes", lambda: self.arbiter.votes("alpha") == {1: "ACK", 2: "ACK"}, DEADLINE_S)
        return off

    def partition(self):
        """The nodes no longer hear each other; both still reach the arbiter. Returns the time just before."""
        before = self.note("network partition")
        self.lab.wires.split("lan", [["n1"], ["n2"]])
        return before

    def heal(self):
        """Undo `partition`. Returns the time just before."""
        before = self.note("the network is whole")
        self.lab.wires.heal("lan")
        self.lab.wires.heal(REPLICATION_NET)
        return before
