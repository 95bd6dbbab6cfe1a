# SPDX-License-Identifier: BSD-3-Clause
"""Certificates, made once per run with the certificate tools, ours or upstream's, as an administrator would.

`make(directory, scratch, tools)` needs the sandbox; it fills `directory` with
    qnetd/nssdb               database of the arbiter (CA "QNet CA", server certificate "QNetd Cert")
    qnetd-renewed/nssdb       the same CA with another server certificate, for reloads
    qnetd-password/nssdb      the first one with a password, which is in `password.txt` beside the database
    qnetd-pem/                the first one's certificate, key and CA as PEM files: cert.pem, key.pem, ca.pem
    device/<cluster>/nssdb    database of a node of that cluster (`CLUSTERS`)
    probe/<who>.pem           certificate and key for the probes of hostile scenarios (`PROBES`)
`install_arbiter(host, directory)` and `install_device(host, directory, cluster)` copy them to where the daemons look.
Keys are slow to make, so runs share one directory (it is made before the first scenario starts).
"""

from __future__ import annotations

import contextlib
import pathlib
import secrets
import shutil
import typing

from .host import Host

CLUSTERS = ("alpha", "beta")
PROBES = {
    "alpha": ("CN=alpha", 0, 12),
    "beta": ("CN=beta", 0, 12),
    "expired": ("CN=alpha", -24, 12),
    "not-yet-valid": ("CN=alpha", 12, 12),
    "foreign": ("CN=alpha", 0, 12),
}
"""Subject, months from now until it becomes valid, months it is valid. All of the arbiter's CA except "foreign"."""

_NOISE = "/etc/corosync/noise.txt"
"""The file from which certutil gets randomness for keys; only the upstream tools leave one behind."""
_DATABASE = "/etc/corosync/qnetd/nssdb"
_CERTUTIL = f"certutil -d {_DATABASE} -f {_DATABASE}/pwdfile.txt"


class Tools(typing.NamedTuple):
    """Paths of the two certificate tools."""

    arbiter: str
    device: str


def make(directory: pathlib.Path, scratch: pathlib.Path, tools: Tools) -> None:
    """Make everything, working on throw-away hosts under `scratch`."""
    arbiter = Host("ca", scratch)
    try:
        arbiter.path("etc", "qnetd").mkdir()
        arbiter.path("etc", "noise.txt").write_text(secrets.token_hex(64), encoding="ascii")
        arbiter.run([tools.arbiter, "-i"], ok=True)
        for cluster in CLUSTERS:
            with contextlib.closing(Host(f"node-{cluster}", scratch)) as node:
                _make_cluster(directory / "device" / cluster, tools, arbiter, node, cluster)
        shutil.copytree(arbiter.path("etc", "qnetd"), directory / "qnetd")
        _export_pem(arbiter, directory / "qnetd-pem")
        _set_password(arbiter)
        shutil.copytree(arbiter.path("etc", "qnetd"), directory / "qnetd-password")
        install_arbiter(arbiter, directory)
        _renew(arbiter)
        shutil.copytree(arbiter.path("etc", "qnetd"), directory / "qnetd-renewed")
        _make_probes(arbiter, directory)
    finally:
        arbiter.close()


def _make_cluster(target: pathlib.Path, tools: Tools, arbiter: Host, node: Host, cluster: str) -> None:
    nssdb = node.path("etc", "qdevice", "net", "nssdb")
    nssdb.parent.mkdir(parents=True)
    shutil.copy(arbiter.path("etc", "qnetd", "nssdb", "qnetd-cacert.crt"), node.path("etc", "ca.crt"))
    node.run([tools.device, "-i", "-c", "/etc/corosync/ca.crt"], ok=True)
    node.run([tools.device, "-r", "-n", cluster], ok=True)
    shutil.copy(nssdb / "qdevice-net-node.crq", arbiter.path("etc", f"{cluster}.crq"))
    arbiter.run([tools.arbiter, "-s", "-c", f"/etc/corosync/{cluster}.crq", "-n", cluster], ok=True)
    shutil.copy(arbiter.path("etc", "qnetd", "nssdb", f"cluster-{cluster}.crt"), node.path("etc", "signed.crt"))
    node.run([tools.device, "-M", "-c", "/etc/corosync/signed.crt"], ok=True)
    shutil.copytree(nssdb, target / "nssdb")


