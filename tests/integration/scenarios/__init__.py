# SPDX-License-Identifier: BSD-3-Clause
"""Scenarios with real daemons.

A scenario is a test that takes the fixture `lab` (../conftest.py). Its docstring says what it shows. Afterwards the
lab's verdict checks for split brain and for crashes, so no scenario has to.

Each scenario names the mixes of programs that it is meant for. It normally runs with the first one, which is the
README's setup unless the scenario is about something else. Timeouts are the programs' defaults unless it sets others.
tiers.py names the scenarios of `make check` and of CI.
"""

import sys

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


def scenario(mixes=(QUICK_START,), soak=False):
    """Makes a function a test, although its name does not begin with test_."""

    def mark(function):
        function.__test__ = True
        return pytest.mark.mixes(*mixes)(pytest.mark.soak(function) if soak else function)

    return mark


def register(name, doc, function, mixes=(QUICK_START,), soak=False):
    """Adds one scenario of a family to the module that defines `function`, under a name of its own."""

    def run(lab):
        function(lab)

    run.__name__, run.__doc__ = name, doc
    module = sys.modules[function.__module__]
    if hasattr(module, name):
        raise ValueError(f"{module.__name__} already has {name}")
    setattr(module, name, scenario(mixes, soak)(run))
