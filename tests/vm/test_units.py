# SPDX-License-Identifier: BSD-3-Clause
"""Our units under a real systemd: makes a Debian tree, boots it, installs the build's programs, and tests them there.

The machine is a container (systemd-nspawn: two seconds to boot, the kernel of this host) or with --machine=qemu a whole
one with Debian's kernel, emulated in software. Each boot runs one scenario of guest.py, which reports its checks as
lines of text.
"""
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

from build_info import BUILD
from vm.trees import DIRECTORY, base, call, need, say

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
SCENARIOS = {"fresh": BASE, "beside": BASE + UPSTREAM}
"""What is installed in the machine."""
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
            shutil.copy(BUILD / "upstream/usr/sbin" / tool, tree / "usr/sbin")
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
            assert time.monotonic() < deadline, f"not done after {limit_s} s"
            time.sleep(0.2)


@pytest.fixture
def tree(scenario, pytestconfig):
    """The files of a machine that runs the scenario when it boots, and then switches itself off."""
    machine = pytestconfig.getoption("machine")
    assert (BUILD / "corosync-core").exists(), f"{BUILD} has no programs: make"
    path = DIRECTORY / f"run-{scenario}-{os.getpid()}"
    try:
        packages = SCENARIOS[scenario] + (KERNEL if machine == "qemu" else [])
        call("cp", "-a", "--reflink=auto", base(f"{scenario}-{machine}", packages), path)
        prepare(path, scenario, machine)
        yield path
    finally:
        if not pytestconfig.getoption("keep_machines"):
            shutil.rmtree(path, ignore_errors=True)
            shutil.rmtree(path.with_suffix(".boot"), ignore_errors=True)


def run_machine(tree, machine, console):
    """Returns all that the guest has reported."""
    answers, command = (qemu if machine == "qemu" else container)(tree)
    say(f"booting ({machine})")
    with open(console, "wb") as out:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT)
    try:
        return follow(process, answers, LIMIT_S[machine])
    finally:
        process.terminate()
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_units__work_under_a_real_systemd(scenario, tree, pytestconfig):
    machine = pytestconfig.getoption("machine")
    console = DIRECTORY / f"console-{scenario}-{machine}.log"
    text = run_machine(tree, machine, console)
    failed = re.findall(r"^not ok.*\n?(?:#.*\n)*", text, re.M)
    assert not failed, "\n" + "".join(failed)
    assert "end" in text.splitlines(), f"the guest did not finish; see {console}"
    assert re.search(r"^ok ", text, re.M), "the guest has checked nothing"
