# SPDX-License-Identifier: BSD-3-Clause
"""An HTTP server in this process that receives notifications."""

from __future__ import annotations

import collections
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import time
from collections.abc import Callable

from .wait import wait_for

Message = collections.namedtuple("Message", "title body headers json time")


class Inbox:
    """It answers with `status`, or with 400 to a title that has the words `refused`. If `breaks_off`, it
    closes the connection before the end of its answer, and if `is_mute`, before the start.

    With a `directory` it uses TLS, and `ca` is its self-signed certificate there."""

    def __init__(
        self, address: str, directory: pathlib.Path | None = None, note: Callable[[str], object] = print
    ) -> None:
        self.messages, self.status, self.refused, self.breaks_off = [], 200, None, False
        self.is_mute = False
        inbox = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                title, body, status = (
                    self.headers["Title"],
                    self.rfile.read(int(self.headers["Content-Length"])).decode(),
                    inbox.status,
                )
                members = json.loads(body) if self.headers["Content-Type"] == "application/json" else {}
                title, body = members.get("title", title), members.get("message", body)
                if inbox.refused and inbox.refused in title:
                    status = 400
                if status == 200:
                    note(f"message: {members.get('urgency')}: {title}: {body}")
                    inbox.messages.append(Message(title, body, self.headers, members, time.monotonic()))
                if inbox.is_mute:
                    return
                self.send_response_only(status)
                if inbox.breaks_off:
                    self.send_header("Content-Length", "1000")
                self.end_headers()
                if status != 200:
                    self.wfile.write(f"No room\nfor {self.path}".encode())

        server = http.server.ThreadingHTTPServer((address, 0), Handler, bind_and_activate=False)
        server.socket.bind((address, 0))  # server_bind() would look up the address
        server.server_activate()
        self.url = f"http{'s' if directory else ''}://{address}:{server.socket.getsockname()[1]}/secret"
        if directory:
            self.ca, key = directory / "inbox.crt", directory / "inbox.key"
            request = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=inbox -addext subjectAltName=IP:{address}"
            subprocess.run([*request.split(), "-out", self.ca, "-keyout", key], check=True, capture_output=True)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.ca, key)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def wait(self, words: str) -> Message:
        """The first message with these words in its title."""
        return wait_for(
            f"the message {words!r}", lambda: next((one for one in self.messages if words in one.title), None), 90
        )
