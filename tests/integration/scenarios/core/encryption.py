# SPDX-License-Identifier: BSD-3-Clause
"""A corosync.conf that does not say whether the ring is encrypted: the core, its package, and the doctor."""

import pathlib
import re

import pytest

from build_info import SRC
from lab import admin
from lab.doctor import findings, own_etc, wait_first
from lab.programs import QUICK_START, program
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_ADVICE = 'write what the ring uses now, "secauth: on" or "secauth: off", in the totem section on every node'
_AMBIGUOUS = [
    "",
    "crypto_model: openssl",
    "# secauth: on",
    "secauth:",
    "interface {\nsecauth: on\n}",
    "keyfile: /etc/corosync/other key",
]
_CLEAR = [
    "secauth: on",
    "secauth: off",
    "\tsecauth :off \r",
    "crypto_cipher: none",
    "crypto_hash: none",
    "crypto_cipher: aes256\ncrypto_hash: sha256",
    "interface {\nlinknumber: 0\n}\nsecauth: on",
    "keyfile: /etc/corosync/missing",
]


def _with_totem(text, lines):
    return text.replace("totem {\n", f"totem {{\n{lines}\n")


def _preinst(node, action):
    """Run the script of the package quorate-core, as dpkg does."""
    script = (SRC / "debian/scripts/preinst").read_text(encoding="ascii")
    script = script.replace("@UNIT@", "corosync").replace("@PACKAGE@", "quorate-core").replace("@PURGED@", "")
    return node.host.run(["/bin/sh", "-c", script, "preinst", action, "0.2.0"])


def _is_refused(node, *options):
    """Whether -t refuses the file. The upgrade of the package must do the same, with the same words."""
    tested, upgrade = node.host.run([program("corosync-core", "ours"), "-t", *options]), _preinst(node, "upgrade")
    if tested.status == 0:
        assert (upgrade.status, upgrade.err) == (0, "")
        return False
    assert _ADVICE in tested.err
    assert upgrade.status == 1 and upgrade.err.splitlines()[0] == tested.err.strip()
    return True


def _names(node):
    return [one["name"] for one in findings(node)]


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_ambiguous_file__is_refused_by_the_core_and_by_the_upgrade(lab):
    """Only knet with a key and without any of the three settings is refused, wherever the key and the file are."""
    node = lab.cluster(nodes=1, device=False, start=False).nodes[1]
    own_etc(node)
    plain, conf = admin.conf(node), node.host.path("etc", "corosync.conf")

    def refuses(text):
        conf.write_bytes(text.encode())
        return _is_refused(node)

    assert not refuses(plain)
    assert refuses(_with_totem(plain, "key: " + "k" * 128))
    admin.write_key(node, "")
    assert not refuses(plain)
    admin.write_key(node, "k")
    node.host.path("etc", "other key").write_text("o" * 128)
    assert [lines for lines in _AMBIGUOUS if not refuses(_with_totem(plain, lines))] == []
    assert [lines for lines in _CLEAR if refuses(_with_totem(plain, lines))] == []
    assert not refuses(plain.replace("transport: knet", "transport: udpu"))
    assert not refuses(plain + "totem: {\nsecauth: on\n}\n")
    assert refuses(plain.replace("transport: knet", "").replace("\n", "\r\n"))

    node.start_corosync()
    assert node.corosync.wait(10) == 8 and _ADVICE in node.corosync.text()
    node.corosync = None

    conf.rename(node.host.path("etc", "own.conf"))
    defaults = pathlib.Path(f"/proc/{node.host.pid}/root/etc/default/corosync")
    for options in ("-c /etc/corosync/own.conf", "--config-file=/etc/corosync/own.conf"):
        defaults.write_text(f'#COROSYNC_OPTIONS="-c /none"\nCOROSYNC_OPTIONS="{options}"\n', encoding="ascii")
        assert _is_refused(node, *options.split())
    node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/var/backups"], ok=True)
    installed = _preinst(node, "install")
    assert installed.status == 0 and _ADVICE in installed.err, "a first installation must only warn"


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("secauth", ["on", "off"])
def test_core_ambiguous_reload__keeps_the_ring_as_it_is(lab, secauth):
    """A reload of such a file applies its other changes, and the doctor warns. Afterwards, a node whose file says what
    the ring has used all along can still join."""
    cluster = lab.cluster(nodes=3, device=False, start=False, totem={"secauth": secauth})
    nodes = one, two, three = list(cluster.nodes.values())
    for node in nodes:
        admin.write_key(node, "k")
    cluster.start()
    cluster.wait_all()
    three.stop_corosync()
    cluster.wait_belief(1, [1, 2])
    start = now_ns()
    admin.write_conf([one, two], admin.conf(one).replace(f"secauth: {secauth}", "max_messages: 20"))
    one.reload("ours")
    for node in (one, two):
        wait_for("the reload", lambda node=node: "has been reloaded" in node.corosync.text(), 10)
        assert _ADVICE in node.corosync.text() and "a new key or cipher" not in node.corosync.text()
        assert node.host.run(["/usr/sbin/corosync-cmapctl", "-g", "totem.max_messages"], ok=True).out.endswith("20\n")
    three.start_corosync()
    cluster.wait_all()
    cluster.check_quorate_since([1, 2], start)
    wait_first(one, "file_not_read", "Put the lines with secauth")


@pytest.mark.mixes(*OUR_CORE)
def test_core_plain_ring_remedy__lets_the_core_start_after_each_step(lab):
    """A key alone makes the doctor warn that the core would not start. The doctor's own steps never lead there."""
    node = lab.cluster(nodes=1, device=False).nodes[1]
    plain = admin.conf(node)
    admin.write_key(node, "k")
    assert "file_invalid" in _names(node)
    node.host.path("etc", "authkey").unlink()

    (remedy,) = [one["remedy"] for one in findings(node) if one["name"] == "not_encrypted"]
    for step in re.split(r"\b\d\. ", remedy):
        if settings := re.findall(r"\w+: \w+", step):
            admin.write_conf([node], _with_totem(plain, "\n".join(settings)))
        if "corosync-keygen" in step:
            node.host.run([program("corosync-keygen", "ours")], ok=True)
        assert not _is_refused(node), step
    node.stop_corosync()
    node.start_corosync()
    node.cluster.wait_all()
    assert "not_encrypted" not in _names(node)


@pytest.mark.mixes(QUICK_START)
def test_doctor_encrypting_build__is_recognised_by_the_running_program(lab):
    """A copy of upstream's core that lists the feature stands in for such a build. The installed program is still the
    other kind. The key is watched as on any encrypted ring."""
    node = lab.cluster(nodes=1, device=False).nodes[1]
    assert "not_encrypted" in _names(node)
    node.stop_corosync()

    usual = program("corosync-core", "upstream")
    features = re.search(r"Built-in features:(.*)", node.host.run([usual, "-v"], ok=True).out)[1].encode()
    original = pathlib.Path(f"/proc/{node.host.pid}/root{usual}").read_bytes()
    copy = node.host.path("etc", "corosync")
    copy.write_bytes(original.replace(features, b" enforce_encryption without_udpu pie".ljust(len(features))))
    copy.chmod(0o755)
    admin.write_key(node, "k")
    node.corosync = node.host.start(["/etc/corosync/corosync", "-f"], log="corosync.copy")
    node.cluster.wait_all()
    assert {"not_encrypted", "key_changed", "key_missing"}.isdisjoint(_names(node))
    admin.write_key(node, "o")
    assert "key_changed" in _names(node)
    node.host.path("etc", "authkey").unlink()
    assert "key_missing" in _names(node)
