# SPDX-License-Identifier: BSD-3-Clause
"""Bash completion offers exactly the commands of quorate, and the long options that each program's manual page
describes. (test_options.py checks that those are the ones that the program accepts.)"""
import os
import re
import shutil
import subprocess
import tempfile

import pytest

from build_info import BUILD
from lint import tree

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("complete_build")]

PROGRAMS = {
    "quorate": "quorate/quorate",
    "corosync-qnetd-tool": "corosync-qnetd-tool",
    "corosync-qdevice-tool": "corosync-qdevice-tool",
}
PRESS_TAB = r'''source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
    complete -p "${1##*/}" >/dev/null && _quorate "$1" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
    echo "${COMPREPLY[@]}"'''


def offered(name, *words):
    """What the Tab key offers for the last word."""
    assert (BUILD / PROGRAMS[name]).exists(), f"{name} has not been built: run make"
    with tempfile.TemporaryDirectory() as directory:
        script = shutil.copy(os.path.join(tree.SRC, "init/completion.bash"), os.path.join(directory, name))
        return set(
            subprocess.run(
                ["bash", "-c", PRESS_TAB, "bash", script, os.path.join(BUILD, PROGRAMS[name]), *words],
                stdout=subprocess.PIPE,
                text=True,
                check=True,
            ).stdout.split()
        )


def test_all_commands_are_offered():
    assert offered("quorate", "") == set(tree.quorate_commands())


@pytest.mark.parametrize(
    "words, wanted",
    [
        pytest.param(["--public", "doc"], {"doctor"}, id="a command that was begun"),
        pytest.param(["doctor", ""], set(), id="no second command"),
        pytest.param(["help", "doc"], {"doctor"}, id="a command after help"),
        pytest.param(["serve", "--p"], {"--public"}, id="only the command's own options"),
        pytest.param(["--format", "="], {"text", "json"}, id="the formats"),
        pytest.param(["--format", "=", "j"], {"json"}, id="a format that was begun"),
    ],
)
def test_completion_offers_the_expected_words(words, wanted):
    assert offered("quorate", *words) == wanted


@pytest.mark.parametrize("program", PROGRAMS)
def test_options_are_those_of_the_manual_page(program):
    page = re.sub(r".* of Xr .*", "", tree.read("docs/man/%s.8" % program))
    lines = [line for line in page.splitlines() if re.search(r"[ .]Fl ", line)]
    options = {"-" + name for line in lines for name in re.findall(r" (-[a-z][a-z-]+)", line)}
    commands = tree.quorate_commands() if program == "quorate" else []
    found = offered(program, "--").union(*(offered(program, command, "--") for command in commands))
    assert found == options
