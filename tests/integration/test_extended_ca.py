# SPDX-License-Identifier: BSD-3-Clause
"""A CA that was extended is in the database twice, with the same key and nickname. Only the new copy may count."""

import shutil

import pytest

from lab.one_host import run, sandboxed
from lab.stores import (
    ARBITER_DB,
    ARBITER_PEM,
    EC,
    NODE_DB,
    add_pair,
    arbiter_tool,
    certutil,
    enrol,
    extend_ca,
    keys,
    restore,
    running_arbiter,
    save,
    sign,
)

pytestmark = pytest.mark.ci

OLD_DATES = {"two_months_left": ("-w", "-24", "-v", "26"), "expired": ("-w", "-24", "-v", "12")}
each_age = pytest.mark.parametrize("age", OLD_DATES)


def extended(age, nickname="QNet CA", subject=None):
    add_pair(nickname, subject=subject, dates=OLD_DATES[age])
    extend_ca(nickname, subject)
    assert (ca_count(), len(keys())) == (2, 2)


def ca_count():
    return certutil("-L").count("CT")


def lasts_ten_years(path):
    """Whether the first certificate in the file does."""
    return run("openssl", "x509", "-in", path, "-noout", "-checkend", str(3650 * 86400), status=None) == 0


@each_age
@pytest.mark.parametrize("nickname", ["QNet CA", "mine"])
@sandboxed
def test_new_copy_signs_and_is_exported_first(age, nickname):
    extended(age, nickname)
    with running_arbiter():
        enrol()
    assert lasts_ten_years(save("Cluster Cert", NODE_DB))
    for words in ([], ["-C", nickname]):
        sign(*words)
        assert lasts_ten_years(ARBITER_DB / "cluster-alpha.crt")
    arbiter_tool("--renew")
    assert lasts_ten_years(save("QNetd Cert"))
    assert lasts_ten_years(ARBITER_DB / "qnetd-cacert.crt"), "upstream's tools read only the first CA"


@each_age
@pytest.mark.parametrize("subject", ["QNet CA", "Router"])
@pytest.mark.parametrize("is_restored", [False, True], ids=["original", "restored"])
@sandboxed
def test_rollover_replaces_both_copies(age, subject, is_restored):
    extended(age, subject=subject)
    if is_restored:
        restore()
    before = keys()
    arbiter_tool("--roll-over", "finish")
    assert (ca_count(), keys()) == (2, before), "no rollover has begun"
    arbiter_tool("--roll-over", "begin")
    assert "accepts only" in arbiter_tool("--roll-over", "finish")
    assert (ca_count(), len(keys())) == (1, 2) and keys().isdisjoint(before)


@each_age
@sandboxed
def test_new_copy_signs_after_a_restore_and_a_conversion(age):
    extended(age)
    restore()
    sign()
    assert lasts_ten_years(ARBITER_DB / "cluster-alpha.crt")
    arbiter_tool("--convert", "pem")
    sign("--pem")
    assert lasts_ten_years(ARBITER_PEM / "cluster-alpha.pem")
    shutil.rmtree(ARBITER_DB)
    arbiter_tool("--convert", "nss")
    arbiter_tool("-I", "-C", "two", "-S", "second", *EC)
    sign()
    assert lasts_ten_years(ARBITER_DB / "cluster-alpha.crt")
