# SPDX-License-Identifier: BSD-3-Clause
"""quorate doctor names the cause, and its remedy works. Commands are taken from what it prints."""

import json
import re
import shutil
import time

import pytest

from lab import certs
from lab.doctor import findings, follow, own_etc, quorate, shifted, wait_finding, wait_first, wait_gone
from lab.enrolment import Enrolment
from lab.serve import Serve
from lab.wait import wait_for

from .. import ANY_MIX, ANY_NODES

_YEAR_S = 365 * 86400
_NOTICED_S = 30


def _edit(nodes, old, new):
    for node in nodes:
        conf = node.host.path("etc", "corosync.conf")
        text, count = re.subn(old, new, conf.read_text(encoding="ascii"))
        assert count > 0, f"no {old} in corosync.conf"
        conf.write_text(text, encoding="ascii")


def _names(node, **options):
    return [one["name"] for one in findings(node, **options)]


def _valid_s(node):
    """Seconds until the node's certificate expires."""
    return int(re.search(r'expiry_timestamp_seconds{of="node"} (\d+)', quorate(node, "metrics").out)[1]) - int(
        time.time()
    )


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_remedy_tls_off__doctor_names_the_mismatch_and_its_fix_works(lab):
    """TLS is off on the nodes but required by the arbiter; then the other way round; then the arbiter is stopped."""
    arbiter = lab.arbiter(options=["-s", "req"])
    cluster = lab.cluster(tls="off", wait=False)
    one = cluster.nodes[1]
    cluster.wait_quorate([1, 2])
    # Upstream's device exits over such a mismatch.
    name = "arbiter" if lab.device_flavour == "ours" else "device"
    found = wait_first(one, name, "TLS is off on this node")
    assert "neighbour_device" not in _names(one), "what merely follows is left out"
    assert "Set tls: on" in found["remedy"], str(found)
    for node in cluster.nodes.values():
        certs.install_device(node.host, lab.certificates, cluster.config.name)
    _edit(cluster.nodes.values(), "tls: off", "tls: required")
    follow(one, found, "corosync-cfgtool")
    if name == "device":
        follow(one, found, "systemctl")
    wait_for("the connection", one.connected, _NOTICED_S)
    wait_gone(one, name)

    arbiter.stop()
    arbiter.options = ["-s", "off"]
    follow(one, wait_first(one, "arbiter", "onnection refused"), "systemctl", where=arbiter)
    found = wait_first(one, name, "TLS is off on the arbiter")
    assert "Remove -s off" in found["remedy"], str(found)
    arbiter.options = []
    follow(one, found, "systemctl restart", where=arbiter)
    if name == "device":
        follow(one, found, "systemctl enable")
    wait_for("the connection", one.connected, _NOTICED_S)
    wait_gone(one, name)


@pytest.mark.mixes(*ANY_NODES)
def test_remedy_no_certificate__printed_commands_enrol_the_node_again(lab):
    """A node has lost its certificate."""
    enrolment = Enrolment(lab)
    for node, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(node, code)
    enrolment.start_cluster()
    one = enrolment.hands.cluster.nodes[1]
    one.device.stop()
    shutil.rmtree(one.host.path("etc", "qdevice", "net"))
    one.start_device()
    found = wait_first(one, "arbiter", "has no usable certificate")
    if lab.device_flavour == "ours":
        wait_for(
            "the first screen to know it too, without a probe",
            lambda: "has no usable certificate" in json.loads(quorate(one, "--format=json").out)["findings"][0]["what"],
            _NOTICED_S,
        )
    printed = follow(one, found, "quorate invite", where=enrolment.arbiter)
    assert f"run quorate enrol {enrolment.arbiter.address} on this node" in found["remedy"], str(found)
    enrolment.join(one.host, printed.out.split()[-1])
    wait_gone(one, "arbiter")


