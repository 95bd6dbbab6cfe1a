# SPDX-License-Identifier: BSD-3-Clause
"""The registry of scenarios.

A scenario is a function that takes a `Lab` and raises an exception if it fails. Its docstring says what it shows.
Register one with `@scenario`, or a family with `register`. Afterwards the runner calls `lab.verdict()`, so every
scenario also checks for split brain.

By default a scenario uses our arbiter, the upstream device and our core. Those named `device_...`, `core_...` and
`hostile_...` choose their own programs. Scenarios in the modules of EITHER_DEVICE test how a cluster uses its arbiter,
and also run with our device. Those in EITHER_CORE test votes while rings break and form, and also run with the upstream
core, which most users have. run.py decides when.
"""

import dataclasses
import importlib
import pathlib


EITHER_DEVICE = (
    "arbiter.restarts",
    "arbiter.chaos",
    "arbiter.partitions",
    "quorate.doctor",
    "quorate.doctor_networks",
    "arbiter.failures",
    "arbiter.hung",
    "arbiter.killpoints",
    "quorate.monitoring",
    "arbiter.tools",
    "arbiter.transport",
    "quorate.vanished",
    "quorate.events",
    "quorate.remedies",
    "quorate.setup",
)
EITHER_CORE = (
    "arbiter.restarts",
    "arbiter.partitions",
    "device.partitions",
    "device.lost",
    "device.processes",
    "device.stopped",
    "quorate.doctor",
    "quorate.doctor_networks",
    "arbiter.failures",
    "arbiter.hung",
    "device.outages",
    "quorate.events",
    "quorate.remedies",
    "quorate.setup",
)


@dataclasses.dataclass(frozen=True)
class Scenario:
    """`ours_only`: needs something the upstream arbiter does not do (because of a defect or a missing feature).
    `either_device`, `either_core`: runs with either device, or either core.
    `unsettled`: why it cannot pass yet, as long as that is so; it then runs only with --unsettled.
    `soak`: takes too long for `make check-all`, and runs only with --soak."""

    name: str
    function: object
    doc: str
    ours_only: bool
    either_device: bool
    either_core: bool
    unsettled: str
    soak: bool


ALL = {}


def register(name, doc, function, ours_only=False, no_device=False, unsettled="", soak=False):
    """Add a scenario. `no_device`: no device takes part."""
    if name in ALL:
        raise ValueError(f"two scenarios named {name}")
    module = function.__module__.removeprefix(__name__ + ".")
    ALL[name] = Scenario(
        name,
        function,
        " ".join(doc.split()),
        ours_only,
        either_device=module in EITHER_DEVICE and not no_device,
        either_core=module in EITHER_CORE and not no_device,
        unsettled=unsettled,
        soak=soak,
    )


def scenario(ours_only=False, no_device=False, unsettled=""):
    """Decorator: the function's name and docstring are the scenario's."""

    def add(function):
        register(function.__name__, function.__doc__, function, ours_only, no_device, unsettled)
        return function

    return add


def load():
    """Import all modules of this package; returns the scenarios by name."""
    for path in sorted(pathlib.Path(__file__).parent.glob("*/*.py")):
        importlib.import_module(f"{__name__}.{path.parent.name}.{path.stem}")
    return ALL
