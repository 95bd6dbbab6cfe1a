# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter faces the network, so it loads few libraries, and libcurl only for etcd."""
import socket
import subprocess

import pytest

from build_info import BUILD

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("complete_build", "plain_build")]

ARBITER = BUILD / "corosync-qnetd"
LIBRARIES_MAX = 20


def test_arbiter_loads_few_libraries():
    listed = subprocess.check_output(["ldd", ARBITER], text=True)
    assert len(listed.splitlines()) <= LIBRARIES_MAX and "libcurl" not in listed, listed


def test_etcd_without_libcurl_is_an_error(tmp_path):
    """An arbiter that was meant to be one of several must not run on its own."""
    (tmp_path / "libcurl.so.4").touch()  # found first, and unusable
    make_certificate = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert"
    subprocess.run([*make_certificate.split(), "-subj", "/CN=Qnetd Server"], cwd=tmp_path, check=True)
    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    files = dict(tls_cert_file="cert", tls_ca_file="cert", tls_key_file="key", lock_file="lock", local_socket_file="s")
    files.update(state_dir="state", durable_dir="durable")
    settings = ",".join(["etcd=http://127.0.0.1:1", *(f"{key}={tmp_path / name}" for key, name in files.items())])
    command = [ARBITER, "-f", "-l", "127.0.0.1", "-p", str(port), "-S", settings]
    done = subprocess.run(command, env={"LD_LIBRARY_PATH": tmp_path}, capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and "The setting etcd needs libcurl, which cannot be loaded" in done.stderr
