# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter's warning about a copy of a node. A lone arbiter runs on loopback, and nothing needs root."""

import json
import pathlib
import tempfile

import pytest

from demo_arbiter import Arbiter
from lab import qnet
from lab.wait import wait_for

_REAL, _COPY = "127.0.0.2", "127.0.0.3"


def _wait_for_warning(arbiter, context, connected, refused):
    """One address has node 1's session, while the other tries to get it until the warning names both."""

    def probe(source):
        return qnet.Probe("127.0.0.1", context, source=source, port=arbiter.port)

    def status():
        return json.loads(arbiter.tool("corosync-qnetd-tool", "-s", "--format=json"))

    def warns():
        member.echo()
        with probe(refused) as other:
            other.secure("alpha")
            assert other.init(1).error == qnet.Error.DUPLICATE_NODE_ID
        wanted = f"{connected} is connected, and {refused} is being refused"
        return any(wanted in one["text"] for one in status()["conditions"])

    with probe(connected) as member:
        member.join("alpha", 1)
        wait_for(f"a warning that names {connected} and {refused}", warns, 30)
    wait_for("the end of the session", lambda: connected not in arbiter.tool("corosync-qnetd-tool", "-l"), 30)


@pytest.mark.ci
def test_warning_names_both_machines_also_after_the_copy_has_taken_over():
    with tempfile.TemporaryDirectory(prefix="qr-") as directory, Arbiter(pathlib.Path(directory)) as arbiter:
        arbiter.wait_started()
        context = arbiter.certify("alpha")
        _wait_for_warning(arbiter, context, connected=_REAL, refused=_COPY)
        _wait_for_warning(arbiter, context, connected=_COPY, refused=_REAL)
