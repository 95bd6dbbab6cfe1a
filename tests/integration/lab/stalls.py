# SPDX-License-Identifier: BSD-3-Clause
"""Evaluates the stall witness's log (stall-witness.c), to tell when a scenario's programs got no CPU time.

Scenarios expect votes to be repeated, and rings to form, within a few seconds of real time. A busy machine is slower,
and `late_ms` extends time limits accordingly. A virtual machine may also be paused as a whole. Then votes and rings are
rightly lost, so a failure says nothing about our programs (`excuse`).
"""

import dataclasses
import pathlib

VOID_MS = 300
"""If the whole machine stopped for this long in total, a failure is void."""


@dataclasses.dataclass(frozen=True)
class Stall:
    """One line of the witness: `who` is "machine" or "programs" (those of ordinary priority)."""

    end_ns: int
    who: str
    ms: int

    def __str__(self):
        who = "the whole machine" if self.who == "machine" else "programs of ordinary priority"
        return f"({who} stood still for {self.ms} ms until now)"


def read(path):
    """All stalls in the witness's file; none if there is no such file."""
    file = pathlib.Path(path)
    lines = file.read_text(encoding="ascii").split("\n")[:-1] if file.exists() else []
    return [Stall(int(at), who, int(ms)) for at, who, ms in (line.split() for line in lines)]


def excuse(stalls):
    """Why a scenario that failed meanwhile proves nothing; empty if it does prove something."""
    stopped = sum(stall.ms for stall in stalls if stall.who == "machine")
    return f"the machine stood still for {stopped} ms" if stopped >= VOID_MS else ""


def late_ms(stalls, start_ns):
    """For how long since `start_ns` programs of ordinary priority waited for a processor."""
    return sum(stall.ms for stall in stalls if stall.who == "programs" and stall.end_ns > start_ns)
