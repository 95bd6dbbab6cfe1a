# SPDX-License-Identifier: BSD-3-Clause
"""`quorate join` and `leave` fail or are killed, at every step and on either node."""

import contextlib
import itertools
import re
import shutil
import signal

import pytest

from lab import admin
from lab.admin import FAILED, WAITING, Site, conf, quorate, start_command, wait_idle, wait_votes
from lab.certs_by_hand import run
from lab.wait import pause_ms, wait_for

from .. import ANY_CORE, ANY_NODES

_LEAVE = ["leave", "--two-node", "--force"]
_DIES_AT_WRITE = ["/usr/bin/strace", "-o/dev/null", "-P/etc/corosync", "--inject=/^renameat:signal=KILL"]
_OURS = re.compile(r"corosync\.conf(\.\d{8}-\d{6})?|qdevice/net/(nssdb|staged)/.*")

_SYSTEMCTL = """#!/bin/sh
case $1 in is-*) exec /usr/bin/systemctl "$@"; esac
echo "$1" >>"$0.calls"
[ "$(wc -l <"$0.calls")" = {number} ] || exec /usr/bin/systemctl "$@"
echo INJECTED >{trace}
{fault}
"""


class _Fault:
    """Hits a command at its n-th call of systemctl or of a system call. Every change on disk is one of these."""

    def __init__(self, lab, kind, call, number):
        self.name = f"{kind} at {call} {number}"
        directory = lab.scratch / "fault"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        self.trace = directory / "trace"
        self.trace.touch()
        if call == "systemctl":
            real = '/usr/bin/systemctl "$@"'
            fault = {"killed": f"{real}; kill -9 $PPID", "failing": "exit 1"}.get(
                kind, f"kill -{kind} -$PPID && {real}"
            )
            (directory / call).write_text(_SYSTEMCTL.format(number=number, trace=self.trace, fault=fault))
            (directory / call).chmod(0o755)
            self.wrapper = ["/usr/bin/env", f"PATH={directory}:/usr/sbin:/usr/bin"]
        else:
            inject = f"--inject={call}:{'signal=KILL' if kind == 'killed' else 'error=EIO'}:when={number}"
            tracing = ["/usr/bin/strace", "-o", self.trace, f"--trace={call}", inject]
            self.wrapper = ["/usr/bin/env", "ASAN_OPTIONS=detect_leaks=0", *tracing]

    @property
    def has_hit(self):
        return bool(re.search("INJECTED|killed by SIGKILL", self.trace.read_text()))


def _foreign_files(site):
    return {
        path: path.read_bytes()
        for node in site.nodes
        for path in node.host.path("etc").rglob("*")
        if path.is_file() and not _OURS.fullmatch(str(path.relative_to(node.host.path("etc"))))
    }


def _finish(commands, what):
    for command in commands:
        assert command.wait(180) == 0, f"{what}: {command.name}: {command.text()}"


def _run_everywhere(site, words, what):
    _finish([start_command(node, *words) for node in site.nodes], what)
    return site.states()


def _with_fault(site, victim, words, fault, old):
    """After a kill, one repeated command finishes the change. After a failure, the old state holds on both nodes."""
    what = f"{words[0]} {fault.name}"
    (other,) = [start_command(node, *words) for node in site.nodes if node is not victim]
    hit = start_command(victim, *words, wrapper=fault.wrapper)
    status = hit.wait(180)
    site.cluster.lab.note(f"{what}: status {status}")
    if status == FAILED and fault.name.startswith("failing"):
        assert other.wait(180) == FAILED and f"failed on n{victim.id}" in other.text(), f"{what}: {other.text()}"
        wait_idle(site.nodes)
        assert site.states() == old, f"{what}: the state after the undo"
        _run_everywhere(site, words, what)
    else:
        _finish([start_command(victim, *words) if status == -signal.SIGKILL else hit, other], what)


