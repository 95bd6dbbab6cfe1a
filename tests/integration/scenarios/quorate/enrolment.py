# SPDX-License-Identifier: BSD-3-Clause
"""`quorate invite`, `enrol`, `revoke`, `forget` and `log`, and the mistakes that they must catch."""

import json
import os
import re

import pytest

from lab.certs_by_hand import run
from lab.enrolment import CODE, Enrolment, quorate
from lab.programs import program
from lab.wait import wait_for

_TAKEN = 'a cluster named "alpha" already uses this arbiter'
_ENCRYPTED = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}


def _fails(host, words, *command, code=None):
    result = quorate(host, *command, code=code, status=3)
    assert words in result.out + result.err, f"quorate {command} says {words!r}: {result}"
    return result


def _code(arbiter, *words):
    return CODE.search(quorate(arbiter.host, "invite", "alpha", *words).out)[0]


def _edit(host, pattern, replacement):
    path = host.path("etc", "corosync.conf")
    path.write_text(re.sub(pattern, replacement, path.read_text()))


def _files(host):
    return {path: path.read_bytes() for path in host.path("etc").rglob("*") if path.is_file()}


def _join_is_refused(host, arbiter, code, words):
    before = _files(host)
    _fails(host, words, "join", arbiter.address, "--yes", code=code)
    assert _files(host) == before, "the files of a refused node"


def _enrolled(lab, names=("n1", "n2")):
    enrolment = Enrolment(lab)
    for host, code in zip(enrolment.nodes, enrolment.invite(nodes=names)):
        enrolment.join(host, code)
    enrolment.start_cluster()
    return enrolment, enrolment.arbiter, enrolment.hands.cluster


def _twin(lab):
    """The first host of a running cluster with the same name, node names and IDs, and no arbiter."""
    return lab.cluster(first_host=10, device=False, real_time=True).nodes[1].host


def test_enrol_code_of_another_node__is_refused_and_stays_valid(lab):
    """n1 refuses the code of n2, however n2 is spelled, and the code then works on n2."""
    enrolment = Enrolment(lab)
    cluster = lab.cluster(first_host=10, device=False, real_time=True)
    first, second = (node.host for node in cluster.nodes.values())
    names = ["n2", "N2.example.org", second.name]
    for name, code in zip(names, enrolment.invite(nodes=names)):
        _join_is_refused(first, enrolment.arbiter, code, f'for node "{name}", but this node is "n1"')
        enrolment.join(second, code)
    _join_is_refused(first, enrolment.arbiter, enrolment.invite("beta", ["n1"])[0], 'for cluster "beta"')


def test_enrol_before_corosync_runs__node_finds_itself_by_its_address(lab):
    """The node finds itself in corosync.conf by its address, also if the names there are swapped or missing."""
    enrolment = Enrolment(lab)
    first, second = enrolment.nodes

    def only_second_is(name):
        (code,) = enrolment.invite(nodes=[name])
        enrolment.refused(first, code, "The code is still valid")
        enrolment.join(second, code)

    for host in enrolment.nodes:
        _edit(host, r" name: n(\d)", lambda found: f" name: n{3 - int(found[1])}.example.org")
    only_second_is("n1")
    for host in enrolment.nodes:
        _edit(host, r" name: .*", "")
    only_second_is("n2")
    only_second_is(lab.wires.address("lan", 2))
    for host in enrolment.nodes:
        host.path("etc", "corosync.conf").unlink()
    only_second_is("n2")


