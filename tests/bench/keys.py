#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What a client costs the arbiter with each kind of key, against a bare TLS handshake with the key that it prefers.

The nodes have RSA-2048 keys, as the certificate tools make them. The two servers take turns, so that other load affects
both alike. Build with `make test-build && make -C build bench-build`.
"""

import argparse
import pathlib
import secrets
import subprocess

import report
import run

KEYS = [("P-256",), ("RSA-3072",), ("P-256", "RSA-3072"), ("RSA-3072", "P-256")]
"""The arbiter's keys, the preferred one first. P-256 is the default."""
CERTUTIL_OPTIONS = {"P-256": ["-k", "ec", "-q", "nistp256"], "RSA-3072": ["-k", "rsa", "-g", "3072"]}


def add_second_certificate(credentials, key):
    """No client gets this one, so it can be self-signed. Returns the options that make the arbiter load both."""
    noise = credentials / "noise"
    noise.write_text(secrets.token_hex(64))
    names = ["-n", "Second", "-s", "CN=Qnetd Server,O=Second", "-x", "-t", "u,u,u"]
    command = ["certutil", "-S", "-d", credentials / "nssdb", "-z", noise, *names, *CERTUTIL_OPTIONS[key]]
    subprocess.run(command, check=True, capture_output=True)
    return ["-S", "cert_nickname=QNetd Cert,cert_nickname=Second"]


def measure(keys, args):
    """Returns the cells of the bare server and of the arbiter."""
    with run.scratch() as directory:
        credentials = pathlib.Path(directory)
        run.make_credentials(credentials, args.clients // 2, keys[0])
        options = add_second_certificate(credentials, keys[1]) if len(keys) > 1 else []
        ours = run.arbiter_command(args.ours, *options, state_dir="state", durable_dir="durable")
        servers = [
            run.Server(report.BARE, credentials, run.bare_command(credentials)),
            run.Server(report.OURS, credentials, ours),
        ]
        results = []
        for _ in range(args.rounds):
            for server in servers:
                results += server.measure(args.clients, ["connect"])
    return [report.connect_cell(results, server.name, args.clients) for server in servers]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--clients", type=int, default=2000, help="an even number (%(default)s)")
    parser.add_argument("--rounds", type=int, default=5, help="the median counts (%(default)s)")
    parser.add_argument("--ours", default=str(run.BUILD / "corosync-qnetd"), help="our arbiter (%(default)s)")
    args = parser.parse_args()

    run.raise_fd_limit()
    rows = [[", then ".join(keys), *measure(keys, args)] for keys in KEYS]
    print(report.table(["the arbiter's keys", report.TITLES[report.BARE], report.TITLES[report.OURS]], rows))


if __name__ == "__main__":
    main()
