# SPDX-License-Identifier: BSD-3-Clause
"""quorate in a terminal, and its command line."""

import re

import pytest

from lab.programs import program
from lab.doctor import quorate
from lab.wait import wait_for


def _in_terminal(command, columns, setting):
    """The command line that runs quorate in a terminal of that width."""
    line = (
        f"stty cols {columns} rows 60; TERM=xterm NO_COLOR= {setting} "
        f"exec '{program('quorate/quorate', 'ours')}' --timeout=20 {command}"
    )
    return ["/usr/bin/script", "--quiet", "--flush", "--command", line, "/dev/null"]


def _widest(text):
    return max(len(line.rstrip()) for line in text.splitlines())


def _watch(node, setting, words):
    watching = node.host.start(_in_terminal("watch", 50, setting), log="quorate-watch")
    wait_for(f"'{words}' from quorate watch", lambda: words in " ".join(watching.text().split()), 20)
    watching.kill()
    return watching.text()


@pytest.mark.ci
def test_quorate_in_a_terminal__output_fits_its_width_and_colour_settings(lab):
    """Colours only where they are wanted, and lines as wide as the terminal. The commands status, help and can-stop,
    and wrong usage."""
    cluster = lab.cluster(device=False)
    one = cluster.nodes[1]
    for command in ("", "doctor"):
        assert "\033[" in one.host.run(_in_terminal(command, 80, "")).out, f"no colour in quorate {command}"
        for setting, least, columns in (("NO_COLOR=1", 40, 50), ("TERM=dumb", 81, 110)):
            text = one.host.run(_in_terminal(command, columns, setting)).out
            assert "\033" not in text and least <= _widest(text) <= columns, f"{setting}, {columns} columns: {text}"
    # The words are whole only if the lines were wrapped, not cut.
    text = _watch(one, "NO_COLOR=1", "If n1 or n2 fails, the cluster loses quorum and services stop.")
    assert not re.search(r"\033\[[0-9;]*m", text), f"colour in watch: {text!r}"

    assert quorate(one, "status").out.splitlines()[0] == quorate(one).out.splitlines()[0], "quorate status"
    assert vars(quorate(one, "help")) == vars(quorate(one, "--help")), "quorate help"
    for words in (
        ["can-stop", "n7"],
        ["can-stop", "7"],
        ["can-stop", ""],
        ["can-stop", "n1", "n2"],
        ["status", "n1"],
        ["nonsense"],
    ):
        result = quorate(one, *words)
        assert result.status == 3 and not result.out and f'"{words[-1]}"' in result.err, f"quorate {words}: {result}"
    cluster.nodes[2].stop_corosync()
    cluster.wait_quorate([], not_quorate=[1])
    for node, status, start in (
        (one, 1, "No. This node has no quorum."),
        (cluster.nodes[2], 2, "Unknown. corosync is not running"),
    ):
        result = quorate(node, "can-stop")
        assert result.status == status and result.out.startswith(start), f"can-stop on n{node.id}: {result}"
