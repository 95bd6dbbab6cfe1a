# SPDX-License-Identifier: BSD-3-Clause
"""The demo shows as much as the machine allows, leaves nothing behind, and never hides a failure."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

import pytest

from build_info import BUILD, SRC
from lab import isolate, loopback, runner

ON_LOOPBACK = "This cluster runs on loopback addresses"
ALONE = "This shows the arbiter alone"
CONTAINER = ["setpriv", "--bounding-set=-sys_admin"]
TIMEOUT_S = 600

_MAKE_BARE = """
mount -t tmpfs none /run
cp -a /etc /run/etc
rm -rf /run/etc/corosync* /run/etc/pacemaker* # of the unpacked packages; the sandbox hides the machine's own
mount --bind /run/etc /etc
for directory in /dev/shm /run /var/lib /var/log; do mount --no-mtab -t tmpfs none $directory; done
ip link set lo up
"""


@pytest.fixture(name="demo")
def demo_fixture():
    with tempfile.TemporaryDirectory(prefix="qr-") as directory:  # short enough for the path of a socket
        yield Demo(pathlib.Path(directory))


class Demo:
    """Runs the demo on a machine without cluster software. Its scratch directory is made in `temporary`."""

    def __init__(self, directory):
        self.directory = directory
        self.build = BUILD
        self.temporary = directory / "tmp"
        self.temporary.mkdir()
        self.has_sandbox = not runner.missing()
        if not self.has_sandbox and (lacking := loopback.missing()):
            pytest.skip(f"needs {lacking}")
        self.wrapper = CONTAINER if self.has_sandbox else []

    def on_bare_machine(self, test):
        """Call `test()` in a sandbox that hides the machine's cluster software. Without one, call it directly."""

        def inside():
            subprocess.run(["sh", "-ec", _MAKE_BARE], check=True)
            test()

        if self.has_sandbox:
            isolate.call(inside, TIMEOUT_S)
        else:
            test()

    def need_sandbox(self):
        if lacking := runner.missing(also_unpacked=["usr/sbin/pacemakerd"]):
            pytest.skip(f"needs {lacking}")

    def replace_program(self, name, script):
        """Put a shell script in the place of one of the build's programs."""
        self.build = self.directory / "build"
        self.build.mkdir()
        for path in BUILD.iterdir():
            if path.name != name:
                (self.build / path.name).symlink_to(path)
        (self.build / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (self.build / name).chmod(0o755)

    def start(self, **options):
        command = [*self.wrapper, sys.executable, SRC / "tests/integration/demo.py"]
        environment = {**os.environ, "Q_BUILD": str(self.build), "TMPDIR": str(self.temporary)}
        return subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True, **options)

    def run(self, status=0):
        """Return the demo's output. It must end with this exit status."""
        with self.start() as process:
            output = process.stdout.read()
        assert process.returncode == status, output
        return output

    def run_into_head(self, lines):
        """Read this many lines and close the pipe, as `head` does. The demo must then end quietly."""
        with self.start(stderr=subprocess.PIPE) as process:
            for _ in range(lines):
                assert process.stdout.readline()
            process.stdout.close()
            errors = process.stderr.read()
        assert (process.returncode, errors) == (0, "")
        assert not list(self.temporary.iterdir())
        assert not loopback.processes_below(self.temporary)

    def assert_nothing_is_left(self):
        assert not list(self.temporary.iterdir())
        assert not loopback.cluster_files()
        assert not loopback.processes_below(self.temporary)
        if self.has_sandbox:  # elsewhere, other tests use these directories too
            assert not [name for path in ("/dev/shm", "/run", "/var/lib", "/var/log") for name in os.listdir(path)]


# ---- a cluster on loopback addresses ----


@pytest.mark.check
@pytest.mark.scenario
def test_container_gets_a_real_cluster_and_keeps_nothing(demo):
    def test():
        output = demo.run()
        assert output.startswith(ON_LOOPBACK) and "n2 had quorum all the time" in output, output
        demo.assert_nothing_is_left()

    demo.on_bare_machine(test)


@pytest.mark.scenario
@pytest.mark.parametrize(
    "number", [pytest.param(signal.SIGINT, marks=pytest.mark.ci), signal.SIGTERM], ids=lambda number: number.name
)
def test_interrupted_cluster_leaves_nothing(demo, number):
    def test():
        with demo.start() as process:
            assert any("is healthy" in line for line in process.stdout)
            assert loopback.processes_below(demo.temporary)
            process.send_signal(number)
            assert "Interrupted" in process.stdout.read()
        assert process.returncode == 130
        demo.assert_nothing_is_left()

    demo.on_bare_machine(test)


@pytest.mark.scenario
def test_cluster_whose_output_is_closed_leaves_nothing(demo):
    def test():
        demo.run_into_head(5)
        demo.assert_nothing_is_left()

    demo.on_bare_machine(test)


