# SPDX-License-Identifier: BSD-3-Clause
"""Local peers that misuse the control socket."""

import contextlib
import json
import pathlib
import random
import shutil
import socket
import struct
import threading
import time

import pytest

from lab import isolate
from lab.programs import program
from lab.flood import FloodTarget
from lab.wait import wait_for

pytestmark = pytest.mark.busy

_ANSWERED_S = 2.0


def _connect(target):
    control = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    control.connect(f"/proc/{target.arbiter.host.pid}/root{target.arbiter.SOCKET}")
    control.settimeout(5)
    return control


def _send(control, data):
    try:
        control.sendall(data)
    except (BrokenPipeError, ConnectionResetError, TimeoutError):
        pass


def _tool_answers(target, when):
    start = time.monotonic()
    assert target.arbiter.tool("-s").status == 0, f"exit status of the tool {when}"
    took_s = time.monotonic() - start
    assert took_s < max(_ANSWERED_S, 10 * target.warm_s), f"{when}: the tool waited {took_s:.1f} s"


@pytest.mark.sanitized
def test_hostile_control_socket__bad_local_clients_do_not_block_the_tool(lab):
    """Local clients that are silent (more than ipc_max_clients), oversized, binary, cut off, half-closed, or do not
    read the answer: the tool still gets its answers, and so do clients."""
    target = FloodTarget(lab)
    chance = random.Random(1)
    garbage = [
        b"\0" * 100,
        b"\n" * 5000,
        bytes(chance.randrange(256) for _ in range(3000)),
        b"x" * 100000,
        b"x" * 4095 + b"\n",
        b"x" * 4096 + b"\n",
        b"status" + b" verbose" * 10000,
        b"status\0verbose\n",
        b"status",
        b"\xff\xfe\n",
        b"list cluster=" + b"a" * 3000 + b"\n",
        b'list cluster="\n',
        b"quit quit\n",
        b"\n",
    ]

    def attack():
        silent = [_connect(target) for _ in range(40)]
        _tool_answers(target, "with 40 silent local clients")
        target.served("with 40 silent local clients")
        target.idle()
        for control in silent:
            control.close()
        for data in garbage:
            for end in ("close", "half", "reset", "answer"):
                control = _connect(target)
                _send(control, data)
                if end == "half":
                    control.shutdown(socket.SHUT_WR)
                if end == "reset":
                    control.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                if end == "answer" and data.endswith(b"\n"):
                    try:
                        control.recv(65536)
                    except ConnectionResetError:
                        pass
                control.close()
            _tool_answers(target, f"after {data[:20]!r}")
        for _ in range(500):
            with _connect(target) as control:
                _send(control, b"status verbose\nlist verbose\n")
        deaf = [_connect(target) for _ in range(9)]
        for control in deaf:
            _send(control, b"list verbose\n")
        _tool_answers(target, "with deaf local clients")
        target.served("with deaf local clients")
        for control in deaf:
            control.close()

    target.rounds(attack, 2)
    target.unharmed()


def _answer_for_ever(listener):
    """As an arbiter that always has one more cluster, whose name steers terminals."""
    while True:
        client, _ = listener.accept()
        with client, contextlib.suppress(OSError):
            words = client.makefile().readline().split()
            answer = {"schema": 1, "conditions": [{"text": "\033[2Ja warning"}]}
            if words[0] == "list":
                answer |= {
                    "clusters": [{"name": "\033]0;title\a", "reason": "\u009b2J", "nodes": []}],
                    "next": int(words[3]) + 1,
                }
            client.sendall(b"OK\n" + json.dumps(answer).encode())


@pytest.mark.ci
def test_hostile_arbiter_beside_quorate__endless_answer_does_not_hang_the_command(lab):
    """Whoever has taken over the arbiter's user answers root's quorate without end, and with control characters: it
    ends, and shows none."""
    host = lab.host("arbiter", {"arb": 254})
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as listener:
        listener.bind(f"/proc/{host.pid}/root/run/corosync-qnetd/corosync-qnetd.sock")
        listener.listen(16)
        threading.Thread(target=_answer_for_ever, args=(listener,), daemon=True).start()
        for command in ("", "doctor", "metrics"):
            done = host.run([program("quorate/quorate", "ours"), *command.split()], timeout_s=30)
            assert done.out != "", f"quorate {command} says nothing: {done}"
            assert not set(done.out) & set("\033\a\u009b"), f"quorate {command} steers the terminal: {done.out!r}"


