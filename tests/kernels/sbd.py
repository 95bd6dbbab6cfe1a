# SPDX-License-Identifier: BSD-3-Clause
"""Diskless SBD with the kernel's softdog, and Pacemaker with one resource, which prefers n2.

The timeouts are read from the table in corosync-qnetd(8), so the soak tests what the page advises.
n1 is Pacemaker's coordinator (DC). That is the worst case for a partition that n2 loses: n1 starts
fencing at once, while n2 must first elect itself before sbd learns that quorum is lost.
"""

import dataclasses
import json
import pathlib
import re
import time

from kernels.machines import GUEST, MIXES, Mix
from lab.cluster import program
from lab.wait import check, pause_ms

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/man/corosync-qnetd.8"
ROW = re.compile(r"(?m)^\.It (\w+)/(\w+) Ta (\d+) Ta [\d.]+ s Ta (\d+) Ta (\d+) Ta (\d+)")
WITHOUT_ARBITER_S = 60
"""Instead of the default of 300, so that a case can wait for the end of the extended lease."""
ARBITER_REBOOT_S = 25
"""Longer than a node lives without the extended lease (see `arbiter_lost`)."""
FENCED = r"Self-fencing .* assumed complete|Peer n\d was terminated"

SBD_DEFAULTS = """\
SBD_PACEMAKER=yes
SBD_WATCHDOG_DEV=/dev/watchdog
SBD_WATCHDOG_TIMEOUT={watchdog_s}
SBD_SYNC_RESOURCE_STARTUP=yes
SBD_MOVE_TO_ROOT_CGROUP=no
"""
# validate-with, dc-deadtime and startup-fencing only shorten the start of the cluster.
CIB = """\
<cib validate-with="none" admin_epoch="0" epoch="1" num_updates="0">
<configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="wait" name="stonith-watchdog-timeout" value="{fence_wait_s}"/>
<nvpair id="deadtime" name="dc-deadtime" value="3s"/>
<nvpair id="startup" name="startup-fencing" value="false"/>
</cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="service" class="ocf" provider="quorate" type="resource">
<operations><op id="stop" name="stop" interval="0" timeout="900s"/></operations>
</primitive></resources>
<constraints><rsc_location id="prefer" rsc="service" node="n2" score="100"/></constraints>
</configuration>
<status/>
</cib>
"""


@dataclasses.dataclass(frozen=True)
class Setup:
    mix: Mix
    token_ms: int
    sync_timeout_ms: int
    watchdog_s: int
    fence_wait_s: int

    def install(self, site):
        net = {"without_arbiter": WITHOUT_ARBITER_S} if self.mix.device == "ours" else {}
        # Leave some of the only processor to Pacemaker and the device: a core is busy while it waits for a vote.
        # The GFS2 cases use knet and real-time priority.
        site.install(
            self.mix,
            tie_breaker="1",  # the node with the resource has to lose
            transport="udpu",
            real_time=False,
            token_ms=self.token_ms,
            sync_timeout_ms=self.sync_timeout_ms,
            net=net,
        )
        for machine in site.machines:
            machine.write("/etc/default/sbd", SBD_DEFAULTS.format(watchdog_s=self.watchdog_s))
            machine.write("/var/lib/pacemaker/cib/cib.xml", CIB.format(fence_wait_s=self.fence_wait_s))


def _start_pacemaker(machine):
    machine.run(f"install -D {GUEST}/resource /usr/lib/ocf/resource.d/quorate/resource")
    environment = "set -a; . /etc/default/sbd; PCMK_logfile=none"
    machine.start(f"{environment}; sbd -p /run/sbd.pid watch")
    machine.wait_line("Using watchdog device", machine.booted_at)
    machine.start(f"{environment}; pacemakerd")


def _both_run(site):
    """Boot the machines that are off, and wait until the resource runs on n2 and Pacemaker is idle."""
    n1, n2 = site.machines
    for machine in site.boot():
        _start_pacemaker(machine)
        machine.wait_line("State transition .* -> S_(IDLE|NOT_DC)", machine.booted_at)
    n2.wait("the resource", lambda: "started" in n2.last("resource: st"))
    n1.wait(
        "an idle coordinator",
        lambda: n1.lines("Initiating start .* on n2", n2.booted_at) and "-> S_IDLE" in n1.last("State transition"),
    )
    for machine in site.machines:
        machine.wait_line(r"Servant pcmk is healthy", machine.booted_at)
    n2.run("touch /run/stop-slowly")


def _doctor_objects(machine):
    answer = machine.run(f"{program('quorate/quorate', 'ours')} --timeout=20 doctor --format=json || true")
    check(answer.startswith("{"), f"quorate doctor fails: {answer}")
    return any(finding["name"].startswith("sbd_") for finding in json.loads(answer)["findings"])


def _takeover(site, since):
    """Wait until n2 has been reset and n1 runs the resource. Returns the margin, by which the reset came before n1
    took n2 for fenced, and a report."""
    n1, n2 = site.machines
    reset_at = n2.wait_reset()
    fenced_at = n1.wait_line(FENCED, since)
    started_at = n1.wait_line("resource: started", since)
    check(fenced_at < started_at, "n1 started the resource without fencing n2")
    # An upstream device that freezes after the partition has begun can hold its vote a little beyond sync_timeout.
    check(site.mix.device == "upstream" or not n1.lines("quorum quorate=0", since), "n1 lost quorum")
    ring_at = n1.wait_line(r"ring id=\S+ nodes=1$", since)
    return fenced_at - reset_at, (
        f"margin {fenced_at - reset_at:.1f} s; after n1's new ring, n2 was reset at {reset_at - ring_at:.1f} s, "
        f"taken for fenced at {fenced_at - ring_at:.1f} s, and the resource started at {started_at - ring_at:.1f} s"
    )


