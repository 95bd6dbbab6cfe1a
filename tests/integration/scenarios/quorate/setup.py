# SPDX-License-Identifier: BSD-3-Clause
"""`quorate join`, `leave`, `set` and `cancel` on running clusters. setup_faults.py has the failures."""

import re
import shlex
import signal
import types

import pytest

from lab import admin, doctor, tooltext
from lab.admin import FAILED, WAITING, Site, conf, in_turn, quorate, systemctl, wait_idle, wait_votes
from lab.certs_by_hand import run
from lab.net import Wires
from lab.our_device import wait_agreed, wait_extended
from lab.programs import program
from lab.proxmox import version
from lab.wait import wait_for

from .. import ANY_CORE, ANY_NODES


def _findings(node):
    return [found["name"] for found in doctor.findings(node)]


@pytest.mark.check
@pytest.mark.sanitized
@pytest.mark.mixes(*ANY_NODES)
def test_setup_two_nodes__join_and_leave_never_cost_quorum(lab):
    """One command on the arbiter and one on each node give a two_node cluster its third vote. Repeating them changes
    nothing. Leaving brings the old state back. Quorum is never lost."""
    site = Site(lab)
    first, second = site.nodes
    before, old_file = site.states(), conf(first)
    site.join()
    assert "3 of 3 votes.\nTo hear of problems, run quorate notify" in admin.background_log(first)
    for node in site.nodes:
        assert systemctl(node, "is-enabled"), "the device starts at boot"
        assert "#" not in conf(node), "nothing is kept in comments, which pcs and Proxmox drop"
        backups = node.host.path("etc").glob("corosync.conf.*")
        assert [path.read_text() for path in backups] == [old_file], "one backup"
        quorate(node, *site.joining, says=["needs no change", "The cluster has 3 of 3 votes."])
    in_turn(site.nodes, "leave", "--two-node", "--force", votes=2)
    assert site.states() == before, "the state after leaving"
    if lab.device_flavour == "ours":
        wait_for("the arbiter not to miss the cluster", lambda: "alpha" not in doctor.quorate(site.arbiter).out, 30)
    second.kill_corosync()
    site.cluster.wait_quorate([1], members=[1])
    site.check_kept_quorum([first])


# ---- the check ----


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_setup_refusals__refused_join_changes_nothing(lab):
    """Without confirmation, with a wrong code, or with a file that is in doubt, nothing changes."""
    site = Site(lab)
    first, _ = site.nodes
    before, text, (code, _) = site.states(), conf(first), site.invite()
    shown = ["- two_node: 1", "+ algorithm: ffsplit", "If any one node or the arbiter fails, the others keep quorum."]
    quorate(first, *site.joining, "--dry-run", says=shown)
    quorate(first, *site.joining, stdin=code, status=FAILED, says=["--yes"])
    quorate(first, *site.joining, "--yes", status=FAILED, says=["code"])
    quorate(first, *site.joining, "--yes", stdin="AAAAA-AAAAA\n", status=FAILED)
    quorate(first, "set", "tie_breaker", "n2", "--yes", status=FAILED, says=["has no arbiter"])
    for edited, reasons in (
        (text + "quorum {\n}\n", ['second "quorum"', f"host: {site.arbiter.address}"]),
        (site.with_nodes(text, 4), ["node list", "corosync-cfgtool -R"]),
        (text.replace(Wires.address("lan", 2), Wires.address("lan", 9)), ["node list"]),
        (text.replace("nodeid: 2", "nodeid: 9"), ["node list"]),
    ):
        admin.write_conf([first], edited)
        quorate(first, *site.joining, "--force", stdin=code, status=FAILED, says=reasons)
    admin.write_conf([first], text)
    assert site.states() == before, "the state"


@pytest.mark.ci
def test_setup_after_plain_su__finds_the_programs_in_sbin(lab):
    site = Site(lab)
    first, second = site.nodes
    site.stage_certificates()

    def join(node, status, phrase):
        result = node.host.run(admin.command(*site.joining, "--yes"), env={"PATH": "/usr/bin:/bin"}, timeout_s=240)
        assert result.status == status and phrase in result.out + result.err, result

    for name in ("corosync", "corosync-cfgtool"):
        run(first.host, "/usr/bin/mount", "--bind", "/dev/null", f"/usr/sbin/{name}")
        join(first, FAILED, f"Cannot run {name}")
        run(first.host, "/usr/bin/umount", f"/usr/sbin/{name}")
    good = conf(first)
    admin.write_conf([first], good.replace("logging {", "logging {\n    syslog_facility: nonsense"))
    join(first, FAILED, "corosync -t shows")
    admin.write_conf([first], good)
    join(first, WAITING, "Waiting for n2")
    join(second, 0, "The cluster has 3 of 3 votes.")
    wait_idle(site.nodes)


