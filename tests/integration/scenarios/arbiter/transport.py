# SPDX-License-Identifier: BSD-3-Clause
"""How devices and arbiter find and trust each other: TLS modes, addresses, limits, privileges, reload."""

import pathlib
import re

import pytest

from lab import certs
from lab.wait import now_ns, wait_for

from .. import ANY_MIX, ANY_NODES

_ENDS_AT_ONCE_S = 10
_PEEK = pathlib.Path(certs.__file__).with_name("peek.py")


def _split_once(cluster):
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


def _tls_connects(lab, server, device, active):
    arbiter = lab.arbiter(options=["-s", server])
    cluster = lab.cluster(tls=device)
    shown = {node["TLS active"] for node in arbiter.listing("alpha", "-v").values()}
    assert shown == {active}, "TLS active"
    _split_once(cluster)


def _tls_refuses(lab, server, device):
    arbiter = lab.arbiter(options=["-s", server])
    cluster = lab.cluster(wait=False, tls=device)
    for node in cluster.nodes.values():
        _device_refuses(lab, node)
    if lab.arbiter_flavour == "ours":
        reason = "did not start TLS" if server == "req" else "was offered no TLS"
        wait_for("the reason in the arbiter's log", lambda: reason in arbiter.process.text(), _ENDS_AT_ONCE_S)
    cluster.wait_quorate([1, 2])
    if lab.device_flavour == "ours":
        arbiter.stop()
        arbiter.options = ["-s", "on"]
        arbiter.start()
        cluster.wait_connected([1, 2])


def _device_refuses(lab, node):
    """Check that the device finds that its TLS mode does not match the arbiter's. Ours says so and tries again, since
    the arbiter's mode may change; upstream's ends."""
    if lab.device_flavour == "upstream":
        assert node.device.wait(_ENDS_AT_ONCE_S) == 1, f"exit status of the device of node {node.id}"
        return
    wait_for("the reason", lambda: re.search("quorum.device.net.tls(?: is|: off)", node.device.text()), _ENDS_AT_ONCE_S)


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize(
    "server, device",
    [
        ("off", "off"),
        ("on", "off"),
        ("on", "on"),
        ("on", "required"),
        ("req", "on"),
        pytest.param("req", "required", marks=pytest.mark.ci),
    ],
)
def test_tls_modes_match__device_connects_and_a_split_is_decided(lab, server, device):
    """TLS is active unless the arbiter's -s or the device's tls is off, and a split is decided."""
    active = "No" if "off" in (server, device) else "Yes (client certificate verified)"
    _tls_connects(lab, server, device, active)


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("server, device", [("off", "required"), ("req", "off")])
def test_tls_modes_conflict__device_does_not_connect(lab, server, device):
    """One side requires TLS, and the other has it off. The upstream device exits; ours says why and tries again."""
    _tls_refuses(lab, server, device)


@pytest.mark.mixes(*ANY_MIX)
def test_tls_off_device_on__only_upstreams_device_accepts_plain_text(lab):
    """The upstream device believes any arbiter that says "no TLS". Ours has a certificate, and refuses plain text."""
    if lab.device_flavour == "upstream":
        _tls_connects(lab, "off", "on", "No")
    else:
        _tls_refuses(lab, "off", "on")


@pytest.mark.mixes(*ANY_MIX)
def test_tls_no_client_certificates__devices_still_connect_with_tls(lab):
    """Arbiter -s req -c off: TLS without asking for certificates."""
    arbiter = lab.arbiter(options=["-s", "req", "-c", "off"])
    cluster = lab.cluster()
    assert {node["TLS active"] for node in arbiter.listing("alpha", "-v").values()} == {"Yes"}, "TLS active"
    assert arbiter.status()["TLS"] == "Required", "TLS in status"
    _split_once(cluster)


def _served_at(lab, options, address, **config):
    arbiter = lab.arbiter(options=options)
    cluster = lab.cluster(**config)
    clients = {node["Client address"].rsplit(":", 1)[0] for node in arbiter.listing("alpha").values()}
    prefix = {"4": "10.2.0.", "6": "fd02::", "m": "::ffff:10.2.0."}[address]
    assert all(client.startswith(prefix) for client in clients), f"clients connect from {clients}"
    _split_once(cluster)


