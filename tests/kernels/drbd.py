# SPDX-License-Identifier: BSD-3-Clause
"""DRBD under Pacemaker and LINBIT's agent, with fencing, a network of its own, and a writer on ext4 (guest/writer).

Each case begins with the primary on n2, and n1 in sync. It ends by counting the acknowledged records that the primary
lacks. With our arbiter and device, the administrator follows docs/howto/replicated-data.md, and no record may be lost.
With upstream's, nothing warns the administrator, and the loss is only measured. Corosync is upstream's in both.
"""

import dataclasses
import functools
import json
import shlex
import time

from kernels.gfs2 import RECORDS, WROTE
from kernels.machines import DEADLINE_S, GUEST, MIXES, REPLICATION_NET, Mix
from lab import admin, guides, pacemaker
from lab.cluster import program
from lab.net import Wires
from lab.services import PRIMARY, wait_says
from lab.wait import check, pause_ms, wait_for

ALONE_S = 45
"""How long the administrator waits to see whether a node that has started alone runs the service."""
ASK_INTERVAL_MS = 3000
"""Asking without a pause would take the only processor away from Pacemaker."""

DRBD_CONF = """global {{ usage-count no; }}
resource r0 {{
    device /dev/drbd0; disk /dev/vdb; meta-disk internal;
    on n1 {{ address {n1}:7789; }}
    on n2 {{ address {n2}:7789; }}
    {handlers}
}}
"""
RESOURCES = f"""{pacemaker.FENCE_DEVICE}
<clone id="data-clone">{pacemaker.meta("data", promotable="true", notify="true")}
<primitive id="data" class="ocf" provider="linbit" type="drbd">
<instance_attributes id="data-attributes"><nvpair id="r0" name="drbd_resource" value="r0"/></instance_attributes>
<operations><op id="primary" name="monitor" interval="29s" role="Promoted"/>
<op id="secondary" name="monitor" interval="31s" role="Unpromoted"/></operations></primitive></clone>
<primitive id="writer" class="ocf" provider="quorate" type="writer"/>"""
CONSTRAINTS = """<rsc_location id="prefer" rsc="data-clone" role="Promoted" node="n2" score="100"/>
<rsc_colocation id="with" rsc="writer" with-rsc="data-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="after" first="data-clone" first-action="promote" then="writer" then-action="start"/>"""
DEFAULTS = f"<op_defaults>{pacemaker.meta('operations', timeout='150s')}</op_defaults>"

START_PACEMAKER = f"""mkdir -p /usr/lib/ocf/resource.d/quorate /run/resource-agents /run/drbd /var/lib/drbd
ln -s {GUEST}/writer /usr/lib/ocf/resource.d/quorate/writer
ln -s {GUEST}/fence /usr/sbin/fence_lab
PCMK_logfile=none pacemakerd &>/dev/hvc0 &"""
# The CIB is saved for the next boot, because it has the fence handler's constraint.
SHUT_DOWN = """killall pacemakerd
while pidof pacemakerd; do sleep 0.5; done
cp /var/lib/pacemaker/cib/cib.xml /run/disk/files/var/lib/pacemaker/cib/
for daemon in device core; do
    kill $(sort -n /sys/fs/cgroup/$daemon/cgroup.procs | head -n 1)
    while grep -q . /sys/fs/cgroup/$daemon/cgroup.procs; do sleep 0.2; done
done
echo "shutdown: done"
"""


@dataclasses.dataclass(frozen=True)
class Setup:
    mix: Mix
    has_handlers: bool

    def install(self, site):
        net = {"stale_node": "wait"} if self.mix.device == "ours" else {}
        site.install(self.mix, transport="udpu", real_time=False, net=net)
        handlers = guides.blocks(guides.REPLICATED_DATA)["text", "handlers"] if self.has_handlers else ""
        addresses = {machine.name: Wires.address(REPLICATION_NET, machine.number) for machine in site.machines}
        cib = pacemaker.cib([1, 2], RESOURCES, CONSTRAINTS, {"stonith-enabled": "true"})
        # Validation takes seconds under emulation.
        cib = cib.replace("pacemaker-3.9", "none").replace("</configuration>", f"{DEFAULTS}</configuration>")
        for machine in site.machines:
            machine.write("/etc/drbd.conf", DRBD_CONF.format(handlers=handlers, **addresses))
            machine.write("/var/lib/pacemaker/cib/cib.xml", cib)


