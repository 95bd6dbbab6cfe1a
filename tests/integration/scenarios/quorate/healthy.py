# SPDX-License-Identifier: BSD-3-Clause
"""Changes after which plain `quorate` once said "healthy". They come from soak_careless.py, which tries many more."""

import pytest

from careless import rounds
from careless.site import Site, copy_programs
from lab import doctor
from lab.wait import pause_ms, wait_for

from .. import OUR_CORE, mark_some

_CASES = {
    # kind: where it is made, whether it is applied, who finds what, and who must not be stopped
    "arbiter_moved_old_one_on": ("n2", True, "n1", "different_arbiters", "n1"),
    "second_arbiter_listed": ("n1 n2", True, "n1 n2", "second_arbiter", None),
    "second_arbiter_by_name": ("n2", False, "n2", "second_arbiter", None),
    "arbiter_moved_to_node": ("n1 n2", True, "n1 n2", "arbiter_on_node", "n1"),
    "ca_deleted": ("arbiter", False, "arbiter", "arbiter_store", None),
    "arbiter_disabled": ("arbiter", False, "arbiter", "arbiter_boot", None),
    "arbiter_port": ("arbiter", False, "arbiter", "options_changed", None),
    "arbiter_blocks_new": ("arbiter", False, "n1", "test_connection", None),
    "without_arbiter_misspelt": ("n1 n2", True, "n1 n2", "qdevice.config_rejected", None),
    "heuristic_missing": ("n1", True, "n1", "heuristic_missing", None),
    "node_added": ("n1", True, "n1 n2", "node_lists_differ", "n2"),
    "node_without_vote": ("n1 n2", True, "n1 n2", "qdevice.unequal_votes", "n1"),
    "provider_deleted": ("n1", True, "n1", "file_not_read", None),
    "device_timeout_in_seconds": ("n1 n2", True, "n1 n2", "short_timeout", "n1"),
    "sync_timeout_in_seconds": ("n1", True, "n2", "quorum_settings_differ", "n2"),
    "conf_from_before_join": ("n2", True, "n1", "quorum_settings_differ", None),
    "device_slow_heartbeat": ("n1", True, "n1", "qdevice.lease_too_long", None),
    "heuristic_hangs": ("n1", True, "n1", "qdevice.heuristics", None),
    "ca_parent_closed": ("arbiter", False, "arbiter", "arbiter_access", None),
    "arbiter_user_deleted": ("arbiter", False, "arbiter", "arbiter_access", None),
    "host_named_like_peer": ("n2", False, "n2", "host_name", None),
    "key_replaced": ("n1", False, "n1", "key_changed", None),
    "key_replaced_device_restarted": ("n1", False, "n1", "key_changed", None),
    "arbiter_drop_in_deleted": ("arbiter", False, "arbiter", "options_changed", None),
    "arbiter_drop_in_after_restart": ("arbiter", False, "arbiter", "options_changed", None),
    "arbiter_started_by_hand": ("arbiter", False, "arbiter", "arbiter_access", None),
    "corosync_option_debug": ("n1", False, "n1", "options_changed", None),
    "uidgid_user_deleted": ("n1", False, "n1", "file_invalid", None),
    "heuristic_interpreter_deleted": ("n1", False, "n1", "heuristic_missing", None),
    "node_disk_read_only": ("n2", False, "n1", "neighbour_disk", "n1"),
    "node_cloned": ("spare", False, "n1 n2", "qdevice.duplicate_node", "n2"),
    "removed_node_on": ("spare", False, "arbiter", "qnetd.removed_node", None),
}


@pytest.mark.parametrize(
    "kind", mark_some(_CASES, pytest.mark.ci, "arbiter_moved_old_one_on", "without_arbiter_misspelt", "ca_deleted")
)
def test_unhealthy__harmful_change_is_reported_until_it_is_undone(lab, kind):
    """quorate reports the finding until the change is undone."""
    where, is_applied, finders, finding, needed = _CASES[kind]
    copy_programs(lab.scratch / "programs")
    site = Site(lab, lab.scratch / "programs")
    change = rounds.Change(kind, tuple(where.split()), is_applied)
    rounds.make(site, change)
    for machine in site.machines:
        if machine.name in finders.split():
            site.wait_finding(machine, finding)
    for machine in site.nodes:
        assert not needed or machine.quorate("can-stop", needed).status in (1, 2), f"{needed} cannot be stopped"
    rounds.undo(site, [change])


