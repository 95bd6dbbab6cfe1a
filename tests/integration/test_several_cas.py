# SPDX-License-Identifier: BSD-3-Clause
"""Databases with a CA that is not trusted, with other nicknames, or with several CAs. No command may lose a key."""

import json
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
    RSA,
    add_pair,
    arbiter_tool,
    certutil,
    describe,
    enrol,
    files,
    keys,
    node_tool,
    obey,
    quorate,
    renew_node,
    running_arbiter,
    save,
    set_options,
    sign,
    trust,
)

pytestmark = pytest.mark.ci

BOTH = "-S 'cert_nickname=QNetd Cert' -S cert_nickname=second"
ONLY_CURRENT = "accepts only certificates from its current CA"


def two_pairs():
    add_pair(key=RSA)
    add_pair("two", "second")


def distrust(nickname, database=ARBITER_DB):
    certutil("-M", "-n", nickname, "-t", ",,", database=database)


def store_finding():
    """The doctor's finding about the arbiter's certificates, or None."""
    done = subprocess.run([BIN / "quorate/quorate", "--timeout=60", "doctor", "--format=json"], capture_output=True)
    return next((one for one in json.loads(done.stdout)["findings"] if one["name"] == "arbiter_store"), None)


# ---- a CA that is not trusted ----


@pytest.mark.parametrize("ca, server", [("QNet CA", "QNetd Cert"), ("QNet CA", None), ("it's $(mine)", "QNetd Cert")])
@sandboxed
def test_untrusted_ca_is_kept_and_every_command_says_how_to_repair_it(ca, server):
    add_pair(ca, server)
    distrust(ca)
    before = files()
    outputs = [
        sign(status=1),
        *(arbiter_tool(*words.split(), status=1) for words in ("-i", "--renew", "--roll-over begin", "--convert pem")),
        quorate("backup", "backup", status=3),
        quorate("invite", "--force", "--host=a", "alpha", status=3),
        store_finding()["remedy"],
    ]
    assert files() == before
    assert [text for text in outputs if "is not trusted" not in text or "certutil -i" in text] == []
    obey(outputs[0])
    sign()


@sandboxed
def test_one_command_repairs_several_untrusted_cas():
    two_pairs()
    distrust("QNet CA")
    distrust("two")
    obey(arbiter_tool("--list", status=1))
    assert trust() == {"QNet CA": "CTu", "two": "CTu", "QNetd Cert": "u", "second": "u"}


@sandboxed
def test_untrusted_ca_in_pem_files_is_kept_and_can_be_repaired():
    arbiter_tool("-i", "--pem", *EC)
    trusted = (ARBITER_PEM / "ca.pem").read_text()
    (ARBITER_PEM / "ca.pem").unlink()
    arbiter_tool("-i", "--pem")
    assert (ARBITER_PEM / "ca.pem").read_text() == trusted, "an interrupted run is completed with its CA"
    run(*"openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=x -out".split(), ARBITER_PEM / "ca.pem")
    before = files()
    assert "is not trusted" in arbiter_tool("-i", "--pem", status=1)
    assert files() == before
    obey(sign(status=1))
    sign()


@pytest.mark.parametrize("damage", [["-D", "-n", "QNet CA"], ["-F", "-n", "QNet CA"]], ids=["certificate", "key"])
@sandboxed
def test_store_that_has_lost_its_ca_gets_no_new_one(damage):
    add_pair()
    certutil(*damage)
    before = files()
    assert "damaged" in arbiter_tool("-i", status=1)
    assert files() == before


@sandboxed
def test_import_does_not_replace_a_ca_with_another_nickname():
    arbiter_tool("-i", "--pem", *EC)
    shutil.move(ARBITER_PEM, "other")
    add_pair("mine")
    before = files()
    words = "--import --cert other/server.pem --key other/server.pem --ca other/ca.pem".split()
    assert "CA of its own" in arbiter_tool(*words, status=1)
    assert files() == before