@pytest.mark.busy
@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "proxmox", [pytest.param(False, id="plain"), pytest.param(True, id="proxmox", marks=pytest.mark.soak)]
)
@pytest.mark.parametrize("victim_id", [1, 2], ids=["n1", "n2"])
@pytest.mark.parametrize("kind", ["killed", "failing"])
def test_setup_fault__at_any_step_keeps_the_old_state_or_a_retry_finishes(lab, kind, victim_id, proxmox):
    """A fault at every step of join and leave: the old state holds, or one repeated command finishes the change. Quorum
    is never lost, and no other file changes."""
    site = Site(lab, proxmox=proxmox)
    victim = site.cluster.nodes[victim_id]
    store = victim.host.path("etc", "qdevice", "net")
    site.stage_certificates()
    for name in ("authkey", "corosync.conf.new", "corosync.conf.bak", "qdevice/net/notes"):
        victim.host.path("etc", name).write_text(name)
    shutil.copytree(store, lab.scratch / "store")
    foreign = _foreign_files(site)
    if proxmox:
        site.proxmox.lock_expiry_s = 3
    cycle = [[*site.joining, "--yes"], ["leave", "--force"] if proxmox else _LEAVE]
    states = [site.states(), *(_run_everywhere(site, words, "without a fault") for words in cycle)]
    # Every rename has an fsync before it and after it.
    for call in ("systemctl", "fsync" if kind == "killed" else "/^renameat"):
        for number in itertools.count(1):
            shutil.rmtree(store)
            shutil.copytree(lab.scratch / "store", store)  # so that join has a certificate to install
            has_hit = False
            for words, old, new, votes in zip(cycle, states, states[1:], (3, 2)):
                fault = _Fault(lab, kind, call, number)
                _with_fault(site, victim, words, fault, old)
                has_hit = has_hit or fault.has_hit
                assert site.states() == new, f"{words[0]} {fault.name}: the new state"
                wait_votes(site.nodes, votes)
            if not has_hit:
                break
        assert number > 3, f"only {number - 1} faults were injected at {call}"
    assert _foreign_files(site) == foreign, "the files that are not ours"
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
def test_setup_waiting_command_stalls__last_node_waits_for_it_and_finishes(lab):
    """n1's waiting command is stopped for 5 s while the command runs on n2, which must not take it for absent."""
    site = Site(lab)
    first, second = site.nodes
    site.stage_certificates()
    wait_idle(site.nodes)
    stalled = admin.start_waiting(first, *site.joining, "--yes")
    stalled.signal(signal.SIGSTOP)
    last = second.host.start(admin.command(*site.joining, "--yes"), log="quorate")
    admin.wait_commands(second, 2)
    pause_ms(5000)
    stalled.signal(signal.SIGCONT)
    _finish([last, stalled], "after the stall")
    assert "Waiting for" not in last.text() and "The cluster has 3 of 3 votes" in last.text(), last.text()
    site.check_kept_quorum()


_SLOW_READER = """
import ctypes, sys, time
CS_OK = 1
cmap, handle, iteration = ctypes.CDLL("libcmap.so.4"), ctypes.c_uint64(), ctypes.c_uint64()
key = ctypes.create_string_buffer(256)
assert cmap.cmap_initialize(ctypes.byref(handle)) == CS_OK
assert cmap.cmap_iter_init(handle, b"quorum.", ctypes.byref(iteration)) == CS_OK
while key.value.decode() != sys.argv[1]:
    assert cmap.cmap_iter_next(handle, iteration, key, None, None) == CS_OK
print("at the key", flush=True)
while cmap.cmap_get(handle, sys.argv[2].encode(), None, None, None) != CS_OK:
    time.sleep(0.01)
while cmap.cmap_iter_next(handle, iteration, key, None, None) == CS_OK:
    pass
"""


def _start_slow_reader(node, old_key, new_key):
    """Starts a program that lists corosync's keys, and stays at `old_key` until `new_key` appears."""
    reader = node.host.start(["/usr/bin/python3", "-c", _SLOW_READER, old_key, new_key], log="reader")
    wait_for("the reader", lambda: "at the key" in reader.text(), 30)
    return reader


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "nodes, key", [pytest.param(2, "two_node", marks=pytest.mark.ci), (2, "expected_votes"), (4, "expected_votes")]
)
def test_setup_key_is_read_during_the_reload__join_succeeds(lab, nodes, key):
    """A program on n2 is listing corosync's keys, and has just reached one that the reload removes."""
    site = Site(lab, nodes)
    second = site.nodes[1]
    if key == "expected_votes":
        admin.write_conf(site.nodes, conf(second).replace("provider:", f"expected_votes: {nodes}\nprovider:"))
        run(second.host, "/usr/sbin/corosync-cfgtool", "-R")
    reader = _start_slow_reader(second, f"quorum.{key}", "quorum.device.model")
    site.join(votes=nodes + 1)
    assert reader.wait(30) == 0, reader.text()
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("key", ["model", "votes"])
def test_setup_device_key_is_read_during_the_reload__leave_succeeds(lab, key):
    """A program on n2 is listing corosync's keys, and has just reached one of the device."""
    site = Site(lab).join()
    second = site.nodes[1]
    reader = _start_slow_reader(second, f"quorum.device.{key}", "quorum.two_node")
    admin.in_turn(site.nodes, *_LEAVE, votes=2)
    assert reader.wait(30) == 0, reader.text()
    assert "2Node" in run(second.host, "/usr/sbin/corosync-quorumtool", "-s").out
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_CORE)
def test_setup_set_fails__change_is_undone_on_both_nodes(lab):
    """n2 cannot restart its device with the new algorithm."""
    site = Site(lab).join()
    first, second = site.nodes
    before, words = site.states(), ["set", "algorithm", "lms", "--yes"]
    fault = _Fault(lab, "failing", "systemctl", 1)
    for command in (start_command(first, *words), start_command(second, *words, wrapper=fault.wrapper)):
        assert command.wait(180) == FAILED, command.text()
    assert fault.has_hit
    wait_idle(site.nodes)
    assert site.states() == before, "the state after the undo"
    wait_votes(site.nodes, 3)
    site.check_kept_quorum()


