# SPDX-License-Identifier: BSD-3-Clause
"""A host's clock is earlier than its certificates, as after a boot without a battery. It must warn, and keep its
vote."""

import pytest

from lab import doctor, runner
from lab.enrolment import Enrolment, quorate
from lab.our_device import wait_cast
from lab.wait import wait_for

pytestmark = pytest.mark.busy

_BEHIND_S = -400 * 86400
_WARNING = "clock is behind"


def _with_clock_behind(lab):
    """What to put before a command. Sanitizers must be loaded before anything else, unless told otherwise."""
    return [
        "/usr/bin/env",
        f"LD_PRELOAD={runner.clock_shift_path(lab.scratch.parent)}",
        f"CLOCK_SHIFT_S={_BEHIND_S}",
        "ASAN_OPTIONS=verify_asan_link_order=0",
    ]


def _node_behind(lab, *options):
    enrolment = Enrolment(lab, options=options)
    cluster, address = enrolment.hands.cluster, enrolment.arbiter.address
    node = cluster.nodes[1]
    joined = quorate(node.host, "enrol", address, *options, code=enrolment.invite()[0], wrapper=_with_clock_behind(lab))
    assert _WARNING in joined.err, f"enrol names the clock: {joined}"
    enrolment.join(enrolment.nodes[1], enrolment.invite()[0], *options)
    node.device_wrapper = _with_clock_behind(lab)
    enrolment.start_cluster()
    wait_cast(node, "yes")
    assert _WARNING in node.device.text(), "the device names the clock"
    assert _WARNING not in cluster.nodes[2].device.text() + enrolment.arbiter.log, "a correct clock is blamed"

    enrolment.hands.device_at(node.host, _BEHIND_S, "--renew", "--host", address)
    wait_for("the device to take the renewed certificate", lambda: "Reload: new connections" in node.device.text(), 10)
    for name, words in (("clock_offset", "400 days behind the arbiter's"), ("clock_behind", _WARNING)):
        doctor.wait_finding(node, name, words, env=doctor.shifted(lab, _BEHIND_S))


def _arbiter_behind(lab, *options, device):
    enrolment = Enrolment(lab, device=device, options=options, start=False)
    arbiter = enrolment.arbiter
    arbiter.wrapper = _with_clock_behind(lab)
    arbiter.start()
    for host in enrolment.nodes:
        enrolment.join(host, enrolment.invite()[0], *options)
    enrolment.start_cluster()
    assert _WARNING in arbiter.log and "renew it" not in arbiter.log, "the log names the clock, and asks for no renewal"
    assert _WARNING in arbiter.tool("-s", "--format=json").out, "the status names the clock"
    arbiter.reload()
    wait_for("the reload", lambda: "Reload: new connections" in arbiter.log, 10)
    enrolment.hands.device(enrolment.nodes[0], "ours", "--renew", "--host", arbiter.address)
    doctor.wait_certificates_fine(enrolment.hands.cluster.nodes[1])


@pytest.mark.ci
def test_certs_clock_of_node_nss__node_in_the_past_warns_and_gets_the_vote(lab):
    """A node whose clock is 400 days behind joins, gets the vote and renews its certificate, with warnings. NSS
    databases."""
    _node_behind(lab)


def test_certs_clock_of_node_pem__node_in_the_past_warns_and_gets_the_vote(lab):
    """A node whose clock is 400 days behind joins, gets the vote and renews its certificate, with warnings. PEM
    files."""
    _node_behind(lab, "--pem")


def test_certs_clock_of_arbiter_nss__arbiter_in_the_past_warns_and_still_votes(lab):
    """An arbiter whose clock is 400 days behind enrols nodes, gives the vote, reloads and renews, with warnings. NSS
    databases, upstream's device."""
    _arbiter_behind(lab, device="upstream")


def test_certs_clock_of_arbiter_pem__arbiter_in_the_past_warns_and_still_votes(lab):
    """An arbiter whose clock is 400 days behind enrols nodes, gives the vote, reloads and renews, with warnings. PEM
    files, our device."""
    _arbiter_behind(lab, "--pem", device="ours")