def test_healthy_with_variations__harmless_changes_are_not_reported(lab):
    """One arbiter at two addresses, options with quotes and comments, a drop-in and a new user are all healthy."""
    copy_programs(lab.scratch / "programs")
    site = Site(lab, lab.scratch / "programs")
    site.arbiter.run(
        r"""ip addr add 10.2.0.252/24 dev arb; cd /etc/systemd/system; mkdir corosync-qnetd.service.d
        printf '[Service]\nRestartSec=2\n' >corosync-qnetd.service.d/restart.conf
        printf '# Options\nCOROSYNC_QNETD_OPTIONS="-p 5403 -4"\n' >/etc/default/corosync-qnetd
        systemctl restart corosync-qnetd""",
        ok=True,
    )
    for machine in site.nodes:
        machine.run("printf '10.2.0.252 arbiter4\\n10.2.0.245 arbiter4\\n' >>/etc/hosts", ok=True)
        machine.run(
            "sed '$a app:x:4711:4711::/:' /etc/passwd >/run/passwd; mount --bind /run/passwd /etc/passwd", ok=True
        )
    site.wait_healthy("with these variations")


def test_condition_of_a_silent_arbiter__is_logged_only_at_its_start_and_end(lab):
    """The device logs the beginning and the end, not each attempt. The doctor quotes it."""
    lab.arbiter()
    cluster = lab.cluster()
    node = cluster.nodes[1]
    cluster.block_arbiter(1)
    wait_for("the first failed attempt", lambda: "does not answer" in node.device.text(), 30)
    before = len(node.device.text())
    pause_ms(10000)
    lines = [line for line in node.device.text()[before:].splitlines() if " debug " not in line]
    assert len(lines) <= 2, f"a quiet log: {lines}"
    doctor.wait_finding(node, "arbiter", "corosync-qdevice reports")
    cluster.heal_arbiter(1)
    wait_for("the end in the log", lambda: "Resolved after" in node.device.text()[before:], 30)


def test_condition_of_a_refusing_arbiter__is_shown_without_flooding_the_logs(lab):
    """The arbiter shows why it refuses a node, and neither side logs each attempt."""
    copy_programs(lab.scratch / "programs")
    site = Site(lab, lab.scratch / "programs")
    logs = ((site.arbiter, "qnetd"), (site.nodes[1], "qdevice"))
    for kind, where, finding in (
        ("tie_breaker_changed", "n2", "qnetd.settings_differ"),
        ("node_revoked", "arbiter", "qnetd.clients_refused"),
    ):
        for machine, daemon in logs:
            machine.run(f": >/var/log/units/corosync-{daemon}.log", ok=True)
        change = rounds.Change(kind, (where,), where == "n2")
        rounds.make(site, change)
        pause_ms(20000)
        for machine, daemon in logs:
            lines = machine.run(f"cat /var/log/units/corosync-{daemon}.log").out.splitlines()
            assert 1 <= len(lines) <= 12, f"a quiet log: {lines}"
        site.wait_finding(site.arbiter, finding)
        rounds.undo(site, [change])


@pytest.mark.mixes(*OUR_CORE)
def test_condition_of_the_core__reaches_the_doctor_and_ends(lab):
    """A condition of our core reaches the doctor, and ends."""
    node = lab.cluster(device=False).nodes[1]
    path = node.host.path("etc", "corosync.conf")
    text = path.read_text()
    path.write_text(text + "}\n")
    node.reload(ok=False)
    doctor.wait_finding(node, "file_not_read", "corosync reports: The new configuration was refused")
    path.write_text(text)
    node.reload()
    for name in ("file_not_read", "corosync.config_rejected"):
        doctor.wait_gone(node, name)
