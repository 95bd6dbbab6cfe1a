# SPDX-License-Identifier: BSD-3-Clause
"""CAs that were not made by upstream's scripts, but that upstream's arbiter accepts (docs/howto/migrate.md).

One host has both the arbiter's database and a node's. scenarios/certs/flows.py has a test with a cluster.
"""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import typing

import pytest

from build_info import SRC
from lab import qnet
from lab.certs_by_hand import ARBITER_DB, ARBITER_PEM, NODE_DB, NODE_PEM, make_bare_ca
from lab.enrolment import CODE
from lab.one_host import BIN, WORK, run, sandboxed
from lab.programs import program
from lab.wait import wait_for

OURS, UPSTREAM = BIN / "corosync-qnetd", program("corosync-qnetd", "upstream")
QUORATE = BIN / "quorate/quorate"
ARBITER_TOOL, NODE_TOOL = BIN / "corosync-qnetd-certutil", BIN / "corosync-qdevice-net-certutil"
LOG = WORK / "arbiter.log"
GUIDE = (SRC / "docs/howto/migrate.md").read_text(encoding="utf-8")
P256 = "ec -pkeyopt group:P-256"
IS_CA = "basicConstraints=critical,CA:TRUE"
CONF = """
totem {
    version: 2
    cluster_name: alpha
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 127.0.0.1
    }
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 127.0.0.1
        }
    }
}
"""
SECURITY_LEVEL_2 = """
openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
CipherString = DEFAULT:@SECLEVEL=2
"""


class Ca(typing.NamedTuple):
    """A kind of CA, in the terms of openssl(1)."""

    extensions: str = IS_CA
    key: str = P256
    options: str = ""
    """For signing the CA's own certificate."""
    leaf_key: str = P256
    leaf_options: str = ""
    is_intermediate: bool = False


ACCEPTED = {
    "only_key_identifier": Ca("subjectKeyIdentifier=hash"),
    "version_1": Ca(""),  # from OpenSSL 3.2 on, this makes a bare CA of version 3
    "only_key_usage": Ca("keyUsage=keyCertSign"),
    "only_netscape_type": Ca("nsCertType=sslCA"),
    "non_critical": Ca("basicConstraints=CA:TRUE"),
    "serial_zero": Ca(options="-set_serial 0"),
    "serial_negative": Ca(options="-set_serial -5"),
    "self_signed_with_sha1": Ca(key="rsa:2048", options="-sha1"),
    "signs_with_pss": Ca(key="rsa:2048", leaf_options="-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:32"),
    "intermediate": Ca(is_intermediate=True),
}
LACKS_PURPOSE = "extendedKeyUsage lacks serverAuth or clientAuth"
LIMITED_USE = "has extendedKeyUsage or nsCertType, but no basicConstraints"
REFUSED = {
    "short_key": (Ca(key="rsa:1024"), "key is too short"),
    "short_leaf_keys": (Ca(leaf_key="rsa:1024"), "key is too short"),
    "signs_with_sha1": (Ca(key="rsa:2048", leaf_options="-sha1"), "is signed with a weak hash"),
    "may_not_sign": (Ca(f"{IS_CA} keyUsage=digitalSignature"), "keyUsage lacks keyCertSign"),
    "only_for_servers": (Ca(f"{IS_CA} extendedKeyUsage=serverAuth"), LACKS_PURPOSE),
    "any_purpose": (Ca(f"{IS_CA} extendedKeyUsage=anyExtendedKeyUsage"), LACKS_PURPOSE),
    "only_purposes": (Ca("extendedKeyUsage=serverAuth,clientAuth"), LIMITED_USE),
    "netscape_server": (Ca("nsCertType=server"), LIMITED_USE),
    "bare_intermediate": (Ca("", is_intermediate=True), "has no basicConstraints, and is not a self-signed root"),
    "critical_extension": (Ca(f"{IS_CA} 1.2.3.4=critical,ASN1:NULL"), "has an unknown critical extension"),
}
"""Each CA that we refuse, and the reason that we must give."""


