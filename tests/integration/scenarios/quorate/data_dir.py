# SPDX-License-Identifier: BSD-3-Clause
"""`quorate arbiter --data DIR`, in the ordinary build and as the static executable (`make soak NAME=static`)."""

import os
import pathlib
import re
import shutil
import struct
import subprocess
import urllib.error
import urllib.request

import pytest

from lab import attackers, qnet
from lab.arbiter import ARBITER_NUMBER, Arbiter
from lab.inbox import Inbox
from lab.programs import program
from lab.wait import Failure, wait_for

_USER = 5403
"""It is in no /etc/passwd."""
_PORT = 15403
_GUEST = 99
_START_S = 120
"""The first start makes two RSA keys, perhaps under emulation."""
_FILE_SIZE_MAX = 7_000_000
_RESIDENT_MAX = 8_000_000
_ARCHITECTURES = {"amd64": ("x86_64", 62), "arm64": ("aarch64", 183), "armv7": ("arm", 40)}
"""QEMU's name, and the machine number in ELF headers."""


class _DataArbiter(Arbiter):
    """What the ordinary and the static arbiter have in common. They set `data`, the directory as the arbiter sees it,
    and `outside`, as this process does, and define `command` and `tool`."""

    def __init__(self, lab):
        super().__init__(lab, lab.host("arbiter", {"arb": ARBITER_NUMBER}), "ours", [])
        lab.the_arbiter = self
        attackers.attach(lab, _GUEST)

    def start(self):
        self.process = self.host.start(
            self.command("arbiter", f"--data={self.data}", f"--port={_PORT}", "--", "-d"), log="arbiter"
        )
        self.meant_to_run = True
        wait_for("the arbiter to answer its tool", self._answers, _START_S)

    def quorate(self, *words, status=0, stdin=None, user=_USER):
        """Returns all of its output."""
        result = self.host.run(
            self.command(f"--data={self.data}", "--timeout=30", *words, user=user), stdin=stdin, timeout_s=_START_S
        )
        assert status is None or result.status == status, f"quorate {' '.join(words)} must exit with {status}: {result}"
        return result.out + result.err


class _OrdinaryArbiter(_DataArbiter):
    """Runs from the build directory."""

    def __init__(self, lab):
        super().__init__(lab)
        self.data = "/var/lib/home/arbiter"
        self.outside = self.host.path("lib", "home", "arbiter")
        self.outside.parent.mkdir()
        os.chown(self.outside.parent, _USER, _USER)
        # The user may not be able to reach the build directory where it is.
        self.host.run(["/usr/bin/mkdir", "/run/build"], ok=True)
        self.host.run(
            ["/usr/bin/mount", "--bind", os.path.dirname(program("corosync-qnetd", "ours")), "/run/build"], ok=True
        )
        self.host.run(["/usr/bin/mount", "--bind", "/run/build/corosync-qnetd", "/usr/bin/corosync-qnetd"], ok=True)

    @staticmethod
    def command(*words, user=_USER):
        return [
            "/usr/bin/setpriv",
            f"--reuid={user}",
            f"--regid={user}",
            "--clear-groups",
            "/run/build/quorate/quorate",
            *words,
        ]

    def tool(self, *options):
        return self.host.run([program("corosync-qnetd-tool", "ours"), *options], env={"QUORATE_DATA": self.data})


