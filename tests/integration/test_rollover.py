# SPDX-License-Identifier: BSD-3-Clause
"""CA rollovers in stores that trust further CAs, or lack a CA's key. No step may claim more than it did."""

import re
import shutil
import subprocess

import pytest

from lab.one_host import BIN, run, sandboxed
from lab.stores import (
    ARBITER_DB,
    ARBITER_PEM,
    EC,
    NODE_DB,
    RSA,
    add_pair,
    arbiter_tool,
    certutil,
    describe,
    enrol,
    files,
    renew_node,
    restore,
    running_arbiter,
    save,
    set_options,
    sign,
    trust,
)

pytestmark = pytest.mark.ci

ONLY_CURRENT = "accepts only certificates from its current CA"
NEW_KEY = "-newkey ec -pkeyopt group:P-256 -nodes"


def finish(*words, status=0):
    return arbiter_tool("--roll-over", "finish", *words, status=status)


def remove_other_cas():
    """Runs a finish that must leave other CAs, and obeys it. Returns their names."""
    command = [BIN / "corosync-qnetd-certutil", "--roll-over", "finish", "--force"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (1, "")
    advice = re.findall(r'the CA "(.*)"\. If .*, run: (.*)', done.stderr)
    for _, removal in advice:
        run("sh", "-c", removal)
    assert ONLY_CURRENT in finish()
    return sorted(name for name, _ in advice)


def external_ca(name, *words):
    run(*f"openssl req -x509 {NEW_KEY} -keyout {name}.key -out {name}.crt -subj /CN={name}".split(), *words)


# ---- CAs that stay trusted ----


@pytest.mark.parametrize("has_begun", [False, True], ids=["without_begin", "after_begin"])
@sandboxed
def test_finish_names_each_restored_ca_that_it_still_trusts(has_begun):
    arbiter_tool("-i", *EC)
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
    add_pair("three", None, subject="it's: $(three)")
    sign("-C", "two")
    restore()
    if has_begun:
        arbiter_tool("--roll-over", "begin")
    assert remove_other_cas() == ["/CN=it's: $(three)", "/CN=two"]
    assert trust() == {"QNet CA": "CTu", "QNetd Cert": "u"}
    assert (ARBITER_DB / "qnetd-cacert.crt").read_text().count("BEGIN") == 1
    assert "dropped alpha" in arbiter_tool("--list")


@sandboxed
def test_finish_names_a_ca_that_the_administrator_has_added():
    arbiter_tool("-i", *EC)
    external_ca("partner")
    certutil("-A", "-n", "partner", "-t", "CT,,", "-i", "partner.crt")
    arbiter_tool("--roll-over", "begin")
    assert remove_other_cas() == ["partner"]


@sandboxed
def test_finish_itself_removes_a_ca_that_shares_the_nickname_of_the_current_one():
    """certutil deletes by nickname, so advice to use it could remove the current CA."""
    add_pair(server=None, subject="Router")
    save("QNet CA").rename("other.crt")
    shutil.rmtree(ARBITER_DB)
    add_pair(subject="Router")
    current = save("QNet CA").read_text()
    certutil("-A", "-n", "QNet CA", "-t", "CT,,", "-i", "other.crt")
    assert ONLY_CURRENT in finish()
    assert certutil("-L", "-a", "-n", "QNet CA") == current


@sandboxed
def test_finish_names_the_ca_that_a_killed_finish_has_left_in_pem_files():
    arbiter_tool("-i", "--pem", "-C", "mine", *EC)
    restore()
    arbiter_tool("--roll-over", "begin")
    shutil.copy(ARBITER_PEM / "ca.pem", "both")
    finish()
    finished = files()
    shutil.copy("both", ARBITER_PEM / "ca.pem")  # the last file that finish writes
    assert remove_other_cas() == ["/CN=mine"]
    assert files() == finished


# ---- finish without begin ----


@sandboxed
def test_finish_without_begin_locks_out_no_node_of_a_restored_ca():
    arbiter_tool("-i", *EC)
    arbiter_tool("-I", "-C", "two", "-S", "second", *RSA)
    with running_arbiter():
        enrol()
    set_options("-S cert_nickname=second")
    restore()
    before = trust()
    assert re.search("alpha n1 .* would be locked out", finish(status=1))
    assert trust() == before
    with running_arbiter("-S", "cert_nickname=second"):
        renew_node()
    assert describe(save("Cluster Cert", NODE_DB))[0] == "two"
    assert ONLY_CURRENT in finish()


@sandboxed
def test_finish_exports_the_second_ca_after_the_first_was_deleted():
    """The guide's way back to one CA."""
    arbiter_tool("-i", *EC)
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
    set_options("-S cert_nickname=second")
    for nickname in ("QNetd Cert", "QNet CA"):
        certutil("-F", "-n", nickname)
    assert ONLY_CURRENT in finish()
    assert describe(ARBITER_DB / "qnetd-cacert.crt")[0] == "two"


@sandboxed
def test_finish_without_begin_is_not_held_up_by_the_nodes_of_a_ca_that_stays():
    arbiter_tool("-i", *EC)
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
    sign("-C", "two")
    restore()
    said = finish(status=1)
    assert "/CN=two" in said and "locked out" not in said


@sandboxed
def test_ca_that_is_added_beside_an_external_intermediate_begins_no_rollover():
    external_ca("root")
    external_ca("middle", "-CA", "root.crt", "-CAkey", "root.key")
    signed = ("-CA", "middle.crt", "-CAkey", "middle.key", "-addext", "basicConstraints=CA:FALSE")
    external_ca("server", *signed, "-subj", "/CN=Qnetd Server")
    run("sh", "-c", "cat middle.crt >>server.crt")
    arbiter_tool(*"--import --cert server.crt --key server.key --ca root.crt".split())
    arbiter_tool("-I", "-C", "two", "-S", "second", *RSA)
    before = files()
    assert "external CA" in finish(status=1)
    assert files() == before
    arbiter_tool("-I", "-C", "three", "-S", "third", *EC)


# ---- -I during a rollover ----


@pytest.mark.parametrize(
    "ca, subject, server",
    [
        ("QNet CA", None, "QNetd Cert"),
        ("mine", None, "QNetd Cert"),
        ("QNet CA", "Router", "QNetd Cert"),
        ("QNet CA", None, "arbiter"),
    ],
)
@pytest.mark.parametrize("is_restored", [False, True], ids=["original", "restored"])
@sandboxed
def test_no_ca_is_added_during_a_rollover(ca, subject, server, is_restored):
    add_pair(ca, server, subject=subject)
    set_options(f"-S 'cert_nickname={server}'")
    arbiter_tool("--roll-over", "begin")
    if is_restored:
        restore()
    before = files()
    assert "in progress" in arbiter_tool("-I", "-C", "two", "-S", "second", *EC, status=1)
    assert files() == before
    assert ONLY_CURRENT in finish()
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
