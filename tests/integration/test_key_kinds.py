# SPDX-License-Identifier: BSD-3-Clause
"""The options -k, -g and -q of both certificate tools, and their defaults."""

import os
import pathlib
import shutil
import subprocess

import pytest

from lab.one_host import BIN, WORK, run, sandboxed
from lab.stores import (
    ARBITER_DB,
    ARBITER_OPTIONS,
    ARBITER_PEM,
    EC,
    NODE_DB,
    NODE_OPTIONS,
    NODE_PEM,
    add_pair,
    arbiter_tool,
    describe,
    enrol,
    files,
    node_tool,
    quorate,
    renew_node,
    running_arbiter,
    save,
)

pytestmark = pytest.mark.ci

ARBITER, NODE = "COROSYNC_QNETD_CERTUTIL", "COROSYNC_QDEVICE_NET_CERTUTIL"
HAS_MLDSA = b"ML-DSA" in subprocess.run(["openssl", "list", "-signature-algorithms"], capture_output=True).stdout


def arbiter_kinds():
    """The kinds of key of the CA that signs and of the arbiter."""
    if ARBITER_DB.exists():
        return [describe(save(name))[1] for name in ("QNet CA", "QNetd Cert")]
    return [describe(ARBITER_PEM / name)[1] for name in ("ca.key", "server.pem")]


def node_kind():
    return describe(save("Cluster Cert", NODE_DB) if NODE_DB.exists() else NODE_PEM / "node.pem")[1]


def upstream_procedure(*words):
    is_pem = "--pem" in words
    node_tool("-i", "-c", ARBITER_PEM / "ca.pem" if is_pem else ARBITER_DB / "qnetd-cacert.crt", *words)
    request = node_tool("-r", "-n", "alpha", *words).split()[-1]
    signed = arbiter_tool("-s", "-c", request, "-n", "alpha", *words).split()[-1]
    node_tool("-m", "-c", node_tool("-M", "-c", signed, *words).split()[-1], *words)


@pytest.mark.parametrize(
    "options, kind",
    [
        ("-g 3072", "3072"),
        ("-k rsa --pem", "2048"),
        ("-k ec -q nistp384", "P-384"),
        ("-k ec -q secp521r1 --pem", "P-521"),
        *((f"-k mldsa -q ML-DSA-{number} --pem", f"ML-DSA-{number}") for number in (44, 65, 87) if HAS_MLDSA),
    ],
)
@sandboxed
def test_kind_of_key_works_and_outlasts_renewal_rollover_and_restore(options, kind):
    arbiter_tool("-i", *options.split())
    upstream_procedure(*options.split())
    assert [*arbiter_kinds(), node_kind()] == [kind] * 3
    ARBITER_OPTIONS.write_text(f"{ARBITER}_KEY_TYPE=ec\n")
    NODE_OPTIONS.write_text(f"{NODE}_KEY_TYPE=ec\n")
    arbiter_tool("--renew")
    arbiter_tool("--roll-over", "begin")
    with running_arbiter():
        renew_node()
    arbiter_tool("--roll-over", "finish", "--force")
    quorate("backup", "backup")
    quorate("restore", "backup", "--replace", "--yes")
    with running_arbiter():
        renew_node()
    assert [*arbiter_kinds(), node_kind()] == [kind] * 3


@sandboxed
def test_default_keys_stay_and_options_change_them_later():
    arbiter_tool("-i")
    upstream_procedure()
    assert [*arbiter_kinds(), node_kind()] == ["2048", "P-256", "2048"]
    arbiter_tool("--roll-over", "begin", "-q", "nistp384")
    assert "done already" in arbiter_tool("--roll-over", "begin", *EC, status=1)
    assert arbiter_kinds() == ["P-384", "P-256"]
    with running_arbiter():
        renew_node(*EC)
    arbiter_tool("--roll-over", "finish", "--force", "-k", "rsa")
    assert [*arbiter_kinds(), node_kind()] == ["P-384", "2048", "P-256"]
    arbiter_tool("--renew", "-k", "ec")
    assert arbiter_kinds() == ["P-384", "P-256"]


