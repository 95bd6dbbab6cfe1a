# SPDX-License-Identifier: BSD-3-Clause
"""Debian's Pacemaker on the nodes of a lab, with a resource called db."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Any

from .admin import root
from .cluster import Cluster, Node
from .host import Process
from .wait import wait_for

WAIT_S = 120
_DIRECTORIES = (
    *(f"/var/lib/pacemaker/{name}" for name in ("cib", "pengine", "blackbox", "cores")),
    "/run/crm",
    "/var/log/pacemaker",
)

PLAIN = '<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>'
PROMOTABLE = """<clone id="db-clone">
<meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>"""
FENCE_DEVICE = """<primitive id="fence" class="stonith" type="fence_lab"><instance_attributes id="fence-attributes">
<nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>"""

_ADD_FENCE_AGENT = """
mount --mkdir --rbind /usr/sbin /run/sbin
mount -t tmpfs -o mode=755 none /usr/sbin
ln -s /run/sbin/* /usr/sbin
ln -s /usr/bin /run/bin # for relative links
install /dev/stdin /usr/sbin/fence_lab
"""
_FENCE_AGENT = """#!/bin/sh
case $(tee -a /run/fence_lab.log) in
*action=metadata*) echo '<resource-agent name="fence_lab"><parameters/><actions/></resource-agent>' ;;
*password=wrong*) exit 1 ;;
*action=list*) echo n1 ;;
*action=reboot* | *action=off*) sleep {seconds}; {command} ;;
esac
"""


def add_fence_agent(node: Node, seconds: float, command: str = "true") -> None:
    """The agent of FENCE_DEVICE. It reports success after that time and that shell command, and switches nothing off.

    It fails if the device has the parameter password=wrong."""
    node.host.run(
        ["/usr/bin/sh", "-ec", _ADD_FENCE_AGENT], stdin=_FENCE_AGENT.format(seconds=seconds, command=command), ok=True
    )


def meta(owner: str, **values: Any) -> str:
    pairs = "".join(f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>' for name, value in values.items())
    return f'<meta_attributes id="{owner}-meta">{pairs}</meta_attributes>'


def dummy(name: str, **values: Any) -> str:
    return f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy">{meta(name, **values)}</primitive>'


def location(resource: str, node: str, score: int | str) -> str:
    return f'<rsc_location id="{resource}-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


def cib(
    ids: Collection[int],
    resources: str = "",
    constraints: str = "",
    options: dict[str, Any] | None = None,
    status: str = "",
) -> str:
    """Fencing is off unless `options` enable it. The short dc-deadtime saves 20 s at the start."""
    options = {"stonith-enabled": "false", "startup-fencing": "false", "dc-deadtime": "3s", **(options or {})}
    pairs = "".join(f'<nvpair id="{name}" name="{name}" value="{value}"/>' for name, value in options.items())
    nodes = "".join(f'<node id="{i}" uname="n{i}"/>' for i in ids)
    return f"""<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.0"
admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">{pairs}</cluster_property_set></crm_config>
<nodes>{nodes}</nodes><resources>{resources}</resources><constraints>{constraints}</constraints>
</configuration><status>{status}</status></cib>"""


BOOT_LINK = "/etc/systemd/system/multi-user.target.wants/pacemaker.service"


def install(node: Node, text: str | None = None) -> None:
    """Make the directories that the package would have made, and perhaps a configuration.

    Where systemctl.py stands in for systemd, Pacemaker then looks enabled, although the tests start it by hand."""
    if root(node, "/run/units").exists():
        node.host.run(["/usr/bin/install", "-D", "/dev/null", BOOT_LINK], ok=True)
    command = ["/usr/bin/install", "-m", "770", "-o", "hacluster", "-g", "haclient"]
    node.host.run([*command, "-d", *_DIRECTORIES], ok=True)
    if text:
        node.host.run([*command, "/dev/stdin", f"{_DIRECTORIES[0]}/cib.xml"], stdin=text, ok=True)


def start(node: Node, text: str | None = None) -> Process:
    install(node, text)
    return node.host.start(["/usr/sbin/pacemakerd"], log="pacemakerd")


def tool(node: Node, name: str, *words: str) -> str:
    return node.host.run([f"/usr/sbin/{name}", *words], ok=True).out


def log(node: Node) -> str:
    return node.host.path("log", "pacemaker", "pacemaker.log").read_text(errors="replace")


class Pacemaker:
    """Starts it on all nodes, and waits until db runs, or is promoted, on node `on`."""

    def __init__(
        self, cluster: Cluster, on: int, resources: str = PLAIN, options: dict[str, Any] | None = None
    ) -> None:
        self.nodes = cluster.nodes
        self.is_promotable = PROMOTABLE in resources
        text = cib(self.nodes, resources, self._preference(on), options)
        self.daemons = {i: start(node, text) for i, node in self.nodes.items()}
        self.wait_settled(on)

    def _preference(self, on: int) -> str:
        what = 'rsc="db-clone" role="Promoted"' if self.is_promotable else 'rsc="db"'
        return f'<rsc_location id="prefer" {what} node="n{on}" score="1000"/>'

    def runs_on(self, i: int) -> bool:
        """By the resource agent's own state file."""
        try:
            states = [path.read_text() for path in root(self.nodes[i], "/run").glob("*-db.state")]
        except FileNotFoundError:
            return False
        return any(not self.is_promotable or state.strip() in ("Promoted", "master") for state in states)

    def interruptions(self, i: int) -> int:
        """How often db has been stopped or demoted there."""
        return len(re.findall(r"Result of (?:stop|demote) operation for db ", log(self.nodes[i])))

    def is_idle(self, ids: Collection[int]) -> bool:
        """Whether these nodes have one coordinator, which has nothing left to do."""
        states = [re.findall(r"State transition \w+ -> (\w+)", log(self.nodes[i]))[-1:] for i in ids]
        return sorted(states) == [["S_IDLE"]] + [["S_NOT_DC"]] * (len(states) - 1)

    def wait_settled(self, on: int, ids: Collection[int] | None = None) -> None:
        ids = ids or list(self.nodes)
        wait_for(f"db on n{on} only", lambda: [i for i in ids if self.runs_on(i)] == [on] and self.is_idle(ids), WAIT_S)

    def move(self, on: int) -> None:
        tool(self.nodes[on], "cibadmin", "--modify", "--xml-text", self._preference(on))
        self.wait_settled(on)
