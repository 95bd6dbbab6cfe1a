# SPDX-License-Identifier: BSD-3-Clause
"""Runs commands on this machine, as its administrator would."""
import pathlib
import re
import subprocess
import tempfile

from build_info import SRC

COMMAND_TIMEOUT_S = 3600
CONFIG = """\
totem {
    version: 2
    cluster_name: %s
    transport: knet
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: mine
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
%s}
"""


def run(script, prefix=()):
    """Run shell commands in the source tree, up to the first one that fails. Returns status and output.

    The output goes to a file, because a daemon that the commands start might keep a pipe open."""
    with tempfile.TemporaryFile() as output:
        status = subprocess.call(
            [*prefix, "bash", "-ec", script],
            cwd=SRC,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            timeout=COMMAND_TIMEOUT_S,
        )
        output.seek(0)
        return status, output.read().decode(errors="replace")


def must(script, prefix=()):
    """Run commands that must succeed; returns their output."""
    __tracebackhide__ = True
    status, output = run(script, prefix)
    assert status == 0, f"{script}\n{output}"
    return output


def install(arguments):
    must("apt-get install -y --no-install-recommends " + arguments)


def block(page, name):
    """The code that has this name on a page of the documentation."""
    found = re.findall(rf"^```[a-z]* {name}\n(.*?)^```$", (SRC / page).read_text(encoding="utf-8"), re.M | re.S)
    assert found, f"{page} has no block {name}"
    return "".join(found).rstrip()


def configure_node(cluster, quorum=""):
    """Make this machine the only node of that cluster. `quorum` has further lines for the section of that name."""
    path = pathlib.Path("/etc/corosync/corosync.conf")
    path.parent.mkdir(exist_ok=True)
    path.write_text(CONFIG % (cluster, quorum), encoding="ascii")