@sandboxed
def test_renewal_and_rollover_keep_an_untrusted_ca_and_a_key_without_certificate():
    two_pairs()
    distrust("two")
    add_pair("lost", None)
    certutil("-D", "-n", "lost")
    listed, before = trust(), keys()
    arbiter_tool("--renew")
    assert trust() == listed and len(before - keys()) == 1
    arbiter_tool("--roll-over", "begin")
    arbiter_tool("--roll-over", "finish")
    assert trust() == listed and len(before - keys()) == 2 and len(keys()) == len(before)


@sandboxed
def test_node_keeps_its_untrusted_ca():
    two_pairs()
    node_tool("-i", "-c", save("two"))
    distrust("QNet CA", NODE_DB)
    before = files()
    said = node_tool("-i", "-c", save("QNet CA"), status=1)
    assert "is not trusted" in node_tool("-M", "-c", save("second"), status=1)
    assert files() == before
    with running_arbiter():
        assert "is not trusted" in enrol(status=3)
        obey(said)
        assert trust(NODE_DB) == {"QNet CA": "CT"}
        certutil("-A", "-n", "spare", "-t", ",,", "-i", save("QNet CA"), database=NODE_DB)
    node_tool("-r", "-n", "alpha", *EC)
    arbiter_tool("-s", "-C", "two", "-c", NODE_DB / "qdevice-net-node.crq", "-n", "alpha")
    node_tool("-M", "-c", ARBITER_DB / "cluster-alpha.crt")
    assert trust(NODE_DB) == {"QNet CA": "CT", "spare": "", "Cluster Cert": "u"}


# ---- the setting cert_nickname ----


@pytest.mark.parametrize(
    "nickname, options",
    [
        ("arbiter", "-S cert_nickname=arbiter"),
        ("my arbiter", r"-m 9 -S enrolment=on,Cert_Nickname=\"my arbiter\""),
        ("arbiter", "-Scert_nickname=missing -Scert_nickname=arbiter"),
    ],
)
@sandboxed
def test_commands_follow_the_nickname_in_the_file_of_options(nickname, options):
    add_pair(server=nickname)
    assert "cert_nickname" in store_finding()["remedy"]
    assert "already exists" in arbiter_tool("-i", status=1)
    set_options(options)
    assert store_finding() is None
    for words in ("--renew", "--roll-over begin", "--roll-over finish"):
        before = save(nickname).read_text()
        arbiter_tool(*words.split())
        assert (save(nickname).read_text() == before) == ("begin" in words)
    assert trust() == {"QNet CA": "CTu", nickname: "u"}
    quorate("backup", "backup")
    shutil.rmtree(ARBITER_DB)
    ARBITER_OPTIONS.unlink()
    quorate("restore", "backup", "--yes")
    assert trust() == {"QNet CA": "CTu", "missing" if "missing" in options else nickname: "u"}
    assert store_finding() is None


@sandboxed
def test_commands_follow_the_nickname_of_the_running_arbiter():
    add_pair(server="arbiter")
    with running_arbiter("-S", "cert_nickname=arbiter"):
        assert store_finding() is None
        enrol()
        renew_node()
        arbiter_tool("--renew")
        quorate("backup", "backup")
    assert trust() == {"QNet CA": "CTu", "arbiter": "u"}


@sandboxed
def test_new_and_converted_databases_get_the_nickname():
    set_options("-S cert_nickname=arbiter")
    arbiter_tool("-i", *EC)
    arbiter_tool("--convert", "pem")
    shutil.rmtree(ARBITER_DB)
    arbiter_tool("--convert", "nss")
    assert trust() == {"QNet CA": "CTu", "arbiter": "u"}


# ---- unusual names ----


