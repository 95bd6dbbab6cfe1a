# SPDX-License-Identifier: BSD-3-Clause
"""`demo.py --timeline`: what the daemons do while a cluster loses its link, its arbiter and a node."""

import json
import os
import re
import shutil
import sys
import textwrap

from lab.wait import call_while_waiting, now_ns
from lab.watch import quorate_ms

PICTURE = """
        node 1 ───────── LAN ───────── node 2        {core}, {device} corosync-qdevice
            \\                          /
             └──────── arbiter ───────┘              {arbiter} corosync-qnetd, TLS required

  Three votes: one for each node, one the arbiter gives. Two make quorum. Services run only where there is quorum,
  so when the nodes lose sight of each other exactly one of them must have it.
"""
OWNER = {"ours": "our", "upstream": "Debian's"}
CORE = {"ours": "our corosync-core", "upstream": "Debian's corosync"}

# Messages of the arbiter about a cluster, or about a node's connection, that an administrator should read.
_SAID = re.compile(
    r'^\S+ +\S+ \S+ +(?:notice|warning) +cluster "[^"]*"(?: (node \d+)(?: ring \S+)?)?: (.*)$', re.MULTILINE
)
# Messages of our device that do not merely repeat the arbiter's decision.
_DEVICE_SAID = re.compile(r"^\S+ +\S+ \S+ +(?:notice|warning) +((?:arbiter|the vote).*)$", re.MULTILINE)
_COLUMNS_BEFORE_TEXT = 34
_COLOURS = {"head": "1", "good": "1;32", "bad": "1;31", "event": "1;33", "why": "36"}


class OutputClosed(Exception):
    """Nobody reads the output any more, as after `| head`. Unlike a broken pipe to a daemon, that is no failure."""


def write(text):
    """Print a line at once. Raises `OutputClosed` the first time that fails; later lines are discarded."""
    try:
        print(text, flush=True)
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        raise OutputClosed from None


class Screen:
    """Prints with colours, folded to the width, if the output is a terminal."""

    def __init__(self):
        self.coloured = sys.stdout.isatty() and "NO_COLOR" not in os.environ
        self.text_width = 1000
        if sys.stdout.isatty():
            self.text_width = max(40, shutil.get_terminal_size().columns - _COLUMNS_BEFORE_TEXT)

    def paint(self, style, text):
        return f"\033[{_COLOURS[style]}m{text}\033[0m" if self.coloured and style in _COLOURS else text

    def line(self, text="", style=""):
        write(self.paint(style, text) if style else text)

    def row(self, columns, text, style):
        """A line of the table; `columns` come before its text."""
        for folded in textwrap.wrap(text, self.text_width):
            write(columns + self.paint(style, folded))
            columns = " " * _COLUMNS_BEFORE_TEXT


class LogReader:
    """What a program has logged since the last look."""

    def __init__(self):
        self.path = None
        self.position = 0

    def new_text(self, process):
        """New complete lines of the process, which may be another one than at the last look, or None."""
        if process is None:
            return ""
        if process.log != self.path:
            self.path, self.position = process.log, 0
        with open(self.path, "rb") as log:
            log.seek(self.position)
            text = log.read()
        complete = text[: text.rfind(b"\n") + 1]
        self.position += len(complete)
        return complete.decode(errors="replace")


