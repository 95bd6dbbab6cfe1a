# SPDX-License-Identifier: BSD-3-Clause
"""The README's commands on other people's machines. Each test makes this tree into one, and uses a fresh clone.

The clone belongs to an ordinary user, who may use sudo. ccache keeps the many builds short.
"""
import glob
import os
import pathlib
import re
import shlex

import pytest

from packages.system import block, install, must, run

HOME = "/srv/alice"
CLUSTER_HAS_RUN = "db ran on n2 all the time"
LOOPBACK_HAS_RUN = "n2 had quorum all the time"
ARBITER_HAS_RUN = "The votes were right"
CLUSTER_PACKAGES = "pacemaker pacemaker-cli-utils corosync corosync-qdevice corosync-qnetd pcs crmsh sbd"
CONTAINER = (
    "setpriv --bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,"
    "+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap"
)
"""Docker's default capabilities."""


@pytest.fixture(scope="module", autouse=True)
def user_and_compiler_cache():
    install("sudo passwd ccache")
    must(
        f"""id alice || useradd --create-home --home-dir {HOME} alice
        echo "127.0.1.1 $(hostname)" >>/etc/hosts
        echo 'alice ALL=NOPASSWD:SETENV: ALL' >/etc/sudoers.d/alice
        install -d -m 777 /var/cache/ccache
        printf 'cache_dir = /var/cache/ccache\\numask = 0\\nhash_dir = false\\n' >/etc/ccache.conf
        ln -sf /usr/bin/ccache /usr/local/bin/gcc
        .ci/packages format
        make deps"""
    )


class Clone:
    """A fresh copy of the sources, and the shell of its owner."""

    def __init__(self, umask="022", name="quorate"):
        self.path = pathlib.Path(HOME, name)
        directory = shlex.quote(str(self.path))
        self._prelude = f"umask {umask}; mkdir -p {directory}; cd {directory}\n"
        self._user = ["runuser", "-u", "alice", "--", "env", "-i", f"HOME={HOME}", "PATH=/usr/local/bin:/usr/bin:/bin"]
        must(f"rm -rf {HOME}/*; python3 -B tests/lint/tree.py | tar -cf {HOME}/sources.tar -T -")
        self.must(f"tar -xf {HOME}/sources.tar")

    def must(self, script):
        """Run commands that must succeed, and return their output."""
        __tracebackhide__ = True
        return must(self._prelude + script, self._user)

    def must_fail(self, script):
        """Run commands that must fail, and return their output."""
        status, output = run(self._prelude + script, self._user)
        assert status != 0, output
        return output

    def assert_demo_and_tests_pass(self, sudo="sudo"):
        assert CLUSTER_HAS_RUN in self.must(f"{sudo} make demo")
        assert "Skipped" not in self.must(f"{sudo} make check")

    def assert_arbiter_alone(self, command, reason):
        output = self.must(command)
        assert re.search(f"^This shows the arbiter alone, because .*{reason}", output, re.MULTILINE), output
        assert ARBITER_HAS_RUN in output

    def assert_cluster_on_loopback(self, command, reason):
        output = self.must(command)
        assert re.search(f"^This cluster runs on loopback addresses, because .*{reason}", output, re.MULTILINE), output
        assert LOOPBACK_HAS_RUN in output


# ---- machines that cannot run the full demo. They come first, before the tests' own packages are installed ----


def test_demo_without_root_shows_the_arbiter_alone():
    Clone().assert_arbiter_alone("make demo", "use sudo")


@pytest.mark.parametrize(
    "wrapper, reason",
    [
        pytest.param("unshare -Ur", "user namespace", id="user namespace"),
        pytest.param(f"sudo {CONTAINER}", "--privileged", id="container"),
        pytest.param("sudo unshare --net sh -c 'ip link set lo up; $0 $@'", "Debian packages|unpacks", id="offline"),
    ],
)
def test_demo_runs_a_cluster_on_loopback(wrapper, reason):
    install("iproute2")
    Clone().assert_cluster_on_loopback(f"{wrapper} make demo", f"({reason})")


def test_arbiter_starts_after_a_plain_make():
    clone = Clone()
    clone.must("make")
    assert "QUORATE_DATA" in clone.must_fail("sudo build/corosync-qnetd-certutil -i")
    commands = shlex.quote(block("README.md", "try"))
    assert "*:5403" in clone.must(f"unshare --map-current-user --net --pid --fork bash -ec {commands}")


@pytest.fixture
def no_dpkg():
    programs = [*glob.glob("/usr/bin/dpkg*"), *glob.glob("/usr/bin/apt*")]
    for path in programs:
        os.rename(path, f"{path}.hidden")
    yield
    for path in programs:
        os.rename(f"{path}.hidden", path)


