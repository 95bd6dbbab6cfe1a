# SPDX-License-Identifier: BSD-3-Clause
"""Work for other clients must not delay the answers to a cluster, or its leases would expire."""

import resource
import socket
import struct

import pytest

from lab import qnet
from lab.qnet import Type
from lab.flood import FloodTarget

pytestmark = pytest.mark.busy

_SO_TIMESTAMPNS = 35


def _answered_at(probe):
    """When the kernel received the answer, however late this process looks."""
    return struct.unpack("ll", probe.socket.recvmsg(1, 64, socket.MSG_PEEK)[1][0][2])


def _check_overtakes(target, crowd, request):
    """The crowd's requests are already waiting when a member of another cluster sends its echo."""
    for probe in crowd:
        probe.socket.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
    with target.member(1, "beta") as victim:
        victim.socket.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
        victim.echo()
        target.arbiter.process.wait_asleep()
        target.arbiter.freeze()
        for probe in crowd:
            probe.send(request)
        victim.send(qnet.echo())
        target.arbiter.thaw()
        answered = _answered_at(victim)
        ahead = sum(_answered_at(probe) < answered for probe in crowd)
        assert ahead < 0.9 * len(crowd), f"the member waited for {ahead} of {len(crowd)} others"


@pytest.mark.ci
def test_hostile_fairness_new_connections__do_not_delay_a_member(lab):
    """A member does not wait behind thousands of connections that have not joined a cluster."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    target = FloodTarget(lab)
    with target.crowd(3000, lambda probe: probe.introduce("alpha")) as crowd:
        _check_overtakes(target, crowd, qnet.message(Type.ECHO_REQUEST, qnet.tlv(1000, b"") * 1000))


@pytest.mark.ci
def test_hostile_fairness_queue__plain_text_flood_does_not_delay_handshakes(lab):
    """Queued handshakes do not wait behind the plain-text messages of thousands of unauthenticated clients."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    target = FloodTarget(lab)
    with target.crowd(3000, lambda probe: probe.introduce("alpha")) as crowd:
        queued = [target.probe("beta") for _ in range(5)]
        for probe in queued:
            probe.send(qnet.preinit("beta", can_wait=True))
            probe.expect(Type.PREINIT_REPLY)
            probe.send(qnet.starttls())
        for probe in crowd + queued:
            probe.socket.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
        target.arbiter.process.wait_asleep()
        target.arbiter.freeze()
        for probe in crowd:
            probe.send(qnet.message(Type.ECHO_REQUEST, qnet.tlv(1000, b"") * 1000))
        for probe in queued:
            probe.send_raw(probe.client_hello())
        target.arbiter.thaw()
        answered = max(map(_answered_at, queued))
        ahead = sum(_answered_at(probe) < answered for probe in crowd)
        assert ahead < 0.9 * len(crowd), f"the queue waited for {ahead} of {len(crowd)} others"
        for probe in queued:
            probe.close()