@pytest.mark.parametrize("subject", ["Site: north", "a:b:c", "ca@example.org", "Zürich", "a/b"])
@sandboxed
def test_rollover_replaces_a_ca_with_any_subject(subject):
    add_pair(subject=subject)
    before = keys()
    arbiter_tool("--roll-over", "begin")
    assert "in progress" in arbiter_tool("--renew", status=1)
    assert ONLY_CURRENT in arbiter_tool("--roll-over", "finish")
    assert trust() == {"QNet CA": "CTu", "QNetd Cert": "u"} and keys().isdisjoint(before)


@sandboxed
def test_nicknames_with_a_colon_are_repaired_and_survive_a_rollover():
    token = "NSS Certificate DB:"
    add_pair()
    for old, new in (("QNet CA", "site:ca"), ("QNetd Cert", "site:server")):
        certutil("--rename", "-n", old, "--new-n", new)
    set_options(f"-S 'cert_nickname={token}site:server'")
    listed = trust()
    distrust(f"{token}site:ca")
    obey(sign(status=1))
    for words in ("--renew", "--roll-over begin", "--roll-over finish"):
        arbiter_tool(*words.split())
    assert trust() == listed


# ---- several CAs ----


@sandboxed
def test_renewal_keeps_each_certificate_with_its_ca_and_kind_of_key():
    two_pairs()
    set_options(BOTH)
    listed, before = trust(), keys()
    arbiter_tool("--renew")
    assert trust() == listed and len(before - keys()) == 2 and len(keys()) == 4
    assert [describe(save(name)) for name in ("QNetd Cert", "second")] == [("QNet CA", "2048"), ("two", "P-256")]
    assert describe(ARBITER_DB / "qnetd-cacert.crt")[0] == "QNet CA"
    assert "-S" in arbiter_tool("--renew", "-q", "nistp384", status=1)
    arbiter_tool("--renew", "-S", "second", "-q", "nistp384")
    assert [describe(save(name)) for name in ("QNetd Cert", "second")] == [("QNet CA", "2048"), ("two", "P-384")]
    arbiter_tool("--renew", "-S", "third", status=1)


@pytest.mark.parametrize("options", ["", BOTH, "-S cert_nickname=second"])
@sandboxed
def test_rollover_and_conversion_refuse_several_cas(options):
    two_pairs()
    set_options(options)
    before = files()
    for step in ("begin", "finish"):
        assert "replaces one CA" in arbiter_tool("--roll-over", step, "--force", status=1)
    assert "only one CA's key" in arbiter_tool("--convert", "pem", status=1)
    assert files() == before and not ARBITER_PEM.exists()
    assert store_finding() is None
    listed = arbiter_tool("--list")
    assert "former" not in listed and listed.count("Qnetd Server") == 2


@pytest.mark.parametrize("nickname", ["QNetd Cert", "second"])
@sandboxed
def test_nodes_enrol_and_are_revoked_with_several_cas(nickname):
    two_pairs()
    listed, before = trust(), keys()
    with running_arbiter("-S", f"cert_nickname={nickname}"):
        enrol()
        renew_node()
        quorate("revoke", "--force", "alpha", "n1")
        assert "revoked" in renew_node(status=3)
    assert (trust(), keys()) == (listed, before)


@pytest.mark.parametrize(
    "options, ca, server, kept",
    [(BOTH, "two", "second", "QNetd Cert"), ("-S cert_nickname=second", "QNet CA", "QNetd Cert", "second")],
)
@sandboxed
def test_backup_names_what_it_leaves_out_and_a_restore_keeps_that_aside(options, ca, server, kept):
    two_pairs()
    set_options(options)
    before = keys()
    for target in ("-", "backup"):
        said = quorate("backup", target, status=3)
        assert f'the key of the CA "{ca}"' in said and f'the server certificate "{server}"' in said
    backup = json.loads((WORK / "backup").read_text())
    assert "left_out" not in backup and sorted(backup["keys"]) == ["ca_key", "server", "trusted"]
    said = quorate("restore", "backup", "--replace", "--yes")
    assert f'the key of the CA "{ca}"' in said and "To go back" not in said
    assert keys(next(ARBITER_DB.glob("before-restore-*"))) == before
    assert trust()[kept] == "u" and len(keys() & before) == 2
    assert "former" not in arbiter_tool("--list")
    quorate("backup", "complete")


