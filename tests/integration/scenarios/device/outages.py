# SPDX-License-Identifier: BSD-3-Clause
"""The outages of lab/outages.py, with our device and arbiter at default timeouts: none may cost more than its row
allows.

`make check-all` runs one short case of most rows, and `make soak NAME=without-arbiter` all cases of the benchmark.
The soak also repeats the short cases under "stale_node: wait".
"""

import pytest

from lab.outages import ROWS
from lab.programs import ALL_OURS, QUICK_START
from lab.wait import now_ns

from .. import ANY_CORE, mark_some

_SLACK_MS = 1000
_ROWS = {row.name: row for row in ROWS}

_SHORT_CASES = {
    "blip": (3,),
    "silence": (10,),
    "reboot": ("reset", 8),
    "slow_line": (4, 12),
    "split": ("arbiter", 3),
    "reset": (4.5,),
    "reset_upstream": (7,),
    "switch": (0,),
    "cold_start": (2,),
    "failover": ("isolated",),
    "rejoin_split": ("holder",),
    "rejoin_leave": ("crash",),
    "overlay": ("overlay",),
    "site_reboot": (4, "reboot", 8),
    "confirmed": (8,),
    "replaced": (3,),
    "device_restart": (5,),
    "winners_part": (4,),
    "hand_over": (4,),
}
"""For `make check-all`. The split's outage is a second shorter than in the benchmark, which leaves room for a busy
machine."""


def _check_outage(lab, row, case, **net):
    lab.device_flavour = row.device or "ours"
    lab.net_options = net
    start = now_ns()
    result = row.run(lab, *case)
    assert not result.happened, row.mishap
    if row.wanted_s:
        lab.check_took(row.title, result.seconds * 1000, row.wanted_s * 1000 + _SLACK_MS, start)
    else:
        assert not result.seconds, f"seconds without quorum, or of split brain: {result.seconds}"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "name", mark_some(_SHORT_CASES, pytest.mark.ci, "reboot", "failover", "rejoin_split", "winners_part", "hand_over")
)
def test_device_outage__costs_no_more_quorum_than_allowed(lab, name):
    """A short case of an outage costs no more than its row allows."""
    _check_outage(lab, _ROWS[name], _SHORT_CASES[name])


@pytest.mark.mixes(QUICK_START)
def test_device_outage_pause_upstream_core__costs_no_more_quorum_than_allowed(lab):
    """The pause is longer than quorum.device.timeout."""
    _check_outage(lab, _ROWS["pause"], (12,))


@pytest.mark.mixes(ALL_OURS)
def test_device_outage_pause_our_core__costs_no_more_quorum_than_allowed(lab):
    """The pause is longer than quorum.device.timeout, after which our core distrusts the device's polls."""
    _check_outage(lab, _ROWS["pause"], (12,))


@pytest.mark.soak
@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("name", _SHORT_CASES)
def test_device_outage_soak_wait__waiting_for_stale_nodes_costs_no_extra_quorum(lab, name):
    """The short cases cost no more under "stale_node: wait"."""
    _check_outage(lab, _ROWS[name], _SHORT_CASES[name], stale_node="wait")


@pytest.mark.soak
@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "row, case",
    [
        pytest.param(row, case, id="-".join(map(str, (row.name, *case))))
        for row in ROWS
        if not row.is_known_gap
        for case in row.cases
    ],
)
def test_device_outage_soak__no_case_costs_more_quorum_than_allowed(lab, row, case):
    """No case of the benchmark costs more than its row allows."""
    _check_outage(lab, row, case)