class Narrator:
    """Reports what happens while it happens: our own actions, the arbiter's decisions, the devices' problems, the
    nodes' beliefs."""

    def __init__(self, lab, screen):
        self.lab = lab
        self.screen = screen
        self.start_ns = now_ns()
        self.told_beliefs = {}
        self.told_entries = 0
        self.arbiter_log = LogReader()
        self.device_logs = {1: LogReader(), 2: LogReader()}
        self.state = {1: "down", 2: "down"}
        self.last_look_ns = self.start_ns

    def head(self):
        """The columns' titles."""
        self.screen.line(f"{'time':>8}  {'node 1':<12}{'node 2':<12}what happens", "head")

    def chapter(self, text):
        """A line of explanation between two events."""
        self.tell()
        self.screen.line()
        self.screen.line(text, "head")

    def row(self, at_ns, text, style=""):
        states = "".join(
            self.screen.paint("good" if word == "QUORATE" else "bad", f"{word:<12}") for word in self.state.values()
        )
        self.screen.row(f"{(at_ns - self.start_ns) / 1e9:7.2f}s  {states}", text, style)

    def tell(self):
        """Everything new, oldest first."""
        updates = [
            (at, 0, text, "event", None)
            for at, text in self.lab.timeline.entries[self.told_entries :]
            if not text.startswith("quorate:")
        ]
        self.told_entries = len(self.lab.timeline.entries)
        updates += [(self.last_look_ns, *rest, "why", None) for rest in self._said()]
        for cluster in self.lab.clusters:
            for watch in cluster.watches():
                told = self.told_beliefs.get(watch.node_id, 1)
                for belief in watch.beliefs[told:]:
                    updates.append(
                        (
                            belief.since_ns,
                            3,
                            _belief_text(watch.node_id, belief),
                            "",
                            (watch.node_id, _state_word(belief)),
                        )
                    )
                self.told_beliefs[watch.node_id] = len(watch.beliefs)
        self.last_look_ns = now_ns()
        for at, _, text, style, state in sorted(updates, key=lambda item: item[:2]):
            if state:
                self.state[state[0]] = state[1]
            self.row(at, text, style)

    def _said(self):
        """(order, text) of what arbiter and devices logged some time since the last look; it must be shown before
        its consequences."""
        arbiter = self.lab.the_arbiter
        for match in _SAID.finditer(self.arbiter_log.new_text(arbiter.process if arbiter else None)):
            yield 1, "arbiter: " + (f"{match[1]}: " if match[1] else "") + match[2]
        for cluster in self.lab.clusters:
            for node in cluster.nodes.values():
                for match in _DEVICE_SAID.finditer(self.device_logs[node.id].new_text(node.device)):
                    yield 2, f"device of node {node.id}: {match[1]}"


def _state_word(belief):
    if belief.quorate:
        return "QUORATE"
    return "no quorum" if belief.members else "down"


def _belief_text(node_id, belief):
    alone = len(belief.members) == 1
    if belief.quorate:
        return f"node {node_id} has quorum, " + ("alone with the arbiter's vote" if alone else "together with its peer")
    if not belief.members:
        return f"node {node_id} is down"
    return f"node {node_id} has no quorum" + (": it sees only itself" if alone else "")


