# SPDX-License-Identifier: BSD-3-Clause
"""Our daemons must work wherever upstream's do: in containers, without SCTP, with only IPv4 or IPv6, and with scripts
that look for a process name.
"""

import socket

import pytest

from lab.arbiter import ARBITER_NUMBER
from lab.programs import program
from lab.doctor import findings
from lab.net import Wires
from lab.our_device import our_cluster, reload
from lab.wait import wait_for

from .. import OUR_CORE

_CONTAINER = ["/usr/bin/unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
"""Shares the host's network and /dev/shm; without the last option, also its /proc."""

# ---- PID namespaces ----

_CLIENTS = {
    "corosync-cmapctl": ["-g", "totem.version"],
    "corosync-quorumtool": ["-s"],
    "corosync-cfgtool": ["-s"],
    "corosync-cpgtool": [],
}
"""Together they use all five services."""


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_core_pid_namespaces__only_root_is_served_from_another_namespace(lab, core):
    """Tools of both kinds and our device run in another PID namespace than the core, inside or outside of it. Root is
    served, other users are not, and the device decides a partition."""
    lab.core_flavour = core
    _, cluster = our_cluster(lab, start=False, heuristics={"mode": "sync", "exec_true": "/bin/true"})
    one, two = cluster.nodes.values()
    one.start_corosync()
    two.corosync = two.host.start([*_CONTAINER, program("corosync-core", core), "-f"], log="corosync")
    one.device_wrapper, two.device_wrapper = _CONTAINER, _CONTAINER[:-1]
    for node in (one, two):
        node.start_device()
    cluster.wait_all()
    for node, prefix in ((one, _CONTAINER), (one, _CONTAINER[:-1]), (two, []), (two, _CONTAINER)):
        for tool, options in _CLIENTS.items():
            for path in (f"/usr/sbin/{tool}", program(tool, "ours")):
                node.host.run([*prefix, path, *options], ok=True)
        said = node.host.run([*prefix, program("quorate/quorate", "ours")])
        assert "This node counts" in said.out, f"quorate on node {node.id}: {said}"
    refused = one.host.run(
        [
            *_CONTAINER,
            "/usr/bin/setpriv",
            "--reuid=65534",
            "--regid=65534",
            "--clear-groups",
            "/usr/sbin/corosync-cmapctl",
        ]
    )
    assert "CS_ERR_ACCESS" in refused.err, f"a user without access, in a container: {refused}"
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


# ---- links that this host cannot set up ----

_TAKE_PORT = (
    "import signal, socket, sys; s = socket.socket(type=socket.SOCK_DGRAM); s.bind((sys.argv[1], 5406)); "
    "print('bound', flush=True); signal.pause()"
)


def _has_sctp():
    try:
        socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_SCTP).close()
    except OSError:
        return False
    return True


def _configure(cluster, links, sctp_link=None):
    cluster.config.links = links
    cluster.config.totem = (
        {} if sctp_link is None else {"interface": {"linknumber": sctp_link, "knet_transport": "sctp"}}
    )
    for node in cluster.nodes.values():
        cluster.write_config(node)


def _stop(cluster):
    for node in cluster.nodes.values():
        node.stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_unusable_link__ring_runs_on_the_other_link(lab):
    """One of two links uses SCTP, which the host may lack, or its port is taken. Like upstream's core, ours runs on the
    other link, from its start and after a reload, and -t agrees. It refuses to start or reload without any link."""
    cluster = lab.cluster(device=False, start=False, cores={1: "ours", 2: "upstream"})
    ours = cluster.nodes[1]
    for sctp_link in (1, 0):
        _configure(cluster, 2, sctp_link)
        ours.host.run([program("corosync-core", "ours"), "-t"], ok=True)
        cluster.start()
        cluster.wait_all(15)
        reload(cluster, 1)
        if not _has_sctp():
            assert f"Link {sctp_link} to node 2 is not used" in ours.corosync.text(), "the log does not name the link"
        if not _has_sctp() and sctp_link == 0:
            cluster.config.links = 1
            cluster.write_config(ours)
            assert ours.reload(ok=False).err, "a reload has removed the only link that works"
        _stop(cluster)

    _configure(cluster, 1)
    cluster.start()
    cluster.wait_all()
    _configure(cluster, 2, 1)
    ours.reload("ours")
    cluster.wait_all()
    _stop(cluster)

    _configure(cluster, 2)
    takers = [
        node.host.start(["/usr/bin/python3", "-c", _TAKE_PORT, Wires.address("arb", node.id)])
        for node in cluster.nodes.values()
    ]
    wait_for("the ports to be taken", lambda: all("bound" in taker.text() for taker in takers), 10)
    cluster.start()
    cluster.wait_all(15)
    ours.reload("ours")
    assert any(
        one["name"] == "link_down" and "cannot open UDP port" in one["evidence"] for one in findings(ours)
    ), "quorate doctor misses the link that is left out, or its cause"
    _stop(cluster)

    if not _has_sctp():
        _configure(cluster, 1, 0)
        ours.start_corosync()
        assert ours.corosync.wait(10) != 0, "the core starts without any link"
        assert "none of the links" in ours.corosync.text(), "the core starts without any link"


# ---- the arbiter's addresses ----

_CONNECT = """import socket, sys
for address in sys.argv[1:]:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as client:
        print(client.connect_ex((address, 5403)) == 0)"""


@pytest.mark.mixes(*OUR_CORE)
def test_core_arbiter_addresses__ours_listens_wherever_upstreams_does(lab):
    """With -4, -6, -l or none of them, our arbiter accepts clients on every address on which upstream's does."""
    arbiter = lab.arbiter(start=False)
    addresses = [Wires.address("arb", ARBITER_NUMBER, family) for family in (4, 6)]

    def served(flavour, options):
        arbiter.start(flavour, options, expect_ready=False)
        wait_for(
            "the arbiter to answer or exit", lambda: not arbiter.process.running or arbiter.tool("-s").status == 0, 10
        )
        answer = arbiter.host.run(["/usr/bin/python3", "-c", _CONNECT, *addresses], ok=True).out.split()
        arbiter.kill()
        return {address for address, connected in zip(addresses, answer, strict=True) if connected == "True"}

    different = []
    for family in ([], ["-4"], ["-6"]):
        for address in (None, "0.0.0.0", "::", *addresses, "arbiter", "arbiter4"):
            options = family + (["-l", address] if address else [])
            upstream, ours = served("upstream", options), served("ours", options)
            if not upstream <= ours:
                different.append(f"{options}: upstream {upstream}, ours {ours}")
    assert not different, "\n".join(different)


# ---- the name of the process ----


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_process_name__pidof_finds_the_core_as_corosync(lab):
    """pidof, pgrep and killall find a core that was started as corosync-core under upstream's name."""
    node = lab.cluster(nodes=1, device=False, cores={1: "ours"}).nodes[1]
    for command in (["/usr/bin/pidof"], ["/usr/bin/pgrep", "-x"]):
        assert node.host.run([*command, "corosync"]).out.split() == [str(node.corosync.pid)], f"what {command[0]} finds"
    node.host.run(["/usr/bin/killall", "corosync"], ok=True)  # the scenario has its own PID namespace
    assert node.corosync.wait(20) == 0, "exit status after killall"