class Pair:
    """The two machines. The constructor returns when n2 writes, and n1 is up to date."""

    def __init__(self, site, setup):
        self.site, self.n1, self.n2 = site, site.n1, site.n2
        self.is_ours, self.has_handlers = setup.mix.device == "ours", setup.has_handlers
        if not self.are_both_running():
            setup.install(site)
            self._create()
        self.wait_settled()

    def _create(self):
        self.site.boot()
        for machine in self.site.machines:
            machine.run("drbdadm create-md --force r0; drbdadm up r0")
        self.n2.run(
            """drbdadm wait-connect r0; drbdadm new-current-uuid --clear-bitmap r0/0; drbdadm primary r0
            /usr/sbin/mkfs.ext4 -q -E nodiscard /dev/drbd0"""
        )
        for machine in self.site.machines:
            machine.run(START_PACEMAKER)

    def are_both_running(self):
        return self.n1.running and self.n2.running

    def wait_score(self, score):
        """Wait until n1's agent has set this promotion score."""
        self.n1.wait(f"the score {score}", lambda: self.n1.last(r"Setting master-data\[n1\]").endswith(f"-> {score}"))

    def wait_settled(self):
        self.n2.wait("the primary", lambda: self.wait_writer() is self.n2)
        self.wait_score(10000)

    def find_writer(self, since):
        """The running machine that has written 20 records since then, or None."""
        return next((one for one in self.site.machines if one.running and len(one.lines(WROTE, since)) >= 20), None)

    def wait_writer(self):
        since = time.monotonic()
        return wait_for("a node that writes", lambda: self.find_writer(since), DEADLINE_S)

    def boot(self, *machines):
        self.site.switch_on(machines)
        for machine in machines:
            machine.run(START_PACEMAKER)

    def serves_alone(self, machine):
        """Boot one machine, and return whether it runs the service without the other."""
        self.boot(machine)
        since = machine.wait_line("State transition .* -> S_INTEGRATION", machine.booted_at)
        machine.wait("the service", lambda: self.find_writer(since) or time.monotonic() > since + ALONE_S)
        return self.find_writer(since) is not None

    def shut_down(self, *machines):
        for machine in machines:
            machine.start(f"({SHUT_DOWN})")
        for machine in machines:
            machine.wait_line("shutdown: done", machine.booted_at)
            machine.power_off()

    def quorate(self, machine, *words):
        """What the command prints, on one line."""
        said = " ".join(machine.run(f"{shlex.join(admin.command(*words))} || true").split())
        self.site.note(f"quorate {' '.join(words)}: {said}", machine.name)
        return said

    def ask_guide(self, machine):
        """Run the guide's command for a reboot, and return what it prints."""
        said = machine.run(guides.reboot_script("drbd"))
        self.site.note(f"the guide's command: {said}", machine.name)
        return said

    def may_reboot(self, machine):
        pause_ms(ASK_INTERVAL_MS)
        return guides.REBOOTS in self.ask_guide(machine)

    def shut_down_with_care(self, machine):
        """Shut down as soon as the guide's command allows it. Upstream's administrator only waits for the resync."""
        if self.is_ours:
            machine.wait("the guide's consent", lambda: self.may_reboot(machine))
        else:
            self.wait_score(10000)
        self.shut_down(machine)

    def audit(self):
        if self.are_both_running():
            self.wait_settled()
        primary = self.wait_writer()
        acknowledged = {WROTE.search(line.text).groups() for one in self.site.machines for line in one.lines(WROTE, 0)}
        lost = acknowledged - {tuple(line.split()) for line in primary.run(f"cat {RECORDS}").splitlines()}
        report = f"{len(lost)} of {len(acknowledged)} acknowledged records are lost; the primary is {primary.name}"
        check(not (lost and self.is_ours), report)
        return report


