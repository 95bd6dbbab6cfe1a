# SPDX-License-Identifier: BSD-3-Clause
"""The probe on a host of its own, on which Pacemaker is installed, but stopped. No daemon runs."""

import json
import pathlib

import pytest

from lab import pacemaker
from lab.one_host import BIN, run, sandboxed
from lab.pacemaker import FENCE_DEVICE, PLAIN, dummy, meta

pytestmark = pytest.mark.ci

CIB = pathlib.Path("/var/lib/pacemaker/cib/cib.xml")
ALL_OFF = f"<rsc_defaults>{meta('defaults', **{'target-role': 'Stopped'})}</rsc_defaults>"


def _ask(resources="", defaults="", **options):
    """Pacemaker saves its configuration without a status. corosync-cpgtool lists no group, so it runs nowhere."""
    text = pacemaker.cib([1, 2], resources, options=options).replace("<status></status>", "")
    text = text.replace("</configuration>", f"{defaults}</configuration>")
    CIB.parent.mkdir(parents=True, exist_ok=True)
    CIB.write_text(text)
    run("mount", "--bind", "/usr/bin/true", "/usr/sbin/corosync-cpgtool")
    answer = json.loads(run(BIN / "probe/quorate-services"))
    assert answer["stopped"] and list(CIB.parent.iterdir()) == [CIB] and CIB.read_text() == text
    return answer


@sandboxed
def test_stopped_pacemaker_is_an_outage_only_if_a_service_is_enabled():
    assert _ask(PLAIN)["issues"] == [{"name": "Pacemaker", "cause": "no_manager"}]
    assert "issues" in _ask(f'<clone id="c">{PLAIN}</clone>')
    assert "issues" in _ask(dummy("db", **{"target-role": "Started"}), ALL_OFF)
    assert "issues" not in _ask(dummy("db", **{"target-role": "stopped"}))
    assert "issues" not in _ask(PLAIN, ALL_OFF)
    assert "issues" not in _ask(PLAIN, **{"stop-all-resources": "true"})
    assert "issues" not in _ask(FENCE_DEVICE)


@sandboxed
def test_stopped_pacemaker_still_decides_whether_a_fence_device_is_disabled():
    assert _ask(FENCE_DEVICE)["fencing"]["device"]
    assert not _ask(FENCE_DEVICE, ALL_OFF)["fencing"]["device"]


@sandboxed
def test_only_diskless_sbd_resets_a_node_whose_pacemaker_ignores_quorum():
    pathlib.Path("/run/sbd.pid").touch()
    for settings, fate in (("SBD_WATCHDOG_TIMEOUT=5\n", "reset"), ("SBD_DEVICE=/dev/sdb\n", "ignore")):
        pathlib.Path("/etc/default/sbd").write_text(settings)
        answer = _ask(**{"no-quorum-policy": "ignore"})
        assert (answer["without_quorum"], answer["quorum_ignored"]) == (fate, True)


@sandboxed
def test_daemons_of_cephadm_count_as_storage_on_a_node_of_proxmox():
    def storage():
        return json.loads(run(BIN / "probe/quorate-services")).get("node_storage")

    pathlib.Path("/etc/pve").mkdir()
    for name in (".members", ".vmlist"):
        pathlib.Path("/etc/pve", name).write_text("{}")
    cluster = pathlib.Path("/var/lib/ceph/5b1f0c1e-7a52-11ef-9d3c-525400123456")
    (cluster / "crash.n1").mkdir(parents=True)
    assert storage() is None
    (cluster / "osd.3").mkdir()
    assert storage() == "Ceph"
