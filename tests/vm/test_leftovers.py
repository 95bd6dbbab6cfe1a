# SPDX-License-Identifier: BSD-3-Clause
"""One migrated machine: purging what is left of Debian's package costs none of our daemon's files."""
import re
import shutil

import pytest

from lab.guides import blocks
from vm.machines import CONFIG, check, debian_trees, reboot
from vm.terminal import APT, CTRL_C, paste
from vm.trees import PACKAGES

GUIDE = blocks("docs/howto/migrate.md")
UNINSTALL = blocks("docs/howto/uninstall.md")
# For each of our packages: its machine, Debian's package and unit, and the guide's block that installs ours.
DAEMONS = {
    "arbiter": ("arbiter.example", "corosync-qnetd", "migrate-arbiter"),
    "device": ("n1", "corosync-qdevice", "migrate-node"),
    "core": ("n1", "corosync", "core"),
}
LOG = "/var/log/corosync/corosync.log"
PURGE = "sudo apt purge '~c'"
COPIES = "find /var/backups /run /var/lib /var/log -maxdepth 1 -name '*before-purge*'"
STATUS = "quorate silence pauses >/dev/null; quorate | xargs -d '\\n' | tr -s ' '"
# Hooks run in the order of their files' names, so this one comes between the purge and ours.
KILL_DPKG = """echo 'post-invoke=test $DPKG_HOOK_ACTION != purge || kill -KILL $PPID' >/etc/dpkg/dpkg.cfg.d/kill"""

every_daemon = pytest.mark.parametrize("daemon", DAEMONS)


class Host:
    """A machine that has Debian's package for this daemon, with its own options. Our packages are in root's home."""

    def __init__(self, make_machines, daemon, peers=()):
        name, self.unit, block = DAEMONS[daemon]
        self.daemon = daemon
        self.install = GUIDE["sh", block].split(" &&")[0]
        trees = debian_trees()
        config = CONFIG.replace("to_syslog: yes", f"to_logfile: yes\n    logfile: {LOG}")
        self.machines = make_machines({each: trees[each] for each in (name, *peers)}, config)
        self.machine = self.machines[name]
        reboot([self.machine])
        self.machine.must(f"apt-get install -y {self.unit}; systemctl enable {self.unit}")
        self.machine.must(f"echo '# my options' >>/etc/default/{self.unit}")
        shutil.copytree(PACKAGES, self.machine.tree / "root", dirs_exist_ok=True)
        self.before = self.state()

    def state(self):
        files = f"/etc/corosync /etc/default/{self.unit}"
        return self.machine.run(
            f"""systemctl is-enabled {self.unit}
            find {files} -printf '%p %m %u:%g\\n' | grep -v ^/etc/corosync/qdevice | sort
            find {files} -type f | sort | xargs sha256sum
            find /var/lib /var/log -maxdepth 1 -name corosync"""
        )[1]

    def migrate(self, purges=True, status=0):
        command = self.install if purges else self.install.replace("--purge ", "")
        paste(self.machine, command, {APT: "y"}, status)
        if status == 0 and self.daemon != "device":  # which has no arbiter here
            self.machine.must(f"systemctl start {self.unit}")

    def purge(self, answer="y", status=0):
        return paste(self.machine, PURGE, {APT: answer}, status, after_su=True)

    def check_intact(self):
        now = self.state()
        check(now == self.before, "the files are unchanged, and the unit is enabled", f"{self.before}\n{now}")

    def check_purged(self):
        self.machine.must(f"! dpkg --status {self.unit}")
        self.check_intact()
        self.check_no_copy()

    def check_no_copy(self):
        self.machine.says(COPIES, r"\A\Z")

    def fill(self, directory, free_kb=0):
        """Leave only this much space in a directory that is a tmpfs."""
        self.machine.must(
            f"mount -o remount,size=$(($(df -k --output=used {directory} | tail -n 1) + {free_kb}))k {directory}"
        )

    def kill_purge(self):
        """Returns the path of the copy."""
        self.machine.must(KILL_DPKG)
        self.purge(status=100)
        self.machine.must("rm /etc/dpkg/dpkg.cfg.d/kill; dpkg --configure -a")
        check(self.state() != self.before, "the purge has deleted files")
        return self.machine.must(COPIES + " -name '*.tar'").strip()


