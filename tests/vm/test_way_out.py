# SPDX-License-Identifier: BSD-3-Clause
"""The way out of a wait, as printed, on a stale node whose cluster systemd is still holding back after a boot."""
import json

from vm.machines import check, wait_three_votes
from vm.managers import install

WAIT_FOR_CABLE = """[Unit]
Before=network-online.target
[Service]
Type=oneshot
ExecStart=sh -c 'until [ -e /run/cable ]; do sleep 0.2; done'
[Install]
WantedBy=network-online.target
"""
STATUS = "quorate --timeout=10 | tr -s ' \\n' ' '"


def printed_commands(node):
    """The commands of the node's worst problem, in their order."""
    return json.loads(node.run("quorate --timeout=10 --format=json")[1])["findings"][0]["remedy_parts"][1::2]


def boot_and_stay_out(node):
    """Returns the printed commands that follow those which keep the node out."""
    node.boot()
    node.wait_says("systemctl list-jobs", r"corosync.service +start +waiting")
    disable, stop, *rest = printed_commands(node)
    node.says(f"{disable}; systemctl list-jobs", r"corosync.service +start +waiting")
    node.must(f"{stop}; touch /run/cable")
    node.wait_booted()
    node.says("! systemctl is-active corosync corosync-qdevice pacemaker", r"\A(inactive\n){3}")
    return rest


def test_way_out__cancels_a_queued_start(make_machines):
    arbiter, nodes = install(make_machines, "pacemaker pacemaker-cli-utils", pcsd=True)
    stale, current = nodes
    for machine in (arbiter, *nodes):
        machine.must("echo hacluster:secret | chpasswd")
    stale.must("pcs host auth n1 n2 arbiter.example -u hacluster -p secret")
    stale.must("pcs cluster setup mycluster n1 n2 --enable --start --wait=300")
    stale.must("pcs property set stonith-enabled=false; pcs resource create db ocf:pacemaker:Stateful promotable")
    stale.must("pcs quorum device add model net host=arbiter.example algorithm=ffsplit")
    stale.wait_says(STATUS, "gets no vote until it has rejoined")
    stale.shut_down()
    current.wait_says(STATUS, "The services have fully started", "until they have rejoined n2")
    current.shut_down()

    stale.boot()
    stale.wait_says(STATUS, "3. Switch n2 on")
    waiting = printed_commands(stale)
    (stale.tree / "etc/systemd/system/cable.service").write_text(WAIT_FOR_CABLE)
    stale.must("systemctl enable cable")
    stale.shut_down()
    _, start_current, _, _, start_stale, enable, *_ = rest = boot_and_stay_out(stale)
    check(rest == waiting[2:] == printed_commands(stale)[2:], "the steps stay the same", f"{waiting}\n{rest}")

    current.boot()
    current.wait_booted()
    current.must(start_current)
    current.wait_says(STATUS, "The services have fully started")
    stale.must(f"{start_stale}; {enable}; systemctl is-enabled corosync corosync-qdevice pacemaker")
    wait_three_votes(nodes, "after the last step")
    stale.wait_says("crm_mon -1", r"Promoted: \[ n2 \]", r"Unpromoted: \[ n1 \]")