@pytest.mark.mixes(*ANY_NODES)
def test_setup_leave_says_the_price(lab):
    """With or without two_node, two nodes are worse off without their arbiter. `leave` says how, and mentions
    two_node. Answering yes to every question does not set it."""
    site = Site(lab).join()
    first, second = site.nodes
    before = site.states()
    warning = ["more fragile", "If n1 or n2 fails, the cluster loses quorum", "add --two-node", "add --force"]
    quorate(first, "leave", "--yes", status=FAILED, says=warning)
    quorate(first, "leave", "--two-node", "--yes", status=FAILED, says=["both sides keep quorum", "add --force"])
    assert site.states() == before, "the state"
    terminal = ["/usr/bin/script", "--quiet", "--return", "--command", shlex.join(admin.command("leave")), "/dev/null"]
    asked = first.host.run(terminal, stdin="y\ny\n")
    assert asked.status == WAITING and re.findall(r"(.*) \[y/N\]", asked.out) == ["Continue?"], asked
    quorate(second, "leave", "--two-node", "--force", status=FAILED, says=['on n1 was "quorate leave"'])
    quorate(second, "leave", "--force")
    assert "two_node" not in conf(first), "two_node is not set"


@pytest.mark.mixes(*ANY_NODES)
def test_setup_three_nodes__join_needs_force_and_chooses_lms(lab):
    """`join` advises against an arbiter for three nodes. With --force they get lms, and keep quorum."""
    site = Site(lab, nodes=3)
    warning = ["only while the arbiter is up", "odd number of nodes is better off without an arbiter", "--force"]
    quorate(site.nodes[0], *site.joining, "--yes", status=FAILED, says=warning)
    site.join(5, "--force")
    assert "algorithm: lms" in conf(site.nodes[0]), "lms"
    in_turn(site.nodes, "leave", "--force", votes=3)
    wait_votes(site.nodes, 3)
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_NODES)
def test_setup_with_sbd__join_is_refused_until_the_timeouts_fit(lab):
    """SBD's usual watchdog timeout stops `join`, until the file has the sync_timeout of docs/howto/sbd.md."""
    site = Site(lab)
    first, _ = site.nodes
    doctor.own_etc(first)
    admin.root(first, "/etc/default/sbd").write_text("SBD_WATCHDOG_TIMEOUT=5\n")
    admin.root(first, "/run/sbd.pid").write_text("1\n")
    quorate(first, *site.joining, "--yes", status=FAILED, says=["SBD's watchdog may reset this node", "--force"])
    section = "two_node: 1\n    device {\n        sync_timeout: 4000\n    }"
    admin.write_conf(site.nodes, conf(first).replace("two_node: 1", section))
    site.join()
    assert "sync_timeout: 4000" in conf(first), "the setting is kept"


@pytest.mark.mixes(*ANY_NODES)
def test_setup_corosync_disabled__device_stays_disabled_too(lab):
    """An enabled device would start corosync at boot. So it stays disabled where corosync is, and the doctor agrees."""
    site = Site(lab)
    systemctl(site.nodes[0], "disable", "corosync")
    site.join()
    assert [systemctl(node, "is-enabled") for node in site.nodes] == [False, True], "which devices are enabled"
    assert "does not start at boot" in admin.background_log(site.nodes[0]), "join says so"
    assert "device_boot" not in _findings(site.nodes[0]), "the doctor does not ask to enable it"


# ---- waiting ----


