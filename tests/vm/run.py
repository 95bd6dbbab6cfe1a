#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Our units and packages under a real systemd: makes a Debian tree, boots it, installs our programs, and tests them there.

The machine is a container (systemd-nspawn: two seconds to boot, the kernel of this host) or with --machine qemu a whole one
with Debian's kernel, emulated in software where there is no KVM. Each boot runs one SCENARIO (guest.py has them). Needs
root, a finished build (Q_BUILD, default build/) and mmdebstrap with systemd-container, or qemu-system-x86. `make
soak-systemd` runs it. Downloads stay in build-vm/ for the next run; everything else is removed.
"""
import argparse
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from trees import BUILD, DIRECTORY, Failure, base, call, need, say

HERE = pathlib.Path(__file__).resolve().parent

LIBRARIES = [
    "libqb100",
    "libknet1",
    "libssl3",
    "libnss3",
    "libnss3-tools",
    "libsystemd0",
    "libjansson4",
    "libquorum5",
    "libvotequorum8",
    "libcfg7",
    "libcpg4",
    "libcmap4",
    "libcorosync-common4",
    "libmicrohttpd12",
    "libcurl4",
]
BASE = ["systemd", "systemd-sysv", "dbus", "udev", "kmod", "iproute2", "procps", "openssl", "python3"] + LIBRARIES
KERNEL = ["linux-image-cloud-amd64"]
UPSTREAM = ["corosync", "corosync-qdevice", "corosync-qnetd", "pacemaker", "pacemaker-cli-utils", "resource-agents"]
# What is installed in the machine where a scenario is given. Those with three machines have scripts of their own.
SCENARIOS = {
    "readme": None,
    "packages": None,
    "pcs": None,
    "crm": None,
    "pvecm": None,
    "howto": None,
    "several": None,
    "fresh": BASE,
    "beside": BASE + UPSTREAM,
}
TOOLS = (
    "corosync-quorumtool",
    "corosync-cfgtool",
    "corosync-cmapctl",
)  # not ours: the upstream core's, without its package
LIMIT_S = {"container": 600, "qemu": 1800}
UNIT = """[Unit]
Description=What is tried in this machine
After=multi-user.target
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -B /opt/trial/guest.py {scenario} {machine}
StandardOutput={output}
StandardError={output}
Environment=LC_ALL=C.UTF-8 PYTHONUNBUFFERED=1
"""


def prepare(tree, scenario, machine):
    """Our programs are in /opt/ours, as installed by `make install`; the guest copies them over its own."""
    log = DIRECTORY / "install.log"
    log.unlink(missing_ok=True)
    call("make", "-s", "-C", BUILD, "install", f"DESTDIR={tree}/opt/ours", log=log)
    trial = tree / "opt/trial"
    trial.mkdir(parents=True)
    shutil.copy(HERE / "guest.py", trial)
    if scenario == "fresh":
        for tool in TOOLS:
            if not os.path.exists(f"/usr/sbin/{tool}"):
                raise Failure(f"/usr/sbin/{tool} is missing: apt-get install --no-install-recommends corosync")
            shutil.copy(f"/usr/sbin/{tool}", tree / "usr/sbin")
    output = "file:/dev/ttyS1" if machine == "qemu" else "append:/opt/trial/answers"
    units = tree / "etc/systemd/system"
    (units / "trial.service").write_text(UNIT.format(scenario=scenario, machine=machine, output=output))
    (units / "multi-user.target.wants").mkdir(exist_ok=True)
    (units / "multi-user.target.wants/trial.service").symlink_to("../trial.service")
    (tree / "etc/hostname").write_text("trial\n")
    (tree / "etc/hosts").write_text("127.0.0.1 localhost\n127.0.1.1 trial\n")
    (tree / "etc/machine-id").write_text("")


def container(tree):
    need("systemd-nspawn", "systemd-container")
    answers = tree / "opt/trial/answers"
    answers.touch()
    return answers, [
        "systemd-nspawn",
        "--quiet",
        "--register=no",
        "--keep-unit",
        "--private-network",
        "--capability=all",
        "--console=pipe",
        f"--machine=trial-{os.getpid()}",
        f"--directory={tree}",
        "--boot",
    ]


def qemu(tree):
    need("qemu-system-x86_64", "qemu-system-x86")
    kernel, initrd = (next((tree / "boot").glob(name + "*")) for name in ("vmlinuz", "initrd"))
    boot = tree.with_suffix(".boot")
    boot.mkdir()
    for path in (kernel, initrd):
        shutil.copy(path, boot)
    image, answers = boot / "image", boot / "answers"
    answers.touch()
    (tree / "etc/fstab").write_text("/dev/vda / ext4 defaults 0 1\n")
    with open(image, "wb") as file:
        file.truncate(3 << 30)
    call("mke2fs", "-q", "-t", "ext4", "-O", "^has_journal", "-d", tree, image)
    return answers, [
        "qemu-system-x86_64",
        "-accel",
        "tcg",
        "-smp",
        "2",
        "-m",
        "2048",
        "-cpu",
        "max",
        "-nodefaults",
        "-display",
        "none",
        "-no-reboot",
        "-serial",
        "stdio",
        "-serial",
        f"file:{answers}",
        "-drive",
        f"file={image},format=raw,if=virtio,cache=unsafe",
        "-device",
        "virtio-rng-pci",
        "-kernel",
        boot / kernel.name,
        "-initrd",
        boot / initrd.name,
        "-append",
        "root=/dev/vda rw console=ttyS0 panic=-1 quiet systemd.show_status=yes",
    ]


def follow(process, answers, limit_s):
    """Show the guest's output as it comes; returns all of it."""
    deadline = time.monotonic() + limit_s
    text = ""
    with open(answers, encoding="utf-8", errors="replace", newline="") as file:
        while True:
            ended = process.poll() is not None
            more = file.read().replace("\r", "")
            text += more
            print(more, end="", flush=True)
            if ended:
                return text
            if time.monotonic() > deadline:
                raise Failure(f"not done after {limit_s} s")
            time.sleep(0.2)


