# SPDX-License-Identifier: BSD-3-Clause
"""votequorum and its quorum device side by side: like options.py, with Debian's corosync-qdevice on the nodes of both
clusters and one arbiter for both. (A device that makes masters win says so on its own line: MW.)"""

import pytest

from lab.twins import Twins

from .. import OUR_CORE

pytestmark = [pytest.mark.busy, pytest.mark.mixes(*OUR_CORE)]

_TIMEOUT = {"timeout_ms": 4000, "sync_timeout_ms": 12000}
"""The arbiter then gives a dead node's vote away after 8 s. The cores wait for their devices for longer than that."""


def _compare(lab, steps, **config):
    lab.device_flavour = "upstream"
    lab.arbiter("ours", ["-s", "off"]).know_all()
    Twins(lab, tls="off", **config).run(steps)


@pytest.mark.ci
def test_core_options_device_ffsplit__vote_counts_as_with_upstream(lab):
    """A partition, a device that stops polling, one that leaves cleanly and comes back, a node that crashes."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 2 1 2"),
            ("boot 2", "1,2: yes 3 2 2"),
            ("device 1 2", "1,2: yes 3 3 2 A,V,NMW"),
            ("partition 1 | 2", "1: yes 3 2 2 A,V,NMW; 2: no 3 1 2 A,NV,NMW"),
            ("heal", "1,2: yes 3 3 2 A,V,NMW"),
            ("device-freezes 1", "1: yes 3 2 2 NA,NV,NMW; 2: yes 3 3 2 A,V,NMW"),
            ("device-thaws 1", "1,2: yes 3 3 2 A,V,NMW"),
            ("device-leaves 1", "1: yes 3 2 2 NR; 2: yes 3 3 2 A,V,NMW"),
            ("device 1", "1,2: yes 3 3 2 A,V,NMW"),
            ("kill 2", "1: yes 3 2 2 A,V,NMW"),
            ("boot 2", "1: yes 3 3 2 A,V,NMW; 2: yes 3 2 2 NR"),
        ),
        nodes=2,
        **_TIMEOUT,
    )


def test_core_options_device_silent__new_ring_waits_until_sync_timeout(lab):
    """If a device is silent while a ring forms, the nodes wait for it, until sync_timeout."""
    _compare(
        lab,
        (
            ("boot 1 2", "1,2: yes 3 2 2"),
            ("device 1 2", "1,2: yes 3 3 2 A,V,NMW"),
            ("device-freezes 2", None),
            ("partition 1 | 2", "1: yes 3 2 2 A,V,NMW; 2: no 3 1 2 NA,NV,NMW"),
            ("heal", "1: yes 3 3 2 A,V,NMW; 2: yes 3 2 2 NA,NV,NMW"),
        ),
        nodes=2,
        timeout_ms=8000,  # the frozen device must still count as alive when the ring forms
        sync_timeout_ms=2000,
    )  # the wait ends 4.2 s after the partition; the arbiter votes after 9 to 16 s


def test_core_options_device_lms__last_node_keeps_quorum(lab):
    """A vote that counts as much as all other nodes: a part against one, the last one."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 5 3 3"),
            ("device 1 2 3", "1,2,3: yes 5 5 3 A,V,NMW"),
            ("partition 1 | 2 3", "1: no 5 1 3 A,NV,NMW; 2,3: yes 5 4 3 A,V,NMW"),
            ("heal", "1,2,3: yes 5 5 3 A,V,NMW"),
            ("kill 1 2", "3: yes 5 3 3 A,V,NMW"),
        ),
        nodes=3,
        algorithm="lms",
        **_TIMEOUT,
    )


def test_core_options_device_own_votes__default_to_one_less_than_the_nodes(lab):
    """Unless configured, the device has the votes of all nodes but one, expected from the start."""
    _compare(
        lab,
        (
            ("reload : votes: 2 -> # votes", ""),
            ("boot 1", "1: no 5 1 3"),
            ("boot 2", "1,2: no 5 2 3"),
            ("boot 3", "1,2,3: yes 5 3 3"),
            ("device 1 2", "1,2: yes 5 5 3 A,V,NMW; 3: yes 5 3 3 NR"),
            ("kill 3", "1,2: yes 5 4 3 A,V,NMW"),
            ("device-leaves 2", "1: yes 5 4 3 A,V,NMW; 2: no 5 2 3 NR"),
        ),
        nodes=3,
        algorithm="lms",
        **_TIMEOUT,
    )


def test_core_options_device_node_votes__unequal_votes_count_as_with_upstream(lab):
    """Nodes with more than one vote and a device."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 6 4 4"),
            ("device 1 2 3", "1,2,3: yes 6 6 4 A,V,NMW"),
            ("kill 1", "2,3: yes 6 4 4 A,V,NMW"),
        ),
        nodes=3,
        algorithm="lms",
        votes={1: 2},
        **_TIMEOUT,
    )


def test_core_options_device_wait_for_all__behaves_like_upstream(lab):
    """wait_for_all: the device's vote is one of them; the last node goes on with it; after a loss of quorum it waits
    for all."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 2 1 2"),
            ("boot 2", "1,2: no 3 2 2"),
            ("device 1 2", "1,2: yes 3 3 2 A,V,NMW"),
            ("device-leaves 1", "1: yes 3 2 2 NR; 2: yes 3 3 2 A,V,NMW"),
            ("leave 1", "2: yes 3 2 2 A,V,NMW"),
            ("boot 1", "1: yes 3 2 2 NR; 2: yes 3 3 2 A,V,NMW"),
            ("device-leaves 2", "1,2: yes 3 2 2"),
            ("leave 1", "2: no 3 1 2"),
            ("device 2", "2: no 3 2 2 A,V,NMW"),
        ),
        nodes=2,
        wait_for_all=True,
        **_TIMEOUT,
    )


def test_core_options_device_master_wins__node_has_quorum_through_its_peers_vote(lab):
    """Master wins: a node without the device's vote goes on beside one that has it, until that is lost."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 5 3 3"),
            ("device 1 2 -S master_wins=on", "1,2: yes 5 5 3 A,V,MW; 3: yes 5 3 3 NR"),
            ("device-freezes 2", "1: yes 5 5 3 A,V,MW; 2: yes 5 3 3 NA,NV,MW; 3: yes 5 3 3 NR"),
            ("kill 3", "1: yes 5 4 3 A,V,MW; 2: yes 5 2 3 NA,NV,MW"),
            ("device-leaves 1", "1: no 5 2 3 NR; 2: no 5 2 3 NA,NV,MW"),
        ),
        nodes=3,
        algorithm="lms",
        **_TIMEOUT,
    )