@pytest.mark.usefixtures("no_dpkg")
def test_without_dpkg_the_requirements_are_named():
    clone = Clone()
    assert "libmicrohttpd" in clone.must_fail("sudo make deps")
    assert "libmicrohttpd" in clone.must_fail("PKG_CONFIG_LIBDIR=/nowhere make")
    assert "does not use dpkg" in clone.must_fail("sudo make packages")
    clone.assert_cluster_on_loopback("sudo make demo", "no dpkg")


# ---- other ways to build ----


def test_targets_work_or_give_advice_after_configure():
    clone = Clone()
    clone.must("./autogen.sh && ./configure && make -j$(nproc)")
    assert "sudo make demo" in clone.must("make help")
    assert "node/quorate-device_" in clone.must("sudo make packages")
    assert "make distclean" in clone.must_fail("make quick")
    clone.assert_arbiter_alone("sudo make demo", "make distclean")
    clone.must("make distclean && make quick")


def test_warning_stops_only_ci_and_make_quick():
    plant = "echo '#warning planted' >>common/base/err.c"
    clone = Clone()
    clone.must(f"{plant}; make")
    assert "error: #warning planted" in clone.must_fail("sudo make quick")
    assert "error: #warning planted" in Clone().must_fail(f"{plant}; CI=true make")


# ---- an ordinary container ----


def test_demo_and_tests_pass_with_dockers_limits_and_no_ipv6():
    limits = """ip link set lo up
        echo 1 >/proc/sys/net/ipv6/conf/lo/disable_ipv6
        mount -t tmpfs -o size=64m,noexec none /dev/shm
        ulimit -l 8192"""
    container = f"sudo unshare --net --mount bash -ec '{limits}; {CONTAINER} $0 $@'"
    clone = Clone()
    clone.must("sudo .ci/packages build test")  # because the container has no network
    clone.assert_cluster_on_loopback(f"{container} make demo", "--privileged")
    output = clone.must(f"{container} make check")
    assert "this machine lacks the IPv6 address ::1" in output and "test_demo.py" not in output


# ---- machines that can run everything ----


def test_demo_runs_with_umask_027():
    assert CLUSTER_HAS_RUN in Clone(umask="027").must("sudo make demo")


def test_everything_works_with_umask_077():
    clone = Clone(umask="077")
    clone.assert_demo_and_tests_pass()
    clone.must("sudo make packages")
    listing = clone.must("for archive in build/packages/*/*.deb; do dpkg-deb --contents $archive; done")
    assert not [line for line in listing.splitlines() if line[7] != "r"]
    clone.must("sudo make install prefix=/opt/quorate systemdsystemunitdir=/opt/quorate/units")
    assert not must("find /opt/quorate ! -perm -o=r; rm -r /opt/quorate")


def test_demo_and_tests_pass_with_a_foreign_environment():
    """A German desktop behind a proxy, after a plain `su`, whose PATH lacks sbin, and with the README's variable."""
    install("locales")
    must("localedef -i de_DE -f UTF-8 de_DE.UTF-8")
    proxy = "all_proxy=http://127.0.0.1:9 ALL_PROXY=http://127.0.0.1:9"
    Clone().assert_demo_and_tests_pass(f"sudo env PATH=$PATH LANG=de_DE.UTF-8 TZ=CET-1CEST QUORATE_DATA=/x {proxy}")


def test_demo_and_tests_pass_with_a_space_and_accents_in_the_path():
    Clone(name="Téléchargements/my projects/quorate").assert_demo_and_tests_pass()


def test_demo_and_tests_pass_with_noexec_on_tmp():
    must("mount -t tmpfs -o noexec,nosuid,nodev none /tmp")
    try:
        Clone().assert_demo_and_tests_pass()
    finally:
        must("umount --lazy /tmp")


# ---- a node of a cluster. This comes last, because its packages stay installed ----


def test_demo_and_tests_pass_where_pacemaker_is_installed():
    install(CLUSTER_PACKAGES)
    Clone().assert_demo_and_tests_pass()


def test_demo_without_namespaces_leaves_a_node_alone():
    install(CLUSTER_PACKAGES)
    Clone().assert_arbiter_alone(f"sudo {CONTAINER} make demo", "--privileged")


def test_install_leaves_the_files_of_packages_alone():
    install(CLUSTER_PACKAGES)
    clone = Clone()
    for target in ("install", "install-exec", "install-strip", "uninstall"):
        assert "/usr/bin/corosync-qnetd (corosync-qnetd)" in clone.must_fail(f"sudo make {target}")
    for target in ("install-core-tools", "uninstall-core-tools"):
        assert "/usr/sbin/corosync-cfgtool (corosync)" in clone.must_fail(f"sudo make {target}")
    assert not must("dpkg --verify corosync corosync-qdevice corosync-qnetd")
    assert not must("find /usr -name 'quorate*' ! -path '/usr/src/*'")
    clone.must("make install DESTDIR=$HOME/stage")
