# SPDX-License-Identifier: BSD-3-Clause
"""What `quorate notify` sends to each kind of target, and how it takes their answers."""

import contextlib
import email
import email.policy
import http.server
import json
import os
import pathlib
import socket
import subprocess
import threading
import time

import pytest

from lab import isolate
from lab.one_host import BIN, WORK, run, sandboxed
from lab.wait import wait_for

pytestmark = pytest.mark.ci

DATA = pathlib.Path("/var/lib/data")
QUORATE = BIN / "quorate/quorate"
FAILED = 3


class Receiver(http.server.BaseHTTPRequestHandler):
    """Answers with the next of `answers`, which are pairs of a status and a Retry-After, and then with 200."""

    answers, requests = [], []

    def do_POST(self):
        self.body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.time = time.monotonic()
        status, retry_after = self.answers.pop(0) if self.answers else (200, None)
        self.requests.append(self)
        self.send_response_only(status)
        if retry_after:
            self.send_header("Retry-After", retry_after)
        self.end_headers()


def prepare(host="n1"):
    """Returns the receiver's URL."""
    socket.sethostname(host)
    os.environ["QUORATE_DATA"] = str(DATA)
    run(BIN / "corosync-qnetd-certutil", "-i")
    (DATA / "run").mkdir(exist_ok=True)
    server = http.server.HTTPServer(("127.0.0.1", 0), Receiver, bind_and_activate=False)
    server.socket.bind(("127.0.0.1", 0))  # server_bind() would look up the address
    server.server_activate()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.socket.getsockname()[1]}"


def save(path, text, mode=0o600):
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(text.encode())
    path.chmod(mode)


def install_sendmail(script):
    isolate.mount("tmpfs", "/usr/sbin", "tmpfs", 0, "mode=755")
    save(pathlib.Path("/usr/sbin/sendmail"), f"#!/bin/sh\n{script}\n", 0o755)


@contextlib.contextmanager
def sender():
    """An arbiter runs too. Otherwise an alert about it would make the sender retry its other messages at once."""
    with subprocess.Popen([BIN / "corosync-qnetd", "-f"]) as arbiter:
        with subprocess.Popen([QUORATE, "notify", "--run"]) as process:
            try:
                wait_for("the sender", (DATA / "run/notify/socket").exists, 30)
                yield
            finally:
                process.kill()
                arbiter.kill()


def leave_message(address):
    """Puts a message into the outbox of the target with this address, as an earlier sender would have."""
    digest = 0xCBF29CE484222325
    for byte in address.encode():
        digest = (digest ^ byte) * 0x100000001B3 % 2**64
    path = DATA / f"outbox/{(digest ^ digest >> 32) % 2**32:08x}-{1:020}"
    message = {"quorate_message": 1, "time_ms": int(time.time() * 1000), "priority": "high", "worst": "high"}
    save(path, json.dumps({**message, "event": "state_changed", "title": "n2 is missing"}))
    return path


@sandboxed
def test_names_stay_text_in_chats():
    base = prepare("<!channel>_a_&[x](y)@all")
    with sender():
        for path in ("/services/T1/B1/x", "/api/webhooks/1/x?thread_id=2", "/api/webhooks/1/x", "/hooks/x"):
            run(QUORATE, "notify", base + path)
    slack, in_thread, discord, other = Receiver.requests
    assert json.loads(slack.body)["text"].startswith("[&lt;!channel&gt;_a_&amp;[x](y)@all] Test")
    assert json.loads(slack.body)["mrkdwn"] is False
    assert json.loads(discord.body)["content"].startswith(r"**[\<!channel>\_a\_&[x]\(y)@all] Test")
    assert (discord.path, in_thread.path) == ("/api/webhooks/1/x?wait=true", "/api/webhooks/1/x?thread_id=2&wait=true")
    assert json.loads(other.body)["text"].startswith("[<\u200b!channel>_a_&[x](y)@\u200ball] Test")
    assert json.loads(other.body)["host"] == "<!channel>_a_&[x](y)@all" and other.path == "/hooks/x"


