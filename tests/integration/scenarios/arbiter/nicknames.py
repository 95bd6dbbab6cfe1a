# SPDX-License-Identifier: BSD-3-Clause
"""An arbiter with several certificates, from a repeated cert_nickname. NSS's certutil makes them."""

import hashlib
import json
import pathlib
import re
import ssl

import pytest

from lab import certs
from lab.programs import OUR_ARBITER, QUICK_START
from lab.wait import wait_for

_DATABASE = "/etc/corosync/qnetd/nssdb"
_PEEK = pathlib.Path(certs.__file__).with_name("peek.py")
_KEYS = {"rsa": ("-k", "rsa", "-g", "2048"), "ec": ("-k", "ec", "-q", "nistp256")}
_TRUSTED, _OTHER = "QNet CA", "Other CA"
"""The nodes trust only the first."""
_SERIALS = iter(range(700, 800))


def _certutil(arbiter, *words, stdin=None):
    command = ["/usr/bin/certutil", "-d", _DATABASE, "-f", f"{_DATABASE}/pwdfile.txt", *words]
    return arbiter.host.run(command, stdin=stdin, ok=True).out


def _make(arbiter, nickname, kind, *words, stdin=None):
    serial = next(_SERIALS)
    options = ["-n", nickname, "-m", serial, "-z", "/etc/corosync/noise.txt", *_KEYS[kind]]
    _certutil(arbiter, "-S", *options, *words, stdin=stdin)
    return serial


def _add(arbiter, nickname, kind, ca, validity=("-v", "24")):
    """Add a server certificate, and return its fingerprint."""
    serial = _make(arbiter, nickname, kind, "-s", "CN=Qnetd Server", "-c", ca, "-t", "u,u,u", *validity)
    listed = _certutil(arbiter, "-L", "-a", "-n", nickname)  # has all with the same subject, in no certain order
    certificates = map(ssl.PEM_cert_to_DER_cert, re.findall(r"-----BEGIN.*?END CERTIFICATE-----", listed, re.S))
    (new,) = [der for der in certificates if b"\x02\x02" + serial.to_bytes(2, "big") in der[:20]]
    return hashlib.sha256(new).hexdigest()


def _arbiter(lab, *nicknames):
    """It is not started yet, and has a second CA."""
    options = [word for nickname in nicknames for word in ("-S", f"cert_nickname={nickname}")]
    arbiter = lab.arbiter(options=options, start=False)
    arbiter.host.path("etc", "noise.txt").write_text("0123456789abcdef" * 8, encoding="ascii")
    _make(arbiter, _OTHER, "ec", "-s", f"CN={_OTHER}", "-x", "-t", "CT,,", "-v", "24", "-2", stdin="y\n0\ny\n")
    return arbiter


def _served(lab, arbiter, ciphers=None):
    """The fingerprint of the certificate that a new client gets. With `ciphers`, the client speaks TLS 1.2."""
    tls_12 = [ciphers, lab.certificates / "probe" / "alpha.pem"] if ciphers else []
    return arbiter.host.run(["/usr/bin/python3", _PEEK, "127.0.0.1", "alpha", *tls_12], ok=True).out.strip()


def _status(arbiter):
    return json.loads(arbiter.tool("-s", "--format=json").out)


def _conditions(arbiter):
    return {condition["code"]: condition["text"] for condition in _status(arbiter)["conditions"]}


def _issuers(arbiter):
    return [one["issuer"].removeprefix("CN=") for one in _status(arbiter)["tls"]["certificates"]]


@pytest.mark.mixes(OUR_ARBITER, QUICK_START)
@pytest.mark.parametrize("first, second", [pytest.param("rsa", "ec", marks=pytest.mark.ci), ("ec", "rsa")])
def test_two_certificates__nodes_that_trust_only_the_first_get_the_vote(lab, first, second):
    """The first one named is preferred in both versions of TLS. A client that lacks its kind of key gets the other."""
    arbiter = _arbiter(lab, "first", "second")
    preferred = _add(arbiter, "first", first, _TRUSTED)
    other = _add(arbiter, "second", second, _OTHER)
    arbiter.start()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    assert _issuers(arbiter) == [_TRUSTED, _OTHER]
    assert _served(lab, arbiter) == _served(lab, arbiter, "DEFAULT") == preferred
    assert _served(lab, arbiter, "aRSA" if second == "rsa" else "aECDSA") == other


@pytest.mark.mixes(QUICK_START)
def test_certificates_skipped__with_a_warning_at_the_start_and_at_a_reload(lab):
    """A missing certificate and a second of one kind are skipped. Only if none is left does the start or a reload fail.
    The default nickname is no fallback."""
    arbiter = _arbiter(lab, "first", "second", "third", "second")
    arbiter.start(expect_ready=False)
    assert arbiter.process.wait(10) == 1 and "No certificate is left" in arbiter.process.text()

    second = _add(arbiter, "second", "ec", _OTHER)
    _add(arbiter, "third", "ec", _TRUSTED)
    arbiter.start()
    warning = _conditions(arbiter)["certificate_store"]
    assert '"first" is skipped. There is no certificate' in warning and '"second" is skipped' not in warning
    assert '"third" is skipped' in warning and "same kind of key" in warning and warning in arbiter.log
    assert _served(lab, arbiter) == second

    first = _add(arbiter, "first", "rsa", _TRUSTED)
    arbiter.reload()
    wait_for("the first certificate", lambda: _issuers(arbiter) == [_TRUSTED, _OTHER], 10)
    assert _served(lab, arbiter) == first
    assert '"first" is skipped' not in _conditions(arbiter)["certificate_store"]

    for nickname in ("first", "second", "third"):
        _certutil(arbiter, "-D", "-n", nickname)
    arbiter.reload()
    wait_for(
        "the refusal", lambda: "No certificate is left" in _conditions(arbiter).get("certificates_unusable", ""), 10
    )
    assert _served(lab, arbiter) == first


@pytest.mark.mixes(QUICK_START)
def test_second_certificate_expired__is_reported_and_blocks_no_reload(lab):
    arbiter = _arbiter(lab, "first", "second")
    _add(arbiter, "first", "rsa", _TRUSTED)
    _add(arbiter, "second", "ec", _OTHER, validity=("-w", "-24", "-v", "12"))
    arbiter.start()
    assert '("second") expired' in _conditions(arbiter)["certificate_expiry"]
    assert _status(arbiter)["tls"]["certificate"]["days_left"] < 0
    shown = arbiter.tool("-s", "-v").out
    assert shown.index('("first")') < shown.index('("second")')

    renewed = _add(arbiter, "first", "rsa", _TRUSTED, validity=("-v", "36"))
    arbiter.reload()
    wait_for("the renewed certificate", lambda: _served(lab, arbiter) == renewed, 10)
    assert _issuers(arbiter) == [_TRUSTED, _OTHER]
