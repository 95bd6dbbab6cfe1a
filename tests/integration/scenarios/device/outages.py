# SPDX-License-Identifier: BSD-3-Clause
"""The outages of lab/outages.py, with our device and arbiter at default timeouts: none may cost more than its row allows.

`make check-all` runs one short case of most rows, and `make soak NAME=without-arbiter` all cases of the benchmark.
The soak also repeats the short cases under "stale_node: wait".
"""

from lab.outages import ROWS
from lab.wait import check, now_ns

from .. import ANY_CORE, register

_SLACK_MS = 1000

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
"""For `make check-all`. The split's outage is a second shorter than in the benchmark, which leaves room for a busy machine."""


def _register(name, row, case, mixes=ANY_CORE, soak=False, **net):
    def run(lab):
        lab.device_flavour = row.device or "ours"
        lab.net_options = net
        start = now_ns()
        result = row.run(lab, *case)
        check(not result.happened, row.mishap)
        if row.wanted_s:
            lab.check_took(row.title, result.seconds * 1000, row.wanted_s * 1000 + _SLACK_MS, start)
        else:
            check(not result.seconds, f"seconds without quorum, or of split brain: {result.seconds}")

    register(f"device_outage_{name}", f"{row.title}; case {', '.join(map(str, case))}.", run, mixes, soak=soak)


for _row in ROWS:
    if _row.name in _SHORT_CASES:
        _register(_row.name, _row, _SHORT_CASES[_row.name])
        _register(f"soak_wait_{_row.name}", _row, _SHORT_CASES[_row.name], soak=True, stale_node="wait")
    if _row.name == "pause":  # for longer than quorum.device.timeout, after which our core distrusts the device's polls
        for _mix in ANY_CORE:
            _register(f"pause_{_mix.core}_core", _row, (12,), (_mix,))
    for _case in _row.cases:
        _register("_".join(map(str, ("soak", _row.name, *_case))), _row, _case, soak=True)
