#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Bash completion offers exactly the commands of quorate, and the long options that each program's manual page describes.
(options.py checks that those are the ones that the program accepts.)"""
import os
import re
import shutil
import subprocess
import tempfile

import tree

PROGRAMS = {
    "quorate": "quorate/quorate",
    "corosync-qnetd-tool": "corosync-qnetd-tool",
    "corosync-qdevice-tool": "corosync-qdevice-tool",
}
# These have a help text of their own.
WHAT_IF = {
    "--nodes",
    "--algorithm",
    "--all",
    "--device-votes",
    "--heuristics-fail",
    "--heuristics-pass",
    "--partitions",
    "--tie-breaker",
    "--votes",
}
PRESS_TAB = r'''source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
    complete -p "${1##*/}" >/dev/null && _quorate "$1" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; echo "${COMPREPLY[@]}"'''


def offered(name, *words):
    """What the Tab key offers for the last word."""
    with tempfile.TemporaryDirectory() as directory:
        script = shutil.copy(os.path.join(tree.SRC, "init/completion.bash"), os.path.join(directory, name))
        return set(
            subprocess.run(
                ["bash", "-c", PRESS_TAB, "bash", script, os.path.join(tree.BUILD, PROGRAMS[name]), *words],
                stdout=subprocess.PIPE,
                text=True,
                check=True,
            ).stdout.split()
        )


def compare(got, wanted):
    return ["%s is not offered" % word for word in sorted(wanted - got)] + [
        "%s is offered" % word for word in sorted(got - wanted)
    ]


def main():
    with tree.Tap() as tap:
        table = re.search(r"\} commands\[\] = \{(.*?)\n\};", tree.read("quorate/main.c"), re.DOTALL)[1]
        tree.tell(
            tap, "the commands of quorate", compare(offered("quorate", ""), set(re.findall(r'\{"([a-z-]+)"', table)))
        )
        tree.tell(tap, "a command that was begun", compare(offered("quorate", "--public", "doc"), {"doctor"}))
        tree.tell(tap, "no second command", compare(offered("quorate", "doctor", ""), set()))
        tree.tell(tap, "the formats", compare(offered("quorate", "--format", "="), {"text", "json"}))
        tree.tell(tap, "a format that was begun", compare(offered("quorate", "--format", "=", "j"), {"json"}))
        for name in PROGRAMS:
            page = re.sub(r".* of Xr .*", "", tree.read("docs/man/%s.8" % name))
            options = {
                "-" + word
                for line in page.splitlines()
                if re.search(r"[ .]Fl ", line)
                for word in re.findall(r" (-[a-z][a-z-]+)", line)
            }
            options -= WHAT_IF
            tree.tell(tap, "the options of %s" % name, compare(offered(name, "--") - WHAT_IF, options))
        tree.tell_sample(tap, "a command that is not offered", compare(offered("quorate", "d"), {"doctor", "dentist"}))


main()
