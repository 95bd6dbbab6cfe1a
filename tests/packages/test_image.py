# SPDX-License-Identifier: BSD-3-Clause
"""Docker runs the arbiter's image in a network of its own, with the commands of docs/howto/nas.md. This machine is a
node of the arbiter's cluster."""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

from lab.disk import Disk
from lab.wait import wait_for
from packages.system import block, configure_node, install, must, run

VOLUME = pathlib.Path("/var/lib/docker/volumes/quorate/_data")
ANSWERS = "docker exec quorate corosync-qnetd-tool -s"
DEVICE = """\
    device {
        model: net
        votes: 1
        net {
            host: 127.0.0.1
            tls: required
            algorithm: ffsplit
        }
    }
"""


def page(name):
    return block("docs/howto/nas.md", name)


def within(seconds, script, pattern="", prefix=()):
    """Wait until the script succeeds, with output that matches the pattern."""
    __tracebackhide__ = True
    end = time.monotonic() + seconds
    while True:
        status, output = run(script, prefix)
        if status == 0 and re.search(pattern, output, re.M):
            return
        assert time.monotonic() < end, f"not within {seconds} s: {script} {pattern}\n{output}"
        time.sleep(0.2)


def wait_for_vote():
    within(60, "corosync-qdevice-tool -s", r"^Vote:[ \t]*Yes")


def hold_vote(seconds):
    """The node must have the vote for this long."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        within(0, "corosync-qdevice-tool -s", r"^Vote:[ \t]*Yes")
        time.sleep(0.2)


def wait_until_all_grants_are_known():
    """Wait for the 21 s that the fixture `arbiter` has chosen. The marker says when they began."""
    since_s = int(re.search(r"^unknown (\d+)", (VOLUME / "run/state/marker").read_text(), re.M)[1]) / 1000
    wait_for("the end of the grace period", lambda: time.clock_gettime(time.CLOCK_BOOTTIME) > since_s + 22, 60)


@pytest.fixture(scope="module")
def network():
    """The prefix that runs a command in the network of Docker and the node."""
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdout=subprocess.PIPE
    ) as holder:
        assert holder.stdout.readline(), "cannot make a network namespace"
        yield ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        holder.kill()


@pytest.fixture(scope="module")
def disk():
    """Docker's volumes are on a file system of their own."""
    install("e2fsprogs")
    # Unless its directory is a mount point already, Docker makes it one, which would hide the volumes' file system.
    must("mkdir -p /var/lib/docker && mount --bind /var/lib/docker /var/lib/docker")
    with contextlib.closing(Disk(VOLUME.parents[1])) as mounted:
        (mounted.path / "lost+found").rmdir()  # Docker would take it for a volume
        yield mounted


@pytest.fixture(scope="module")
def docker(network, disk):
    """Docker runs, and has loaded the image."""
    # Debian 13 has a separate package with the command.
    install("docker.io $(apt-cache pkgnames docker-cli) docker-compose curl iptables iproute2 psmisc")
    must("ip link set lo up", network)
    command = [*network, "dockerd", "--storage-driver=vfs", "--cgroup-parent=/quorate-test"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as daemon:
        try:
            within(60, "docker ps")
            load = page("load").replace("amd64", must("dpkg --print-architecture").strip())
            assert "Loaded image" in must(f"cd build/static\n{load}")
            yield
        finally:
            run("docker ps -aq | xargs docker rm -f")
            daemon.terminate()
    run("find /sys/fs/cgroup -depth -type d -path '*/quorate-test*' -exec rmdir {} ';'")


@pytest.fixture(scope="module")
def arbiter(docker, network):
    """A new arbiter has a startup grace period: with this option 21 seconds instead of five minutes."""
    must(page("run") + " arbiter -- -S heartbeat_interval_max=8000", network)
    within(60, ANSWERS)


@pytest.fixture(scope="module")
def node(arbiter, network):
    """This machine has joined the arbiter, and runs a core and a device."""
    install("./build/packages/{node,core}/*.deb")
    configure_node("mycluster", DEVICE)
    (code,) = re.findall(r"^n1:.* code (.*)", must(page("invite")), re.M)
    must(f"echo '{code}' | quorate enrol 127.0.0.1 --node=n1", network)
    must("corosync; corosync-qdevice", network)
    yield
    run("killall corosync-qdevice corosync")


@pytest.fixture(scope="module")
def backup(node, tmp_path_factory):
    """The directory in which the page's command has made a backup."""
    directory = tmp_path_factory.mktemp("backup")
    must(f"cd {directory}\n{page('backup')}")
    return directory


def test_image_has_only_the_program_and_ca_certificates():
    listed = must("set -o pipefail; tar -xOf build/static/quorate-arbiter-*.tar layer.tar.gz | tar -tz").split()
    assert listed == [
        "NOTICES",
        "bin/",
        "bin/corosync-qnetd-certutil",
        "bin/corosync-qnetd-tool",
        "bin/quorate",
        "etc/",
        "etc/ssl/",
        "etc/ssl/certs/",
        "etc/ssl/certs/ca-certificates.crt",
        "data/",
    ]


def test_node_gets_the_vote(node):
    wait_for_vote()


def test_container_is_healthy(node):
    within(60, "docker ps", r"\(healthy\)")


def test_commands_of_the_page_work(backup):
    must(page("look"))


def test_idle_container_writes_nothing_to_its_volume(node, disk):
    wait_for_vote()
    wait_for("12 s without a write", lambda: disk.is_idle_during(lambda: hold_vote(12)), 60)


def test_vote_is_kept_and_granted_while_the_volume_is_frozen(node, network, disk):
    wait_for_vote()
    with disk.frozen():
        hold_vote(25)
        must("corosync-qdevice-tool -H")
        within(60, "corosync-qdevice", prefix=network)  # it fails until the old one has exited
        wait_for_vote()


def test_restart_keeps_the_grants_but_a_kill_does_not(node):
    wait_until_all_grants_are_known()
    must("docker restart quorate")
    within(20, f"{ANSWERS} --format=json", '"complete_at_start": *true')
    wait_for_vote()
    must("docker kill quorate; docker wait quorate; docker start quorate")
    within(20, f"{ANSWERS} --format=json", "ended before it could record everything")
    wait_for_vote()


def test_recreated_with_compose(node, network):
    """After a stop the arbiter still knows the votes that it has granted. A second container shows the status page."""
    wait_until_all_grants_are_known()
    must("docker stop quorate; docker rm quorate")
    os.mkdir("/arbiter")
    pathlib.Path("/arbiter/compose.yaml").write_text(page("compose") + "\n", encoding="utf-8")
    must("docker-compose -f /arbiter/compose.yaml up -d", network)
    within(20, ANSWERS)
    log = must("docker logs quorate")
    assert re.search("Arbiter .* started", log) and "not known for certain" not in log, log
    wait_for_vote()
    within(60, "curl -fsS http://127.0.0.1:5480/status.json", "mycluster", network)


def test_exits_without_certificates_until_it_is_restored(backup, network):
    shutil.rmtree(VOLUME / "certificates")
    run("docker restart quorate")
    within(20, "docker logs quorate", "certificates in .* are missing")
    assert not (VOLUME / "certificates/pem").exists(), "the arbiter has made other certificates"

    must(f"cd {backup}\n{page('restore')}", network)
    within(60, "docker exec quorate corosync-qnetd-tool -l", "ACK")
    wait_for_vote()


def test_says_who_must_own_its_directory(docker):
    os.mkdir("/closed")
    assert "Give the directory to user 5403" in run("docker run --rm -v /closed:/data quorate-arbiter")[1]
