# SPDX-License-Identifier: BSD-3-Clause
"""Our programs only talk to a core that runs as root, with each kind of socket that libqb offers."""

import os
import re
import shutil

import pytest

from lab.programs import program
from lab.our_device import our_cluster
from lab.wait import wait_for

from .. import OUR_CORE

_NOBODY_ID = 65534
_NOBODY = ["/usr/bin/setpriv", f"--reuid={_NOBODY_ID}", f"--regid={_NOBODY_ID}", "--clear-groups"]
_TOOLS = ("corosync-cmapctl", "corosync-cfgtool -s", "corosync-cpgtool", "corosync-quorumtool -s")
_HEURISTICS = {"mode": "on", "exec_x": "/usr/bin/touch /etc/corosync/heuristics-ran"}
_IMPOSTOR_SETTINGS = """system {
    sched_rr: no
    state_dir: /etc/corosync/impostor
}
totem {
    interface {
        linknumber: 0
        mcastport: 5500
    }
}
"""
# Overlays keep the changes to /etc and /tmp inside the host's mount namespace. Debian's libqb puts its
# sockets in /tmp. Other builds use /run, which each host already has to itself.
_FORCE_FILESYSTEM_SOCKETS = """
mkdir /run/overlays && cd /run/overlays
for name in etc tmp; do
    mkdir $name $name.upper $name.work
    mount -t overlay -o lowerdir=/$name,upperdir=$name.upper,workdir=$name.work overlay $name
done
mount --bind /etc/corosync etc/corosync
mount --bind /etc/hosts etc/hosts
mkdir -p etc/libqb
touch etc/libqb/force-filesystem-sockets
mount --rbind etc /etc
mount --bind tmp /tmp
"""


def _run(node, command):
    name, *options = command.split()
    return node.host.run([program(name, "ours"), *options])


def _kill_watcher(node):
    for process in node.host.processes:
        if process.name.startswith("watch"):
            process.kill()


def _check_clients_work(node):
    for command in _TOOLS:
        done = _run(node, command)
        assert done.status == 0, f"{command} fails: {done}"
    done = _run(node, "quorate/quorate")
    assert "This node counts" in done.out, f"quorate does not see the core: {done}"


def _start_impostor(node):
    """Start a core as an unprivileged user."""
    directory = node.host.path("etc", "impostor")
    directory.mkdir(exist_ok=True)
    shutil.copy(program("corosync-core", "ours"), directory)  # the user may have no access to the build
    configuration = node.host.path("etc", "corosync.conf").read_text(encoding="ascii")
    (directory / "corosync.conf").write_text(configuration + _IMPOSTOR_SETTINGS, encoding="ascii")
    os.chown(directory, _NOBODY_ID, _NOBODY_ID)
    inside = "/etc/corosync/impostor"
    return node.host.start(
        [*_NOBODY, f"{inside}/corosync-core", "-f", "-c", f"{inside}/corosync.conf", "-l", f"{inside}/pid"],
        log="impostor",
    )


def _check_device_refuses(node, impostor):
    wait_for("the impostor to start", lambda: "ready to provide service" in impostor.text(), 20)
    node.start_device_alone()
    wait_for("the device to report the impostor", lambda: f"uid {_NOBODY_ID}" in node.device.text(), 10)
    assert not node.host.path("etc", "heuristics-ran").exists(), "the device ran the impostor's heuristics"
    done = _run(node, "quorate/quorate")
    assert "corosync is not running" in done.out.lower(), f"quorate believes the impostor: {done}"


def _check_tools_refuse(node):
    for command in (*_TOOLS, "corosync-blackbox"):
        done = _run(node, command)
        assert done.status == 1 and f"uid {_NOBODY_ID}" in done.err, f"{command} accepts the impostor: {done}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_impostor__clients_refuse_a_core_that_is_not_root(lab):
    """An unprivileged user runs a core while root's is down. The device, quorate and the tools refuse it, and
    root's core reports who has its sockets. Once the impostor is gone, everything works."""
    _, cluster = our_cluster(lab, start=False, heuristics=_HEURISTICS)
    node = cluster.nodes[1]
    _kill_watcher(node)  # its connections must not be counted below
    impostor = _start_impostor(node)
    _check_device_refuses(node, impostor)
    closed = node.host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", "stats.ipcs.global.closed"])
    assert closed.out.split()[-1] == "0", "libqb connections that the device and quorate made"
    _check_tools_refuse(node)
    done = _run(node, "corosync-core -f")
    assert done.status == 13 and f"uid {_NOBODY_ID}" in done.err, f"the impostor is not reported: {done}"

    impostor.kill()
    node.start_corosync()
    wait_for("the device to find root's core", node.host.path("etc", "heuristics-ran").exists, 30)
    node.stop()


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_socket_ipc__our_clients_accept_upstreams_core_in_socket_mode(lab):
    """The check of the core's uid accepts an upstream core with qb_ipc_type: socket."""
    arbiter, cluster = our_cluster(lab, start=False, cores={1: "upstream"})
    arbiter.know_all()
    node = cluster.nodes[1]
    with open(node.host.path("etc", "corosync.conf"), "a", encoding="ascii") as file:
        file.write("system {\n    qb_ipc_type: socket\n}\n")
    node.start()
    cluster.wait_quorate([1])
    _check_clients_work(node)


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_core_filesystem_sockets__clients_work_even_after_a_crash(lab, core):
    """With libqb's force-filesystem-sockets, the core, the device, the tools and quorate work, also after SIGKILL has
    left stale sockets. Another user cannot take the sockets if only root can write to their directory. If everyone can,
    the check of the core's uid refuses that user's core."""
    arbiter, cluster = our_cluster(lab, start=False, cores={1: core}, heuristics=_HEURISTICS)
    arbiter.know_all()
    node = cluster.nodes[1]
    node.host.run(["/bin/sh", "-ec", _FORCE_FILESYSTEM_SOCKETS], ok=True)
    _kill_watcher(node)  # libqb looks for the file only once
    node.restart_watcher()
    node.start()
    cluster.wait_quorate([1])  # node 2 is down, so this needs the device's vote
    _check_clients_work(node)
    listeners = node.host.run(["/usr/bin/ss", "-Hxl"], ok=True).out
    assert "@cmap" not in listeners, f"the core still uses abstract sockets: {listeners}"
    directory = re.search(r" (/\S*)/cmap ", listeners)[1]

    node.kill()
    assert node.host.run(["/usr/bin/test", "-S", f"{directory}/cmap"]).status == 0, "no stale socket"
    node.start()
    cluster.wait_quorate([1])
    node.stop()
    node.host.path("etc", "heuristics-ran").unlink()

    node.host.run(["/usr/bin/chmod", "755", directory], ok=True)
    assert _start_impostor(node).wait(20) == 13, "the impostor's exit status in root's directory"

    node.host.run(["/usr/bin/chmod", "1777", directory], ok=True)
    impostor = _start_impostor(node)
    _check_device_refuses(node, impostor)
    _check_tools_refuse(node)
    impostor.kill()
    node.start_corosync()
    cluster.wait_quorate([1])