@every_daemon
def test_at_once__keeps_the_files_also_for_a_roll_back(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.migrate()
    host.check_purged()
    host.machine.must(f"apt-get install -y -o Dpkg::Options::=--force-confold {host.unit}")
    host.machine.must(f"dpkg --purge quorate-{daemon}; rm -f /etc/*/corosync*.dpkg-dist")
    host.check_intact()


@every_daemon
def test_later__keeps_the_files_as_they_are_then(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.migrate(purges=False)
    host.purge("n", status=1)
    host.purge(CTRL_C, status=None)
    host.machine.must(f"echo '# more options' >>/etc/default/{host.unit}")
    host.before = host.state()
    host.machine.must("apt-get purge -y python3-apt")
    host.check_no_copy()
    host.purge()
    host.check_purged()


@every_daemon
def test_marked__removal_that_purges_keeps_the_files(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.migrate(purges=False)
    host.machine.must(f"echo {host.unit} purge | dpkg --set-selections; dpkg --remove --pending")
    host.check_purged()


@every_daemon
def test_postinst_fails__purge_keeps_the_files(make_machines, daemon):
    host = Host(make_machines, daemon)
    wrapper = host.machine.tree / "usr/sbin/deb-systemd-helper"
    wrapper.write_text(
        '#!/bin/sh\ncase $DPKG_MAINTSCRIPT_PACKAGE in quorate*) exit 1 ;; esac\nexec /usr/bin/deb-systemd-helper "$@"\n'
    )
    wrapper.chmod(0o755)
    host.migrate(status=100)
    host.machine.must(f"dpkg --purge --force-depends {host.unit}")
    host.check_purged()


@every_daemon
def test_full_disk__purge_saves_elsewhere_or_stops(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.migrate(purges=False)
    host.machine.must("mount -t tmpfs full /var/backups; echo >/var/backups/filler")
    host.fill("/var/backups")
    host.fill("/run")
    output = host.purge(status=100)
    check(re.search("Quorate has stopped this purge.*(No space left|Wrote only)", output, re.S), "it says why", output)
    host.machine.must(f"dpkg --status {host.unit}; echo {host.unit} deinstall | dpkg --set-selections")
    host.machine.must("apt-get remove -y python3-apt")
    host.check_intact()

    host.fill("/run", free_kb=20_000)
    if daemon == "core":
        host.machine.must(f"head -c 50M /dev/zero >{LOG}.1")
    host.purge()
    host.check_purged()
    if daemon == "core":
        host.machine.says(f"stat -c %s {LOG}.1", f"^{50 << 20}$")


@every_daemon
def test_killed__quorate_names_the_copy(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.machine.must("apt-get install -y ./node/quorate_*.deb")
    host.migrate(purges=False)
    copy = host.kill_purge()
    host.machine.says(f"stat -c '%a %U' {copy}", "^600 root$")
    host.machine.must(f"apt-get purge -y {host.unit} python3-apt")
    remedy = f"tar -xPf {copy} --skip-old-files"
    # The loss of the device's options is only a warning, and this lone node has worse problems.
    status = STATUS.replace("quorate |", "quorate doctor |") if daemon == "device" else STATUS
    host.machine.wait_says(status, remedy)
    reboot([host.machine])
    host.machine.wait_says(status, remedy)
    host.machine.must(f"{remedy}; rm {copy}")
    host.check_intact()
    host.machine.must(f"! ({status}) | grep purge")


def test_truncated_key__is_restored_as_quorate_says(make_machines):
    host = Host(make_machines, "arbiter")
    arbiter, key = host.machine, "/etc/corosync/qnetd/nssdb/key4.db"
    host.migrate(purges=False)
    copy = host.kill_purge()
    unpack, compare, load = f"tar -xPf {copy} --skip-old-files", f"tar -dPf {copy}", "corosync-qnetd-certutil --list"
    arbiter.must(f"{unpack}; truncate -s 0 {key}")  # as after a power cut
    arbiter.wait_says(STATUS, f"{unpack}.*{compare}.*Once .?{load}")
    arbiter.must(f"{unpack}; ! {load}")
    arbiter.says(f"{compare} || true", f"{key}: Size differs")
    arbiter.must(f"rm {key}; {unpack}; {load}")
    host.check_intact()


def test_new_ca__is_not_mixed_with_the_copy_of_a_killed_purge(make_machines):
    host = Host(make_machines, "arbiter")
    arbiter = host.machine
    host.migrate(purges=False)
    arbiter.must("touch /etc/corosync/qnetd/nssdb/of-the-old-ca; cp -a /var/lib/dpkg dpkg-before")
    host.before = host.state()
    copy = host.kill_purge()
    arbiter.says("dpkg-reconfigure quorate-arbiter; test ! -e /etc/corosync/qnetd/nssdb", "CA is gone")

    # As if dpkg had been killed before it could record the purge.
    arbiter.must("cp -a dpkg-before/. /var/lib/dpkg; corosync-qnetd-certutil -i; systemctl enable corosync-qnetd")
    arbiter.must("touch /etc/default/corosync-qnetd")
    host.before = host.state()
    host.purge()
    host.check_intact()
    arbiter.must(f"tar -tPf {copy} | grep of-the-old-ca")


@every_daemon
def test_uninstall__leaves_no_copy_and_a_working_dpkg(make_machines, daemon):
    host = Host(make_machines, daemon)
    host.migrate(purges=False)
    host.machine.must(f"dpkg --purge --force-depends quorate-{daemon}; dpkg --purge python3-apt")
    host.check_no_copy()
    host.machine.must(f"dpkg --install ./*/quorate-{daemon}_*.deb")
    host.kill_purge()
    if daemon == "core":
        host.machine.must("apt-get install -y corosync; dpkg --purge quorate-core")
    else:
        paste(host.machine, UNINSTALL["sh", "arbiter" if daemon == "arbiter" else "node"], {APT: "y"})
    paste(host.machine, UNINSTALL["sh", "rest"])
    host.check_no_copy()
    host.machine.says("find /var/backups /etc/dpkg -name '*quorate*'", r"\A\Z")


def test_revocations__stay_in_force_in_the_running_arbiter(make_machines):
    host = Host(make_machines, "arbiter")
    arbiter = host.machine
    host.migrate(purges=False)
    in_force = "journalctl -u corosync-qnetd -o cat | grep 'revocations in force' | tail -n 1"
    arbiter.must("quorate invite one n1; quorate invite two n1; quorate revoke --yes one")
    arbiter.wait_says(in_force, ": 1$")
    host.purge()
    arbiter.wait_says(in_force, ": 1$")
    arbiter.must("quorate revoke --yes two")
    arbiter.wait_says(in_force, ": 2$")


def test_running_core__goes_on_logging_and_forms_a_new_ring(make_machines):
    host = Host(make_machines, "core", peers=["n2"])
    host.migrate(purges=False)
    process = host.machine.must("systemctl show -p MainPID corosync")
    host.purge()
    reboot([host.machines["n2"]])
    host.machine.wait_says("corosync-quorumtool -s", "Nodes: +2$")
    host.machine.wait_says(f"cat {LOG}", "(?i)members.* 1 2")
    ring = re.search(r"Ring ID: +\w+\.(\w+)", host.machine.must("corosync-quorumtool -s"))[1]
    host.machine.says("od -An -tx8 /var/lib/corosync/ringid_1", f"^ 0*{ring}$")
    check(host.machine.must("systemctl show -p MainPID corosync") == process, "the core has kept running")


def test_sample_cluster__advice_leaves_one_role(make_machines):
    """The arbiter also has corosync-qdevice, and with it Debian's sample cluster."""
    host = Host(make_machines, "arbiter")
    arbiter = host.machine
    arbiter.must("apt-get install -y --no-install-recommends corosync-qdevice")
    host.migrate()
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
    arbiter.wait_says("quorate", "^No cluster is connected")  # once it has read its certificates again
    host.check_intact()
    arbiter.says("! runuser -u nobody quorate", "with sudo")