class _StaticArbiter(_DataArbiter):
    """Runs in a root directory that has nothing but the executable, /proc and the data directory."""

    def __init__(self, lab, architecture):
        super().__init__(lab)
        self.root = self.host.path("root")
        self.data, self.outside = "/data", self.root / "data"
        for directory in (self.outside, self.root / "proc"):
            directory.mkdir(parents=True)
        os.chown(self.outside, _USER, _USER)
        shutil.copy(program(f"static/quorate-{architecture}", "ours"), self.root / "quorate")
        self.host.run(["/usr/bin/mount", "-t", "proc", "proc", self.root / "proc"], ok=True)
        name, machine = _ARCHITECTURES[architecture]
        self.emulation = [] if name == os.uname().machine else self._emulate(name, machine)

    def _emulate(self, name, machine):
        """The executable starts its helpers from its own file, so the kernel must know the emulator. Since Linux 6.7 a
        user namespace can have binfmt_misc entries of its own, which leaves the machine's alone. Returns the words that
        enter that namespace.
        """
        holder = self.host.start(["/usr/bin/unshare", "--user", "/usr/bin/sleep", "infinity"], log="namespace")
        proc = pathlib.Path(f"/proc/{holder.pid}")
        wait_for("the user namespace", lambda: (proc / "comm").read_text() == "sleep\n", 10)
        for map_name in ("uid_map", "gid_map"):
            (proc / map_name).write_text("0 0 65536\n")
        enter = ["/usr/bin/nsenter", f"--user={proc}/ns/user"]
        magic = "".join(f"\\x{byte:02x}" for byte in struct.pack("<H", machine))
        script = (
            "mount -t binfmt_misc none /proc/sys/fs/binfmt_misc && "
            f"printf %s ':{name}:M:18:{magic}::/usr/bin/qemu-{name}-static:FP' >/proc/sys/fs/binfmt_misc/register && "
            "echo ready && exec sleep infinity"
        )
        mounted = self.host.start([*enter, "/usr/bin/unshare", "--mount", "/bin/sh", "-c", script], log="binfmt")
        wait_for("binfmt_misc", lambda: "ready" in mounted.text() or not mounted.running, 10)
        assert mounted.running, f"emulation needs qemu-user-static and Linux 6.7: {mounted.text()}"
        return enter

    def command(self, *words, user=_USER):
        return [
            *self.emulation,
            "/usr/sbin/chroot",
            f"--userspec={user}:{user}",
            "--groups=",
            self.root,
            "/quorate",
            *words,
        ]

    def tool(self, *options, name="corosync-qnetd-tool"):
        return self.host.run(self.command(name, *options), env={"QUORATE_DATA": self.data})


def _enrol_two_nodes(lab, arbiter):
    """Returns the running cluster."""
    arbiter.start()
    assert re.search(
        rf"quorate --data {arbiter.data} invite CLUSTER .* --port={_PORT}$", arbiter.log, re.M
    ), f"how to invite: {arbiter.log}"
    cluster = lab.cluster(start=False, tls="required", net={"port": _PORT})
    # As root, which must leave files that the arbiter's user can use.
    codes = re.findall(
        r"code (\S+)$", arbiter.quorate("invite", "alpha", "n1", "n2", f"--host={arbiter.address}", user=0), re.M
    )
    for node, code in zip(cluster.nodes.values(), codes, strict=True):
        shutil.rmtree(node.host.path("etc", "qdevice"))
        _join(node, arbiter, code)
    cluster.start()
    cluster.wait_all()
    assert {path.lstat().st_uid for path in arbiter.outside.rglob("*.pem")} == {_USER}, "owners of the files"
    return cluster


def _join(node, arbiter, code):
    node.host.run(
        [program("quorate/quorate", "ours"), "--timeout=20", "enrol", arbiter.address, "--port", _PORT],
        stdin=code + "\n",
        timeout_s=_START_S,
        ok=True,
    )


def _ask_for_messages(arbiter):
    """The static executable has to find the CA certificates, here where Red Hat keeps them."""
    lab, is_static = arbiter.lab, isinstance(arbiter, _StaticArbiter)
    inbox = Inbox(lab.wires.address("arb", _GUEST), lab.scratch if is_static else None, lab.note)
    if is_static:
        assert "no CA certificates" in arbiter.quorate("notify", inbox.url, status=3), "TLS without a CA"
        bundle = arbiter.root / "etc/pki/tls/certs/ca-bundle.crt"
        bundle.parent.mkdir(parents=True)
        bundle.write_bytes(inbox.ca.read_bytes())
    arbiter.quorate("notify", inbox.url, user=0)
    return inbox


def _decide_a_split(arbiter, cluster):
    inbox = _ask_for_messages(arbiter)
    cluster.partition([1], [2])
    inbox.wait("Cluster alpha is split")
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    shown = arbiter.quorate("status", status=None)
    assert "alpha" in shown and "split" in shown, f"quorate shows the split: {shown}"
    assert "split" in arbiter.quorate("doctor", status=None), "quorate doctor finds the split"
    cluster.heal()
    cluster.wait_all()