@pytest.mark.mixes(*ANY_NODES)
def test_setup_waiting__command_shows_in_the_status_and_can_be_cancelled(lab):
    """A command that waits shows in the status. It ends by `cancel`, by a signal, or by a newer command."""
    site = Site(lab)
    first, second = site.nodes
    before, codes = site.states(), site.invite()
    quorate(first, "cancel", status=FAILED, says=["No command is waiting"])
    quorate(first, *site.joining, "--yes", stdin=codes[0], status=WAITING)
    quorate(first, status=1, says=[shlex.join(site.joining), "Waiting for n2", "quorate cancel"])
    quorate(first, "cancel", says=["Cancelled"])
    wait_idle([first])
    for stop in (
        lambda: waiting.signal(signal.SIGINT),
        lambda: quorate(first, "cancel"),
        lambda: quorate(first, "leave", says=["Stopping the earlier"]),
    ):
        waiting = admin.start_waiting(first, *site.joining, "--yes")
        stop()
        assert waiting.wait(60) == FAILED and "was cancelled" in waiting.text(), waiting.text()
        assert "change" not in _findings(first), "the status no longer shows it"
    both = f"{shlex.join(admin.command(*site.joining, '--yes'))}; {shlex.join(admin.command('leave'))}"
    first.host.run(["/usr/bin/sh", "-c", both], ok=True)  # the first has only just moved to the background
    wait_idle([first])
    quorate(second, *site.joining, "--yes", stdin=codes[1], status=WAITING, says=["Waiting for n1"])
    assert site.states() == before, "the state"


@pytest.mark.mixes(*ANY_NODES)
def test_setup_name_and_address__mismatch_is_reported_on_both_nodes(lab):
    """One node joins by address and one by name. Both say so, and the corrected command needs no new code."""
    site = Site(lab)
    first, second = site.nodes
    codes = site.invite()
    both = [f'"quorate join {site.arbiter.address}"', '"quorate join arbiter4"']
    quorate(first, *site.joining, "--yes", stdin=codes[0], status=WAITING)
    quorate(second, "join", "arbiter4", "--yes", stdin=codes[1], status=FAILED, says=both)
    wait_for("n1 to say why it waits", lambda: both[1] in admin.background_log(first), 30)
    quorate(first, "doctor", status=1, says=both)
    quorate(second, *site.joining, "--yes")
    wait_votes(site.nodes, 3)


# ---- settings and nodes ----


@pytest.mark.mixes(*ANY_NODES)
def test_setup_set__new_tie_breaker_decides_and_survives_a_join(lab):
    """`set` takes a node's name, and the new tie-breaker decides. A later `join` keeps all settings, lms included."""
    site = Site(lab).join()
    first, _ = site.nodes
    for words in (["tie_breaker", "n3"], ["without_arbiter", "allways"], ["algorithm", "test"], ["token", "1"]):
        quorate(first, "set", *words, "--force", status=FAILED, says=[words[0]])
    quorate(first, "set", "tie_breaker", "n2", "--dry-run", says=["+ tie_breaker: 2", "only n2 keeps quorum"])
    for words in (["algorithm", "lms"], ["tie_breaker", "n2"]):
        in_turn(site.nodes, "set", *words, "--yes", votes=3)
    if lab.device_flavour == "ours":
        in_turn(site.nodes, "set", "without_arbiter", "600", "--yes", votes=3)
        assert "without_arbiter (str) = 600" in admin.state(first)[1], "corosync has the setting"
    else:
        quorate(first, "set", "without_arbiter", "600", "--yes", status=FAILED, says=["ignores without_arbiter"])
    site.cluster.wait_votes({1: "ACK", 2: "ACK"})
    quorate(first, *site.joining, "--yes", says=["needs no change"])
    assert "LMS" in str(tooltext.clusters(site.arbiter.tool("-l").out)["alpha"]), "the algorithm is still lms"
    site.check_kept_quorum()
    site.cluster.partition([1], [2])
    site.cluster.wait_quorate([2], not_quorate=[1])


@pytest.mark.mixes(*ANY_NODES)
def test_setup_add_and_remove_nodes__first_two_nodes_keep_quorum(lab):
    """A cluster grows from two nodes to four and shrinks again, as in docs/howto/nodes.md. The first two nodes never
    lose quorum."""
    site = Site(lab, nodes=4, listed=2).join()
    for count in (3, 4):
        site.list_nodes(count)
        new = site.nodes[-1]
        admin.boot(new)
        site.cluster.wait_quorate(range(1, count + 1))
        in_turn([new], *site.joining, votes=count + 1, codes=site.invite([new]))
    for count, words in ((3, ["leave"]), (2, site.joining)):
        admin.shut_down(site.nodes[-1])
        site.cluster.wait_quorate(range(1, count + 1))
        site.list_nodes(count)
        in_turn(site.nodes, *words, "--yes", votes=3)
        wait_votes(site.nodes, 3)
    site.check_kept_quorum()
    site.cluster.partition([1], [2])
    site.cluster.wait_quorate([1], not_quorate=[2])


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("count", [3, 4])
def test_setup_grow_with_two_node__is_a_problem_until_the_key_is_deleted(lab, count):
    site = Site(lab, nodes=count, listed=2, quorum={"two_node": 1})
    first, check = site.nodes[0], "two_node_with_more_nodes"
    assert check not in _findings(first), "two nodes may have two_node"
    site.list_nodes(count)
    doctor.wait_first(first, check, f"a cluster of {count} nodes")
    for node in site.nodes[2:]:
        admin.boot(node)
    wait_votes(site.nodes, count)
    for node in site.nodes:
        finding = doctor.wait_first(node, check, "Remove the two_node line")
    quorate(first, status=2, says=["both sides keep quorum"])
    admin.write_conf(site.nodes, re.sub(r" *two_node: 1\n", "", conf(first)))
    doctor.follow(first, finding, "corosync-cfgtool")
    for node in site.nodes:
        doctor.wait_gone(node, check)
    site.check_kept_quorum(site.nodes[:2])
    others = list(range(2, count + 1))
    site.cluster.partition([1], others)
    site.cluster.wait_quorate(others, not_quorate=[1])


