# SPDX-License-Identifier: BSD-3-Clause
"""For tests of the certificate tools on one host: databases made by NSS's certutil, and their contents."""

import contextlib
import itertools
import os
import pathlib
import re
import shlex
import socket
import subprocess

from .one_host import BIN, WORK, run
from .wait import wait_for

ARBITER_DB, NODE_DB = pathlib.Path("/etc/corosync/qnetd/nssdb"), pathlib.Path("/etc/corosync/qdevice/net/nssdb")
ARBITER_PEM, NODE_PEM = ARBITER_DB.with_name("pem"), NODE_DB.with_name("pem")
ARBITER_OPTIONS, NODE_OPTIONS = (pathlib.Path("/etc/default", name) for name in ("corosync-qnetd", "corosync-qdevice"))
EC, RSA = ("-k", "ec", "-q", "nistp256"), ("-k", "rsa", "-g", "2048")
CENTURY = ("-v", "1200")
_SERIALS = itertools.count(101)


def arbiter_tool(*words, status=0):
    return run(BIN / "corosync-qnetd-certutil", *words, status=status)


def node_tool(*words, status=0):
    return run(BIN / "corosync-qdevice-net-certutil", *words, status=status)


def quorate(*words, status=0):
    return run(BIN / "quorate/quorate", "--timeout=60", *words, status=status)


def certutil(*words, database=ARBITER_DB, answers=""):
    command = ["certutil", "-d", database, *words]
    return subprocess.run(command, input=answers, capture_output=True, text=True, check=True).stdout


def _make(nickname, subject, *words, **options):
    (WORK / "noise").write_bytes(os.urandom(64))
    common = ("-S", "-z", WORK / "noise", "-m", str(next(_SERIALS)))
    certutil(*common, "-n", nickname, "-s", f"CN={subject}", *words, **options)


def _make_ca(nickname, subject, *words):
    _make(nickname, subject or nickname, "-x", "-t", "CT,,", "-2", *words, answers="y\n0\ny\n")


def add_pair(ca="QNet CA", server="QNetd Cert", key=EC, subject=None, dates=CENTURY):
    """Adds a CA to the arbiter's database, and a server certificate unless that is None.

    `subject` is the CA's common name, if that is not its nickname.
    """
    if not ARBITER_DB.exists():
        ARBITER_DB.mkdir(parents=True)
        certutil("-N", "--empty-password")
    _make_ca(ca, subject, *key, *dates)
    if server:
        _make(server, "Qnetd Server", "-c", ca, "-t", "u,u,u", *key, *CENTURY)


def extend_ca(ca="QNet CA", subject=None):
    """Adds another certificate for the CA's key, which is valid for a century."""
    _make_ca(ca, subject, "-k", ca, *CENTURY)


def set_options(options):
    ARBITER_OPTIONS.write_text(f'COROSYNC_QNETD_OPTIONS="{options}"\n')


def trust(database=ARBITER_DB):
    """{nickname: trust for TLS}"""
    return dict(re.findall(r"^(\S.*?) +(\w*),\w*,\w*\s*$", certutil("-L", database=database), re.M))


def keys(database=ARBITER_DB):
    """The IDs of the private keys."""
    return set(re.findall(r"\b[0-9a-f]{40}\b", certutil("-K", database=database)))


def save(nickname, database=ARBITER_DB):
    """Writes the certificate to a file, and returns that."""
    # Option -L prints all certificates that have the same subject, so tell them apart by the issuer that -O shows.
    issuer = re.search(r"\[CN=([^],]*)", certutil("-O", "-n", nickname, database=database))[1]
    path = WORK / f"{nickname}.pem"
    listed = certutil("-L", "-a", "-n", nickname, database=database)
    for text in re.findall(r"-----BEGIN.*?END CERTIFICATE-----\n", listed, re.S):
        path.write_text(text)
        if describe(path)[0] == issuer:
            break
    return path


def describe(path):
    """The issuer's common name and the kind of key of the first certificate in a file, such as ("two", "P-384")."""
    text = subprocess.check_output(["openssl", "x509", "-in", path, "-noout", "-text"], text=True)
    kind = re.search(r"NIST CURVE: (\S+)", text) or re.search(r"(ML-DSA-\d+) Public-Key", text)
    return re.search(r"Issuer: .*CN ?= ?(.*)", text)[1], (kind or re.search(r"Public-Key: \((\d+) bit", text))[1]


def files():
    return {path: path.read_bytes() for path in pathlib.Path("/etc/corosync").rglob("*") if path.is_file()}


def restore():
    """Replaces the arbiter's store with its own backup, which holds the key of only one CA."""
    assert quorate("backup", "backup", status=None) in (0, 3)
    quorate("restore", "backup", "--replace", "--yes")


def obey(output):
    """Runs the command at the end of the output."""
    run("sh", "-c", output.split(", run: ")[1])


def sign(*words, status=0):
    """Has the arbiter sign a request for the cluster alpha."""
    run(*shlex.split("openssl req -new -newkey ec -pkeyopt group:P-256 -nodes -keyout key -out request -subj /CN=a"))
    return arbiter_tool("-s", "-c", "request", "-n", "alpha", *words, status=status)


@contextlib.contextmanager
def running_arbiter(*words):
    os.makedirs("/run/corosync-qnetd", exist_ok=True)
    with subprocess.Popen([BIN / "corosync-qnetd", "-f", "-l", "127.0.0.1", *words]) as daemon:
        try:
            wait_for("the arbiter", lambda: run(BIN / "corosync-qnetd-tool", "-s", status=None) == 0, 60)
            yield
        finally:
            daemon.terminate()


def enrol(*words, status=0):
    """Enrols this host as the node n1 of the cluster alpha."""
    socket.sethostname("n1")  # the sandbox has its own
    pathlib.Path("/etc/corosync/corosync.conf").write_text(
        "totem {\ncluster_name: alpha\n}\nnodelist {\nnode {\nname: n1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n"
    )
    code = re.search(r"code (\S+)", quorate("invite", "--host=127.0.0.1", "alpha", "n1"))[1]
    command = f"echo {code} | {BIN}/quorate/quorate --timeout=60 enrol 127.0.0.1 {shlex.join(words)}"
    return run("sh", "-c", command, status=status)


def renew_node(*words, status=0):
    return node_tool("--renew", "--host=127.0.0.1", *words, status=status)
