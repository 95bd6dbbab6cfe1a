# SPDX-License-Identifier: BSD-3-Clause
"""Scenarios with real daemons.

A scenario is a test that takes the fixture `lab` (../conftest.py). Its docstring says what it shows. Afterwards the
lab's verdict checks for split brain and for crashes, so no scenario has to.

The mark `mixes` names the mixes of programs that a scenario is meant for; the default is the README's setup. A scenario
normally runs with its first mix. Timeouts are the programs' defaults unless it sets others. The marks `check`, `ci` and
`sanitized` put a scenario into a tier (../README.md).
"""

import pytest

from lab.programs import ALL_OURS, OUR_ARBITER, OUR_DEVICE, QUICK_START, UPSTREAM_DEVICE

ANY_CORE = (QUICK_START, ALL_OURS)
"""For scenarios about our device."""
ANY_NODES = (QUICK_START, ALL_OURS, OUR_ARBITER, UPSTREAM_DEVICE)
"""For scenarios that need our arbiter."""
ANY_MIX = (*ANY_NODES, OUR_DEVICE)
"""For scenarios that upstream's arbiter passes too."""
OUR_CORE = (ALL_OURS,)
"""For scenarios about our core. Many of them also put upstream's core on some nodes."""


def mark_some(names, mark, *marked):
    """Return `names` as values for parametrize, with `mark` on the names in `marked`."""
    if unknown := set(marked) - set(names):
        raise ValueError(f"no such cases: {sorted(unknown)}")
    return [pytest.param(name, marks=mark) if name in marked else name for name in names]
