# SPDX-License-Identifier: BSD-3-Clause
"""Runs quorate serve on a host of the lab, and asks it over HTTP."""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from collections.abc import Sequence
from typing import Any

from .cluster import Lab
from .host import Host, Process
from .programs import program
from .wait import wait_for

PORT = 5480
STARTED_S = 10
GUEST = 99
"""The host number of the test's own address on the lab's net."""


def start(host: Host, *options: str, wrapper: Sequence[str] = ()) -> Process:
    """Starts quorate serve with these options."""
    return host.start([*wrapper, program("quorate/quorate", "ours"), "serve", "--user=nobody", *options])


class Serve:
    """quorate serve on the host of a node or an arbiter, for this process at `url` on a net of the lab."""

    def __init__(self, lab: Lab, host: Host, net: str, number: int) -> None:
        address = lab.wires.address(net, number)
        self.host = host
        self.address = (address, PORT)
        self.url = f"http://{address}:{PORT}/"
        lab.wires.attach(net, GUEST)
        self.process = start(host, f"--listen={address}:{PORT}", "--public")
        wait_for("quorate serve to answer", self._answers, STARTED_S)

    def _answers(self) -> bool:
        assert self.process.running, f"quorate serve has ended: {self.process.text()}"
        return self.ask("metrics")[0] == 200

    def ask(self, path: str, **headers: str) -> tuple[int, Any, str]:
        """Returns the status, headers and text of the answer. The status is 0 if there is no connection."""
        try:
            with urllib.request.urlopen(urllib.request.Request(self.url + path, headers=headers), timeout=20) as answer:
                return answer.status, answer.headers, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.headers, error.read().decode()
        except (urllib.error.URLError, ConnectionError):
            return 0, {}, ""

    def metrics(self) -> dict[str, str]:
        """Returns the value of each metric, by its name and labels."""
        return dict(line.rsplit(" ", 1) for line in self.ask("metrics")[2].splitlines() if not line.startswith("#"))

    def status(self) -> dict[str, Any]:
        """Returns the parsed status.json."""
        return json.loads(self.ask("status.json")[2])
