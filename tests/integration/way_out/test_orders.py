# SPDX-License-Identifier: BSD-3-Clause
"""Tests the judge's reader on what the product says in tests/cases, and with it the states of the way out."""

import re

import pytest

from build_info import SRC

from . import orders

pytestmark = pytest.mark.quick


def _orders(file):
    """Yields the title of each case, with the orders in each of its remedies and messages."""
    for case in (SRC / "tests/cases" / file).read_text(encoding="utf-8").split("\n=== ")[1:]:
        texts = re.findall(r"(?m)^(?:  - |  do     )(.*(?:\n    .*)*)", case)
        texts += re.findall(r"(?m)^\[after .*((?:\n  .*)+)", case)
        yield case.splitlines()[0], [order for text in texts for order in orders.read(text, 1, (1, 2))]


def test_no_host_starts_a_node_that_has_to_stay_out():
    cases = dict(_orders("way_out.cases"))
    assert len(cases) > 10
    assert {title: found for title, found in cases.items() if found} == {}


@pytest.mark.parametrize(
    "beginning",
    [
        "Run `systemctl start corosync",
        "Run `systemctl start pacemaker` on n1",
        "Run `systemctl enable ",
        "Start n2",
        "Switch n2 on",
        "Check that n2 is switched on",
        "Check that all nodes of alpha are switched on",
        "The services have fully started, so n2 may rejoin",
    ],
)
def test_reader_understands_the_orders_that_the_product_gives(beginning):
    files = ("arbiter.cases", "evidence.cases", "host.cases", "no_quorum.cases", "nodes.cases", "stale.cases")
    sentences = [order.sentence for file in files for _, found in _orders(file) for order in found]
    assert any(sentence.startswith(beginning) for sentence in sentences)


@pytest.mark.parametrize(
    "text, count",
    [
        ("If n2 is off, wait. Then start n2.", 0),
        ("Otherwise keep it out: 1. Switch n2 on. 2. Here, run `systemctl start pacemaker`.", 0),
        ("Do this: 1. Switch n2 on. 2. Here, run `systemctl start pacemaker`.", 2),
        ("If n2 is dead: 1. Wait. Switch n2 on.", 1),
        ("Switch n2 on. If it is dead, wait. If not: Check the cable. Start n2.", 1),
        ("To end the standby, run `crm_standby -D -N n1`.", 1),
        ("If n2 is dead: To end the standby, run `crm_standby -D -N n1`.", 0),
    ],
)
def test_condition_covers_only_what_it_introduces(text, count):
    assert len(orders.read(text, 1, (1, 2))) == count
