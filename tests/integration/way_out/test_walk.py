# SPDX-License-Identifier: BSD-3-Clause
"""Walks through the way out of a wait, step by step, on two nodes and on four."""

import pytest

from lab.services import wait_says

from .administrator import make_stale

pytestmark = pytest.mark.soak


@pytest.mark.parametrize(
    "nodes, has_crashed", [(2, True), (2, False), (4, True)], ids=["pair_crash", "pair_stop", "four"]
)
def test_way_out__loses_no_write_and_ends_healthy(lab, nodes, has_crashed):
    administrator, in_flight = make_stale(lab, nodes, has_crashed)
    current = administrator.current
    advice = administrator.take_out_stale_nodes()

    for i in current:
        administrator.switch_on(i)
        administrator.obey()
    advice = administrator.do(current, advice[advice.index("Switch n2") :], "systemctl start")
    administrator.advice(2, "must stay out until the services have fully started")
    administrator.finish(advice, has_crashed, in_flight)
    assert not [remedy for who, remedy in administrator.heard if who == "n2" and "Start no services" in remedy]


@pytest.mark.parametrize("nodes, has_crashed", [(2, True), (2, False), (4, False)], ids=["crash", "stop", "four"])
@pytest.mark.parametrize("is_known", [True, False], ids=["known", "found"])
def test_dead_peer__service_returns_without_its_writes(lab, nodes, has_crashed, is_known):
    administrator, _ = make_stale(lab, nodes, has_crashed)
    site, stale = administrator.site, administrator.stale
    administrator.dead = administrator.current
    advice = administrator.advice(1, "known to be dead") if is_known else administrator.take_out_stale_nodes()
    advice = administrator.do(stale, advice[advice.index("you can give up") :], "systemctl disable")
    administrator.stopped.clear()
    advice = administrator.do(stale, advice, "systemctl start")
    rest = administrator.confirm_off(advice)
    assert rest in administrator.advice(1, "go on with step 5"), "the remaining steps have changed"
    administrator.do(stale, rest, "systemctl start pacemaker")
    administrator.help_agent()
    administrator.wait_until("n1 has all services", lambda: site.has_all_services(1))
    assert nodes > 2 or site.find_last_primary() == 1
    administrator.advice(1, "Bring n2 back only after you have saved its data")
    administrator.advice(None, "may be newer")
    assert "got the vote although n2" in " ".join(site.run(1, "quorate log").split())
    assert site.damage()[0] > 0, "n2 had written nothing alone"

    wait_says(site.nodes[1], "keeps it for 5 minutes if the arbiter fails")
    site.arbiter.power_off()
    wait_says(site.nodes[1], "It has lost the arbiter. Bring it back before then.")