@contextlib.contextmanager
def _false_arbiter(host, answer):
    """Something at the arbiter's control socket that gives this answer to every request."""
    path = pathlib.Path(f"/proc/{host.pid}/root/run/corosync-qnetd/corosync-qnetd.sock")

    def serve():
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as client:
                    client.recv(4096)
                    _send(client, answer)

    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as listener:
        listener.bind(str(path))
        listener.listen(16)
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()
    path.unlink()


@pytest.mark.sanitized
def test_hostile_arbiter_answers_too_much__tools_give_up(lab):
    """A false arbiter's answer is huge, becomes huge when decoded, or has pages without end: the tools give up."""
    host = lab.host("arbiter", {"arb": 254})
    for answer in (
        b"{}" + b" " * (40 << 20),
        b'{"clusters": [' + b"{}," * 1500000 + b"{}]}",
        b'{"clusters": [], "next": 1}',
    ):
        with _false_arbiter(host, b"OK\n" + answer):
            done = host.run([program("corosync-qnetd-tool", "ours"), "-l", "--format=json"], timeout_s=60)
        assert (
            done.status == 3 and "too large" in done.err
        ), f"the tool accepts {answer[:30]}: {done.status}, {done.err}"
    with _false_arbiter(host, b"OK\n" + b'Cluster "x":\n' * 123456):
        shown = host.run([program("quorate/quorate", "ours")], timeout_s=60).out
    assert "100000" in shown, f"quorate takes any number of clusters: {shown[:300]}"


@pytest.mark.sanitized
def test_hostile_arbiter_steers_no_terminal(lab):
    """Control characters in a false arbiter's decisions, keys and errors do not reach root's terminal."""
    host = lab.host("arbiter", {"arb": 254})
    tool, text = program("corosync-qnetd-tool", "ours"), "\033]0;x\a\u009b2J the-end"
    decided = "OK\n" + json.dumps(
        {text: 1, "newest_decision": 1, "newest": 1, "decisions": [{"time": "", "text": text}]}
    )
    for number, (answer, *command) in enumerate(
        (
            (decided, program("quorate/quorate", "ours"), "log"),
            (decided, tool, "-s", "--format=json"),
            ("Error\n" + text, tool, "-s"),
        )
    ):
        with _false_arbiter(host, answer.encode()):
            process = host.start(command, log=f"tool-{number}")
            wait_for(f"the output of {command}", lambda process=process: "the-end" in process.text(), 30)
            process.kill()
        assert not set(process.text()) & set("\033\a\u009b"), f"{command} steers the terminal: {process.text()!r}"


@pytest.mark.ci
def test_hostile_helpers_beside_quorate__planted_programs_are_not_run(lab):
    """Root runs a copy of quorate below a directory that anybody can write. It runs nothing that was planted there."""
    host, top = lab.host("n1", {"arb": 1}), lab.scratch / "public"
    host.path("etc", "corosync.conf").touch()
    ran = top / "ran"
    for name in ("corosync-qnetd", *isolate.HELPERS):
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(f"#!/bin/sh\necho {name} >>{ran}\n")
        (top / name).chmod(0o755)
    ran.touch()
    copy = shutil.copy(program("quorate/quorate", "ours"), top / "quorate")
    for words in ("status", "report", "serve --user=no-such-user", "arbiter --data=/var/lib/data -- -v"):
        host.run(["/bin/sh", "-c", f"cd /var/log && exec {copy} {words}"], timeout_s=60)
    assert sorted(set(ran.read_text().split())) == [], "the planted programs that have run"
    assert list(host.path("log").glob("quorate-report-*")), "the installed helper has written a report"
