# SPDX-License-Identifier: BSD-3-Clause
"""Programs such as pcs compare the whole output of a tool that fails, so it must be upstream's. Hints are only for a terminal."""

import os
import re
import shutil

from lab.programs import UPSTREAM, program
from lab.our_device import our_cluster
from lab.wait import check

from .. import OUR_CORE, scenario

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
_NOBODY = ["/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


def _copy_ours(host):
    """Other users may have no access to the build directory."""
    for tool in _COMMANDS:
        shutil.copy(program(tool, "ours"), f"/proc/{host.pid}/root/run")


def _differences(host, commands, prefix=()):
    def run(path, options):
        said = host.run([*prefix, path, *options.split()], env={"LC_ALL": "C"})
        # Later versions of upstream may print names instead of these numbers. Our tools say that they are 3.1.7.
        return said.status, said.out, said.err if is_3_1_7 else re.sub(r"(error (?:= )?)(\d+|CS_\w+)", r"\1N", said.err)

    is_3_1_7 = "'3.1.7'" in host.run([UPSTREAM["corosync-core"], "-v"]).out
    found = []
    for tool, lines in commands.items():
        for options in lines:
            upstream, ours = run(UPSTREAM.get(tool, f"/usr/sbin/{tool}"), options), run(f"/run/{tool}", options)
            if upstream != ours:
                found.append(
                    f"{' '.join([os.path.basename(word) for word in prefix])} {tool} {options} on {host.name}\n"
                    f"  upstream: {upstream}\n  ours:     {ours}"
                )
    return found


@scenario(OUR_CORE)
def core_tool_errors(lab):
    """While the daemons are down, and for a user without access, our tools print exactly what upstream's print and exit with the same
    status. On a terminal they add a hint."""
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
    check(not found, "\n".join(found))
    check(
        len(on_terminal) == 2
        and on_terminal[0] == "Cannot initialize CMAP service"
        and "corosync is not running" in on_terminal[1],
        f"on a terminal: {on_terminal}",
    )
