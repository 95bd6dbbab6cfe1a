# SPDX-License-Identifier: BSD-3-Clause
"""The CA is stolen, and is replaced with the commands of docs/howto/certificates.md."""

import json
import shlex

import pytest

from lab import admin, guides
from lab.admin import FAILED, WAITING, Site, quorate
from lab.certs_by_hand import run
from lab.enrolment import CODE
from lab.programs import program
from lab.wait import wait_for

pytestmark = pytest.mark.busy

CERTUTIL = "corosync-qnetd-certutil"


def _follow(machine, block, names=None, stdin=None, status=0):
    """Run a block of the guide in /var/log, with these names in place of its examples. Returns the output."""
    text = guides.blocks("docs/howto/certificates.md")["sh", block]
    for example, name in (names or {}).items():
        text = text.replace(example, name)
    script = f"""cd /var/log
quorate() {{ {shlex.join(admin.command())} "$@"; }}
{CERTUTIL}() {{ {shlex.quote(str(program(CERTUTIL, "ours")))} "$@"; }}
{text}"""
    result = machine.host.run(["/usr/bin/bash", "-c", script], stdin=stdin, timeout_s=240)
    assert result.status == status, f"{text} on {machine.host.name}: {result}"
    return result.out


def _cas(machine, tool=CERTUTIL):
    """The fingerprints of the CAs that the machine trusts."""
    listed = json.loads(run(machine.host, program(tool, "ours"), "--list", "--format=json").out)
    return {one["sha256"] for one in listed if one["role"] in ("ca", "former_ca")}


def _wait_started(arbiter):
    wait_for("the arbiter to answer", lambda: arbiter.tool("-s").status == 0, 30)


def _join_again(site):
    arbiter, nodes = site.arbiter, site.nodes
    # A node keeps the vote until its lease ends. Before that, the first join would find no node to wait for.
    wait_for("the nodes to lose the old vote", lambda: all(admin.total_votes(node) == 2 for node in nodes), 60)
    example = {"mycluster n1 n2": " ".join([site.cluster.config.name, *(node.host.name for node in nodes)])}
    codes = CODE.findall(_follow(arbiter, "invite", example))
    for node, code, status in zip(nodes, codes, (WAITING, 0), strict=True):
        # Nobody is at a terminal to confirm, hence --yes.
        _follow(node, "join", {"arbiter.example": f"{arbiter.address} --yes"}, stdin=code + "\n", status=status)
    admin.wait_idle(nodes)
    admin.wait_votes(nodes, 3)


@pytest.mark.parametrize("block", [pytest.param("roll-over", marks=pytest.mark.ci), "start-over"])
def test_certs_stolen_ca__guide_locks_the_thief_out_of_all_clusters(lab, block):
    """A backup is stolen during a rollover. It has two CAs, and an unused code for each of two clusters. After the
    guide's steps none of them works, and both clusters have the vote again, without having lost quorum."""
    sites = [Site(lab).join(), Site(lab, name="beta", ids=(3, 4)).join()]
    arbiter = sites[0].arbiter
    arbiter.stop()
    admin.add_unit(arbiter, "corosync-qnetd")
    assert admin.systemctl(arbiter, "start", "corosync-qnetd")
    _wait_started(arbiter)
    run(arbiter.host, program(CERTUTIL, "ours"), "--roll-over", "begin")
    stolen_codes = [site.invite(site.nodes[:1])[0] for site in sites]
    stolen_cas = _cas(arbiter)
    before = [site.states() for site in sites]

    _follow(arbiter, block)
    _wait_started(arbiter)
    for site, code in zip(sites, stolen_codes):
        refusal = ["before the arbiter's CA was replaced"]
        quorate(
            site.nodes[0], "enrol", arbiter.address, "--replace", "--force", stdin=code, status=FAILED, says=refusal
        )
    listed = quorate(arbiter, status=None).out
    assert "alpha" in listed and "beta" in listed, "the clusters to invite"
    for site in sites:
        _join_again(site)
    _follow(arbiter, "backup")

    assert len(stolen_cas) == 2 and stolen_cas.isdisjoint(_cas(arbiter))
    for site in sites:
        for node in site.nodes:
            assert _cas(node, "corosync-qdevice-net-certutil") == _cas(arbiter), f"the CAs of {node.host.name}"
        site.check_kept_quorum()
    assert [site.states() for site in sites] == before, "the clusters' settings"
