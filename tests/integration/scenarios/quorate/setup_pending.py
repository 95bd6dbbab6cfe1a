# SPDX-License-Identifier: BSD-3-Clause
"""`quorate join`, `leave` and `set` reload corosync on all nodes. That must apply nothing that they have not shown."""

import pytest

from lab import admin
from lab.admin import FAILED, WAITING, Site, conf, quorate, wait_idle

from .. import ANY_CORE

_CRYPTO = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
_ODD = {"knet_compression_level": -1, "interface": {"Bindnetaddr": "10.1.0.0", "ringnumber": 1, "knet_pong_count": 3}}
"""Keys that corosync ignores or rewrites. They must not block a change."""
_SET = ["set", "tie_breaker", "n2"]


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_setup_pending_edits__block_the_change_until_they_are_undone(lab):
    """n2's file has an edit that nobody has loaded. n2 refuses until it is undone, and n1 waits."""
    site = Site(lab, totem={**_CRYPTO, **_ODD}).join()
    first, second = site.nodes
    before, text = site.states(), conf(second)
    quorate(first, *_SET, "--yes", status=WAITING)
    for old, new, phrase in (
        ("aes256", "aes128", "totem.crypto_cipher"),
        ("crypto_cipher: aes256", "", "totem.crypto_cipher"),
        ("version: 2", "version: 2\nmax_messages: 9", "totem.max_messages"),
        ("knet_pong_count: 3", "knet_pong_count: 4", "totem.interface.0.knet_pong_count"),
        ("level: -1", "level: -2", "totem.knet_compression_level"),
        ("nodeid: 2", "nodeid: 2\nquorum_votes: 3", "node list"),
    ):
        admin.write_conf([second], text.replace(old, new))
        for words in (_SET, ["leave"], ["join", "arbiter4", "--replace"]):
            quorate(second, *words, "--force", status=FAILED, says=[phrase])
    admin.write_conf([second], text.replace("tls:", "without_arbiter: 0\ntls:"))
    quorate(second, *_SET, "--yes", status=FAILED, says=["quorum.device.net.without_arbiter: 0", "--force"])
    admin.write_conf([second], text)
    assert site.states() == before, "the state"
    admin.write_conf([second], text.replace("logging {", "logging {\nlogger_subsys {\ndebug: on\nsubsys: CFG\n}"))
    quorate(second, *_SET, "--dry-run", says=["+ logging.logger_subsys.CFG.debug: on"])
    second.reload()
    shown = quorate(second, *_SET, "--yes").out
    assert shown.count("also applies") == 0, f"lists of other edits in {shown}"
    site.check_kept_quorum()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_setup_pending_key__is_not_applied_unannounced(lab):
    """A node has a new key for the ring: before the command, while it waits, or when no daemon can tell since when."""
    site = Site(lab, totem=_CRYPTO)
    first, second = site.nodes
    site.stage_certificates()
    before, words = site.states(), [*site.joining, "--force"]
    waiting = admin.start_waiting(first, *words)
    admin.write_key(second, "second")
    quorate(second, *words, status=FAILED, says=["key has changed"])
    admin.write_key(first, "third")
    assert waiting.wait(60) == FAILED, f"the status on n1: {waiting.text()}"
    quorate(first, "cancel")  # it stays to tell n2 why
    wait_idle(site.nodes)

    for node in site.nodes:
        admin.write_key(node, "first")
    first.reload()
    quorate(first, *words, status=WAITING)
    admin.write_key(second, "second")
    quorate(second, *words, status=FAILED, says=["key for the ring"])
    assert site.states() == before, "the state"
    admin.write_key(second, "first")
    quorate(second, *words)
    site.check_kept_quorum()
