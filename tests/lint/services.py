#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Units: systemd understands every line, and the sandbox stays as strict as it is."""
import glob
import os
import re
import shutil
import subprocess
import tempfile

import tree

EXPOSURE_MAX = 20  # in tenths, what `systemd-analyze security` calls OK
SANDBOXED = ("corosync-qnetd.service",)  # the device runs the administrator's heuristics: they may do anything
DEVICE = "corosync-qdevice.service"
CORE = "corosync-core.service"


def analyze(*arguments):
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
            "ProtectSystem=full",
        }
    if os.path.basename(path) == CORE:
        wanted |= {
            "StateDirectory=corosync",
            "Alias=corosync.service",  # for hosts that never had the upstream core
            "ProtectSystem=full",
            "NoNewPrivileges=yes",
        }
    unwanted = set() if os.path.basename(path) in SANDBOXED else {"RestrictRealtime=yes"}
    return ["%s is missing" % line for line in sorted(wanted - lines)] + [
        "%s must not be there" % line for line in sorted(unwanted & lines)
    ]


def write(directory, text, name=SANDBOXED[0]):
    """Write the text as a unit with this name; its program need not be installed here."""
    path = os.path.join(directory, name)
    with open(path, "w") as file:
        file.write(re.sub(r"^ExecStart=\S+", "ExecStart=/bin/true", text, flags=re.M))
    return path


def main():
    if not shutil.which("systemd-analyze"):
        tree.skip_all("systemd-analyze is not installed")
    if not os.path.isdir("/run/systemd") and not os.access("/run", os.W_OK):
        tree.skip_all("systemd-analyze needs the directory /run/systemd, or root to create it")
    with tree.Tap() as tap, tempfile.TemporaryDirectory() as directory:
        text = sandboxed = device = core = ""
        for unit in sorted(glob.glob(os.path.join(tree.BUILD, "init", "*.service"))):
            name = os.path.basename(unit)
            with open(unit) as file:
                text = file.read()
            tree.tell(tap, "%s has no placeholder left" % name, re.findall(r"@\w+@", text))
            path = write(directory, text, name)
            tree.tell(tap, "%s is understood by systemd" % name, check_syntax(path))
            if name in SANDBOXED:
                tree.tell(tap, "%s is sandboxed" % name, check_sandbox(path))
                sandboxed = text
            if name == DEVICE:
                device = text
            if name == CORE:
                core = text
            tree.tell(tap, "%s has the right restart policy and logs" % name, check_settings(path))
        tap.ok(text != "", "there is a unit to check")
        text = sandboxed

        tree.tell_sample(tap, "an unknown setting", check_syntax(write(directory, text + "\n[Service]\nRestarts=no\n")))
        loose = re.sub(r"^(?:Protect|Restrict|SystemCall|Capability|Private|Memory).*$", "", text, flags=re.M)
        tree.tell_sample(tap, "a weak sandbox", check_sandbox(write(directory, loose)))
        tree.tell_sample(
            tap,
            "a unit that is not restarted",
            check_settings(write(directory, text.replace("Restart=on-failure", "Restart=on-abnormal"))),
        )
        tree.tell_sample(
            tap,
            "a core that is restarted before its node is fenced",
            check_settings(write(directory, core.replace("Restart=no", "Restart=on-failure"), CORE)),
        )
        tree.tell_sample(
            tap,
            "a core without a directory for its ring",
            check_settings(write(directory, core.replace("StateDirectory=corosync", ""), CORE)),
        )
        tree.tell_sample(
            tap,
            "a device that may not run in real time",
            check_settings(write(directory, device + "\n[Service]\nRestrictRealtime=yes\n", DEVICE)),
        )
        tree.tell_sample(
            tap,
            "a voter that is killed with its daemon",
            check_settings(write(directory, device.replace("KillMode=process", "KillMode=mixed"), DEVICE)),
        )


main()