@contextlib.contextmanager
def _read_only(node, path):
    run(node.host, "/usr/bin/mount", "--bind", "-o", "ro", path, path)
    yield
    run(node.host, "/usr/bin/umount", path)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_setup_read_only__nothing_changes_and_both_nodes_say_why(lab):
    """n1 cannot write. Whichever node begins, nothing changes, no device is even restarted, and both say why."""
    site = Site(lab).join()
    first, second = site.nodes

    def observed():
        return site.states(), [admin.root(node, "/run/units/corosync-qdevice.pid").read_text() for node in site.nodes]

    before, reason = observed(), "Cannot write /etc/corosync/corosync.conf: Read-only file system"
    with _read_only(first, "/etc/corosync"):
        quorate(first, *_LEAVE, status=FAILED, says=[reason])
        quorate(second, *_LEAVE, status=FAILED, says=[f"failed on n1: {reason}"])
        wait_idle(site.nodes)
    with _read_only(first, "/etc/corosync/corosync.conf"):
        quorate(second, *_LEAVE, status=WAITING)
        quorate(first, *_LEAVE, status=FAILED, says=[reason])
        wait_idle(site.nodes)
    quorate(second, "doctor", status=1, says=[f"failed on n1: {reason}"])
    assert observed() == before, "the state"


@pytest.mark.mixes(*ANY_NODES)
def test_setup_reload_refused__does_not_cost_quorum(lab):
    """n2's file has a mistake that nobody has reloaded yet. An unknown user is found beforehand. A change of the link's
    protocol shows only in the reload, if cmap has it too. Upstream's corosync then drops the old keys anyway, so that
    there is no way back. Quorum is kept, and the command succeeds when the mistake is fixed."""
    site = Site(lab).join()
    first, second = site.nodes
    text = conf(second)
    sctp = text.replace("version: 2", "version: 2\ninterface {\nlinknumber: 0\nknet_transport: sctp\n}")
    key = "totem.interface.0.knet_transport"
    for mistaken, phrases in (
        (text + "uidgid {\nuid: no-such-user\n}\n", ["corosync -t", "Nothing has changed"]),
        (sctp, ["corosync has not accepted"]),
    ):
        admin.write_conf([second], mistaken)
        if mistaken == sctp:
            run(second.host, "/usr/sbin/corosync-cmapctl", "-s", key, "str", "sctp")
        before = [conf(node) for node in site.nodes]
        quorate(first, *_LEAVE, status=WAITING)
        quorate(second, *_LEAVE, status=FAILED, says=phrases)
        wait_idle(site.nodes)
        assert [conf(node) for node in site.nodes] == before, "the files"
    admin.write_conf([second], text)
    run(second.host, "/usr/sbin/corosync-cmapctl", "-d", key)
    admin.in_turn(site.nodes, *_LEAVE, votes=2)
    site.check_kept_quorum()


@pytest.mark.mixes(*ANY_NODES)
def test_setup_device_does_not_connect__join_is_rolled_back(lab):
    """n1 loses the arbiter while it waits for n2. The change fails its verification, and two_node works again."""
    site = Site(lab)
    first, second = site.nodes
    before, codes = site.states(), site.invite()
    quorate(first, *site.joining, "--yes", stdin=codes[0], status=WAITING)
    site.cluster.block_arbiter(1)
    quorate(second, *site.joining, "--yes", stdin=codes[1], status=FAILED, says=["failed on n1", "has not connected"])
    wait_idle(site.nodes)
    assert site.states() == before, "the state"
    site.check_kept_quorum()
    site.lose(1)


