# SPDX-License-Identifier: BSD-3-Clause
"""A bad line: a host's cable that delays every frame and loses some, both ways.

    line = lab.bad_line("arb", "arbiter", delay_ms=25)   25 ms each way: a round trip of 50 ms for every peer
    line.lose(2)                                         from now on 2 of 100 frames, in each direction
    line.lose(100)                                       silence, until line.lose(0)
    line.delay(1000)                                     from now on a second each way
    line.lost, line.carried                              frames so far

The cable is cut in two, and a process carries real Ethernet frames between the ends, so both TCPs behave as on a real
line: they retransmit, back off, probe. The seed determines which frames are lost: of the frames that a direction
carries while it loses some, the n-th has the same fate in every run. ARP is neither lost nor delayed: on a real line
the next router answers it.

A frame is at most an MTU long, as on a wire (the ends do not merge segments), except that its checksum may not be
filled in yet; the header that says so (PACKET_VNET_HDR) travels with the frame.
"""

from __future__ import annotations

import collections
import mmap
import os
import random
import select
import signal
import socket
import struct
import sys
import time
from collections.abc import Sequence

from . import isolate

_ETH_P_ALL = 0x0003
_ETH_P_ARP = b"\x08\x06"
_SOL_PACKET = 263
_PACKET_VNET_HDR = 15
_PACKET_IGNORE_OUTGOING = 23
_VNET_HDR_SIZE = 10
_FRAME_MAX = 65536

_BOARD = struct.Struct("@ddQQ")
"""Shared by line and scenario: share of frames to lose, delay in seconds, frames carried, frames lost."""


class _Direction:
    """Frames that came out of `source` and are due at `sink`."""

    def __init__(self, source: socket.socket, sink: socket.socket, chances: random.Random) -> None:
        self.source = source
        self.sink = sink
        self.chances = chances
        self.under_way = collections.deque()

    def take(self, delay_s: float, share: float) -> tuple[int, int]:
        """Take what has arrived; returns (carried, lost)."""
        carried = lost = 0
        while True:
            try:
                frame = self.source.recv(_FRAME_MAX)
            except (BlockingIOError, InterruptedError):
                return carried, lost
            unlucky = share > 0 and self.chances.random() < share
            if frame[_VNET_HDR_SIZE + 12 : _VNET_HDR_SIZE + 14] == _ETH_P_ARP:
                self.under_way.appendleft((0, frame))
            elif unlucky:
                lost += 1
                continue
            else:
                self.under_way.append((time.monotonic() + delay_s, frame))
            carried += 1

    def deliver(self) -> float | None:
        """Pass on frames that are due; returns when the next one is, or None."""
        while self.under_way and self.under_way[0][0] <= time.monotonic():
            frame = self.under_way.popleft()[1]
            try:
                self.sink.send(frame)
            except OSError:
                pass  # no room on the other side: lost, as on any line
        return self.under_way[0][0] if self.under_way else None


def _end(interface: str) -> socket.socket:
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
    end.setsockopt(_SOL_PACKET, _PACKET_VNET_HDR, 1)
    end.setsockopt(_SOL_PACKET, _PACKET_IGNORE_OUTGOING, 1)
    end.bind((interface, _ETH_P_ALL))
    return end


def _carry(near: socket.socket, far: socket.socket, seed: int, board: mmap.mmap) -> None:
    """The line's process; never returns."""
    directions = [
        _Direction(near, far, random.Random(f"{seed} near")),
        _Direction(far, near, random.Random(f"{seed} far")),
    ]
    while True:
        due = [at for at in (direction.deliver() for direction in directions) if at is not None]
        select.select([near, far], [], [], max(0.0, min(due) - time.monotonic()) if due else None)
        for direction in directions:
            share, delay_s, carried, lost = _BOARD.unpack_from(board)
            more_carried, more_lost = direction.take(delay_s, share)
            struct.pack_into("@QQ", board, 16, carried + more_carried, lost + more_lost)


class BadLine:
    """See the module. `ends` are the two interfaces between which frames are carried. It ends with `close()`, or with
    the process that created it."""

    def __init__(self, ends: Sequence[str], delay_ms: float, seed: int = 1) -> None:
        self._board = mmap.mmap(-1, _BOARD.size)
        self.delay(delay_ms)
        near, far = (_end(interface) for interface in ends)
        self._pid = os.fork()
        if self._pid == 0:
            try:
                isolate.die_with_parent()
                signal.signal(signal.SIGTERM, signal.SIG_DFL)
                _carry(near, far, seed, self._board)
            except BaseException as error:
                os.write(sys.stderr.fileno(), f"bad line: {error}\n".encode())
            finally:
                os._exit(1)
        near.close()
        far.close()

    def lose(self, percent: float) -> None:
        """Lose this share of the frames sent from now on."""
        struct.pack_into("@d", self._board, 0, percent / 100)

    def delay(self, delay_ms: float) -> None:
        """Delay the frames sent from now on by this long, each way."""
        struct.pack_into("@d", self._board, 8, delay_ms / 1000)

    @property
    def carried(self) -> int:
        return _BOARD.unpack_from(self._board)[2]

    @property
    def lost(self) -> int:
        return _BOARD.unpack_from(self._board)[3]

    def close(self) -> None:
        if self._pid:
            os.kill(self._pid, signal.SIGKILL)
            os.waitpid(self._pid, 0)
            self._pid = 0
