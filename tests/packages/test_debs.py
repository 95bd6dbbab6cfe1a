# SPDX-License-Identifier: BSD-3-Clause
"""Installs our packages, replaces them with Debian's, and installs ours again, purging the leftovers each time."""
import os
import re

import pytest

from packages.system import configure_node, install, must, run

DEBS = "./build/packages/*/quorate-*.deb ./build/packages/node/quorate_*.deb"
OURS = "quorate-arbiter quorate-device quorate-core"
UPSTREAM = "corosync-qnetd corosync-qdevice corosync"
MANAGERS = "pacemaker pcs crmsh"
KEYS = "/etc/corosync/qnetd/nssdb"


def having_status(status, packages):
    """Those of the packages that dpkg lists with this status."""
    listed = must("dpkg-query -W -f '${Package} ${db:Status-Status}\\n'").splitlines()
    return {package for package in packages.split() if f"{package} {status}" in listed}


def assert_installed(wanted, unwanted):
    assert having_status("installed", f"{MANAGERS} {wanted} {unwanted}") == {*MANAGERS.split(), *wanted.split()}


def in_own_network(script):
    """Run a script that must succeed, and kill what it leaves behind."""
    must("ip link set lo up\n" + script, "timeout 120 unshare --net --pid --fork --kill-child --mount-proc".split())


@pytest.fixture(scope="module")
def ours_installed():
    install(f"{DEBS} {MANAGERS} resource-agents iproute2 procps")


@pytest.fixture(scope="module")
def configured(ours_installed):
    """The machine has an arbiter's certificates, and is a cluster of one node."""
    must("corosync-qnetd-certutil -i")
    configure_node("mine")


def test_lintian_has_nothing_serious_to_say():
    """Programs that only other programs run have no manual pages. An override would be needed on one release, and be
    an error on another."""
    must(f"lintian --fail-on error,warning --suppress-tags no-manual-page {DEBS}")


@pytest.mark.parametrize("directory, daemon", [("arbiter", "quorate-arbiter"), ("node", "quorate-device")])
def test_directory_has_only_what_its_machine_needs(directory, daemon):
    assert not must("find build/packages -maxdepth 1 -type f")
    assert {name.split("_")[0] for name in must(f"ls build/packages/{directory}").split()} == {"quorate", daemon}


def test_cluster_managers_need_none_of_upstreams_packages(ours_installed):
    assert_installed("quorate-core", UPSTREAM)


def test_a_system_image_gets_no_keys(ours_installed):
    assert not os.path.exists(KEYS)


@pytest.mark.parametrize(
    "command",
    ["corosync -h", "corosync-quorumtool -h", "corosync-qdevice -h", "corosync-qnetd -h", "quorate --version"],
)
def test_program_runs(command, ours_installed):
    must(command)


def test_resource_agent_starts_sees_and_stops_the_arbiter(configured):
    in_own_network(
        """export OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_TYPE=corosync-qnetd OCF_RESOURCE_INSTANCE=arbiter
        export OCF_CHECK_LEVEL=10
        agent=$OCF_ROOT/resource.d/heartbeat/corosync-qnetd
        $agent start
        $agent monitor
        $agent stop
        status=0
        $agent monitor || status=$?
        ((status == 7))"""
    )


def test_debug_symbols_make_a_core_dump_readable(configured, tmp_path):
    must("ls build/packages/debug/quorate_*.buildinfo")
    install("./build/packages/debug/quorate-arbiter-dbgsym_*.ddeb")
    in_own_network(
        f"gdb -batch -ex 'catch syscall listen' -ex run -ex 'gcore {tmp_path}/core' --args corosync-qnetd -f -s off"
    )
    backtrace = must(f"gdb -batch -ex backtrace corosync-qnetd {tmp_path}/core")
    must("dpkg --purge quorate-arbiter-dbgsym")
    assert re.search(r" main \(.*qnetd/main\.c:\d+", backtrace), backtrace


def test_pcs_sees_and_kills_the_core(configured):
    in_own_network(
        """corosync
        until pcs quorum status | grep "Quorate: *Yes"; do sleep 0.2; done
        pcs cluster kill
        while pgrep -x corosync; do sleep 0.2; done"""
    )


def test_upgrade_is_refused_while_the_new_core_would_not_start(configured):
    upgrade = "dpkg --install build/packages/core/quorate-core_*.deb"
    must("corosync-keygen")
    status, output = run(upgrade)
    assert status != 0 and run("corosync -t")[1] in output
    assert having_status("installed", "quorate-core")
    must("sed -i '/^totem {/a secauth: off' /etc/corosync/corosync.conf && corosync -t")
    must(f"{upgrade} && rm /etc/corosync/authkey")


def test_change_to_upstreams_packages_and_back(configured):
    must("""echo 'COROSYNC_QNETD_OPTIONS="-m 17"' >/etc/default/corosync-qnetd""")
    must("systemctl --quiet enable corosync-qdevice")
    checksums = f"sha256sum /etc/corosync/corosync.conf /etc/default/corosync-qnetd {KEYS}/*.db"
    made = must(checksums)

    def assert_kept():
        """What the administrator has made is as it was, and the units are started at boot."""
        assert must(checksums) == made
        must("ls /etc/systemd/system/multi-user.target.wants/corosync{,-qdevice,-qnetd}.service")

    install(f"-o Dpkg::Options::=--force-confold {UPSTREAM}")
    assert_installed(UPSTREAM, "quorate-core")
    assert_kept()
    must(f"dpkg --purge {OURS}")
    assert_kept()

    dpkg_records = "sha256sum /var/lib/dpkg/info/corosync{,-qdevice,-qnetd}.postrm"
    before = must(dpkg_records)
    install(DEBS)  # a question would fail, because there is no input
    assert_installed("quorate-core", UPSTREAM)
    assert must(dpkg_records) == before
    assert "quorate" not in must("dpkg-divert --list")
    must("apt-get purge -y '~c'")
    assert not having_status("config-files", UPSTREAM)
    assert_kept()
    must("test -d /var/lib/corosync; test -d /var/log/corosync")

    # The packages' own copies are enough, too.
    must(f"rm -r /etc/corosync/corosync.conf /etc/default/corosync* {KEYS} /etc/systemd/system/*.wants/corosync*")
    must("for copy in /var/backups/corosync*-before-quorate.tar; do tar -xPf $copy; done")
    assert_kept()

    must(f"dpkg --purge --force-depends {OURS}")
    assert os.path.getsize(f"{KEYS}/key4.db") > 0
    must(f"dpkg --install {DEBS}")


def test_only_purging_removes_the_secret_urls(ours_installed):
    must("mkdir -p /etc/quorate/{notify,hooks}.d; touch /etc/quorate/{notify.d/secret,hooks.d/mine}")
    must("quorate silence pauses")
    must("dpkg --remove --force-depends quorate")
    assert os.listdir("/etc/quorate/notify.d") == ["secret"]
    must("dpkg --purge --force-depends quorate")
    assert must("find /etc/quorate -type f").split() == ["/etc/quorate/hooks.d/mine"]
    must(f"rm -r /etc/quorate; dpkg --install {DEBS}")
