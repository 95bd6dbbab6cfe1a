# SPDX-License-Identifier: BSD-3-Clause
"""Finds what a remedy tells the administrator to start, or to let take over, without any condition. Pure.

It reads the sentences, as a person would, and not the structure that the JSON has for the page."""

import re
import typing

_NODES = r"(?P<nodes>n\d(?:(?:, | and )n\d)*|(?:all|the|its|the missing) nodes|every node)"
_UNITS = r"`(?P<command>systemctl (?:start|enable|restart) [^`]*(?:corosync|pacemaker)[^`]*)`"
_TAKEOVER = r"`(?P<command>crm_(?:standby -D|attribute -D -n maintenance|resource --cleanup)[^`]*)`"
_COMMANDS = [
    rf"^On {_NODES}, run {_UNITS}",
    rf"^(?:Run|Here, run) {_UNITS}(?: on {_NODES})?",
    rf"[Rr]un {_TAKEOVER}(?: on {_NODES})?",
]
_STARTS = [
    rf"(?:^Start|, so start) {_NODES}",
    rf"^Switch {_NODES} on",
    rf"^Bring {_NODES} back(?! only)",
    rf"^Check that {_NODES}(?: of \w+)? (?:is|are) switched on",
    rf"so {_NODES} may (?:start|rejoin)",
]
_CONDITION = re.compile(r"(If|Only if|Unless|Once|Before|With|To(?! end)|Otherwise|First|Wait)\b")


class Order(typing.NamedTuple):
    """Run `command` on these nodes or, if it is None, switch them on and start their cluster."""

    nodes: frozenset
    command: str | None
    sentence: str


def _unconditional_sentences(text):
    """A condition holds for its sentence, for one that goes on with "Then", and for a list that it introduces.
    "If not:" begins the last branch."""
    text = " ".join(text.split()).split("If not:")[0]
    is_conditional = in_conditional_list = is_step = False
    for sentence in re.split(r"(?<=\.) (?=[A-Z\dn])|(?<=:) (?=1\. )", text):
        if re.fullmatch(r"\d+\.", sentence):
            in_conditional_list = is_conditional if sentence == "1." else in_conditional_list
            is_step = True
            continue
        if not sentence.startswith("Then "):
            is_conditional = bool(_CONDITION.match(sentence)) or (is_step and in_conditional_list)
        is_step = False
        if not is_conditional:
            yield sentence


def _nodes(words, default, everyone):
    if not words:
        return frozenset(default)
    return frozenset(map(int, re.findall(r"\d", words)) if re.search(r"\d", words) else everyone)


def read(text, here, everyone):
    """The orders in a remedy that has its commands in backticks. `here` is the node that says it, or None."""
    orders = []
    for sentence in _unconditional_sentences(text):
        for pattern in _COMMANDS + _STARTS:
            if match := re.search(pattern, sentence):
                nodes = _nodes(match["nodes"], [here], everyone)
                orders.append(Order(nodes, match.groupdict().get("command"), sentence))
    return orders