class Demo:
    """The acts, and what is shown between them."""

    def __init__(self, lab, screen, flavour):
        self.lab = lab
        self.screen = screen
        self.narrator = Narrator(lab, screen)
        call_while_waiting(self.narrator.tell)
        self.narrator.head()
        self.arbiter = lab.arbiter(flavour, ["-s", "req"])
        self.cluster = lab.cluster(token_ms=1000)
        self.narrator.tell()
        self.show("arbiter", "corosync-qnetd-tool -s", self.arbiter.tool("-s").out)

    def show(self, where, command, text):
        """Show a command and its answer."""
        self.screen.line()
        self.screen.line(f"[{where}]$ {command}", "head")
        for line in text.rstrip().splitlines():
            self.screen.line(f"    {line}")

    def ask_devices(self, *ids):
        """Ask these nodes' devices whether they have the vote; ours say why in a sentence, Debian's only whether they
        cast one."""
        wanted = "Vote" if self.lab.device_flavour == "ours" else "Last poll call"
        for i in ids:
            status = self.cluster.nodes[i].device_tool("-s", "-v").out.splitlines()
            answer = "\n".join(line for line in status if line.startswith(f"{wanted}:"))
            self.show(f"node {i}", f"corosync-qdevice-tool -s -v | grep '^{wanted}:'", answer)

    def link_down(self):
        self.narrator.chapter(
            "The link between the nodes is cut. The arbiter hears both: it takes the vote from one before "
            "it gives it to the other."
        )
        self.cluster.partition([1], [2])
        self.cluster.wait_quorate([1], not_quorate=[2])
        self.cluster.wait_votes({1: "ACK", 2: "NACK"})
        self.cluster.hold("node 1 goes on", [1], 1)
        self.ask_devices(1, 2)
        if self.arbiter.flavour == "ours":
            clusters = json.loads(self.arbiter.tool("-l", "--format=json").out)["clusters"]
            self.show(
                "arbiter",
                "corosync-qnetd-tool -l --format=json | jq '.clusters[] | .name, .reason, .winner'",
                "\n".join(json.dumps(cluster[key]) for cluster in clusters for key in ("name", "reason", "winner")),
            )
        else:
            self.show("arbiter", "corosync-qnetd-tool -l", self.arbiter.tool("-l").out)

    def arbiter_restarted(self):
        self.narrator.chapter("The arbiter is killed (-9) and started again. Node 1 depends on its vote.")
        start = now_ns()
        self.arbiter.kill()
        self.narrator.last_look_ns = now_ns()  # what the devices say about it comes after it
        self.arbiter.start()
        self.cluster.wait_connected([1, 2])
        self.cluster.wait_one_quorate()
        end = now_ns()
        self.narrator.tell()
        lost_ms = max(0.0, (end - start) / 1e6 - quorate_ms(self.cluster.nodes[1].watch.update(), start, end))
        if 1 in self.cluster.quorate():
            outcome = f"Node 1 was without quorum for {lost_ms:.0f} ms."
        else:
            outcome = "Node 1 lost quorum to node 2, which was the first to return."
        self.screen.line(outcome, "good" if lost_ms < 1 else "bad")

    def link_repaired(self):
        self.narrator.chapter("The link is repaired.")
        self.cluster.heal()
        self.cluster.wait_all()
        self.cluster.hold("together again", [1, 2], 1)
        self.arbiter.wait_all_known()

    def favourite_lost(self):
        self.narrator.chapter(
            "Node 1, the tie-breaker's favourite, loses LAN and arbiter at once. Perhaps it is dead, perhaps "
            "it still runs and votes:\nnobody can ask it. Its vote must have ended before node 2 may go on."
        )
        start = now_ns()
        self.cluster.isolate_host(1)
        self.cluster.wait_quorate([2], not_quorate=[1])
        self.cluster.hold("node 2 goes on", [2], 1)
        self.narrator.tell()
        first = {
            node.id: next(
                belief.since_ns
                for belief in node.watch.beliefs
                if belief.since_ns > start and belief.quorate == (node.id == 2)
            )
            for node in self.cluster.nodes.values()
        }
        self.screen.line(
            f"Node 1 gave up after {(first[1] - start) / 1e9:.1f} s, node 2 took over after "
            f"{(first[2] - start) / 1e9:.1f} s; both believed in quorum for "
            f"{max(0.0, (first[1] - first[2]) / 1e6):.0f} ms.",
            "good" if first[1] <= first[2] else "bad",
        )
        self.ask_devices(1, 2)

    def end(self):
        self.narrator.chapter(
            "Node 1 is back. Then everything is shut down cleanly: a vote that is given back is nothing to wait for."
        )
        self.cluster.heal()
        self.cluster.wait_all()
        self.cluster.hold("together again", [1, 2], 0.2)
        for node in self.cluster.nodes.values():
            node.stop()
            self.narrator.tell()
        self.arbiter.stop()
        self.narrator.tell()


def perform(lab, screen, flavour):
    """All acts, and the result."""
    screen.line(PICTURE.format(arbiter=OWNER[flavour], device=OWNER[flavour], core=CORE[flavour]))
    demo = Demo(lab, screen, flavour)
    demo.link_down()
    demo.arbiter_restarted()
    demo.link_repaired()
    demo.favourite_lost()
    demo.end()
    screen.line()
    if flavour == "ours":
        lab.verdict()
    screen.line(
        f"The longest time in which both nodes were quorate without each other: {lab.worst_ms():.0f} ms.",
        "good" if lab.worst_ms() < 1 else "bad",
    )
    screen.line("Everything is stopped and removed again.")