@pytest.mark.ci
def test_enrol_second_cluster_of_one_name__is_refused_until_the_first_is_revoked(lab):
    """It is refused while the first cluster runs, and while that is off. Revoking the first one frees the name."""
    enrolment, arbiter, cluster = _enrolled(lab)
    twin = _twin(lab)
    invited = quorate(arbiter.host, "invite", "alpha", "n1")
    assert "already knows a cluster" in invited.err, str(invited)
    code, another = CODE.search(invited.out)[0], _code(arbiter, "n1", "--another")
    _join_is_refused(twin, arbiter, code, _TAKEN)
    _join_is_refused(twin, arbiter, another, _TAKEN)
    enrolment.refused(enrolment.nodes[0], another, "this node's peers")
    enrolment.join(enrolment.nodes[0], _code(arbiter, "n1"))  # the unused identity is not in the way
    for node in cluster.nodes.values():
        node.stop()
    arbiter.stop()
    arbiter.start()
    _join_is_refused(twin, arbiter, code, "run quorate revoke alpha")
    identity = re.search(r"--identity=[-\w]+", enrolment.refused(enrolment.nodes[0], another, "peers").err)[0]
    quorate(arbiter.host, "revoke", "alpha", identity, "--yes")
    enrolment.join(twin, another)
    enrolment.join(twin, _code(arbiter, "n1"))  # nor is the revoked one


def test_enrol_beside_upstream_certificates__only_the_same_cluster_may_enrol(lab):
    """The first cluster has a certificate from upstream's procedure. A second one is refused, but its own nodes
    enrol."""
    arbiter = lab.arbiter()
    cluster, twin = lab.cluster(), _twin(lab)
    code = _code(arbiter, "n1")
    for node in cluster.nodes.values():
        _join_is_refused(twin, arbiter, code, _TAKEN)
        node.stop()
    cluster.wait_listed([])
    _join_is_refused(twin, arbiter, code, _TAKEN)
    _fails(arbiter.host, "only for n1", "revoke", "alpha", "n2", "--yes")
    for node in cluster.nodes.values():
        run(node.host, "/usr/bin/rm", "-r", "/etc/corosync/qdevice/net/nssdb")
        quorate(node.host, "enrol", arbiter.address, code=_code(arbiter, f"n{node.id}"))


def test_enrol_replacement_and_twin_with_same_addresses__ring_key_tells_them_apart(lab):
    """Only the ring's key tells a replaced node from that of a twin. --identity overrules the arbiter, and so does
    revoke."""
    enrolment = Enrolment(lab, totem=_ENCRYPTED)
    first, key = enrolment.nodes[0], os.urandom(256)
    replacement, twin, third = (lab.host(f"new{number}", {"arb": number}) for number in (21, 22, 23))
    for host, its_key in ((first, key), (replacement, key), (twin, os.urandom(256)), (third, os.urandom(256))):
        host.path("etc", "corosync.conf").write_text(first.path("etc", "corosync.conf").read_text())
        host.path("etc", "authkey").write_bytes(its_key)
    enrolment.join(first, enrolment.invite(nodes=["n1"])[0])
    (code,) = enrolment.invite(nodes=["n1"])
    way_out = re.search(r"--identity=[-\w]+", enrolment.refused(twin, code, _TAKEN, "--node=n1").err)[0]
    enrolment.join(replacement, code, "--node=n1")
    enrolment.join(twin, enrolment.invite(options=[way_out])[0])
    quorate(enrolment.arbiter.host, "revoke", "alpha", "--yes")
    enrolment.join(third, enrolment.invite()[0])
    enrolment.refused(first, enrolment.invite()[0], _TAKEN)


def _printed_command_works(enrolment, *options):
    printed = quorate(enrolment.arbiter.host, *options, "invite", "alpha", "n1").out
    words = re.search(r"quorate join (.*?) +code", printed)[1].split()
    assert words == [enrolment.arbiter.address, "--port=5999"], "the printed command"
    quorate(enrolment.nodes[0], "enrol", *words, code=CODE.search(printed)[0])