@pytest.mark.parametrize(
    "text, kind",
    [
        ('#{0}_KEY_TYPE=rsa\n{0}_KEY_TYPE="ec"\n{0}_KEY_SIZE=""\n{0}_PARAMSET=\'nistp384\'\n', "P-384"),
        ("\ufeff{0}_KEY_SIZE=2304 \r\n", "2304"),
        ('export {0}_KEY_TYPE="ec" # small\n{0}_PARAMSET=secp521r1 # not so small\n', "P-521"),
    ],
)
@sandboxed
def test_defaults_come_from_the_files_of_options(text, kind):
    ARBITER_OPTIONS.write_text(text.format(ARBITER))
    NODE_OPTIONS.write_text(text.format(NODE))
    arbiter_tool("-i")
    upstream_procedure()
    assert [*arbiter_kinds(), node_kind()] == [kind] * 3
    shutil.rmtree(NODE_DB)
    quorate("revoke", "--force", "alpha")
    with running_arbiter():
        enrol()
    assert node_kind() == kind
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
    assert describe(save("second")) == ("two", "P-256")


@pytest.mark.parametrize(
    "options, reason",
    [
        ("-g 1024", '"1024" bits'),
        ("-k dsa", '"dsa"'),
        ("-k ec -q curve25519", '"curve25519"'),
        ("-k mldsa -q ML-DSA-65", "only with PEM files"),
        ("-g 2048", "security level 3"),
    ],
)
@sandboxed
def test_key_that_the_daemons_would_reject_is_refused_at_once(options, reason):
    if "level" in reason:
        sections = "openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\nCipherString=DEFAULT:@SECLEVEL=3\n"
        (WORK / "openssl.cnf").write_text(sections)
        os.environ["OPENSSL_CONF"] = str(WORK / "openssl.cnf")
    assert reason in arbiter_tool("-i", *options.split(), status=1)
    assert not ARBITER_DB.parent.exists()
    add_pair()
    node_tool("-i", "-c", save("QNet CA"))
    before = files()
    for words in ("-I -C a -S b", "--renew", "--roll-over begin"):
        assert reason in arbiter_tool(*words.split(), *options.split(), status=1)
    for words in ("-r -n alpha", "--renew --host 127.0.0.1", "-Q -n alpha -S false arbiter n1"):
        assert reason in node_tool(*words.split(), *options.split(), status=1)
    assert files() == before


@sandboxed
def test_bad_default_is_blamed_on_its_file_and_only_if_it_is_needed():
    ARBITER_OPTIONS.write_text(f"{ARBITER}_KEY_SIZE=1024\n")
    assert f"{ARBITER}_* in {ARBITER_OPTIONS}" in arbiter_tool("-i", status=1)
    arbiter_tool("-i", *EC)
    arbiter_tool("--renew")


@sandboxed
def test_mldsa_is_refused_with_the_reason_where_a_library_lacks_it():
    if not HAS_MLDSA:
        assert "needs 3.5" in arbiter_tool("-i", "--pem", "-k", "mldsa", status=1)
        assert not ARBITER_PEM.exists()
        return
    arbiter_tool("-i", "--pem", "-k", "mldsa")
    with running_arbiter():
        assert "only with PEM files" in enrol(status=3)
        enrol("--pem")
        renew_node("-k", "mldsa")
    for tool in (arbiter_tool, node_tool):
        assert "only with PEM files" in tool("--convert", "nss", status=1)
    assert not list(pathlib.Path("/etc/corosync").rglob("cert9.db"))


def quick_start(*words, status=0):
    """Runs -Q with this host as both the arbiter and the node."""
    for name, script in (("ssh", 'exec sh -c "$2"'), ("scp", 'exec cp "${1#*:}" "${2#*:}"')):
        (WORK / name).write_text(f"#!/bin/sh\n{script}\n")
        (WORK / name).chmod(0o755)
    os.environ["PATH"] = f"{BIN}:{os.environ['PATH']}"
    return node_tool("-Q", "-n", "alpha", "-S", WORK / "ssh", "-C", WORK / "scp", *words, "a", "n1", status=status)


@sandboxed
def test_quick_start_passes_its_options_on_but_leaves_the_arbiter_its_defaults():
    quick_start("-k", "ec", "-q", "secp384r1")
    assert [*arbiter_kinds(), node_kind()] == ["P-384"] * 3
    run("rm", "-r", ARBITER_DB, NODE_DB)
    ARBITER_OPTIONS.write_text(f"{ARBITER}_PARAMSET=nistp521\n")
    NODE_OPTIONS.write_text(f"{NODE}_KEY_TYPE=ec\n")
    quick_start()
    assert [*arbiter_kinds(), node_kind()] == ["P-521", "P-521", "P-256"]


@sandboxed
def test_repeated_quick_start_keeps_a_database_of_the_old_format():
    NODE_DB.mkdir(parents=True)
    (NODE_DB / "cert8.db").write_text("precious")
    for _ in range(2):
        assert "has certificates already" in quick_start(status=1)
    assert (NODE_DB / "cert8.db").exists()