def _try_other_ways_out(site, words):
    """The files name different arbiters. Neither another command nor one node alone may start the devices."""
    first, second = site.nodes
    quorate(first, "set", "tie_breaker", "n2", "--force", status=WAITING)
    quorate(second, "set", "tie_breaker", "n2", "--force", status=FAILED, says=["the files must agree"])
    quorate(first, "doctor", status=2, says=['"quorate join arbiter4" is unfinished'])
    site.cluster.partition([1], [2])
    site.cluster.wait_quorate([], not_quorate=[1, 2])
    quorate(first, *words, status=FAILED, says=["will not reach n2"])
    site.cluster.heal()
    site.cluster.wait_all()


@pytest.mark.mixes(*ANY_NODES)
def test_setup_ctrl_c__does_not_interrupt_the_commit(lab):
    """Ctrl-C, or a lost terminal, signals the whole process group. During the commit, the command finishes anyway."""
    site = Site(lab)
    first, second = site.nodes
    site.stage_certificates()
    for kind, words, votes in (("INT", [*site.joining, "--yes"], 3), ("HUP", _LEAVE, 2)):
        fault = _Fault(lab, kind, "systemctl", 1)
        _finish([start_command(first, *words), start_command(second, *words, wrapper=fault.wrapper)], kind)
        assert fault.has_hit, "the signal was sent"
        wait_votes(site.nodes, votes)


@pytest.mark.mixes(*ANY_CORE)
def test_setup_survivor_of_unfinished_change__doctors_remedy_restores_quorum(lab):
    """On Proxmox, n1 dies when the devices are stopped and it is about to write. n2 then has no quorum, and cannot
    write. The doctor's remedy gets it back."""
    site = Site(lab, proxmox=True).join()
    first, second = site.nodes
    start_command(second, "leave", "--force")
    assert start_command(first, "leave", "--force", wrapper=_DIES_AT_WRITE).wait(60) == -signal.SIGKILL, "status"
    first.power_off()
    site.cluster.wait_quorate([], not_quorate=[2])
    quorate(second, "doctor", status=2, says=[f"quorate join {site.arbiter.address}"])
    quorate(second, *site.joining, "--force")
    site.cluster.wait_quorate([2])


@pytest.mark.mixes(*ANY_NODES)
def test_setup_reboot_half_way__repeated_command_finishes_the_change(lab):
    """The commands die when only n1 has the new file, and both nodes reboot. No device starts beside two_node or
    another arbiter, both nodes report the problem, and repeating the command finishes the change."""
    site = Site(lab)
    first, second = site.nodes
    site.stage_certificates()
    for words, votes in (([*site.joining, "--yes"], 3), (["join", "arbiter4", "--replace", "--yes"], 3), (_LEAVE, 2)):
        other, victim = start_command(first, *words), start_command(second, *words, wrapper=_DIES_AT_WRITE)
        assert victim.wait(60) == -signal.SIGKILL, f"status on n2: {victim.text()}"
        assert conf(first) != conf(second), "the files differ"
        quorate(first, "cancel", status=FAILED, says=["too late"])
        other.kill()
        for step in (admin.shut_down, admin.boot):
            for node in site.nodes:
                step(node)
        site.cluster.wait_all()
        for node in site.nodes:
            assert not admin.systemctl(node, "is-active"), "no device runs"
            quorate(node, "doctor", status=2, says=["is unfinished", f"quorate {words[0]} {words[1]}"])
        if "--replace" in words:
            _try_other_ways_out(site, words)
        admin.in_turn(site.nodes, *words, votes=votes)
        wait_votes(site.nodes, votes)
        assert admin.state(first) == admin.state(second), "the two nodes"


@pytest.mark.mixes(*ANY_NODES)
def test_setup_node_dies_before_commit__survivor_has_its_device_back(lab):
    """The command on n2 dies while the devices are being stopped, and then n2 itself. n1 has its device back by
    then."""
    site = Site(lab).join()
    first, second = site.nodes
    before = admin.state(first)
    other = start_command(first, *_LEAVE)
    stuck = lab.scratch / "systemctl"
    stuck.write_text("#!/bin/sh\nexec sleep infinity\n")
    stuck.chmod(0o755)
    victim = start_command(second, *_LEAVE, wrapper=["/usr/bin/env", f"PATH={lab.scratch}:/usr/sbin:/usr/bin"])
    wait_for("n1 to stop its device", lambda: not admin.systemctl(first, "is-active"), 60)
    victim.kill()
    record = first.host.path("lib", "quorate", "change")
    wait_for("n1 to wait again", lambda: record.read_text().startswith("waiting"), 60)
    assert admin.state(first) == before, f"the state of n1: {other.text()}"
    site.lose(2)
