# SPDX-License-Identifier: BSD-3-Clause
"""Pacemaker's real tools on a state file, in place of its daemons. The probe cannot tell the difference."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from . import pacemaker
from .host import Host

_AGENT = 'class="ocf" provider="pacemaker" type="Dummy"'
_REDIS = 'class="ocf" provider="heartbeat" type="redis"'
_INSTALL = """
mkdir -p /run/tools /var/lib/pacemaker/cib
for tool in crm_mon cibadmin; do
    cp /usr/sbin/$tool /run/tools
    printf '#!/bin/sh\\nCIB_file=/var/lib/pacemaker/cib/cib.xml exec /run/tools/%s "$@"\\n' $tool >/run/tools/$tool.sh
    chmod 755 /run/tools/$tool.sh
    mount --bind /run/tools/$tool.sh /usr/sbin/$tool
done
"""
# What Pacemaker records for a resource without parameters, and for its monitor with the default timeout.
_DIGEST, _MONITOR_DIGEST = "f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd"


def _resource(name: str, meta: dict[str, Any]) -> str:
    monitor = f'<operations><op id="{name}-monitor" name="monitor" interval="10s"/></operations>'
    return f'<primitive id="{name}" {_AGENT}>{pacemaker.meta(name, **meta)}{monitor}</primitive>'


def _result(name: str, call: int, task: str, code: int, interval_ms: int = 0) -> str:
    key = f"{call}:1:{code}:00000000-0000-0000-0000-000000000000"
    operation = f"{name}_{task}_{interval_ms}"
    return (
        f'<lrm_rsc_op id="{operation}" operation_key="{operation}" operation="{task}" interval="{interval_ms}" '
        f'call-id="{call}" rc-code="{code}" op-status="0" transition-key="{key}" transition-magic="0:{code};{key}" '
        f'last-rc-change="1700000000" op-digest="{_MONITOR_DIGEST if interval_ms else _DIGEST}"/>'
    )


def _online(i: int, histories: str, attributes: str = "") -> str:
    return (
        f'<node_state id="{i}" uname="n{i}" in_ccm="true" crmd="online" join="member" expected="member">{attributes}'
        f'<lrm id="{i}"><lrm_resources>{histories}</lrm_resources></lrm></node_state>'
    )


def _node_state(i: int, names: Sequence[str], running: Sequence[str]) -> str:
    histories = ""
    for name in names:
        if name in running:
            results = _result(name, 1, "start", 0) + _result(name, 2, "monitor", 0, 10000)
        else:
            results = _result(name, 1, "monitor", 7)
        histories += f'<lrm_resource id="{name}" {_AGENT}>{results}</lrm_resource>'
    return _online(i, histories)


def settled(nodes: int, resources: int, constraints: str = "", **meta: Any) -> str:
    """Returns a CIB in which r1 runs on n1, r2 on n2, and so on in turn.

    The status is written here, because crm_simulate would need many minutes to start a thousand resources."""
    ids, names = range(1, nodes + 1), [f"r{i + 1}" for i in range(resources)]
    configured = "".join(_resource(name, {"resource-stickiness": 1, **meta}) for name in names)
    status = "".join(_node_state(i, names, names[i - 1 :: nodes]) for i in ids)
    return pacemaker.cib(ids, configured, constraints, status=status).replace("<cib ", '<cib dc-uuid="1" ')


def _redis_state(i: int, names: Sequence[str], promoted: Sequence[str]) -> str:
    results = {name: _result(name, 1, "promote" if name in promoted else "start", 0) for name in names}
    histories = "".join(f'<lrm_resource id="{name}" {_REDIS}>{results[name]}</lrm_resource>' for name in names)
    scores = "".join(f'<nvpair id="n{i}-{name}" name="master-{name}" value="101"/>' for name in names)
    attributes = f'<instance_attributes id="status-{i}">{scores}</instance_attributes>'
    return _online(i, histories, f'<transient_attributes id="{i}">{attributes}</transient_attributes>')


def replicated(nodes: int, clones: int, preferred: int) -> str:
    """Returns a CIB of Redis clones with a copy on every node. r1 is promoted on n1, r2 on n2, and so on in turn.

    The role prefers `preferred` nodes from there on, but by too little to outweigh the agent's score."""
    ids, names = range(1, nodes + 1), [f"r{i + 1}" for i in range(clones)]
    configured = constraints = ""
    for i, name in enumerate(names):
        primitive = f'<primitive id="{name}" {_REDIS}/>'
        configured += f'<clone id="{name}-clone">{pacemaker.meta(name, promotable="true")}{primitive}</clone>'
        for k in range(preferred):
            constraint = pacemaker.location(f"{name}-clone", f"n{(i + k) % nodes + 1}", 50)
            constraints += constraint.replace(" rsc=", ' role="Promoted" rsc=')
    status = "".join(_redis_state(i, names, names[i - 1 :: nodes]) for i in ids)
    return pacemaker.cib(ids, configured, constraints, status=status).replace("<cib ", '<cib dc-uuid="1" ')


def install(host: Host) -> None:
    """Makes the host's tools read the state that `write` gives them."""
    host.run(["/usr/bin/sh", "-ec", _INSTALL], ok=True)


def write(host: Host, cib: str, epoch: int = 1) -> None:
    """Replaces the state. As in Pacemaker, a changed configuration needs a new epoch."""
    new = host.path("lib", "pacemaker", "cib", "new")
    new.write_text(cib.replace(' epoch="1"', f' epoch="{epoch}"'), encoding="ascii")
    new.replace(new.with_name("cib.xml"))