def make_certificate(name, subject, key, extensions, options):
    """Writes NAME.key and NAME.crt."""
    (WORK / "extensions").write_text("\n".join(extensions.split()))
    run(*f"openssl req -new -nodes -newkey {key} -keyout {name}.key -out request -subj".split(), f"/CN={subject}")
    run(*f"openssl x509 -req -in request -days 999 -extfile extensions -out {name}.crt {options}".split())


def install(ca):
    """Makes the arbiter's database and the node's, without any of our programs."""
    signer = "-key ca.key"
    if ca.is_intermediate:
        make_certificate("root", "Root", P256, IS_CA, "-key root.key")
        signer = "-CA root.crt -CAkey root.key"
    make_certificate("ca", "QNet CA", ca.key, ca.extensions, f"{signer} {ca.options}")
    for name, subject in (("server", "Qnetd Server"), ("node", "alpha")):
        make_certificate(name, subject, ca.leaf_key, "", f"-CA ca.crt -CAkey ca.key {ca.leaf_options}")
    for database, owned in (
        (ARBITER_DB, {"ca": "QNet CA", "server": "QNetd Cert"}),
        (NODE_DB, {"node": "Cluster Cert"}),
    ):
        os.makedirs(database)
        run("certutil", "-N", "-d", database, "--empty-password")
        run("certutil", "-A", "-d", database, "-n", "QNet CA", "-t", "CT,c,c", "-i", "ca.crt")
        for name, nickname in owned.items():
            run(
                *f"openssl pkcs12 -export -in {name}.crt -inkey {name}.key -out p12 -passout pass:x".split(),
                "-name",
                nickname,
            )
            run("pk12util", "-i", "p12", "-d", database, "-W", "x")


@contextlib.contextmanager
def arbiter(path):
    """Runs this arbiter, and waits until it listens or has exited."""
    os.makedirs("/run/corosync-qnetd", exist_ok=True)
    with LOG.open("w") as log, subprocess.Popen([path, "-f", "-s", "req"], stdout=log, stderr=log) as daemon:
        try:
            wait_for("the arbiter's port", lambda: daemon.poll() is not None or run("ss", "-Hltn"), 60)
            yield
        finally:
            daemon.terminate()


def node_is_accepted():
    """Whether the arbiter lets a client with node.crt join. The client itself accepts anything."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain("node.crt", "node.key")
    try:
        with qnet.Probe("127.0.0.1", context) as probe:
            probe.join("alpha", 1)
    except (qnet.Closed, ConnectionRefusedError):
        return False
    return True


def findings():
    """The doctor's findings about certificates and connections, as {name: all of its text}."""
    pathlib.Path("/etc/corosync/corosync.conf").write_text(CONF)
    done = subprocess.run([QUORATE, "--timeout=60", "doctor", "--format=json"], capture_output=True, check=False)
    return {
        one["name"]: f"{one['what']} {one['evidence']} {one['remedy']}"
        for one in json.loads(done.stdout)["findings"]
        if one["name"] in ("arbiter_store", "node_store", "arbiter_expiry", "test_connection")
    }


def enrol(*options):
    socket.sethostname("n1")  # the sandbox has its own
    code = CODE.search(subprocess.check_output([QUORATE, "invite", "alpha", "n1"], text=True))[0]
    subprocess.run([QUORATE, "enrol", "127.0.0.1", *options], input=code + "\n", text=True, check=True)


def check_node_connects():
    """The doctor's test connection uses the same TLS code as the device."""
    assert "test_connection" in findings(), "without an arbiter, the test connection must fail"
    with arbiter(OURS):
        assert findings() == {}


@pytest.mark.parametrize("kind", ACCEPTED)
@sandboxed
def test_unusual_ca_works_with_both_arbiters(kind):
    install(ACCEPTED[kind])
    for path in (UPSTREAM, OURS):
        with arbiter(path):
            assert node_is_accepted()
            assert findings() == {}