def _takeover_with_frozen_device(site):
    """n2 shows its old quorum for all of sync_timeout only if its device has polled within quorum.device.timeout
    (10 s) before the new ring. An upstream device polls only every 5 s, so it must be frozen a little later."""
    if site.mix.device == "ours":
        site.n2.freeze("device")
        since = site.partition()
    else:
        since = site.partition()
        site.n2.wait_line("Token has not been received", since)
        site.n2.freeze("device")
    ring_at = site.n2.wait_line(r"ring id=\S+ nodes=2$", since)
    result = _takeover(site, since)
    check(
        not [line for line in site.n2.lines("quorum quorate=0", since) if line.at < ring_at + 2],
        "n2 lost quorum without waiting for its device, so this was not the worst case",
    )
    return result


def partition(site):
    """n2 loses quorum at once, but cannot stop the resource in time."""
    _both_run(site)
    margin, report = _takeover(site, site.partition())
    check(margin > 0, report)
    return report


def frozen_device(site):
    """The worst case, from which stonith-watchdog-timeout is derived."""
    _both_run(site)
    check(not _doctor_objects(site.n1), "quorate doctor objects to the values of the manual page")
    margin, report = _takeover_with_frozen_device(site)
    check(margin > 0, report)
    return report


def unsafe(site):
    """The usual advice, twice the watchdog timeout, fails the case `frozen_device`."""
    _both_run(site)
    check(_doctor_objects(site.n1), "quorate doctor accepts twice the watchdog timeout")
    margin, report = _takeover_with_frozen_device(site)
    check(margin < 0, f"the old values were safe this time: {report}")
    return report


def _check_undisturbed(machine, since):
    check(machine.running, f"{machine.name} was reset")
    check(not machine.lines("quorum quorate=0", since), f"{machine.name} lost quorum")
    check(not machine.lines("resource: stopping", since), f"{machine.name} stopped the resource")


def power_loss(site):
    """Of n1, which the tie-breaker prefers. n2 must get the vote before sync_timeout ends."""
    _both_run(site)
    n1, n2 = site.machines
    since = time.monotonic()
    n1.power_off()
    n2.wait_line(FENCED, since)
    _check_undisturbed(n2, since)
    waited_s = n2.wait_line("quorum quorate=1 members=2$", since) - n2.wait_line(r"ring id=\S+ nodes=2$", since)
    return f"n2 waited {waited_s:.1f} s for the vote"


def _lone_survivor(site):
    if site.n1.running or not site.n2.running:
        power_loss(site)
    if site.mix.arbiter == site.mix.device == "ours":
        tool = program("corosync-qdevice-tool", "ours")
        site.n2.wait("the extended lease", lambda: "Extended lease left" in site.n2.run(f"{tool} -s -v"))
    since = site.note("the arbiter loses power")
    site.arbiter.power_off()
    return since


def arbiter_reboot(site):
    """n2 is alone, and lives through a reboot of the arbiter."""
    since = _lone_survivor(site)
    pause_ms(ARBITER_REBOOT_S * 1000)
    site.arbiter.boot()
    site.n2.wait("the arbiter's vote", lambda: site.arbiter.votes("alpha").get(2) == "ACK")
    _check_undisturbed(site.n2, since)
    return f"the arbiter was off for {ARBITER_REBOOT_S} s"


def arbiter_lost(site):
    """n2 is alone, and the arbiter stays away: n2 is reset when its lease has ended."""
    since = _lone_survivor(site)
    lived_s = site.n2.wait_reset() - since
    if site.mix.arbiter == site.mix.device == "ours":
        check(lived_s > WITHOUT_ARBITER_S, f"n2 was reset after {lived_s:.1f} s, within its extended lease")
    return f"n2 was reset after {lived_s:.1f} s"


def cases():
    """(name, setup, function), in the order in which they share machines."""
    plan = []
    rows = ROW.findall(MANUAL.read_text(encoding="utf-8"))
    check(rows, f"no table of SBD timeouts in {MANUAL}")
    for arbiter, device, *numbers in rows:
        values = [int(number) for number in numbers]
        if arbiter == "distant":
            plan += [
                (f"distant_{name}", Setup(MIXES[name], *values), [frozen_device, power_loss])
                for name in ("ours", "upstream_core")
            ]
        elif device == "Quorate":
            ours = Setup(MIXES["ours"], *values)
            plan += [
                ("old_values", dataclasses.replace(ours, fence_wait_s=2 * ours.watchdog_s), [unsafe]),
                ("ours", ours, [partition, frozen_device, power_loss, arbiter_reboot, arbiter_lost]),
                (
                    "upstream_core",
                    Setup(MIXES["upstream_core"], *values),
                    [partition, frozen_device, power_loss, arbiter_reboot],
                ),
                (
                    "upstream_arbiter",
                    Setup(Mix("upstream", "ours", "upstream"), *values),
                    [frozen_device, power_loss, arbiter_lost],
                ),
            ]
        elif arbiter == "Quorate":
            plan.append(
                (
                    f"upstream_device_{values[0]}",
                    Setup(Mix("ours", "upstream", "upstream"), *values),
                    [frozen_device, power_loss],
                )
            )
        else:
            plan.append(
                ("all_upstream", Setup(Mix("upstream", "upstream", "upstream"), *values), [frozen_device, power_loss])
            )
    return [(f"sbd_{name}_{case.__name__}", setup, case) for name, setup, functions in plan for case in functions]