@pytest.mark.mixes(*ANY_MIX)
def test_ipv4_only__arbiter_serves_ipv4_clients(lab):
    """Arbiter -4: listens on IPv4 only; clients are shown with plain IPv4 addresses."""
    _served_at(lab, ["-4"], "4")


@pytest.mark.mixes(*ANY_MIX)
def test_ipv6_only__arbiter_serves_ipv6_clients(lab):
    """Arbiter -6, device told an IPv6 address."""
    _served_at(lab, ["-6"], "6", family=6)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_both_families__default_socket_serves_ipv4_clients_too(lab):
    """No option: one socket serves IPv4 as well, shown as ::ffff:a.b.c.d."""
    _served_at(lab, [], "m")


@pytest.mark.mixes(*ANY_MIX)
def test_named_address_4__arbiter_listens_on_the_ipv4_address_of_a_name(lab):
    """Arbiter -l NAME where the name has an IPv4 address; the device uses the name too."""
    _served_at(lab, ["-l", "arbiter4"], "4", host="arbiter4")


@pytest.mark.mixes(*ANY_MIX)
def test_named_address_6__arbiter_listens_on_the_ipv6_address_of_a_name(lab):
    """Arbiter -l NAME where the name has an IPv6 address, cluster over IPv6."""
    _served_at(lab, ["-l", "arbiter6"], "6", host="arbiter6", family=6)


@pytest.mark.mixes(*ANY_MIX)
def test_other_port__arbiter_serves_clients_there(lab):
    """Arbiter -p 6000."""
    _served_at(lab, ["-p", "6000"], "m", net={"port": 6000})


@pytest.mark.mixes(*ANY_MIX)
def test_max_clients__client_beyond_the_limit_is_disconnected(lab):
    """Arbiter -m 1: the second device is disconnected at once and keeps trying; the first one stays connected."""
    arbiter = lab.arbiter(options=["-m", "1"])
    cluster = lab.cluster(wait=False)
    cluster.wait_quorate([1, 2])
    wait_for("one client", lambda: len(arbiter.nodes_connected("alpha")) == 1, 10)
    first = arbiter.nodes_connected("alpha")
    cluster.hold("one client too many", [1, 2], 2)
    assert arbiter.nodes_connected("alpha") == first, "the client that is served"
    assert arbiter.status("-v")["Maximum allowed clients"] == "1", "status"
    cluster.nodes[first[0]].kill_device()
    wait_for("the other one in", lambda: arbiter.nodes_connected("alpha") == [3 - first[0]], 10)