def _serve_the_page(arbiter):
    serve = arbiter.host.start(
        arbiter.command(f"--data={arbiter.data}", "serve", f"--listen={arbiter.address}:5480", "--public"), log="serve"
    )

    def fetch(path):
        assert serve.running, f"quorate serve has ended: {serve.text()}"
        try:
            with urllib.request.urlopen(f"http://{arbiter.address}:5480/{path}", timeout=60) as answer:
                return answer.read().decode()
        except (urllib.error.URLError, ConnectionError):
            return ""

    wait_for("the cluster on the page", lambda: '"alpha"' in fetch("status.json"), 60)
    assert "<html" in fetch(""), "the page"
    http = pathlib.Path(f"/proc/{serve.pid}/task/{serve.pid}/children").read_text().split()[0]
    sees_keys = os.path.exists(f"/proc/{http}/root{arbiter.data}/certificates")
    assert (
        "cannot be isolated" in serve.text()
    ) == sees_keys, "a warning if, and only if, the HTTP process can reach the keys"
    serve.stop()


def _through_the_package(lab, backup):
    """Restores it into an NSS database on another host, and returns a backup of that."""
    host, quorate = lab.host("package", {"arb": _GUEST - 1}), program("quorate/quorate", "ours")
    host.run([quorate, "restore", "-", "--yes"], stdin=backup, timeout_s=_START_S, ok=True)
    assert host.path("etc", "qnetd", "nssdb", "cert9.db").exists(), "the package has an NSS database"
    return host.run([quorate, "backup", "-"], ok=True).out


def _back_up_and_restore(arbiter, cluster):
    """Returns with the restored arbiter serving the cluster."""
    (code,) = re.findall(r"code (\S+)$", arbiter.quorate("invite", "alpha", "n1", f"--host={arbiter.address}"), re.M)
    backup = arbiter.host.run(arbiter.command(f"--data={arbiter.data}", "backup", "-"), ok=True).out
    backup = _through_the_package(arbiter.lab, backup)
    refusal = arbiter.quorate("restore", "-", "--replace", stdin=backup, status=3)
    assert "is running" in refusal, "a running arbiter is left alone"
    arbiter.stop()
    assert "--replace" in arbiter.quorate("restore", "-", stdin=backup, status=3), "nothing is overwritten silently"
    refusal = arbiter.quorate("restore", "-", "--replace", stdin=backup[:-9], status=3)
    assert "not a backup" in refusal, "a truncated backup is refused"
    assert list(arbiter.outside.glob("run/state/*")), "the stopped arbiter has records"
    shown = arbiter.quorate("restore", "-", "--replace", "--yes", stdin=backup)
    assert f"-- -p {_PORT} -d" in " ".join(shown.split()), f"the options of the backup: {shown}"
    assert list(arbiter.outside.glob("run/state/*")) == [], "grants after a restore"
    assert list(arbiter.outside.glob("lib/agreement-*")), "the agreement is kept"
    assert len(list(arbiter.outside.glob("before-restore-*"))) == 1, "copies of the previous state"
    arbiter.start()
    assert (
        "not known for certain" in arbiter.log and "new CA" not in arbiter.log
    ), f"the restored arbiter is careful: {arbiter.log}"
    cluster.wait_all()
    _join(cluster.nodes[1], arbiter, code)


@pytest.mark.ci
def test_data_dir_arbiter__ordinary_user_enrols_nodes_and_decides_a_split(lab):
    """An ordinary user runs an arbiter in one directory. It enrols two nodes and decides a split; quorate and its page
    show it; it distrusts its records after a reboot, and is backed up and restored."""
    lab.device_flavour = "ours"
    arbiter = _OrdinaryArbiter(lab)
    assert "no arbiter in" in arbiter.quorate("status", status=3), "only `arbiter` and `restore` create the directory"
    cluster = _enrol_two_nodes(lab, arbiter)
    wait_for("the agreement", lambda: list(arbiter.outside.glob("lib/agreement-*")), 60)
    _decide_a_split(arbiter, cluster)
    _serve_the_page(arbiter)

    arbiter.kill()
    marker = arbiter.outside / "run/state/marker"
    marker.write_text(re.sub(r"(?m)^boot .*", "boot " + "0" * 36, marker.read_text()))
    arbiter.start()
    assert "the machine was rebooted" in arbiter.log, f"records of another boot are not trusted: {arbiter.log}"
    cluster.wait_all()

    _back_up_and_restore(arbiter, cluster)
    for path in ("/run/corosync-qnetd", "/var/lib/corosync-qnetd", "/etc/corosync/qnetd"):
        assert arbiter.host.run(["/usr/bin/find", path, "-mindepth", "1"]).out == "", f"files in {path}"