def test_invite_follows_the_arbiter__prints_its_address_and_port(lab):
    """The printed command has the arbiter's address and port. If no command would work, there is none."""
    enrolment = Enrolment(lab, start=False)
    arbiter = enrolment.arbiter
    usual = list(arbiter.options)
    arbiter.options = [*usual, "-l", arbiter.address, "-p", "5999"]
    arbiter.start()
    _printed_command_works(enrolment)
    for names in (["n1,n2"], ["n1,", "n2"], ["n1", "n2 n3"], ["n1;n2"], ["n[1-2]"], ["root@n1"]):
        assert _fails(arbiter.host, "of one node", "invite", "alpha", *names).out == "", "codes"
    _fails(arbiter.host, "looks like a list", "invite", "n1,n2")
    _fails(arbiter.host, "of one node", "enrol", arbiter.address, "--node=n1,n2")
    arbiter.stop()
    for flavour, options, words in (
        ("ours", ["-l", "127.0.0.1"], "other hosts cannot reach"),
        ("ours", ["-S", "enrolment=off"], "enrolment=off"),
        ("ours", ["-s", "off"], "without TLS"),
        ("upstream", [], "is upstream's"),
    ):
        arbiter.options = [*usual, *options]
        arbiter.start(flavour)
        assert _fails(arbiter.host, words, "invite", "alpha", "n1").out == "", "codes"
        arbiter.stop()
    assert _fails(arbiter.host, "is not running", "invite", "alpha", "n1").out == "", "codes"
    _fails(arbiter.host, "add --force", "revoke", "alpha", "--yes")


def test_invite_with_a_data_directory__finds_that_arbiter(lab):
    """The same for `quorate arbiter`; the other commands find that arbiter too."""
    enrolment = Enrolment(lab, start=False)
    host, data = enrolment.arbiter.host, "--data=/var/lib/arbiter"
    host.run(["/usr/bin/mount", "--bind", program("corosync-qnetd", "ours"), "/usr/bin/corosync-qnetd"], ok=True)
    daemon = host.start(
        [program("quorate/quorate", "ours"), "arbiter", data, "--", "-l", enrolment.arbiter.address, "-p", "5999"]
    )
    wait_for("the arbiter", lambda: quorate(host, data, "log", status=None).status == 0, 60)
    _printed_command_works(enrolment, data)
    assert "1 certificate " in quorate(host, data, "revoke", "alpha", "n1", "--yes").out, "n1 is revoked"
    _fails(host, "does not remember", data, "forget", "alpha")
    daemon.stop()
    _fails(host, "quorate arbiter --data /var/lib/arbiter", data, "invite", "alpha", "n1")


@pytest.mark.ci
def test_revoke_forget_and_log_take_names(lab):
    """They use the names in corosync.conf, however the nodes were invited, and take no vote away without --force."""
    enrolment, arbiter, cluster = _enrolled(lab, ["N1.example.org", lab.wires.address("lan", 2)])
    host = arbiter.host
    on_node = quorate(cluster.nodes[1].host, "log", "alpha", status=3).err
    assert "This host is a node." in on_node
    log = quorate(host, "log").out
    assert "voted for n1 and n2" in log
    lines = quorate(host, "log", "alpha", "--format=json").out.splitlines()
    assert any("voted for n1 and n2" in json.loads(line)["text"] for line in lines), str(lines)
    for words, *command in (
        ('no cluster "beta"', "log", "beta"),
        ('no cluster "beta"', "revoke", "beta", "--force"),
        ('for a node "n7"', "revoke", "alpha", "n7", "--force"),
        ("Warning: n1 is connected", "revoke", "ALPHA", "--yes"),
        ("Warning: n1 is connected", "revoke", "alpha", "n1.example.org", "--yes"),
        ("Warning: n2 is connected", "revoke", "alpha", "n2", "--yes"),
        ("are connected", "forget", "alpha"),
    ):
        _fails(host, words, *command)
    _fails(enrolment.nodes[0], "add --force", "enrol", "192.0.2.1", "--replace")
    quorate(host, "revoke", "alpha", "--dry-run", "--force")
    assert not list(host.path("etc").rglob("revoked")), "nothing is revoked yet"

    (unused,) = enrolment.invite(nodes=["n3"])
    quorate(host, "revoke", "alpha", "n3", "--yes")
    enrolment.refused(enrolment.nodes[1], unused, "does not know the code", logged="")
    quorate(host, "revoke", "alpha", "n2", "--force")
    cluster.wait_listed([1])
    cluster.nodes[1].stop()
    cluster.wait_listed([])
    assert "n1 is not connected" in quorate(host, "revoke", "alpha", "n1", "--yes").out, "what revoke says"
    quorate(host, "forget", "alpha")
    _fails(host, "does not remember", "forget", "alpha")
