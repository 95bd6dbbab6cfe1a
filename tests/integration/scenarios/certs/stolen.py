# SPDX-License-Identifier: BSD-3-Clause
"""The CA is stolen, and is replaced with the commands of docs/howto/certificates.md or replace-arbiter.md."""

import json
import shlex

import pytest

from lab import admin, guides
from lab.admin import FAILED, WAITING, Site, quorate
from lab.arbiter import Arbiter
from lab.certs_by_hand import run
from lab.enrolment import CODE
from lab.net import Wires
from lab.programs import program
from lab.services import wait_says
from lab.wait import wait_for

pytestmark = pytest.mark.busy

CERTUTIL = "corosync-qnetd-certutil"
_OTHER_NUMBER = 50


def _follow(machine, block, names=None, stdin=None, statuses=(0,)):
    """Run a block of the guides in /var/log, with these names in place of its examples. Returns the output."""
    page = "replace-arbiter" if block == "break-in" else "certificates"
    text = guides.blocks(f"docs/howto/{page}.md")["sh", block]
    for example, name in (names or {}).items():
        text = text.replace(example, name)
    script = f"""cd /var/log
sudo() {{ "$@"; }}
quorate() {{ {shlex.join(admin.command())} "$@"; }}
{CERTUTIL}() {{ {shlex.quote(str(program(CERTUTIL, "ours")))} "$@"; }}
{text}"""
    result = machine.host.run(["/usr/bin/bash", "-c", script], stdin=stdin, timeout_s=240)
    assert result.status in statuses, f"{text} on {machine.host.name}: {result}"
    return result.out


def _cas(machine, tool=CERTUTIL):
    """The fingerprints of the CAs that the machine trusts."""
    listed = json.loads(run(machine.host, program(tool, "ours"), "--list", "--format=json").out)
    return {one["sha256"] for one in listed if one["role"] in ("ca", "former_ca")}


def _wait_started(arbiter):
    wait_for("the arbiter to answer", lambda: arbiter.tool("-s").status == 0, 30)


def _join_again(site):
    arbiter, nodes = site.arbiter, site.nodes
    wait_for("the nodes to lose the old vote", lambda: all(admin.total_votes(node) == 2 for node in nodes), 60)
    example = {"mycluster n1 n2": " ".join([site.cluster.config.name, *(node.host.name for node in nodes)])}
    codes = CODE.findall(_follow(arbiter, "invite", example))
    for node, code, status in zip(nodes, codes, (WAITING, 0), strict=True):
        _follow(node, "join", {"arbiter.example": arbiter.address}, stdin=code + "\n", statuses=[status])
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
    # The hosts share /var/backups with the machine, whose own files must stay.
    run(arbiter.host, "/usr/bin/mount", "--mkdir", "-t", "tmpfs", "none", "/var/backups")
    old_copies = ["/var/backups/corosync-qnetd-before-quorate.tar", "/etc/corosync/qnetd/nssdb.old"]
    admin.root(arbiter, old_copies[0]).touch()
    _follow(arbiter, "backup")
    assert not [path for path in old_copies if admin.root(arbiter, path).exists()]

    assert len(stolen_cas) == 2 and stolen_cas.isdisjoint(_cas(arbiter))
    for site in sites:
        for node in site.nodes:
            assert _cas(node, "corosync-qdevice-net-certutil") == _cas(arbiter), f"the CAs of {node.host.name}"
        site.check_kept_quorum()
    assert [site.states() for site in sites] == before, "the clusters' settings"


class _OtherArbiter(Arbiter):
    """An arbiter on another machine. It has a new CA, unless it is a copy of `original`."""

    address = Wires.address("arb", _OTHER_NUMBER)

    def __init__(self, lab, original=None):
        super().__init__(lab, lab.host("other", {"arb": _OTHER_NUMBER}), "ours", [])
        if original:
            run(self.host, "/usr/bin/cp", "-a", original.host.path("etc", "qnetd"), "/etc/corosync")
        else:
            run(self.host, program(CERTUTIL, "ours"), "-i")
        self.start()


def _point_name(nodes, machine):
    """Let the name arbiter4 lead to this machine."""
    for node in nodes:
        lines = [line for line in node.host.hosts_file.read_text().splitlines() if "arbiter4" not in line]
        node.host.hosts_file.write_text("\n".join([*lines, f"{machine.address} arbiter4", ""]), encoding="ascii")


@pytest.mark.parametrize("block", [pytest.param("join", marks=pytest.mark.ci), "break-in"])
def test_certs_thief_behind_the_name__guide_fails_until_the_name_is_right(lab, block):
    """The arbiter has a new CA, but its name leads to a machine with the old one, which gives the nodes its vote. The
    guide's commands must fail. Once the name is corrected, its steps move both nodes to the real arbiter."""
    site = Site(lab)
    arbiter, nodes = site.arbiter, site.nodes
    admin.in_turn(nodes, "join", "arbiter4", "--yes", votes=3, codes=site.invite())
    thief = _OtherArbiter(lab, original=arbiter)
    _point_name(nodes, thief)
    arbiter.stop()
    site.reinstall_arbiter()
    wait_says(thief, "every node is connected and has the arbiter's vote")
    admin.wait_votes(nodes, 3)
    codes, names = site.invite(), {"arbiter.example": "arbiter4"}

    for node, code in zip(nodes, codes):
        assert "3 of 3 votes" not in _follow(node, block, names, stdin=code, statuses=[FAILED])

    _point_name(nodes, arbiter)
    for node, code in zip(nodes, codes):
        _follow(node, block, names, stdin=code, statuses=[0, WAITING])
        assert _cas(node, "corosync-qdevice-net-certutil") == _cas(arbiter), f"the CAs of {node.host.name}"
    wait_says(arbiter, "every node is connected and has the arbiter's vote")
    site.check_kept_quorum()


def test_certs_break_in__guide_moves_the_cluster_to_a_new_host(lab):
    """The arbiter is switched off, and its successor has another address. No node loses quorum."""
    site = Site(lab).join()
    site.arbiter.stop()
    new = _OtherArbiter(lab)
    # Nobody is at a terminal to confirm the change of corosync.conf, hence --yes.
    names = {"quorate join": "quorate join --yes", "arbiter.example": new.address}
    for node, code, status in zip(site.nodes, site.invite(arbiter=new), (WAITING, 0), strict=True):
        _follow(node, "break-in", names, stdin=code, statuses=[status])
    wait_says(new, "every node is connected and has the arbiter's vote")
    site.check_kept_quorum()