def _run(arbiter: Host, command: str, *arguments: str) -> str:
    """Run a tool of /usr/bin, given with its first arguments in one string, and return its output."""
    return arbiter.run([*f"/usr/bin/{command}".split(), *arguments], ok=True).out


def _export_pem(arbiter: Host, target: pathlib.Path) -> None:
    target.mkdir()
    _run(arbiter, f"pk12util -d {_DATABASE} -o /etc/corosync/out.p12 -C NONE", "-n", "QNetd Cert", "-W", "", "-K", "")
    for name, options in (("cert.pem", "-clcerts -nokeys"), ("key.pem", "-nocerts -nodes")):
        text = _run(arbiter, f"openssl pkcs12 -in /etc/corosync/out.p12 -passin pass: -nomacver {options}")
        (target / name).write_text(text, encoding="ascii")
    exported = arbiter.path("etc", "qnetd", "nssdb", "qnetd-cacert.crt").read_text()
    (target / "ca.pem").write_text(exported[exported.index("-----BEGIN") :], encoding="ascii")


def _set_password(arbiter: Host) -> None:
    """Protect the database with a password."""
    nssdb = arbiter.path("etc", "qnetd", "nssdb")
    nssdb.joinpath("password.txt").write_text("Correct-Horse-7\n", encoding="ascii")
    # For the empty password certutil expects an empty line here, not an empty file.
    nssdb.joinpath("no-password.txt").write_text("\n", encoding="ascii")
    _run(arbiter, f"certutil -W -d {_DATABASE} -f {_DATABASE}/no-password.txt -@ {_DATABASE}/password.txt")


def _renew(arbiter: Host) -> None:
    """Replace the server certificate with a new one of the same CA, valid for a year."""
    _run(arbiter, f"{_CERTUTIL} -F", "-n", "QNetd Cert")
    names = ["-n", "QNetd Cert", "-s", "CN=Qnetd Server", "-c", "QNet CA"]
    _run(arbiter, f"{_CERTUTIL} -S -z {_NOISE} -t u,u,u -m 500 -v 12", *names)


def _make_probes(arbiter: Host, directory: pathlib.Path) -> None:
    """OpenSSL makes the keys, because exporting one from the database takes seconds."""
    names = ["-n", "Foreign CA", "-s", "CN=QNet CA"]
    _run(arbiter, f"{_CERTUTIL} -S -z {_NOISE} -k ec -q nistp256 -x -t C,C,C -m 900 -v 12", *names)
    (directory / "probe").mkdir()
    for number, (who, (subject, start, months)) in enumerate(PROBES.items(), 901):
        files = "-keyout /etc/corosync/probe.key -out /etc/corosync/probe.csr"
        _run(arbiter, f"openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /{subject} {files}")
        sign = f"{_CERTUTIL} -C -a -i /etc/corosync/probe.csr -m {number} -w {start} -v {months}"
        certificate = _run(arbiter, sign, "-c", "Foreign CA" if who == "foreign" else "QNet CA")
        key = arbiter.path("etc", "probe.key").read_text(encoding="ascii")
        (directory / "probe" / f"{who}.pem").write_text(certificate + key, encoding="ascii")


def install_arbiter(host: Host, directory: pathlib.Path, which: str = "qnetd") -> None:
    """Give the arbiter's host its database (`which`: name of a directory above), replacing an earlier one."""
    target = host.path("etc", "qnetd")
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(directory / which, target)


def install_device(host: Host, directory: pathlib.Path, cluster: str) -> None:
    """Give a node the certificates of its cluster."""
    target = host.path("etc", "qdevice", "net")
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    shutil.copytree(directory / "device" / cluster / "nssdb", target / "nssdb")
