# SPDX-License-Identifier: BSD-3-Clause
"""Assertions for scenarios, and waiting for a condition instead of a fixed time."""

import time

POLL_S = 0.02

_hooks = []


class Failure(AssertionError):
    """What a scenario found wrong; the text is shown to the reader."""


def now_ns():
    """The clock of all time stamps in the lab (CLOCK_MONOTONIC)."""
    return time.monotonic_ns()


def call_while_waiting(hook):
    """Have `hook` called at every poll; the demo prints its commentary from there."""
    _hooks.append(hook)


def poll_pause(pause_s=POLL_S):
    """One polling interval."""
    for hook in _hooks:
        hook()
    time.sleep(pause_s)


def pause_ms(duration_ms):
    """Let time pass where time itself is tested, never to wait for something."""
    end = time.monotonic() + duration_ms / 1000
    while time.monotonic() < end:
        time.sleep(min(POLL_S, max(0.0, end - time.monotonic())))


def wait_for(what, condition, deadline_s):
    """Poll `condition` until it is true and return its value; `Failure` naming `what` after `deadline_s`.

    Only the pauses between two polls count, each as POLL_S. On a busy machine pauses and polls take longer, so the deadline is
    extended as the programs under test slow down: it measures them, not the scheduler. Polling takes at most a third of the time.
    """
    pauses_left = deadline_s / POLL_S
    while True:
        start = time.monotonic()
        value = condition()
        if value:
            return value
        if pauses_left < 0:
            raise Failure(f"not within {deadline_s:g} s: {what}")
        pauses_left -= 1
        poll_pause(max(POLL_S, 2 * (time.monotonic() - start)))


def check(truth, what):
    """`Failure` unless `truth`."""
    if not truth:
        raise Failure(what)


def check_equal(got, wanted, what):
    """`Failure` showing both values unless they are equal."""
    if got != wanted:
        raise Failure(f"{what}: got {got!r}, wanted {wanted!r}")
