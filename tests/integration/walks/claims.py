# SPDX-License-Identifier: BSD-3-Clause
"""Turns what the hosts say into claims. It reads codes where there are any, and otherwise looks for phrases. Pure."""

import datetime
import re
import typing

from .plan import ARBITER


class Claim(typing.NamedTuple):
    """At `time`, `host` said something about `hosts`. The judge has a rule for each `kind`."""

    time: float
    host: int
    source: str
    """"status" once things have settled, "early status" before that, "log" or "message"."""
    kind: str
    hosts: frozenset
    words: str
    detail: typing.Any = None


_HOSTS = r"(?P<hosts>[Tt]he arbiter|(?:n|node )\d(?:(?:, | and | or )(?:n|node )\d)*)"
PHRASES = [
    ("shut_down", rf"{_HOSTS}(?: of alpha)? (?:was|were) (?:shut down|stopped)"),
    ("crashed", rf"{_HOSTS} has crashed, or is cut off"),
    ("has_vote", rf"{_HOSTS} ha(?:s|ve) the (?:arbiter's )?vote(?=[.,])"),
    ("has_vote", rf"vote went to {_HOSTS}"),
    ("has_vote", rf"Services can run on {_HOSTS}"),
    ("only_on", rf"Services can run only on {_HOSTS}"),
    ("may_run", rf"services may be running on {_HOSTS}"),
    ("may_run", r"missing nodes may have the vote"),
    ("own_network", r"check its own network"),
]
_QUOTE_THE_LOG = ("quorum_losses", "vote_losses", "reset")
"""These findings repeat events, which are judged as of their own time."""
CAUSES_OF_EVENTS = {"It crashed": "crashed", "Both sides still": "split_off"}
UNDECIDED = "The arbiter had not decided yet"


def _time(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def _hosts(text):
    """Reads "n1 and n2", "1,2" or "the arbiter"."""
    return frozenset([ARBITER] if "arbiter" in text else map(int, re.findall(r"\d+", text)))


def _fields(cause):
    return dict(field.split("=", 1) for field in (cause or "").split())


def _of_text(time, host, source, text):
    for kind, phrase in PHRASES:
        for match in re.finditer(phrase, text):
            yield Claim(time, host, source, kind, _hosts(match.groupdict().get("hosts", "")), match[0])


def _of_reason(time, host, source, cause):
    fields = _fields(cause)
    if "rule" in fields and fields.get("vote") in (None, "granted", "refused"):
        detail = fields["rule"], _hosts(fields.get("losers", ""))
        yield Claim(time, host, source, "reason", _hosts(fields.get("winners", "")), cause, detail)


def _of_event(host, event):
    time, cause = _time(event["time"]), event["cause"] or ""
    hosts, words = _hosts(event["node"] or ""), f"{event['text']} {cause}"
    if event["name"] == "node_left" and event["planned"]:
        yield Claim(time, host, "log", "shut_down", hosts, words)
    if event["name"] in ("node_left", "vote_lost"):
        yield from (
            Claim(time, host, "log", kind, hosts, words) for key, kind in CAUSES_OF_EVENTS.items() if key in cause
        )
    if event["name"] == "vote_lost":
        yield Claim(time, host, "log", "undecided", hosts, words, UNDECIDED in cause)
        yield from _of_text(time, host, "log", cause)


def _of_voters(time, source, cluster):
    voters = frozenset(node["node_id"] for node in cluster["nodes"] if node["connected"] and node["vote"])
    yield Claim(time, ARBITER, source, "has_vote", voters, "served_clusters[].nodes[].vote")


def casts(status):
    """Whether votequorum counts the vote on this node."""
    return any(node["this_node"] and node["arbiter_vote"] for node in status["cluster"]["nodes"])


def of_status(time, host, status):
    def claim(kind, hosts, words, detail=None):
        return Claim(time, host, "status", kind, frozenset(hosts), words, detail)

    findings = [one for one in status["findings"] if one["name"] not in _QUOTE_THE_LOG]
    advice = " ".join(f"{one['evidence'] or ''} {one['remedy'] or ''}" for one in findings)
    texts = [status["headline"]["text"], status["headline"]["cause"], *(one["what"] for one in findings)]
    yield from _of_text(time, host, "status", " ".join(filter(None, [*texts, advice])))
    lists = frozenset(_hosts(match[0]) for match in re.finditer(_HOSTS, advice))
    yield claim("advice", (), advice, lists)
    for cluster in status["served_clusters"] or ():
        yield from _of_voters(time, "status", cluster)
        if cluster["state"] == "shut_down":
            yield claim("shut_down", (node["node_id"] for node in cluster["nodes"]), "state: shut_down")
    if host == ARBITER:
        nodes = [node for cluster in status["served_clusters"] or () for node in cluster["nodes"]]
        yield claim("connected", (node["node_id"] for node in nodes if node["connected"]), "served_clusters[].nodes")
        return
    yield claim(
        "quorum", (), "cluster.quorate and arbiter.vote", (status["cluster"]["quorate"], status["arbiter"]["vote"])
    )
    yield claim("has_vote", [host] if status["arbiter"]["vote"] else [], "arbiter.vote")
    yield claim("has_vote", _hosts(str(status["arbiter"]["vote_holders"])), "arbiter.vote_holders")
    for event in status["events"]:
        yield from _of_event(host, event)
    for one in status["what_if"]:
        verb = "split" if one["failure"] == "partition" else "crash"
        hit = [ARBITER] if one["failure"] == "arbiter" else _hosts(str(one["cut_off"] or one["node"]))
        quorate = None if one["quorate_nodes"] is None else _hosts(str(one["quorate_nodes"]))
        yield claim("forecast", hit, one["text"], (verb, one["outcome"], quorate))


def of_waiting_arbiter(time, status):
    for cluster in status["served_clusters"]:
        yield from _of_voters(time, "early status", cluster)


def of_device(time, host, cause):
    return _of_reason(time, host, "status", cause)


def of_decision(entry):
    time, fields = _time(entry["time"]), _fields(entry["cause"])
    if kind := {"stopped": "shut_down", "lost": "crashed"}.get(fields.get("decided")):
        yield Claim(time, ARBITER, "log", kind, _hosts(fields["node"]), entry["cause"])
    yield from _of_reason(time, ARBITER, "log", entry["cause"])


def of_message(message):
    """Leaves out the titles of earlier messages, which this one repeats."""
    text = re.sub(r"(Still open|Resolved|No longer reported):.*", "", f"{message['title']}.\n{message['message']}")
    latest = _time(message["time"]) + 0.999  # the time has only whole seconds
    return _of_text(latest, min(_hosts(message["host"])), "message", text)