# ---- the options -C, -S and -I ----


@sandboxed
def test_named_cas_are_created_added_and_sign():
    first, second = (ARBITER_DB / f"qnetd-cacert-{name}.crt" for name in ("RSA CA", "two"))
    arbiter_tool("-I", "-C", "two", "-S", "second", status=1)
    assert f"exported as {first}" in arbiter_tool("-i", "-C", "RSA CA", "-S", "first", *RSA)
    before, exported = keys(), first.read_text()
    assert f"exported as {second}" in arbiter_tool("-I", "-C", "two", "-S", "second", "-k", "ec", "-q", "secp384r1")
    assert trust() == {"RSA CA": "CTu", "first": "u", "two": "CTu", "second": "u"} and before < keys()
    assert [describe(save(name)) for name in ("first", "second")] == [("RSA CA", "2048"), ("two", "P-384")]
    assert describe(second) == ("two", "P-384") and second.read_text().count("BEGIN") == 1
    assert first.read_text() == (ARBITER_DB / "qnetd-cacert.crt").read_text() == exported
    for name in ("two", "RSA CA"):
        sign("-C", name)
        assert describe(ARBITER_DB / "cluster-alpha.crt")[0] == name
    arbiter_tool("-I", *EC)
    sign()
    assert {describe(ARBITER_DB / name)[0] for name in ("cluster-alpha.crt", "qnetd-cacert.crt")} == {"QNet CA"}


@sandboxed
def test_names_that_are_taken_or_unusable_change_nothing():
    two_pairs()
    distrust("two")
    before = files()
    for words in ([], ["-C", "new"], ["-S", "new"], ["-C", "TWO", "-S", "new"], ["-C", "second", "-S", "new"]):
        assert "already" in arbiter_tool("-I", *words, status=1)
    assert "both be named" in arbiter_tool("-I", "-C", "new", "-S", "new", status=1)
    for ca, server in (("../x", "new"), ("", "new"), ("Qnetd Server", "new"), ("a:b", "new"), ("new", "a,b")):
        arbiter_tool("-I", "-C", ca, "-S", server, status=2)
    assert "only one" in arbiter_tool("-I", "--pem", "-C", "new", "-S", "other", status=1)
    assert "only for" in arbiter_tool("--roll-over", "begin", "-C", "two", status=1)
    assert 'no CA "second"' in sign("-C", "second", status=1)
    assert "is not trusted" in sign("-C", "two", status=1)
    assert files() == before


@pytest.mark.parametrize("form", [[], ["--pem"]], ids=["nss", "pem"])
@sandboxed
def test_named_ca_survives_a_rollover_and_a_restore(form):
    store = ARBITER_PEM if form else ARBITER_DB
    exported = pathlib.Path(store, "qnetd-cacert-mine.crt")
    arbiter_tool("-i", "-C", "mine", *EC, *form)
    old = exported.read_text()
    arbiter_tool("--roll-over", "begin")
    assert exported.read_text().count("BEGIN") == 2
    arbiter_tool("-I", "-C", "two", "-S", "second", status=1)
    arbiter_tool("--roll-over", "finish")
    assert exported.read_text().count("BEGIN") == 1 and exported.read_text() != old
    assert form or (trust() == {"mine": "CTu", "QNetd Cert": "u"} and len(keys()) == 2)
    quorate("backup", "backup")
    quorate("restore", "backup", "--replace", "--yes")
    sign("-C", "mine")
    assert "name of the CA" in arbiter_tool("-s", "-c", "request", "-n", "mine", status=1)


@sandboxed
def test_init_beside_pem_files__does_not_hide_their_ca():
    arbiter_tool("-i", "--pem")
    before = files()
    assert "A CA already exists" in arbiter_tool("-i", status=1)
    assert files() == before