@sandboxed
def test_subject_of_mail_is_valid_for_any_name():
    prepare()
    install_sendmail(f"cat >{WORK}/mail")
    save(DATA / "notify.d/mail", "mailto:root\n")
    with sender():
        for host in ("n1", "büro_1", "=?UTF-8?Q?x?=", "😀" * 16, "x" * 41 + "😀"):
            socket.sethostname(host)
            run(QUORATE, "notify", "--test")
            head = (WORK / "mail").read_bytes().split(b"\n\n")[0]
            assert head.isascii() and max(map(len, head.splitlines())) <= 76, head
            subject = email.message_from_bytes(head, policy=email.policy.default)["Subject"]
            assert subject == f"[{host}] Test message from Quorate"


@sandboxed
def test_deferred_message_is_sent_again_when_the_server_asks():
    """If it counted as sent, the third attempt would come after a minute."""
    url = prepare() + "/x"
    Receiver.answers += [(429, "2"), (503, "1"), (429, "1")]
    save(DATA / "notify.d/x", url)
    waiting = leave_message(url)
    with sender():
        wait_for("the delivery", lambda: not waiting.exists(), 45)
    assert len(Receiver.requests) == 4 and Receiver.requests[1].time - Receiver.requests[0].time > 1.9


@pytest.mark.parametrize("path", ["/api/webhooks/1/x", "/api/v6/webhooks/1/x?thread_id=2", "/api/webhooks/1/x/slack"])
@sandboxed
def test_discord_pause_in_milliseconds_does_not_hold_alerts(path):
    url = prepare() + path
    Receiver.answers += [(429, "1500")]
    save(DATA / "notify.d/x", url)
    waiting = leave_message(url)
    with sender():
        wait_for("the delivery", lambda: not waiting.exists(), 45)
    assert len(Receiver.requests) == 2


@sandboxed
def test_second_url_is_reported_and_the_first_still_works():
    base = prepare()
    with sender():
        for separator in ("\n", "\r\n", "\r", "\n\n# and\n"):
            save(DATA / "notify.d/x", f"{base}/first{separator}{base}/second")
            for said in (run(QUORATE, "notify"), run(QUORATE, "notify", "--test", status=FAILED)):
                assert "notify.d/x has more than one line" in said and "/second" not in said
        save(DATA / "notify.d/x", f"# ours\n{base}/first\n\n#{base}/second\n")
        run(QUORATE, "notify", "--test")
        save(WORK / "urls", f"{base}/third\n{base}/fourth\n")
        assert "once for each URL" in run("sh", "-c", f"{QUORATE} notify - <urls", status=FAILED)
    assert [one.path for one in Receiver.requests] == ["/first"] * 5


@sandboxed
def test_endless_input_is_refused():
    prepare()
    assert "too long" in run("sh", "-c", f"timeout 20 {QUORATE} notify - </dev/zero", status=FAILED)


@sandboxed
def test_mail_is_sent_again_soon_after_a_temporary_failure():
    """If it counted as sent, the third attempt would come after a minute."""
    prepare()
    install_sendmail(f"cd {WORK}; echo >>runs; case $(wc -l <runs) in 1) exit 68;; 2) exit 75;; esac")
    save(DATA / "notify.d/mail", "mailto:root\n")
    waiting = leave_message("root")
    with sender():
        wait_for("the delivery", lambda: not waiting.exists(), 45)
    assert len((WORK / "runs").read_text()) == 3


@sandboxed
def test_url_with_stray_blanks_is_the_clean_url():
    url = prepare() + "/x"
    with sender():
        run(QUORATE, "notify", f"\u00a0{url} ")
        (saved,) = (DATA / "notify.d").iterdir()
        assert saved.read_text() == url + "\n"
        save(saved, f"\ufeff\r\n {url}\u00a0\t\r\n")
        run(QUORATE, "notify", "--test")
        assert "no longer" in run(QUORATE, "notify", "--remove", url + "\r")
    assert [one.path for one in Receiver.requests] == ["/x", "/x"]


@sandboxed
def test_hook_with_crlf_is_explained():
    prepare()
    for first_line in ("#!/bin/sh", "#!/bin/sh -e", "#!/usr/bin/env sh"):
        save(DATA / "hooks.d/hook", f"{first_line}\r\nexit 0\r\n", 0o755)
        assert "first line ends with a carriage return" in run(QUORATE, "notify", "--test", status=FAILED)