@pytest.mark.mixes(*ANY_NODES)
def test_remedy_certificate_expires__printed_command_renews_it(lab):
    """The command that renews a certificate finds the arbiter in corosync.conf, but does not choose among several."""
    enrolment = Enrolment(lab)
    for node, code in zip(enrolment.nodes, enrolment.invite(nodes=["n1", "n2"])):
        enrolment.join(node, code)
    enrolment.start_cluster()
    one = enrolment.hands.cluster.nodes[1]
    before = enrolment.fingerprint(one.host)
    found = wait_finding(one, "certificate_expiry", env=shifted(lab, _valid_s(one) - 9 * 86400))
    follow(one, found, "corosync-qdevice-net-certutil")
    assert enrolment.fingerprint(one.host) != before, "the node has a new certificate"

    for host, port, error in (
        (enrolment.arbiter.address, "5499", "port 5499"),
        (enrolment.arbiter.address, "none", "--port"),
        (f"{enrolment.arbiter.address}, other", "5403", "several arbiters"),
    ):
        one.host.path("etc", "corosync.conf").write_text(
            f"quorum {{\ndevice {{\nnet {{\nhost: {host}\nport: {port}\n}}\n}}\n}}\n"
        )
        result = enrolment.hands.device(one.host, "ours", "--renew", status=None)
        assert result.status != 0 and error in result.err, str(result)


