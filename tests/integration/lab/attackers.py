# SPDX-License-Identifier: BSD-3-Clause
"""Attacks on enrolment: guessing, replay, and a man in the middle. Each attacker has its own address in the sandbox.

Usage:
    attach(lab, 240)                                an address for them
    say(arbiter, data)                              sends these bytes under TLS, without a code; returns the answer
    guess(arbiter, id, code)                        a handshake with that code; returns OpenSSL's verdict
    with Middle(lab, arbiter, context) as middle    listens at middle.address and ends TLS itself
    with Relay(lab, arbiter) as relay               listens too, and records the bytes that pass in both directions
"""

from __future__ import annotations

import contextlib
import pathlib
import select
import socket
import ssl
import subprocess
import threading
from collections.abc import Sequence
from typing import TypeVar

from .cluster import Lab
from .net import Wires
from .qnet import PORT

_L = TypeVar("_L", bound="_Listener")

TIMEOUT_S = 10


def attach(lab: Lab, number: int) -> str:
    """An address on the arbiter's net."""
    lab.wires.attach("arb", number)
    return Wires.address("arb", number)


def trusting_context(certificate: str | pathlib.Path | None = None) -> ssl.SSLContext:
    """A TLS 1.3 context that trusts anybody."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if certificate:
        context.load_cert_chain(certificate)
    return context


def say(arbiter: str, data: bytes, source: str = "", certificate: str | pathlib.Path | None = None) -> str:
    """Connect, send these bytes under TLS, then end; returns the answer, or "" if the connection ended without one."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = trusting_context(certificate).wrap_bio(incoming, outgoing)
    answer = b""
    with contextlib.suppress(OSError), socket.create_connection((arbiter, PORT), TIMEOUT_S, (source, 0)) as plain:

        def step(function, *arguments):
            while True:
                try:
                    return function(*arguments)
                except ssl.SSLWantReadError:
                    plain.sendall(outgoing.read())
                    received = plain.recv(65536)
                    if not received:
                        raise ConnectionError from None
                    incoming.write(received)

        step(tls.do_handshake)
        tls.write(data)
        with contextlib.suppress(ssl.SSLWantReadError):
            tls.unwrap()  # closes our direction only
        plain.sendall(outgoing.read())
        while received := plain.recv(65536):
            incoming.write(received)
        with contextlib.suppress(ssl.SSLError):
            while chunk := tls.read(65536):
                answer += chunk
    return answer.decode()


def guess(arbiter: str, identity: str, code: str) -> str:
    """What OpenSSL's client says when it uses this code."""
    done = subprocess.run(
        [
            "/usr/bin/openssl",
            "s_client",
            "-connect",
            f"{arbiter}:{PORT}",
            "-tls1_3",
            "-ciphersuites",
            "TLS_AES_128_GCM_SHA256",
            "-psk_identity",
            identity,
            "-psk",
            code.encode().hex(),
        ],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
        check=False,
    )
    return done.stdout + done.stderr


class _Listener:
    """Accepts connections on an address of the sandbox, one thread each."""

    def __init__(self, lab: Lab, number: int, upstream: str) -> None:
        self.address = attach(lab, number)
        self.upstream = upstream
        self.socket = socket.create_server((self.address, PORT))
        self.thread = threading.Thread(target=self._accept, daemon=True)

    def __enter__(self: _L) -> _L:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.socket.accept()
                threading.Thread(target=self._serve_quietly, args=(client,), daemon=True).start()

    def _serve_quietly(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError):
            client.settimeout(TIMEOUT_S)
            self.serve(client)

    def serve(self, client: socket.socket) -> None:
        """Handle one connection."""
        raise NotImplementedError


class Middle(_Listener):
    """A man in the middle who ends TLS with his own certificate and passes on what he receives."""

    def __init__(self, lab: Lab, upstream: str, certificate: str | pathlib.Path, number: int = 241) -> None:
        super().__init__(lab, number, upstream)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate)
        self.heard = b""
        self.handshakes = 0

    def serve(self, client: socket.socket) -> None:
        with self.context.wrap_socket(client, server_side=True) as secure:
            self.handshakes += 1
            self.heard += secure.recv(65536)


class Relay(_Listener):
    """Passes bytes on, and records what the node sent."""

    def __init__(self, lab: Lab, upstream: str, number: int = 242) -> None:
        super().__init__(lab, number, upstream)
        self.noted = b""

    def serve(self, client: socket.socket) -> None:
        with socket.create_connection((self.upstream, PORT), TIMEOUT_S) as arbiter:
            while True:
                for ready in select.select([client, arbiter], [], [], TIMEOUT_S)[0]:
                    data = ready.recv(65536)
                    if not data:
                        return
                    if ready is client:
                        self.noted += data
                    (arbiter if ready is client else client).sendall(data)


def replay(arbiter: str, data: bytes) -> bytes:
    """Send recorded bytes on a new connection; returns all that comes back."""
    received = b""
    with socket.create_connection((arbiter, PORT), TIMEOUT_S) as plain, contextlib.suppress(OSError):
        plain.sendall(data)
        while chunk := plain.recv(65536):
            received += chunk
    return received


def forge(directory: pathlib.Path) -> pathlib.Path:
    """Make a CA and an arbiter's certificate that look like the real ones; returns the file for `Middle`."""

    def openssl(*words):
        subprocess.run(["/usr/bin/openssl", *words], cwd=directory, check=True, capture_output=True)

    openssl(
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "ca.key",
        "-out",
        "ca.pem",
        "-subj",
        "/CN=QNet CA",
        "-days",
        "30",
    )
    openssl(
        "req",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "server.key",
        "-out",
        "server.csr",
        "-subj",
        "/CN=Qnetd Server",
    )
    openssl(
        "x509",
        "-req",
        "-in",
        "server.csr",
        "-CA",
        "ca.pem",
        "-CAkey",
        "ca.key",
        "-set_serial",
        "102",
        "-days",
        "30",
        "-out",
        "server.pem",
    )
    forged = directory / "forged.pem"
    forged.write_text("".join((directory / name).read_text() for name in ("server.key", "server.pem", "ca.pem")))
    return forged


class Flood:
    """Connections that begin an enrolment and then say nothing, from several addresses, as fast as one thread can make
    them; `count` is how many there were."""

    def __init__(self, lab: Lab, arbiter: str, numbers: Sequence[int] = range(200, 208), held: int = 400) -> None:
        self.sources = [attach(lab, number) for number in numbers]
        self.arbiter = arbiter
        self.held = held
        self.count = 0
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.hello = self._hello()

    @staticmethod
    def _hello() -> bytes:
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = trusting_context().wrap_bio(incoming, outgoing)
        with contextlib.suppress(ssl.SSLWantReadError):
            tls.do_handshake()
        return outgoing.read()

    def __enter__(self) -> Flood:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()

    def _run(self) -> None:
        open_ones = []
        while not self.stopped.is_set():
            one = socket.socket()
            one.bind((self.sources[self.count % len(self.sources)], 0))
            one.setblocking(False)
            with contextlib.suppress(BlockingIOError):
                one.connect((self.arbiter, PORT))
            select.select([], [one], [], 0.2)
            with contextlib.suppress(OSError):
                one.send(self.hello[:-1] if self.count % 2 else self.hello)
            open_ones.append(one)
            self.count += 1
            if len(open_ones) > self.held:
                open_ones.pop(0).close()
        for one in open_ones:
            one.close()
