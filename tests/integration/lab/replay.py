# SPDX-License-Identifier: BSD-3-Clause
"""A neighbour without the key, who records the ring's frames on one node's cable and sends them to that node again.

    with Replay(lab, node) as replay:    records from now on
        replay.begin()                   stops recording, and repeats the frames in their order until the block ends
"""

import contextlib
import itertools
import socket
import threading

_ETHERTYPE_ALL = 3
_SO_RCVBUFFORCE = 33
_PAUSE_S = 0.002


class Replay:
    """See the module."""

    def __init__(self, lab, node):
        self.tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        self.tap.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, 32 << 20)
        self.tap.bind((lab.wires.plugs["lan"][node.host.name], _ETHERTYPE_ALL))
        self.frames = []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._repeat)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.ended.set()
        if self.thread.is_alive():
            self.thread.join()
        self.tap.close()

    def begin(self):
        """See the module."""
        with contextlib.suppress(BlockingIOError):
            while True:
                frame, source = self.tap.recvfrom(65536, socket.MSG_DONTWAIT)
                if source[2] == socket.PACKET_OUTGOING and frame[12:14] == b"\x08\x00" and frame[23] == socket.IPPROTO_UDP:
                    self.frames.append(frame[:40] + bytes(2) + frame[42:])  # virtual cables leave the UDP checksum unfinished
        self.thread.start()

    def _repeat(self):
        for frame in itertools.cycle(self.frames):
            if self.ended.wait(_PAUSE_S):
                return
            self.tap.send(frame)