@pytest.mark.mixes(*ANY_NODES)
@pytest.mark.parametrize("count", [2, 4])
def test_setup_grow_to_odd_number__cluster_needs_no_arbiter(lab, count):
    """The recipe of docs/howto/nodes.md, with plain corosync. Afterwards the arbiter and the first node fail."""
    site = Site(lab, nodes=count + 1, listed=count).join(count + 1)
    old = list(site.nodes)
    in_turn(old, "leave", "--force", votes=count)
    site.list_nodes(count + 1)
    admin.boot(site.nodes[-1])
    wait_votes(site.nodes, count + 1)
    site.arbiter.kill()
    site.lose(1)
    site.check_kept_quorum(old[1:])


# ---- with a dead node ----


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "proxmox", [pytest.param(False, id="plain"), pytest.param(True, id="proxmox", marks=pytest.mark.ci)]
)
def test_setup_leave_after_removal__last_node_keeps_quorum(lab, proxmox):
    """n2 is dead. Once it is removed from the node list, n1 leaves without losing quorum even for a moment."""
    site = Site(lab, proxmox=proxmox).join()
    first, _ = site.nodes
    site.lose(2)
    quorate(first, "leave", "--force", status=FAILED, says=["would cost the cluster its quorum", "remove them"])
    site.list_nodes(1)
    quorate(first, "leave", "--yes", says=["must stay off", "The cluster has 1 of 1 votes."])
    assert "device" not in conf(first) and not systemctl(first, "is-active"), "the device is gone"
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
def test_setup_leave_with_dead_node__survivor_keeps_quorum(lab):
    """n2 is dead but still listed. n1 changes a setting, and then leaves with two_node. It keeps quorum."""
    site = Site(lab).join()
    first, _ = site.nodes
    site.lose(2)
    for words in (["set", "tie_breaker", "n2"], ["leave", "--two-node"]):
        quorate(first, *words, "--yes", status=FAILED, says=["will not reach n2"])
        quorate(first, *words, "--force")
    assert not systemctl(first, "is-active"), "the device is stopped"
    site.check_kept_quorum([first])


@pytest.mark.mixes(*ANY_NODES)
def test_setup_leave_two_of_three__both_nodes_keep_quorum(lab):
    """With lms, two of three nodes depend on the arbiter's votes. They leave, and keep quorum."""
    site = Site(lab, nodes=3).join(5, "--force")
    site.lose(3)
    in_turn(site.nodes[:2], "leave", "--force", votes=2)
    site.check_kept_quorum(site.nodes[:2])


@pytest.mark.mixes(*ANY_CORE)
def test_setup_node_back_behind_broken_link__leave_is_refused(lab):
    """n2 was fenced, and starts again while the link is still down. n1's verdict is older, but it must not leave."""
    site = Site(lab).join()
    first, second = site.nodes
    in_turn(site.nodes, "set", "without_arbiter", "0", "--force", votes=3)
    site.lose(2)
    site.cluster.partition([1], [2])
    lab.wires.heal("arb", "n2")
    second.start()
    wait_for("n2 to connect", second.connected, 30)
    quorate(first, "leave", "--two-node", "--force", status=FAILED, says=["could cause split brain"])