def run_one(scenario, machine, keep):
    tree = DIRECTORY / f"run-{scenario}-{os.getpid()}"
    console = DIRECTORY / f"console-{scenario}-{machine}.log"
    process = None
    try:
        packages = SCENARIOS[scenario] + (KERNEL if machine == "qemu" else [])
        call("cp", "-a", "--reflink=auto", base(f"{scenario}-{machine}", packages), tree)
        prepare(tree, scenario, machine)
        answers, command = (qemu if machine == "qemu" else container)(tree)
        say(f"{scenario}: booting ({machine})")
        with open(console, "wb") as out:
            process = subprocess.Popen(
                [str(word) for word in command], stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT
            )
        text = follow(process, answers, LIMIT_S[machine])
    finally:
        if process and process.poll() is None:
            process.terminate()
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        if not keep:
            shutil.rmtree(tree, ignore_errors=True)
            shutil.rmtree(tree.with_suffix(".boot"), ignore_errors=True)
    lines = text.splitlines()
    bad = [line for line in lines if line.startswith("not ok")]
    if not any(line == "end" for line in lines):
        bad.append(f"not ok - {scenario}: the guest did not come to its end; see {console}")
    return sum(line.startswith("ok ") for line in lines), bad


def run_three(scenario, keep):
    """In a separate network, whose bridge joins the machines, and with mounts that end with the scenario."""
    script = [sys.executable, "-B", HERE / f"{scenario}.py"]
    subprocess.run(script + ["--trees"], stdin=subprocess.DEVNULL, check=False)
    command = ["unshare", "--net", "--mount"] + script + (["--keep"] if keep else [])
    with subprocess.Popen(
        [str(word) for word in command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    ) as process:
        lines = []
        try:
            for line in process.stdout:
                print(line, end="", flush=True)
                lines.append(line.rstrip("\n"))
        finally:
            process.terminate()
    bad = [line for line in lines if line.startswith("not ok")]
    return sum(line.startswith("ok ") for line in lines), bad if "end" in lines else bad + [
        f"not ok - {scenario}: it did not come to its end"
    ]


def on_terminate(*_):
    """As after Ctrl-C: removes everything that was made. Once is enough."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sys.exit(1)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--machine", choices=sorted(LIMIT_S), default="container")
    parser.add_argument("--only", choices=sorted(SCENARIOS), action="append", help="only this scenario")
    parser.add_argument("--keep", action="store_true", help="leave the tree of the machine in build-vm/")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("Only root can make and boot a machine: sudo tests/vm/run.py")
    if any(SCENARIOS[scenario] for scenario in options.only or SCENARIOS) and not (BUILD / "corosync-core").exists():
        sys.exit(f"{BUILD} has no programs: make")
    signal.signal(signal.SIGTERM, on_terminate)
    DIRECTORY.mkdir(exist_ok=True)
    good, bad = 0, []
    for scenario in options.only or SCENARIOS:
        try:
            passed, failed = (
                run_one(scenario, options.machine, options.keep)
                if SCENARIOS[scenario]
                else run_three(scenario, options.keep)
            )
        except Failure as failure:
            passed, failed = 0, [f"not ok - {scenario}: {failure}"]
        good += passed
        bad += failed
    print("\n".join([f"{good} passed, {len(bad)} failed ({options.machine})"] + bad))
    sys.exit(1 if bad else 0)


main()
