# SPDX-License-Identifier: BSD-3-Clause
"""Units: systemd understands every line, and the sandbox stays as strict as it is."""
import os
import re
import shutil
import subprocess

import pytest

from build_info import BUILD
from lint import tree

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("complete_build")]

EXPOSURE_MAX = 20  # in tenths, what `systemd-analyze security` calls OK
ARBITER = "corosync-qnetd.service"
SANDBOXED = (ARBITER,)  # the device runs the administrator's heuristics: they may do anything
DEVICE = "corosync-qdevice.service"
CORE = "corosync-core.service"


def analyze(*arguments):
    if not shutil.which("systemd-analyze"):
        pytest.skip("systemd-analyze is not installed")
    if not os.path.isdir("/run/systemd") and not os.access("/run", os.W_OK):
        pytest.skip("systemd-analyze needs the directory /run/systemd, or root to create it")
    return subprocess.run(
        ["systemd-analyze", "--no-pager", *arguments],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
        encoding="utf-8",
    )


def check_syntax(path):
    done = analyze("verify", "--man=no", path)
    return done.stdout.splitlines() or (["exit status %d" % done.returncode] if done.returncode else [])


def check_sandbox(path):
    done = analyze("security", "--offline=yes", "--threshold=%d" % EXPOSURE_MAX, path)
    return [line for line in done.stdout.splitlines() if "✗" in line or "→" in line] if done.returncode else []


def check_settings(path):
    """Lessons from an outage: a daemon that fails is restarted, except for the core, and its output can be read."""
    sandbox = {"NoNewPrivileges=yes", "ProtectSystem=strict", "RuntimeDirectoryPreserve=yes"}
    with open(path) as file:
        lines = set(file.read().splitlines())
    wanted = {"Restart=no" if os.path.basename(path) == CORE else "Restart=on-failure", "StandardError=journal"}
    if os.path.basename(path) in SANDBOXED:
        wanted |= sandbox
    if os.path.basename(path) == DEVICE:
        wanted |= {
            "KillMode=process",
            "OOMPolicy=continue",  # the voter outlives the daemon (docs/design/safety.md)
        }
    if os.path.basename(path) == CORE:
        wanted |= {
            "StateDirectory=corosync",
            "Alias=corosync.service",  # for hosts that never had the upstream core
            "ProtectSystem=full",
            "NoNewPrivileges=yes",
        }
    unwanted = set() if os.path.basename(path) in SANDBOXED else {"RestrictRealtime=yes"}
    if os.path.basename(path) == DEVICE:  # a heuristic that fails only in a sandbox lets the wrong node win
        unwanted |= {line for line in lines if line.startswith(("Protect", "Private", "Restrict", "ReadOnly"))}
    if os.path.basename(path).startswith("quorate"):  # these read the clock's state, and hooks may open devices
        unwanted |= {line for line in lines if line.startswith(("ProtectClock", "DeviceAllow", "PrivateDevices"))}
    return ["%s is missing" % line for line in sorted(wanted - lines)] + [
        "%s must not be there" % line for line in sorted(unwanted & lines)
    ]


def write(directory, text, name):
    """Write the text as a unit with this name; its program need not be installed here."""
    path = os.path.join(directory, name)
    with open(path, "w") as file:
        file.write(re.sub(r"^ExecStart=\S+", "ExecStart=/bin/true", text, flags=re.M))
    return path


def unit_text(name):
    return (BUILD / "init" / name).read_text(encoding="utf-8")


def test_systemd_units_have_no_findings(tmp_path):
    names = sorted(path.name for path in BUILD.glob("init/*.service"))
    assert {*SANDBOXED, DEVICE, CORE} <= set(names)
    write(tmp_path, "[Service]\nExecStart=/bin/true\n", "corosync.service")  # which the device's unit requires
    findings = []
    for name in names:
        path = write(tmp_path, unit_text(name), name)
        found = ["the placeholder %s is left" % mark for mark in re.findall(r"@\w+@", unit_text(name))]
        found += check_syntax(path) + check_settings(path) + (check_sandbox(path) if name in SANDBOXED else [])
        findings += ["%s: %s" % (name, finding) for finding in found]
    tree.assert_none(findings)


# The check, the unit, and what to replace in it by what.
WRONG = {
    "an unknown setting": (check_syntax, ARBITER, r"\Z", "\n[Service]\nRestarts=no\n"),
    "a weak sandbox": (check_sandbox, ARBITER, r"^(Protect|Restrict|SystemCall|Capability|Private|Memory).*", ""),
    "a unit that is not restarted": (check_settings, ARBITER, "Restart=on-failure", "Restart=on-abnormal"),
    "a core that is restarted before its node is fenced": (check_settings, CORE, "Restart=no", "Restart=on-failure"),
    "a core without a directory for its ring": (check_settings, CORE, "StateDirectory=corosync", ""),
    "a device that may not run in real time": (check_settings, DEVICE, r"\Z", "\n[Service]\nRestrictRealtime=yes\n"),
    "a voter that is killed with its daemon": (check_settings, DEVICE, "KillMode=process", "KillMode=mixed"),
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample, tmp_path):
    check, name, old, new = WRONG[sample]
    assert check(write(tmp_path, re.sub(old, new, unit_text(name), flags=re.M), name))
