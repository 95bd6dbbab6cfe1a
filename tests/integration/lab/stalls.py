# SPDX-License-Identifier: BSD-3-Clause
"""Evaluates the stall witness's log (stall-witness.c), to tell when a scenario's programs got no CPU time.

Stalls are shown in a scenario's timeline, and `late_ms` takes them out of a measured latency. They excuse nothing else:
a scenario that has failed is never repeated.
"""

from __future__ import annotations

import dataclasses
import pathlib
from collections.abc import Iterable


@dataclasses.dataclass(frozen=True)
class Stall:
    """One line of the witness: `who` is "machine" or "programs" (those of ordinary priority)."""

    end_ns: int
    who: str
    ms: int

    def __str__(self) -> str:
        who = "the whole machine" if self.who == "machine" else "programs of ordinary priority"
        return f"({who} stood still for {self.ms} ms until now)"


def read(path: pathlib.Path) -> list[Stall]:
    """All stalls in the witness's file; none if there is no such file."""
    file = pathlib.Path(path)
    lines = file.read_text(encoding="ascii").split("\n")[:-1] if file.exists() else []
    return [Stall(int(at), who, int(ms)) for at, who, ms in (line.split() for line in lines)]


def late_ms(stalls: Iterable[Stall], start_ns: int) -> int:
    """For how long since `start_ns` programs of ordinary priority waited for a processor."""
    return sum(stall.ms for stall in stalls if stall.who == "programs" and stall.end_ns > start_ns)