@pytest.mark.mixes(*ANY_CORE)
def test_setup_in_partition__changes_are_refused_even_with_force(lab):
    """In a network partition, not even --force lets one side change how votes are counted, until the other is off."""
    site = Site(lab).join()
    before = site.states()
    site.cluster.partition([1], [2])
    site.cluster.wait_quorate([1], not_quorate=[2])
    for node in site.nodes:
        for words in (["leave", "--two-node"], ["join", "arbiter4", "--replace"]):
            quorate(node, *words, "--force", status=FAILED, says=["could cause split brain"])
    assert site.states() == before, "the state"
    site.list_nodes(1)
    quorate(site.nodes[0], "leave", "--force", status=FAILED, says=["Node 2 is not in the node list"])
    site.cluster.nodes[2].power_off()
    wait_for(
        "leave to accept that n2 is off",
        lambda: quorate(site.nodes[0], "leave", "--dry-run", status=None).status == 0,
        60,
    )
    quorate(site.nodes[0], "leave", "--yes")


# ---- another arbiter ----


def _second_arbiter(lab):
    host = lab.host("second", {"arb": 50})
    run(host, program("corosync-qnetd-certutil", "ours"), "-i")
    host.start(
        [program("corosync-qnetd", "ours"), "-f", "-S", f"enrol_program={program('corosync-qnetd-enrol', 'ours')}"]
    )
    asking = [program("corosync-qnetd-tool", "ours"), "-l"]
    wait_for("the second arbiter", lambda: host.run(asking).status == 0, 30)
    return types.SimpleNamespace(host=host, address=Wires.address("arb", 50), listing=lambda: host.run(asking).out)


@pytest.mark.mixes(*ANY_NODES)
def test_setup_move_to_other_arbiter__old_certificate_stays_until_the_move_succeeds(lab):
    """The old certificate stays in use while n1 waits for n2, and comes back when the move has to be undone."""
    site = Site(lab).join()
    first, second = site.nodes
    new = _second_arbiter(lab)
    before, codes, words = site.states(), site.invite(arbiter=new), ["join", new.address, "--replace", "--yes"]
    quorate(first, "join", new.address, "--yes", status=FAILED, says=["add --replace"])
    quorate(first, *words, stdin=codes[0], status=WAITING)
    systemctl(first, "restart")
    wait_votes(site.nodes, 3)

    # A mount point can be written, but not replaced. That shows only after n1 has committed.
    run(second.host, "/usr/bin/mount", "--bind", *["/etc/corosync/corosync.conf"] * 2)
    quorate(second, *words, stdin=codes[1], status=FAILED, says=["Undoing"])
    wait_idle(site.nodes)
    assert site.states() == before, "the state after the undo"
    site.cluster.wait_votes({1: "ACK", 2: "ACK"})

    run(second.host, "/usr/bin/umount", "/etc/corosync/corosync.conf")
    in_turn(site.nodes, *words, votes=3)
    assert sorted(tooltext.clusters(new.listing())["alpha"]["nodes"]) == [1, 2], "the nodes at the new arbiter"
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
def test_setup_move_with_dead_node__survivor_keeps_quorum(lab):
    """n2 is dead, and then the arbiter too. n1 moves to another one while its extended lease lasts, and keeps
    quorum."""
    site = Site(lab, proxmox=True).join()
    first, _ = site.nodes
    wait_agreed(site.cluster)
    site.lose(2)
    wait_extended(first)
    site.arbiter.stop()
    new = _second_arbiter(lab)
    quorate(first, "join", new.address, "--replace", "--force", stdin=site.invite([first], new)[0])
    wait_for("the new arbiter's vote", lambda: re.search(r"\bACK", new.listing()), 30)
    site.cluster.hold("with the new arbiter", [1], 6)
    site.check_kept_quorum([first])


@pytest.mark.mixes(*ANY_NODES)
def test_setup_move_interrupts_quorum__join_warns_first(lab):
    """Without an extended lease, `join --replace` says first that quorum will be interrupted. On Proxmox, it writes the
    file while it still can."""
    site = Site(lab, proxmox=True).join()
    first, _ = site.nodes
    site.proxmox.rewrite(first, lambda text: text.replace("tls:", "without_arbiter: 0\ntls:"))
    site.lose(2)
    words = ["join", "arbiter4", "--replace"]
    quorate(first, *words, "--yes", status=FAILED, says=["Quorum will be interrupted"])
    site.check_kept_quorum([first])
    quorate(first, *words, "--force", says=["Changed /etc/pve/corosync.conf"])
    site.cluster.wait_quorate([1])