@pytest.mark.mixes(*ANY_MIX)
def test_pid_lock__second_arbiter_exits_and_the_first_keeps_serving(lab):
    """A second arbiter on the same host ends with status 1 and does not disturb the first."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    second = arbiter.start_another(["-p", "6000"])
    assert second.wait(_ENDS_AT_ONCE_S) == 1, "exit status of the second arbiter"
    assert "runs already" in second.text(), f"it says why: {second.text()}"
    pid = arbiter.host.run(["/usr/bin/cat", "/run/corosync-qnetd/corosync-qnetd.pid"], ok=True).out
    assert pid == f"{arbiter.process.pid}\n", "PID file"
    _split_once(cluster)


@pytest.mark.mixes(*ANY_MIX)
def test_unprivileged_user__arbiter_decides_a_split_without_root(lab):
    """The arbiter runs as user coroqnetd with the file ownership that the package sets up."""
    arbiter = lab.arbiter(start=False)
    arbiter.host.run(["/usr/bin/chown", "coroqnetd:coroqnetd", "/run/corosync-qnetd"], ok=True)
    arbiter.host.run(["/usr/bin/chgrp", "-R", "coroqnetd", "/etc/corosync/qnetd"], ok=True)
    arbiter.host.run(["/usr/bin/chmod", "-R", "g+rX,o=", "/etc/corosync/qnetd"], ok=True)
    arbiter.wrapper = [
        "/usr/bin/setpriv",
        "--reuid=coroqnetd",
        "--regid=coroqnetd",
        "--clear-groups",
        "--inh-caps=-all",
        "--bounding-set=-all",
        "--no-new-privs",
    ]
    arbiter.start()
    status = pathlib.Path(f"/proc/{arbiter.process.pid}/status").read_text()
    assert "\nUid:\t0\t" not in status, "it runs as root"
    cluster = lab.cluster()
    _split_once(cluster)


def _server_certificate(arbiter):
    """Fingerprint of the certificate that a new connection is shown."""
    return arbiter.host.run(["/usr/bin/python3", _PEEK, "127.0.0.1", "alpha"], ok=True).out.strip()


@pytest.mark.ci
@pytest.mark.threads
@pytest.mark.mixes(*ANY_NODES)
def test_certificates_reloaded__no_client_or_vote_is_lost(lab):
    """SIGHUP after the server certificate was renewed: new connections see the new one, no client is dropped, no vote
    is lost, in a split and outside one."""
    arbiter = lab.arbiter(options=["-s", "req"])
    cluster = lab.cluster()
    _split_once(cluster)
    old = _server_certificate(arbiter)
    clients = arbiter.client_addresses("alpha")
    start = now_ns()
    certs.install_arbiter(arbiter.host, lab.certificates, "qnetd-renewed")
    arbiter.reload()
    wait_for("the new certificate", lambda: _server_certificate(arbiter) != old, 10)
    cluster.hold("certificates were renewed", [1], 2.5)
    cluster.check_quorate_since([1], start)
    assert arbiter.client_addresses("alpha") == clients, "connections"
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_NODES)
def test_unreadable_certificates_refused__reload_keeps_the_old_certificate(lab):
    """SIGHUP while the database is missing: the old certificate stays in use and the log says so."""
    arbiter = lab.arbiter(options=["-s", "req"])
    cluster = lab.cluster()
    old = _server_certificate(arbiter)
    start = now_ns()
    nssdb = arbiter.host.path("etc", "qnetd", "nssdb")
    nssdb.rename(nssdb.with_name("moved-away"))
    before = len(arbiter.log)
    arbiter.reload()
    wait_for("a word about it in the log", lambda: " err" in arbiter.log[before:], 10)
    assert _server_certificate(arbiter) == old, "certificate"
    _split_once(cluster)
    cluster.check_quorate_since([1], start)


_PEM = ",".join(f"tls_{name}_file=/etc/corosync/qnetd/{name}.pem" for name in ("cert", "key", "ca"))


@pytest.mark.mixes(*ANY_NODES)
def test_pem_credentials__arbiter_serves_without_an_nss_database(lab):
    """Certificate, key and CA from PEM files, no NSS database at all; devices with their NSS databases."""
    arbiter = lab.arbiter(options=["-s", "req", "-S", _PEM], start=False)
    certs.install_arbiter(arbiter.host, lab.certificates, "qnetd-pem")
    arbiter.start()
    cluster = lab.cluster()
    assert {node["TLS active"] for node in arbiter.listing("alpha", "-v").values()} == {
        "Yes (client certificate verified)"
    }, "TLS active"
    _split_once(cluster)


@pytest.mark.mixes(*ANY_NODES)
def test_from_database_to_pem_files__no_client_notices_the_change(lab):
    """The arbiter moves from the NSS database to PEM files of the same CA and back, and no client notices."""
    arbiter = lab.arbiter(options=["-s", "req"])
    cluster = lab.cluster()
    for credentials, options in (("qnetd-pem", ["-s", "req", "-S", _PEM]), ("qnetd", ["-s", "req"])):
        start = now_ns()
        arbiter.stop()
        certs.install_arbiter(arbiter.host, lab.certificates, credentials)
        arbiter.start(options=options)
        cluster.wait_all()
        cluster.check_quorate_since([1, 2], start)
    _split_once(cluster)


@pytest.mark.mixes(*ANY_NODES)
def test_password_protected_database__arbiter_starts_only_with_the_password(lab):
    """An NSS database with a password from a file; without the file the arbiter ends with status 1 and says why."""
    settings = "nss_pwd_file=/etc/corosync/qnetd/nssdb/password.txt"
    arbiter = lab.arbiter(options=["-s", "req", "-S", settings], start=False)
    certs.install_arbiter(arbiter.host, lab.certificates, "qnetd-password")
    without = arbiter.start_another([])
    assert without.wait(_ENDS_AT_ONCE_S) == 1, "exit status without the password"
    assert "password" in without.text(), f"it says why: {without.text()}"
    arbiter.start()
    _split_once(lab.cluster())
