# SPDX-License-Identifier: BSD-3-Clause
"""Random timelines on one of four nodes, which is also the arbiter of other clusters."""

import collections
import random
import re
import subprocess

import pytest

from build_info import BUILD

pytestmark = pytest.mark.quick

# `hidden_by` are the faults during which nobody can see this one. Its end is "Resolved: TITLE" by default.
Fault = collections.namedtuple("Fault", "lines title end hidden_by limit_s")
_PROMPT_S, _WARNING_S, _STARTUP_S = 15, 127, 20
_FAULTS = {
    "link": Fault("n2.links[1].up = no", "A network between n1 and n2 is down", "", "n2 hung", _WARNING_S),
    "n2": Fault("missing n2", "n2 has crashed, or is cut off", "n2 is back", "quorum hung", _PROMPT_S),
    "n3": Fault("missing n3\nn3.left_without_device = yes", "n3 was shut down", "n3 is back", "quorum hung", _PROMPT_S),
    "arbiter": Fault("no-arbiter network", "n1 has lost the arbiter", "The arbiter is back", "hung", _PROMPT_S),
    "quorum": Fault("", "n1 has no quorum", "Quorum is back", "hung", _PROMPT_S),
    "hung": Fault("corosync silent", "corosync runs on n1 but does not", "corosync is back", "", _PROMPT_S),
    "key": Fault("key_is_public = yes", "The cluster's secret key can be read", "", "", _WARNING_S),
    "condition": Fault("condition qdevice x warning -1s X is broken", "X is broken", "", "hung", _WARNING_S),
    "beta": Fault(
        "cluster beta a off b off", "Cluster beta is not connected", "Cluster beta is connected again", "", _PROMPT_S
    ),
    "gamma": Fault(
        "cluster gamma a votes b off", "b of gamma is not connected", "of gamma have the vote again", "", _PROMPT_S
    ),
}
_ONE_ALERT = {"quorum", "hung"}


def _timeline(chance):
    """Its text; for each second the faults and those of them that can be seen; and the times of restarts."""
    lines, seconds, restarts, faults = [], [], [], set()
    for step in range(40, -1, -1):
        faults = {name for name in _FAULTS if step > 0 and chance.random() < (0.7 if name in faults else 0.2)}
        faults.discard("quorum")
        if {"n2", "n3", "arbiter"} <= faults:
            faults.add("quorum")
        visible = {name for name in faults if not faults & set(_FAULTS[name].hidden_by.split())}
        lines += ["nodes 4 ffsplit", "arbiter too"]
        lines += [_FAULTS[name].lines for name in _FAULTS if name in (visible if "hung" in faults else faults)]
        lines += [f"cluster {name} a votes b votes" for name in ("beta", "gamma") if name not in faults]
        if chance.random() < 0.1:
            lines.append("restart")
            restarts.append(len(seconds))
        length = chance.choice([1, 3, 7, 10, 20, 60, 200]) if step > 0 else 700
        lines.append(f"wait {length}")
        seconds += [(faults, visible)] * length
    return "\n".join(lines), seconds, restarts


@pytest.mark.parametrize("seed", range(20))
def test_what_lasts_is_reported_and_nothing_ends_early(seed):
    text, seconds, restarts = _timeline(random.Random(seed))
    output = subprocess.check_output([BUILD / "tests/cases/run_case", "notify"], input=text, text=True)
    messages = {int(one.split()[0]): " ".join(one.split()) for one in output.split("[after ")[1:]}
    believed, seen_since = set(), {}
    for now, (faults, visible) in enumerate(seconds):
        message = messages.get(now, "")
        for name, fault in _FAULTS.items():
            stages = _ONE_ALERT if name in _ONE_ALERT else {name}
            if (fault.end or f"Resolved: {fault.title}") in message:
                assert not stages & faults, message
                believed -= stages
            elif fault.title in message:
                believed |= stages
        if re.search("No problems|healthy", message):
            assert not faults and not believed, message
        seen_since = {name: now + _STARTUP_S if now in restarts else seen_since.get(name, now) for name in visible}
        if all(now - restart > _STARTUP_S + _PROMPT_S for restart in restarts if restart <= now):
            late = {name for name, since in seen_since.items() if now - since > _FAULTS[name].limit_s}
            assert late <= believed, f"after {now} s\n{output}"
    assert not believed, output