def split(pair):
    """Both links between the nodes fail. The winner has the loser switched off, which takes 5 s."""
    if pair.is_ours:
        status = f"sleep 1; {program('corosync-qdevice-tool', 'ours')} -s --format=json"
        pair.n2.wait("the weight", lambda: (json.loads(pair.n2.run(status))["weight"] or 0) > PRIMARY)
    since = pair.site.partition()
    pair.site.lab.wires.unplug(REPLICATION_NET, "n1")
    winner, loser = (pair.n2, pair.n1) if pair.is_ours else (pair.n1, pair.n2)
    asked_at = winner.wait_line(f"fence: please switch off {loser.name}", since)
    winner.wait("the fence device", lambda: time.monotonic() > asked_at + 5)
    loser.power_off()
    winner.run(f"touch /run/{loser.name}-is-off")


def broken_replication(pair):
    """Only the replication link fails, and the primary is to be rebooted."""
    n1, n2 = pair.n1, pair.n2
    pair.site.note("the replication link fails")
    pair.site.lab.wires.unplug(REPLICATION_NET, "n1")
    if pair.is_ours:
        check("DRBD is not connected" in pair.ask_guide(n2), "the guide refuses at once")
        check(not pair.quorate(n2, "can-stop").startswith("Yes"), "can-stop gives no plain Yes")
    pair.wait_score(1000)
    pair.wait_writer()
    if not pair.is_ours:
        pair.shut_down(n2)
        if pair.has_handlers:  # n1 may not be promoted, so the service is down until n2 is back
            pair.site.heal()
            pair.boot(n2)
        return
    check("DRBD is not connected" in pair.ask_guide(n1), "the guide refuses on the secondary too")
    said = pair.quorate(n2, "can-stop", "--replication-ok")
    check(said.startswith("No. Pacemaker would promote") and "writer" not in said, said)
    check(("drbd-fence-by-handler-r0-data-clone" in said) == pair.has_handlers, said)
    pair.site.heal()
    pair.shut_down_with_care(n2)


def rolling_reboot(pair):
    for machine in (pair.n1, pair.n2):
        pair.shut_down_with_care(machine)
        pair.wait_writer()
        pair.boot(machine)


def taking_turns(pair):
    """n1 is shut down, and later n2. Then n1 starts alone."""
    n1, n2 = pair.n1, pair.n2
    pair.shut_down(n1)
    for _ in range(5):
        pair.wait_writer()
    pair.shut_down(n2)
    if pair.is_ours:
        wait_says(pair.site.arbiter, "start n2 first", "DRBD's fence handler, start all nodes")
    if pair.serves_alone(n1):
        return
    if pair.is_ours:
        check("DRBD's fence handler, start all nodes" in pair.quorate(n1, "status"), "the status names the exception")
    if pair.has_handlers:
        pair.boot(n2)
    else:
        pair.shut_down(n1)
        pair.boot(n2)
        pair.wait_writer()
        pair.boot(n1)


def whole_stop(pair):
    """Both nodes are shut down together, and then started as the guide says."""
    n1, n2 = pair.n1, pair.n2
    pair.shut_down(n1, n2)
    if pair.has_handlers:
        pair.boot(n1, n2)
    else:
        is_n1_named = pair.is_ours and "start n1 first" in wait_says(pair.site.arbiter, "shut down")
        first, second = (n1, n2) if is_n1_named else (n2, n1)
        pair.boot(first)
        pair.wait_writer()
        pair.boot(second)


def _run(case, setup, site):
    pair = Pair(site, setup)
    case(pair)
    return pair.audit()


def cases():
    """(name, setup, function). A case that leaves a machine off makes the next one start with new disks."""
    plan = []
    for name, mix in (("ours", MIXES["upstream_core"]), ("upstream", Mix("upstream", "upstream", "upstream"))):
        for kind in ("plain", "handlers"):
            for case in (rolling_reboot, whole_stop, broken_replication, taking_turns, split):
                setup = Setup(mix, has_handlers=kind == "handlers")
                plan.append((f"drbd_{name}_{kind}_{case.__name__}", setup, functools.partial(_run, case, setup)))
    return plan
