# SPDX-License-Identifier: BSD-3-Clause
"""One arbiter and one real etcd on the loopback interface: logins, and an etcd without its JSON gateway."""

import contextlib
import json
import os
import subprocess

import pytest

from lab.one_host import BIN, WORK, run, sandboxed
from lab.wait import wait_for

pytestmark = pytest.mark.ci

URL = "http://127.0.0.1:2379"
ROOT = "--user=root:pass word "


@contextlib.contextmanager
def running(*argv):
    with subprocess.Popen(argv) as process:
        try:
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def etcd(*options):
    assert os.path.exists("/usr/bin/etcd"), "etcd is missing: run `.ci/packages daemons`"
    with running("etcd", *options):
        wait_for("etcd", lambda: run("etcdctl", f"--endpoints={URL}", "endpoint", "health", status=None) == 0, 60)
        yield


def arbiter(settings=""):
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem")
    return running(BIN / "corosync-qnetd", "-f", "-S", f"etcd={URL}{settings}")


def etcdctl(*words):
    """A login hashes the password. On a busy machine, that can take longer than the default of 2 s."""
    return run("etcdctl", f"--endpoints={URL}", "--dial-timeout=30s", "--command-timeout=30s", *words)


def wait_for_writes(*login):
    def revision():
        return json.loads(etcdctl(*login, "get", "x", "-w", "json"))["header"]["revision"]

    first = revision()
    wait_for("the arbiter's keep-alives", lambda: revision() > first + 3, 30)


@sandboxed
def test_arbiter_follows_etcd_when_logins_are_switched_off_and_on():
    (WORK / "password").write_bytes("\ufeffpass word \r\n".encode())
    with etcd(f"--listen-client-urls={URL}", f"--advertise-client-urls={URL}"):
        etcdctl("user", "add", "root:pass word ")
        etcdctl("auth", "enable")
        with arbiter(f",etcd_user=root,etcd_password_file={WORK}/password"):
            wait_for_writes(ROOT)
            etcdctl(ROOT, "auth", "disable")
            wait_for_writes()
            etcdctl("auth", "enable")
            wait_for_writes(ROOT)


@sandboxed
def test_missing_gateway_is_named():
    def status():
        return subprocess.run([BIN / "corosync-qnetd-tool", "-s"], capture_output=True, text=True, check=False).stdout

    (WORK / "etcd.yml").write_text(
        f"listen-client-urls: {URL}\nadvertise-client-urls: {URL}\nenable-grpc-gateway: false\n"
    )
    with etcd("--config-file=etcd.yml"), arbiter():
        wait_for("the advice", lambda: "enable-grpc-gateway" in status(), 30)
