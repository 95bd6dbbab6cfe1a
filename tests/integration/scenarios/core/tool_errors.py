# SPDX-License-Identifier: BSD-3-Clause
"""Our tools must fail as upstream's do, and with the same words where pcs reads them."""

import os
import re
import shutil

import pytest

from lab.programs import UPSTREAM, program
from lab.our_device import our_cluster

from .. import OUR_CORE

_COMMANDS = {
    "corosync-quorumtool": ["", "-p", "-s", "-l", "-m", "-e 3", "-v 1", "-f"],
    "corosync-cfgtool": ["-s", "-sb", "-n", "-R", "-L", "-a 1", "-k 2", "-H", "-H --force"],
    "corosync-cmapctl": [
        "",
        "-g totem.version",
        "-s own.a u8 1",
        "-d own.a",
        "-D own.",
        "-m stats",
        "-C all",
        "-t own.a",
    ],
    "corosync-cpgtool": ["", "-n", "-e"],
    "corosync-keygen": ["-k /etc/corosync/none/key"],
    "corosync-qdevice-tool": ["-s", "-sv", "-H"],
    "corosync-qnetd-tool": ["-s", "-l", "-lv -c alpha", "-H"],
}
_ERROR_NAMES = {2: "CS_ERR_LIBRARY", 6: "CS_ERR_TRY_AGAIN", 10: "CS_ERR_BUSY", 11: "CS_ERR_ACCESS"}
_NOBODY = ["/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


def same_error(theirs, mine):
    """Tell whether our tool's standard error has upstream's error codes and system errors, and the texts that pcs
    reads."""
    if theirs.endswith("running?): Permission denied\n"):  # a control socket: our advice follows on a second line
        mine, advice_lines = re.subn(r"(?m)^This user may not use .* with sudo\.\n", "", mine)
        if advice_lines != 1:
            return False
    if not theirs or "CMAP service" in theirs or "is QNetd running?" in theirs:
        return mine == theirs
    causes = re.findall(r"(?:Error )?CS_ERR_\w+|Permission denied|No such file or directory", theirs)
    causes += [_ERROR_NAMES[int(number)] for number in re.findall(r"error (?:= )?(\d+)", theirs)]
    return mine.count("\n") == theirs.count("\n") and all(cause in mine for cause in causes)


def _copy_ours(host):
    """Other users may have no access to the build directory."""
    for tool in _COMMANDS:
        shutil.copy(program(tool, "ours"), f"/proc/{host.pid}/root/run")


def _differences(host, commands, prefix=()):
    def run(path, options):
        said = host.run([*prefix, path, *options.split()], env={"LC_ALL": "C"})
        return said.status, said.out, said.err

    found = []
    for tool, lines in commands.items():
        for options in lines:
            upstream, ours = run(UPSTREAM.get(tool, f"/usr/sbin/{tool}"), options), run(f"/run/{tool}", options)
            if upstream[:2] != ours[:2] or not same_error(upstream[2], ours[2]):
                found.append(
                    f"{' '.join([os.path.basename(word) for word in prefix])} {tool} {options} on {host.name}\n"
                    f"  upstream: {upstream}\n  ours:     {ours}"
                )
    return found


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_tool_errors__match_upstreams(lab):
    """While the daemons are down, and for a user without access, our tools report the same errors as upstream's and
    exit with the same status. On a terminal, a hint follows the sentence that pcs reads."""
    arbiter, cluster = our_cluster(lab, start=False)
    host = cluster.nodes[1].host
    _copy_ours(host)
    _copy_ours(arbiter.host)
    found = _differences(host, _COMMANDS) + _differences(host, _COMMANDS, _NOBODY)
    on_terminal = host.run(["/usr/bin/script", "-qec", "/run/corosync-quorumtool", "/dev/null"]).out.splitlines()
    cluster.start()
    cluster.wait_all()
    found += _differences(host, _COMMANDS, _NOBODY)
    found += _differences(arbiter.host, {"corosync-qnetd-tool": _COMMANDS["corosync-qnetd-tool"]}, _NOBODY)
    found += _differences(arbiter.host, {"corosync-qnetd-tool": ["-l -c unknown"]})
    assert not found, "\n".join(found)
    assert len(on_terminal) == 2, f"on a terminal: {on_terminal}"
    assert on_terminal[0] == "Cannot initialize CMAP service", f"on a terminal: {on_terminal}"
    assert "corosync is not running" in on_terminal[1], f"on a terminal: {on_terminal}"