@pytest.mark.parametrize("kind", REFUSED)
@sandboxed
def test_refused_ca_is_explained_and_can_be_replaced(kind):
    ca, reason = REFUSED[kind]
    assert reason in GUIDE
    install(ca)
    with arbiter(UPSTREAM):
        assert node_is_accepted()

    (WORK / "openssl.cnf").write_text(SECURITY_LEVEL_2)
    os.environ["OPENSSL_CONF"] = str(WORK / "openssl.cnf")
    with arbiter(OURS):
        assert not node_is_accepted()
        wait_for("the reason in the arbiter's log", lambda: reason in LOG.read_text(), 20)
        found = findings()
    assert reason in found["arbiter_store"]
    assert reason in found["node_store"]
    assert "damaged" not in str(found)

    run(ARBITER_TOOL, "--roll-over", "finish", "--force")
    run(ARBITER_TOOL, "--roll-over", "begin")
    run(ARBITER_TOOL, "--roll-over", "finish", "--force")
    with arbiter(OURS):
        enrol("--replace")
        assert findings() == {}


@pytest.mark.ci
@sandboxed
def test_ca_only_for_clients_is_reported_on_both_ends():
    """It is the device that refuses this CA."""
    install(Ca(f"{IS_CA} extendedKeyUsage=clientAuth"))
    found = findings()
    assert LACKS_PURPOSE in found["arbiter_store"]
    assert LACKS_PURPOSE in found["node_store"]


@pytest.mark.ci
@sandboxed
def test_bare_ca_works_after_signing_importing_converting_and_restoring():
    make_bare_ca(run)
    run(NODE_TOOL, "-i", "-c", f"{ARBITER_DB}/qnetd-cacert.crt")
    run(NODE_TOOL, "-r", "-n", "alpha")
    run(ARBITER_TOOL, "-s", "-c", f"{NODE_DB}/qdevice-net-node.crq", "-n", "alpha")
    run(NODE_TOOL, "-M", "-c", f"{ARBITER_DB}/cluster-alpha.crt")
    run(NODE_TOOL, "-m", "-c", f"{NODE_DB}/qdevice-net-node.p12")
    check_node_connects()

    run(QUORATE, "backup", "backup")
    shutil.rmtree(ARBITER_DB)
    run(QUORATE, "restore", "backup", "--replace", "--yes")
    check_node_connects()

    for tool, database in ((ARBITER_TOOL, ARBITER_DB), (NODE_TOOL, NODE_DB)):
        run(tool, "--convert", "pem")
        shutil.rmtree(database)
    check_node_connects()

    shutil.move(ARBITER_PEM, "old")
    run(ARBITER_TOOL, *"--import --cert old/server.pem --key old/server.pem --ca old/ca.pem".split())
    shutil.move(NODE_PEM, "node")
    run(NODE_TOOL, *"--import -n alpha --cert node/node.pem --key node/node.pem --ca node/ca.pem".split())
    check_node_connects()


@pytest.mark.ci
@pytest.mark.parametrize("subject", ["CN=QNet CA", "CN=Router"])
@sandboxed
def test_bare_ca_enrols_and_renews_and_is_gone_after_a_rollover(subject):
    make_bare_ca(run, subject)
    assert "arbiter_store" not in findings()
    with arbiter(OURS):
        enrol()
        run(NODE_TOOL, "--renew")
    run(ARBITER_TOOL, "--renew")
    check_node_connects()

    run(ARBITER_TOOL, "--roll-over", "begin")
    with arbiter(OURS):
        run(NODE_TOOL, "--renew")
        assert findings() == {}
    run(ARBITER_TOOL, "--roll-over", "finish")
    check_node_connects()
    assert run("certutil", "-L", "-d", ARBITER_DB).count("CT") == 1