@pytest.mark.mixes(*ANY_NODES)
def test_setup_replace_lost_arbiter__nodes_move_without_losing_quorum(lab):
    """Without a backup, nodes move to a new arbiter at the same address with --replace."""
    site = Site(lab).join()
    first, second = site.nodes
    site.arbiter.stop()
    site.reinstall_arbiter()
    wait_for("n2 to lose the old vote", lambda: admin.total_votes(second) == 2, 60)
    codes = site.invite()
    quorate(first, *site.joining, stdin=codes[0], status=FAILED, says=["--replace"])
    quorate(first, *site.joining, "--replace", stdin=codes[0], status=WAITING)
    quorate(second, *site.joining, "--replace", stdin=codes[1])
    wait_votes(site.nodes, 3)
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
def test_setup_replace_while_node_is_off__quorum_returns_after_confirm_off(lab):
    """The arbiter is lost without a backup while n2 is off. n1 moves to a new one at the same address, and has quorum
    once n2 is confirmed to be off. n2 follows when it is back."""
    site = Site(lab).join()
    first, second = site.nodes
    wait_agreed(site.cluster)
    site.arbiter.stop()
    admin.shut_down(second)
    site.cluster.wait_quorate([], not_quorate=[1])
    site.reinstall_arbiter()
    words, codes = [*site.joining, "--replace", "--yes"], site.invite()
    quorate(first, *words, stdin=codes[0], status=WAITING, says=["does not have the arbiter's vote"])
    wait_for("n1 to wait for n2", lambda: "confirm-off 2" in first.device_tool("-s").out, 30)
    quorate(first, "confirm-off", "n2", "--yes")
    site.cluster.wait_quorate([1])
    second.start_corosync()
    site.cluster.wait_quorate([1, 2])
    quorate(second, *words, stdin=codes[1])
    wait_votes(site.nodes, 3)


# ---- Proxmox ----


@pytest.mark.mixes(*ANY_NODES)
def test_setup_proxmox__shared_file_is_edited_once_under_the_lock(lab):
    """The shared file is edited once, under Proxmox's lock, and only when every node is ready. The commands cope with
    Proxmox's way of writing it, and never set two_node."""
    site = Site(lab, proxmox=True)
    (first, second), proxmox = site.nodes, site.proxmox
    site.stage_certificates()
    waiting = admin.start_waiting(first, *site.joining, "--yes")
    waiting.signal(signal.SIGSTOP)
    other = admin.start_command(second, *site.joining, "--yes")
    admin.wait_commands(second, 2)
    proxmox.lock.mkdir()
    waiting.signal(signal.SIGCONT)
    wait_for("n1 to wait for the lock", lambda: "has locked" in waiting.text(), 30)
    assert version(proxmox.text(first)) == 7, "the version while the file is locked"
    proxmox.lock_expiry_s = 0.5
    assert (waiting.wait(60), other.wait(60)) == (0, 0), f"the statuses: {waiting.text()}"
    assert version(conf(second)) == 8 and not proxmox.lock.exists(), "the version is raised once, and the lock is free"

    proxmox.rewrite(second)
    quorate(first, "leave", "--two-node", "--force", status=FAILED, says=["Proxmox"])
    assert "two_node" not in quorate(first, "leave", "--dry-run").out, "two_node is not offered"
    in_turn(site.nodes, "leave", "--force", votes=2)
    assert version(conf(second)) == 10 and "device" not in conf(second), f"after leaving: {conf(second)}"
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_NODES)
def test_setup_proxmox_refusals__leave_the_shared_file_unchanged(lab):
    """Nothing is changed while /etc/pve is empty, or if Proxmox would not copy the file. An edit that is made while a
    command waits is not overwritten."""
    site = Site(lab, proxmox=True)
    (first, second), proxmox = site.nodes, site.proxmox
    text, words, codes = conf(first), [*site.joining, "--force"], site.invite()
    with proxmox.stopped(first):
        quorate(first, *words, stdin=codes[0], status=FAILED, says=["systemctl start pve-cluster"])
    admin.write_conf([first], text.replace("config_version: 7", "config_version: 20"))
    quorate(first, *words, stdin=codes[0], status=FAILED, says=["Proxmox does not update it"])
    admin.write_conf([first], text)

    quorate(first, *words, stdin=codes[0], status=WAITING)
    proxmox.rewrite(second, lambda text: text.replace("provider:", "expected_votes: 2\nprovider:"))
    before = site.states()
    quorate(second, *words, stdin=codes[1], status=FAILED, says=["failed on n1", "was edited after"])
    wait_idle(site.nodes)
    assert site.states() == before, "the state"
