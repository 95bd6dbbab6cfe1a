# SPDX-License-Identifier: BSD-3-Clause
"""A bad line: a host's cable that delays every frame and loses some, both ways.

    line = lab.bad_line("arb", "arbiter", delay_ms=25)   25 ms each way: a round trip of 50 ms for every peer
    line.lose(2)                                         from now on 2 of 100 frames, in each direction
    line.lose(100)                                       silence, until line.lose(0)
    line.delay(1000)                                     from now on a second each way
    line.queue(1200)                                     the host sends 1 Mbit/s, through a drop-tail queue of 1.2 s
    line.lost, line.carried                              frames so far

The cable is cut in two, and a process carries real Ethernet frames between the ends, so both TCPs behave as on a real
line: they retransmit, back off, probe. The seed determines which frames are lost: of the frames that a direction
carries while it loses some, the n-th has the same fate in every run. ARP and neighbour discovery are neither lost
nor delayed: on a real line the next router answers them.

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
_ETH_P_IPV6 = b"\x86\xdd"
_ICMPV6 = 58
_NEIGHBOUR_DISCOVERY = (135, 136)
_UPLINK_BYTES_PER_S = 125_000
_SOL_PACKET = 263
_PACKET_VNET_HDR = 15
_PACKET_IGNORE_OUTGOING = 23
_VNET_HDR_SIZE = 10
_FRAME_MAX = 65536

_BOARD = struct.Struct("@ddQQd")
"""Shared by line and scenario: share of frames to lose, delay in seconds, frames carried, frames lost, length of the
uplink's queue in seconds."""


def _is_for_next_router(frame: bytes) -> bool:
    kind, packet = frame[_VNET_HDR_SIZE + 12 : _VNET_HDR_SIZE + 14], frame[_VNET_HDR_SIZE + 14 :]
    if kind == _ETH_P_IPV6:
        return packet[6] == _ICMPV6 and packet[40] in _NEIGHBOUR_DISCOVERY
    return kind == _ETH_P_ARP


class _Direction:
    """Frames that came out of `source` and are due at `sink`."""

    def __init__(self, source: socket.socket, sink: socket.socket, chances: random.Random) -> None:
        self.source = source
        self.sink = sink
        self.chances = chances
        self.under_way = collections.deque()
        self.queue_empty_at = 0.0

    def take(self, delay_s: float, share: float, queue_s: float) -> tuple[int, int]:
        """Take what has arrived; returns (carried, lost). Without a queue, the rate has no limit."""
        carried = lost = 0
        while True:
            try:
                frame = self.source.recv(_FRAME_MAX)
            except (BlockingIOError, InterruptedError):
                return carried, lost
            unlucky = share > 0 and self.chances.random() < share
            now = time.monotonic()
            sent_at = max(self.queue_empty_at, now) + len(frame) / _UPLINK_BYTES_PER_S if queue_s else now
            if _is_for_next_router(frame):
                self.under_way.appendleft((0, frame))
            elif unlucky or self.queue_empty_at > now + queue_s:
                lost += 1
                continue
            else:
                self.queue_empty_at = sent_at
                self.under_way.append((sent_at + delay_s, frame))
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
            share, delay_s, carried, lost, queue_s = _BOARD.unpack_from(board)
            more_carried, more_lost = direction.take(delay_s, share, queue_s if direction.source is near else 0)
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

    def queue(self, queue_ms: float) -> None:
        """Limit what the host sends to 1 Mbit/s, through a queue of this length. Like a queue that counts packets,
        it drops small frames too when it is full."""
        struct.pack_into("@d", self._board, 32, queue_ms / 1000)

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
