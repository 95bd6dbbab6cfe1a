# SPDX-License-Identifier: BSD-3-Clause
"""One migrated arbiter: the safe purge of docs/howto/migrate.md, and what Debian's packages leave behind."""
import shutil

import pytest

from lab.guides import blocks
from vm.machines import check, debian_trees, reboot
from vm.terminal import APT, CTRL_C, paste
from vm.trees import PACKAGES

GUIDE = blocks("docs/howto/migrate.md")
PURGE = GUIDE["sh", "purge"]
STATE = "systemctl is-enabled corosync-qnetd; find /etc/corosync/qnetd -type f | sort | xargs sha256sum"
IS_PURGED = "! dpkg --status corosync-qnetd"
STATUS = "quorate silence pauses >/dev/null; quorate | xargs -d '\\n' | tr -s ' '"


@pytest.fixture
def arbiter(make_machines):
    """A machine with Debian's arbiter. Our packages are in root's home."""
    name = "arbiter.example"
    machine = make_machines({name: debian_trees()[name]})[name]
    reboot([machine])
    machine.must("apt-get install -y corosync-qnetd")
    shutil.copytree(PACKAGES, machine.tree / "root", dirs_exist_ok=True)
    return machine


def migrate(arbiter):
    paste(arbiter, GUIDE["sh", "migrate-arbiter"], {APT: "y"})
    return arbiter.must(STATE)


def check_intact(arbiter, before):
    check(arbiter.must(STATE) == before, "the CA is unchanged, and the unit is enabled")


def after_dpkg(arbiter, command):
    (arbiter.tree / "etc/apt/apt.conf.d/fault").write_text(f'DPkg::Post-Invoke {{ "{command}"; }};\n')


@pytest.mark.parametrize("after_su", [False, True])
def test_purge__keeps_the_ca_whatever_the_answer(arbiter, after_su):
    migrate(arbiter)
    for answer, status in (("n", 1), (CTRL_C, 1), ("y", 0)):
        arbiter.must("corosync-qnetd-certutil --renew")  # the archive of an earlier attempt would undo this
        before = arbiter.must(STATE)
        paste(arbiter, PURGE, {APT: answer}, status, after_su)
        check_intact(arbiter, before)
    arbiter.must(IS_PURGED)


def test_purge_fails__keeps_the_ca(arbiter):
    before = migrate(arbiter)
    arbiter.must("mount -t tmpfs -o size=4k full /root")
    paste(arbiter, PURGE, status=2, after_su=True)  # apt must not ask
    arbiter.must("umount --lazy /root")
    after_dpkg(arbiter, "false")
    paste(arbiter, PURGE, {APT: "y"}, status=100, after_su=True)
    arbiter.must(IS_PURGED)
    check_intact(arbiter, before)


def test_purge_is_killed__pasting_it_again_restores_the_ca(arbiter):
    before = migrate(arbiter)
    after_dpkg(arbiter, "pkill -KILL -f '^(sh -ec saved|apt purge)'")
    paste(arbiter, PURGE, {APT: "y"}, status=137, after_su=True)
    arbiter.wait_says(STATUS, "quorate restore .* ~root/corosync.tar.*before-quorate.tar.* A new CA")
    after_dpkg(arbiter, "true")
    paste(arbiter, PURGE, after_su=True)
    check_intact(arbiter, before)


def test_sample_cluster__advice_leaves_one_role(arbiter):
    """The arbiter also has corosync-qdevice, and with it Debian's sample cluster."""
    arbiter.must("apt-get install -y --no-install-recommends corosync-qdevice")
    before = migrate(arbiter)
    arbiter.wait_says(STATUS, "^Cluster debian")

    arbiter.must("systemctl disable --now corosync-qnetd")
    arbiter.wait_says(STATUS, "enable --now corosync-qnetd.* move /etc/corosync/qnetd aside")
    arbiter.must(f"mv /etc/corosync/qnetd .; {STATUS} | grep -v qnetd")
    arbiter.must("mv qnetd /etc/corosync; systemctl enable --now corosync-qnetd")

    paste(arbiter, "sudo apt remove corosync", {APT: "y"})
    arbiter.wait_says(STATUS, "systemctl start corosync.* move /etc/corosync/corosync.conf aside")
    arbiter.says("mv /etc/corosync/corosync.conf .; quorate", "^No cluster is connected")
    arbiter.must("mv corosync.conf /etc/corosync")

    paste(arbiter, "sudo apt purge corosync corosync-qdevice", {APT: "y"})
    paste(arbiter, PURGE, {APT: "y"})
    arbiter.wait_says("quorate", "^No cluster is connected")  # once it has read its certificates again
    check_intact(arbiter, before)
    arbiter.says("! runuser -u nobody quorate", "with sudo")
