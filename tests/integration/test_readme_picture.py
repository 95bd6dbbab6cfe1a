# SPDX-License-Identifier: BSD-3-Clause
"""The README's picture of the live page. Nothing in it may be planted or silenced."""

import pytest

from lab.admin import root
from lab.browser import Browser
from lab.doctor import healthy_cluster
from lab.pacemaker import FENCE_DEVICE, PLAIN, WAIT_S, Pacemaker, add_fence_agent
from lab.serve import GUEST, Serve
from lab.wait import wait_for


@pytest.mark.busy
def test_page_failover__shows_the_interruption_and_the_new_node(lab):
    """n1 runs db, and loses power."""
    lab.arbiter()
    cluster = healthy_cluster(lab, links=1)
    one, two = cluster.nodes.values()
    for node in (one, two):
        add_fence_agent(node, 2)
    serve = Serve(lab, two.host, "arb", 2)
    monitored = PLAIN.replace("/>", '><operations><op id="op" name="monitor" interval="10s"/></operations></primitive>')
    Pacemaker(cluster, 1, monitored + FENCE_DEVICE, {"stonith-enabled": "true"})
    with Browser(lab.host("viewer", {"arb": GUEST + 1}), serve.url) as browser:
        history = root(two, "/var/lib/quorate/service-events")
        wait_for("n2 to record db", lambda: history.exists() and "running\tdb\tn1" in history.read_text(), WAIT_S)
        browser.wait_text("Running on n1", WAIT_S)
        one.power_off()
        for words in ("db runs again on n2", "Running on n2", "1 interruption", "5 minutes"):
            browser.wait_text(words, WAIT_S)
        browser.wait("the new forecast", "!document.body.innerText.includes('simulation')", WAIT_S)
        browser.resize((1280, 800))
        browser.keep_screenshot("page.png")
        browser.check_clean()
