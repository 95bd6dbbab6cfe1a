# SPDX-License-Identifier: BSD-3-Clause
"""Checks for code that also runs without pytest, and waiting for a condition instead of a fixed time."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

_T = TypeVar("_T")

POLL_S = 0.02
_SLOWEST_POLL_S = 0.25

_hooks = []


class Failure(AssertionError):
    """What a scenario found wrong; the text is shown to the reader."""


def now_ns() -> int:
    """The clock of all time stamps in the lab (CLOCK_MONOTONIC)."""
    return time.monotonic_ns()


def call_while_waiting(hook: Callable[[], object]) -> None:
    """Have `hook` called at every poll; the demo prints its commentary from there."""
    _hooks.append(hook)


def poll_pause(pause_s: float = POLL_S) -> None:
    """One polling interval."""
    for hook in _hooks:
        hook()
    time.sleep(pause_s)


def pause_ms(duration_ms: float) -> None:
    """Let time pass where time itself is tested, never to wait for something."""
    end = time.monotonic() + duration_ms / 1000
    while time.monotonic() < end:
        time.sleep(min(POLL_S, max(0.0, end - time.monotonic())))


def wait_for(what: str, condition: Callable[[], _T | None], deadline_s: float) -> _T:
    """Poll `condition` until it is true, and return its value. Raises `Failure`, naming `what`, if a poll that began
    at the deadline or later is still false.

    A condition that is slow, usually because it runs a tool, is polled less often. Otherwise a dozen waiting scenarios
    would keep both processors busy."""
    deadline = time.monotonic() + deadline_s
    while True:
        start = time.monotonic()
        value = condition()
        if value:
            return value
        if start >= deadline:
            raise Failure(f"not within {deadline_s:g} s: {what}")
        now = time.monotonic()
        pause_s = min(max(POLL_S, 10 * (now - start)), _SLOWEST_POLL_S)
        poll_pause(max(0.0, min(pause_s, deadline - now)))


def check(truth: object, what: str) -> None:
    """`Failure` unless `truth`."""
    if not truth:
        raise Failure(what)


def check_equal(got: object, wanted: object, what: str) -> None:
    """`Failure` showing both values unless they are equal."""
    if got != wanted:
        raise Failure(f"{what}: got {got!r}, wanted {wanted!r}")
