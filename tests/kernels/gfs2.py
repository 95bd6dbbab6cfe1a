# SPDX-License-Identifier: BSD-3-Clause
"""GFS2 and dlm on a shared disk, with a writer on each node (guest/writer.py) and default timeouts.

In each case one node fails. The other must have it fenced and go on writing. Then the failed node
boots and rejoins, and the file must hold every record that was ever acknowledged, once.
"""

import dataclasses
import math
import re
import time

from kernels.machines import GUEST, MIXES, Mix
from lab.wait import check, check_equal

RECORDS = "/mnt/records"
WROTE = re.compile(r"writer: wrote (\d+) (n\d) (\w{16})")
# Both nodes start together on an empty disk, so dlm need not wait for a node that it has never seen.
DLM_CONF = f"""\
enable_startup_fencing=0
post_join_delay=0
fence_all {GUEST}/fence
"""


@dataclasses.dataclass(frozen=True)
class Setup:
    mix: Mix

    def install(self, site):
        site.install(self.mix, token_ms=0, sync_timeout_ms=30000)
        for machine in site.machines:
            machine.write("/etc/dlm/dlm.conf", DLM_CONF)


def _wait_writing(machine):
    since = time.monotonic()
    machine.wait("ten more records", lambda: len(machine.lines(WROTE, since)) >= 10)


def _both_write(site):
    """Boot the machines that are off, and wait until both are writing."""
    booted = site.boot()
    for machine in booted:
        machine.start("dlm_controld --foreground")
    if booted == site.machines:
        site.n1.run("mkfs.gfs2 -q -O -K -p lock_dlm -t alpha:shared -j 2 -J 16 /dev/vda")
    for machine in booted:
        machine.wait("dlm_controld", lambda m=machine: "node 2 M" in m.run("dlm_tool status || true"))
        machine.run("mount -t gfs2 -o noatime /dev/vda /mnt")
        machine.start(f"{GUEST}/writer.py {RECORDS}")
    for machine in site.machines:
        _wait_writing(machine)


def _check_records(site, reader):
    acknowledged = [WROTE.search(line.text).groups() for machine in site.machines for line in machine.lines(WROTE, 0)]
    records = [tuple(line.split()) for line in reader.run(f"cat {RECORDS}").splitlines()]
    for position, record in enumerate(records):
        check_equal(record[:1], (str(position),), f"the number of record {position}")
    lost = set(acknowledged) - set(records)
    check(not lost, f"acknowledged records are missing: {lost}")
    return f"{len(acknowledged)} acknowledged records are all there"


def _wait_fence_request(winner, loser, since):
    return winner.wait_line(f"fence: please switch off {loser.name}", since)


def _fence_and_rejoin(site, winner, loser, since, healed_at=math.inf):
    asked_at = _wait_fence_request(winner, loser, since)
    loser.power_off()
    # Once the network is whole, the loser is quorate again, and may ask too.
    check(
        not [line for line in loser.lines("fence: please", since) if line.at < healed_at],
        f"{loser.name} tried to fence {winner.name}, too",
    )
    check(
        not winner.lines("Replaying journal|Looking at journal", since),
        f"{winner.name} recovered the journal of {loser.name} before that node was fenced",
    )
    winner.run(f"touch /run/{loser.name}-is-off")
    winner.wait_line(r"gfs2: .* jid=\d: Done", since)
    _wait_writing(winner)
    _both_write(site)
    return f"fencing after {asked_at - since:.1f} s; {_check_records(site, loser)}"


def partition(site):
    _both_write(site)
    since = site.partition()
    site.n2.wait_line("quorum quorate=0", since)
    return _fence_and_rejoin(site, site.n1, site.n2, since)


def power_loss(site):
    """Of the node that the tie-breaker prefers."""
    _both_write(site)
    since = time.monotonic()
    site.n1.power_off()
    return _fence_and_rejoin(site, site.n2, site.n1, since)


def frozen_core(site):
    """The kernel of n1 keeps its locks and its access to the disk."""
    _both_write(site)
    since = time.monotonic()
    site.n1.freeze("core")
    return _fence_and_rejoin(site, site.n2, site.n1, since)


def frozen_device(site):
    """And then a partition, in which n1 shows its old quorum for sync_timeout."""
    _both_write(site)
    site.n1.freeze("device")
    return _fence_and_rejoin(site, site.n2, site.n1, site.partition())


def healed_partition(site):
    """The network is back before the fence agent has done its work. dlm_controld then has the loser's core killed."""
    _both_write(site)
    since = site.partition()
    _wait_fence_request(site.n1, site.n2, since)
    site.n2.wait_line("quorum quorate=0", since)
    healed_at = site.heal()
    site.n2.wait_line("Exiting because dlm_controld on node 1 asked" if site.mix.core == "ours" else r"\d down", since)
    return _fence_and_rejoin(site, site.n1, site.n2, since, healed_at)


def fsck(site):
    """After all other cases of this mix."""
    _both_write(site)
    for machine in site.machines:
        machine.run("touch /run/stop-writing")
        machine.wait_line("writer: finished", machine.booted_at)
    result = _check_records(site, site.n1)
    for machine in site.machines:
        machine.run("umount /mnt")
    site.n1.run("fsck.gfs2 -n /dev/vda")
    return result


def cases():
    """(name, setup, function), in the order in which they share machines."""
    return [
        (f"gfs2_{name}_{case.__name__}", Setup(mix), case)
        for name, mix in MIXES.items()
        for case in (partition, power_loss, frozen_core, frozen_device, healed_partition, fsck)
    ]