@pytest.mark.scenario
def test_arbiter_without_leases_fails_the_cluster(demo):
    demo.need_sandbox()
    demo.replace_program("corosync-qnetd", f'exec "{BUILD}/corosync-qnetd" "$@" -S vote_lease=upstream')

    def test():
        output = demo.run(status=1)
        assert output.startswith(ON_LOOPBACK) and "The demo has failed" in output and ALONE not in output, output
        assert not loopback.processes_below(demo.temporary)

    demo.on_bare_machine(test)


_CALLS_WITH_PATHS = """
    access bind chdir chmod chown connect creat euidaccess faccessat fchmodat fchownat fopen fstatat ftw glob
    inotify_add_watch lchown link linkat lstat mkdir mkdirat mkdtemp mkfifo mknod mkostemp mkstemp nftw open openat
    opendir readlink readlinkat realpath remove rename renameat renameat2 rmdir scandir shm_open stat statfs statvfs
    statx symlink symlinkat truncate unlink unlinkat utime utimensat utimes
""".split()


def _symbols(path, which):
    listing = subprocess.check_output(["nm", "--dynamic", f"--{which}-only", path], text=True)
    return {line.split()[-1].split("@")[0] for line in listing.splitlines()}


@pytest.mark.ci
def test_library_covers_the_calls_that_take_a_path(tmp_path):
    runner.compile_c("loopback-host.c", tmp_path / "library", "-shared", "-fPIC")
    names = "corosync-core corosync-qdevice corosync-qdevice-net-certutil corosync-qnetd corosync-qnetd-certutil"
    files = [BUILD / name for name in (*names.split(), "corosync-qnetd-tool", "quorate/quorate")]
    files += re.findall(r"=> (\S*/libqb\S*)", subprocess.check_output(["ldd", files[0]], text=True))
    imported = set().union(*(_symbols(path, "undefined") for path in files))
    takes_a_path = re.compile(rf"(__)?({'|'.join(_CALLS_WITH_PATHS)})(64)?(_2|_chk)?")
    assert not set(filter(takes_a_path.fullmatch, imported)) - _symbols(tmp_path / "library", "defined")


# ---- the arbiter alone ----


@contextlib.contextmanager
def _cluster_file():
    pathlib.Path("/var/lib/corosync").mkdir()
    yield "/var/lib/corosync"


@contextlib.contextmanager
def _cluster_daemon():
    with subprocess.Popen(["/usr/sbin/pacemakerd", "1000"], executable=shutil.which("sleep")) as daemon:
        try:
            yield "pacemakerd"
        finally:
            daemon.kill()


@contextlib.contextmanager
def _cluster_socket():
    with socket.socket(socket.AF_UNIX) as cmap:
        cmap.bind(loopback.CMAP_SOCKET)
        cmap.listen()
        yield "corosync"


@pytest.mark.scenario
@pytest.mark.parametrize("plant", [pytest.param(_cluster_file, marks=pytest.mark.ci), _cluster_daemon, _cluster_socket])
def test_machine_with_cluster_software_gets_the_arbiter_alone(demo, plant):
    def test():
        with plant() as name:
            output = demo.run()
        first_line, second_line = output.splitlines()[:2]
        assert ALONE in first_line and "--privileged" in first_line and second_line.endswith(f"this one has {name}.")
        assert "Fifty-Fifty split" in output and "LMS" in output

    demo.need_sandbox()
    demo.on_bare_machine(test)


@pytest.mark.ci
def test_arbiter_that_moves_the_vote_too_soon_fails_the_demo(demo):
    def test():
        with _cluster_file():
            assert "node 2 got the vote while node 1 could still use it" in demo.run(status=1)

    demo.need_sandbox()
    demo.replace_program("corosync-qnetd", f'exec "{BUILD}/corosync-qnetd" "$@" -S vote_lease=upstream')
    demo.on_bare_machine(test)


@pytest.mark.ci
@pytest.mark.parametrize("lines", [0, 5])
def test_arbiter_alone_whose_output_is_closed_leaves_nothing(demo, lines):
    def test():
        with _cluster_file():
            demo.run_into_head(lines)

    demo.need_sandbox()
    demo.on_bare_machine(test)


# ---- the full demo ----


@pytest.mark.scenario
def test_full_demo_whose_output_is_closed_leaves_nothing(demo):
    demo.need_sandbox()
    demo.wrapper = []
    demo.run_into_head(1)


@pytest.mark.ci
def test_failed_cluster_shows_the_log_and_does_not_fall_back(demo):
    demo.need_sandbox()
    demo.replace_program("corosync-qnetd", "echo 'error: planted'; exit 1")
    demo.wrapper = []
    output = demo.run(status=1)
    assert "\n  error: planted" in output
    assert ALONE not in output and ON_LOOPBACK not in output
