#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""knock.py COUNT: opens COUNT idle connections to the sockets of the core, prints "held" and stays."""

import resource
import signal
import socket
import sys

_SERVICES = ("cmap", "cfg", "cpg", "quorum", "votequorum")
_NAME_SIZE = 108


def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    clients = []
    for number in range(int(sys.argv[1])):
        clients.append(socket.socket(socket.AF_UNIX, socket.SOCK_STREAM))
        clients[-1].connect(("\0" + _SERVICES[number % len(_SERVICES)]).ljust(_NAME_SIZE, "\0"))
    print("held", flush=True)
    signal.pause()


main()