def test_data_dir_lost_certificates__arbiter_makes_no_new_ca(lab):
    """An arbiter that has lost its certificates makes no new CA. Root's backup brings them back, also into a new
    directory."""
    arbiter = _OrdinaryArbiter(lab)
    arbiter.start()
    ca = (arbiter.outside / "certificates/pem/ca.key").read_bytes()
    assert "runs already" in arbiter.quorate("arbiter", status=1), "one arbiter for each directory"
    arbiter.quorate("backup", "/var/log/backup", user=0)
    assert arbiter.host.path("log", "backup").stat().st_mode & 0o777 == 0o600, "mode of the backup"
    assert "exists" in arbiter.quorate("backup", "/var/log/backup", user=0, status=3), "a backup is not overwritten"
    arbiter.stop()

    shutil.rmtree(arbiter.outside / "certificates")
    doctor = arbiter.quorate("doctor", status=2)
    assert "Otherwise start quorate arbiter" in " ".join(doctor.split()), f"the remedy for a stopped arbiter: {doctor}"
    assert "are missing" in arbiter.quorate("arbiter", status=3), "it refuses to start"
    assert not (arbiter.outside / "certificates/pem").exists(), "it has made no CA"
    arbiter.quorate("restore", "/var/log/backup", "--yes", user=0)
    arbiter.start()
    arbiter.stop()

    shutil.rmtree(arbiter.outside)
    arbiter.quorate("restore", "-", "--yes", stdin=arbiter.host.path("log", "backup").read_text())
    arbiter.start()
    assert (arbiter.outside / "certificates/pem/ca.key").read_bytes() == ca, "the CA"


def _connect_cluster(arbiter, name, key):
    """Two imitated nodes, with a certificate that the static corosync-qnetd-certutil has signed. Returns their
    connections."""
    subprocess.run(
        ["/usr/bin/openssl", "req", "-new", "-key", key, "-subj", f"/CN={name}", "-out", arbiter.outside / "request"],
        check=True,
    )
    signed = arbiter.tool("-s", "-c", "/data/request", "-n", name, name="corosync-qnetd-certutil")
    assert signed.status == 0, f"signing: {signed}"
    context = attackers.trusting_context()
    context.load_cert_chain(arbiter.outside / f"certificates/pem/cluster-{name}.pem", key)
    nodes = [
        qnet.Probe(arbiter.address, context, port=_PORT, timeout_s=60).join(name, node_id, heartbeat_ms=120000)
        for node_id in (1, 2)
    ]
    for node in nodes:
        node.send(qnet.lists([1, 2]))
    for node in nodes:
        node.wait_vote(qnet.ACK)
    return nodes


def _check_footprint(lab, arbiter):
    key = lab.scratch / "key.pem"
    subprocess.run(["/usr/bin/openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    connections = [_connect_cluster(arbiter, f"c{number}", key) for number in range(9)]
    status = arbiter.status()
    assert (status["Connected clusters"], status["Connected clients"]) == ("10", "20"), "clusters and nodes"
    size, resident = (arbiter.root / "quorate").stat().st_size, arbiter.process.rss_kib() * 1024
    lab.note(
        f"{size / 1e6:.1f} MB on disk"
        + ("" if arbiter.emulation else f", {resident / 1e6:.1f} MB resident with ten clusters")
    )
    if size > _FILE_SIZE_MAX or (
        resident > _RESIDENT_MAX and not arbiter.emulation
    ):  # the emulator's memory says nothing
        raise Failure(f"too large: {size} bytes on disk, {resident} resident")
    for nodes in connections:
        for node in nodes:
            node.close()


@pytest.mark.soak
@pytest.mark.parametrize("architecture", _ARCHITECTURES)
def test_static_executable__serves_a_cluster_from_an_empty_root(lab, architecture):
    """The static executable, in an otherwise empty root and as an ordinary user, enrols two nodes with upstream's
    device, decides a split, serves its page, stays small with ten clusters, and is backed up and restored."""
    arbiter = _StaticArbiter(lab, architecture)
    version = arbiter.quorate("--version")
    assert re.fullmatch(r"quorate \S+ \(commit \w+, static\)\n", version), "the version names the build"
    cluster = _enrol_two_nodes(lab, arbiter)
    _decide_a_split(arbiter, cluster)
    _serve_the_page(arbiter)
    _check_footprint(lab, arbiter)
    _back_up_and_restore(arbiter, cluster)
    assert sorted(os.listdir(arbiter.root)) == ["data", "etc", "proc", "quorate"], "the root directory"