@pytest.mark.mixes(*ANY_NODES)
def test_remedy_wrong_clock__doctor_advises_no_new_certificate(lab):
    """A clock that is years ahead or behind, on a node or on the arbiter, is not answered with a new certificate."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    one = cluster.nodes[1]
    cluster.block_arbiter(2)
    for shift_s, name in ((120 * _YEAR_S, "certificate_expired"), (-2 * _YEAR_S, "clock_behind")):
        found = wait_finding(one, name, env=shifted(lab, shift_s))
        assert "clock" in found["what"], str(found)
        assert re.match("(If that date is wrong, s|S)et the clock", found["remedy"]), str(found)
    wait_finding(one, "neighbour_device", "does not count on n2, although corosync-qdevice runs there")

    valid_s = _valid_s(one)
    arbiter.stop()
    arbiter.wrapper = ["/usr/bin/env", *(f"{key}={value}" for key, value in shifted(lab, valid_s + 86400).items())]
    arbiter.start()
    found = wait_finding(one, "arbiter", "One of the two clocks is wrong")
    assert "invite" not in found["remedy"], str(found)


@pytest.mark.mixes(*ANY_MIX)
def test_remedy_device_runs__hung_device_is_not_called_stopped(lab):
    """A device that runs is not said to be stopped, whether it hangs or its socket is gone."""
    lab.arbiter()
    cluster = lab.cluster()
    one, two = cluster.nodes.values()
    two.host.run(["/usr/bin/rm", "/run/corosync-qdevice/corosync-qdevice.sock"], ok=True)
    wait_first(two, "device", "corosync still counts the arbiter's vote")
    two.freeze_device()
    found = wait_first(two, "device", "runs on this node but does not answer")
    assert (
        "is not running" not in wait_finding(one, "neighbour_device")["what"]
    ), "n1 says that a device that hangs is not running"
    follow(two, found, "systemctl")
    wait_gone(two, "device")
    wait_gone(one, "neighbour_device")


@pytest.mark.mixes(*ANY_MIX)
def test_remedy_reload__doctor_says_how_to_apply_a_changed_file(lab):
    """A changed file, a reload that is refused, a setting that no reload changes, and a node that is removed."""
    lab.arbiter()
    cluster = lab.cluster(nodes=3)
    one, two, three = cluster.nodes.values()
    _edit([one, two, three], "version: 2", "version: 2\n    config_version: 7")
    _edit([one], "10.1.0.2", "10.1.0.22")
    wait_finding(one, "file_not_read", "config_version is 7 in the file")
    assert one.reload(ok=False).status != 0, "the reload with another address is refused"
    found = wait_finding(one, "file_not_read", "refused to reload")
    assert found["remedy"].startswith("Correct the file"), str(found)
    _edit([one], "10.1.0.22", "10.1.0.2")
    follow(one, found, "corosync-cfgtool")
    wait_gone(one, "file_not_read")

    _edit([one], "cluster_name: alpha", "cluster_name: beta")
    assert (
        "cfgtool" not in wait_finding(one, "file_not_read", "cluster_name")["remedy"]
    ), "a reload is advised although it cannot help"
    _edit([one], "cluster_name: beta", "cluster_name: alpha")

    three.stop()
    wait_finding(one, "node_missing", "n3")
    _edit([one, two], r"    node \{\n[^}]*name: n3\n    \}\n", "")
    one.reload()
    wait_gone(one, "node_missing")
    assert [node["name"] for node in json.loads(quorate(one, "--format=json").out)["cluster"]["nodes"]] == [
        "n1",
        "n2",
    ], "the nodes shown"

    wait_for(
        "both nodes to have told the arbiter",
        lambda: all(lab.the_arbiter.listing("alpha")[i].get("Configured node list") == "1, 2" for i in (1, 2)),
        _NOTICED_S,
    )
    logged = len(lab.the_arbiter.log)
    three.start()
    wait_finding(three, "no_quorum")
    cluster.wait_listed([1, 2, 3])
    assert "Use lms" not in lab.the_arbiter.log[logged:], "the arbiter advises lms because a removed node is running"
    for host in (one, three, lab.the_arbiter):
        assert "lms" not in quorate(host, "doctor").out, "lms is advised because a removed node is running"


@pytest.mark.mixes(*ANY_MIX)
def test_silenced_checks__warnings_stop_counting_but_problems_do_not(lab):
    """Advice does not count, a silenced warning does not either, and a problem always does: in the exit status, /health
    and metrics."""
    lab.arbiter()
    cluster = lab.cluster()
    one, two = cluster.nodes.values()
    own_etc(one)
    serve = Serve(lab, one.host, "lan", 1)
    assert quorate(one, "silence", "pauses").status == 0, "silencing what a busy machine causes"

    def expect(status, health):
        wait_for(
            f"exit status {status}", lambda: quorate(one).status == quorate(one, "doctor").status == status, _NOTICED_S
        )
        wait_for(f"health {health}", lambda: serve.ask("health")[0] == health, _NOTICED_S)

    assert wait_finding(one, "one_link")["severity"] == "advice", "what one network is"
    for name in ("quorum_losses", "vote_losses", "link_unstable"):
        quorate(one, "silence", name)
    expect(0, 200)
    _edit([one], "version: 2", "version: 2\n    config_version: 7")
    expect(1, 200)
    assert quorate(one, "silence", "file_not_read").status == 0, "exit status of quorate silence"
    expect(0, 200)
    assert "file_not_read" in quorate(one, "doctor").out, "the doctor lists what is silenced"
    wait_for(
        "the metric",
        lambda: 'quorate_finding{name="file_not_read",severity="warning",silenced="true"}' in serve.metrics(),
        _NOTICED_S,
    )

    for name in ("one_lnk", "no_quorum", "../x"):
        result = quorate(one, "silence", name)
        assert result.status == 3 and "be silenced" in result.err, f"silencing {name}: {result}"
    one.host.run(["/usr/bin/touch", "/etc/quorate/silenced/one_lnk"], ok=True)
    follow(one, wait_first(one, "silenced_unknown", "one_lnk"), "quorate")
    expect(0, 200)

    quorate(one, "silence", "node_missing")
    two.kill()
    expect(2, 503)
    two.start()
    assert quorate(one, "unsilence", "file_not_read").status == 0, "exit status of quorate unsilence"
    _edit([one], "\n    config_version: 7", "\n    config_version: 8")
    expect(1, 200)
