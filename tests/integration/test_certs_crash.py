# SPDX-License-Identifier: BSD-3-Clause
"""Kills the certificate tools at their system calls.

After each kill, no file may have loose permissions, an existing database must be complete, and repeating the command
must succeed. strace counts the calls of an undisturbed run, and then kills the tool just before the Nth call of each
kind. All calls with a visible effect are tried. Of the writes to files that are not visible yet, only one of each kind
is tried, except in the tests marked soak. For enrol and --renew, the arbiter keeps running.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import socket
import stat
import subprocess
import time

import pytest

from build_info import BUILD, SANITIZED
from lab import isolate, runner

QNETD = str(BUILD / "corosync-qnetd-certutil")
DEVICE = str(BUILD / "corosync-qdevice-net-certutil")
QUORATE = str(BUILD / "quorate/quorate")
DAEMON, ENROL = str(BUILD / "corosync-qnetd"), str(BUILD / "corosync-qnetd-enrol")
PLACE = pathlib.Path("/etc/corosync")
STATE = pathlib.Path("/var/lib/corosync-qnetd")
ARBITER, NODE = PLACE / "qnetd/nssdb", PLACE / "qdevice/net/nssdb"
ARBITER_PEM, NODE_PEM = PLACE / "qnetd/pem", PLACE / "qdevice/net/pem"
COMMAND_S = 120
"""No command takes that long, not even under strace on a busy machine."""
STEP_S = 3600
STEPS = (
    "-i on the arbiter",
    "-i on a node",
    "-r",
    "-s",
    "invite",
    "revoke",
    "-M",
    "-m, replacing another",
    "-M --pem, replacing another",
    "enrol",
    "--renew",
    "enrol --pem",
    "--renew of the arbiter",
    "--roll-over begin",
    "--renew --pem, of two CAs",
    "--roll-over finish",
    "--roll-over begin --pem",
    "--roll-over finish --pem",
)
"""The names of the steps that prepare() takes."""

VISIBLE = (
    "rename",
    "renameat",
    "renameat2",
    "mkdir",
    "mkdirat",
    "unlinkat",
    "rmdir",
    "chmod",
    "fchmodat",
    "fchownat",
    "link",
    "linkat",
    "symlink",
    "symlinkat",
)
HIDDEN = (
    "write",
    "pwrite64",
    "pwritev",
    "unlink",
    "ftruncate",
    "fchmod",
    "fchown",
    "chown",
    "fsync",
    "fdatasync",
    "fallocate",
)


@dataclasses.dataclass
class Step:
    """One command: its starting point, and what must exist when it has been run again."""

    name: str
    argv: list
    database: pathlib.Path
    nicknames: frozenset
    """Contents of a complete database; empty: PEM."""
    before: pathlib.Path = None
    former: frozenset = frozenset()
    """Contents of the arbiter's database before a step in the CA rollover; every certificate in it has its key, before
    and after."""
    calls: dict = None
    asks: bool = False
    """Whether the command needs a running arbiter."""
    code: str = ""

    @property
    def strace(self):
        """The children of quorate only gather facts, and it survives their death."""
        return ["strace"] if self.argv[0] == QUORATE else ["strace", "-f"]


CA = frozenset({"QNet CA", "QNetd Cert"})
BOTH = CA | {"/CN=QNet CA"}
TRUST = frozenset({"QNet CA"})
CLUSTER = frozenset({"QNet CA", "Cluster Cert"})


def quiet(argv, code="", **options):
    return subprocess.run(
        [str(word) for word in argv],
        input=code,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
        cwd="/",
        timeout=COMMAND_S,
        **options,
    )


def must(argv):
    done = quiet(argv)
    if done.returncode != 0:
        raise AssertionError(f"{argv}: status {done.returncode}: {done.stdout}")
    return done.stdout


def in_sandbox(function, environment):
    """Call the function on a host that has no certificates, and no network but loopback."""

    def inside():
        isolate.mount("tmpfs", PLACE, "tmpfs", 0, "mode=755")
        isolate.mount("tmpfs", STATE.parent, "tmpfs", 0, "mode=755")
        (PLACE / "qnetd").mkdir()
        must(["ip", "link", "set", "lo", "up"])
        os.environ.update(environment)
        return function()

    return isolate.call(inside, STEP_S)


class Arbiter:
    """The daemon, for the duration of the with statement, with the present contents of its database."""

    def __init__(self, directory):
        self.directory = directory
        self.process = None

    def __enter__(self):
        files = ",".join(f"{name}={self.directory}/{name}" for name in ("lock_file", "local_socket_file"))
        log = open(self.directory / "arbiter.log", "wb")
        with log:
            self.process = subprocess.Popen(
                [DAEMON, "-f", "-S", f"enrol_program={ENROL},{files}"],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self._wait()
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def _wait(self):
        end = time.monotonic() + 60
        while True:
            try:
                socket.create_connection(("127.0.0.1", 5403)).close()
                return
            except ConnectionRefusedError:
                assert time.monotonic() < end and self.process.poll() is None, (
                    self.directory / "arbiter.log"
                ).read_text()
                time.sleep(0.02)


def restore_node(state):
    """Restore only the node's files, and which codes were used."""
    for path, kept in (
        (PLACE / "qdevice", state / "place/qdevice"),
        (STATE / "invitations", state / "state" / STATE.name / "invitations"),
    ):
        shutil.rmtree(path, ignore_errors=True)
        if kept.exists():
            shutil.copytree(kept, path, symlinks=True)


def save(state):
    shutil.copytree(PLACE, state / "place", symlinks=True)
    shutil.copytree(STATE.parent, state / "state", symlinks=True)


def restore(state):
    for one in (*PLACE.iterdir(), *STATE.parent.iterdir()):
        shutil.rmtree(one)
    shutil.copytree(state / "place", PLACE, dirs_exist_ok=True, symlinks=True)
    shutil.copytree(state / "state", STATE.parent, dirs_exist_ok=True, symlinks=True)


def listed(database):
    """Nicknames, and the number of keys, as certutil shows them; None if the database cannot be used."""
    certificates = quiet(["certutil", "-L", "-d", database])
    keys = quiet(["certutil", "-K", "-d", database, "-f", database / "pwdfile.txt"])
    if certificates.returncode != 0:
        return None
    return frozenset(re.findall(r"^(\S.*?) +\w*,\w*,\w*\s*$", certificates.stdout, re.M)), len(
        re.findall(r"^<", keys.stdout, re.M)
    )


def keys_match(database):
    """Whether the node's PEM certificate has its key beside it, and the node has the CA it should trust."""
    own, ca_certs = database / "node.pem", database / "ca.pem"
    certificate = quiet(["openssl", "x509", "-in", own, "-noout", "-pubkey"]).stdout
    if quiet(["openssl", "pkey", "-in", own, "-pubout"]).stdout != certificate or "BEGIN PUBLIC KEY" not in certificate:
        return False
    return not ca_certs.exists() or quiet(["openssl", "verify", "-CAfile", ca_certs, own]).returncode == 0


def server_verifies():
    """Whether the arbiter's PEM certificate has its key and comes from a stored CA; likewise the CA that signs."""
    own, ca, trusted = ARBITER_PEM / "server.pem", ARBITER_PEM / "ca.key", ARBITER_PEM / "ca.pem"
    return all(
        quiet(["openssl", "pkey", "-in", one, "-pubout"]).stdout
        == quiet(["openssl", "x509", "-in", one, "-noout", "-pubkey"]).stdout
        and quiet(["openssl", "verify", "-CAfile", trusted, one]).returncode == 0
        for one in (own, ca)
    )


def loose():
    """Files that everybody can read but should not, or that others than the owner can write."""
    found = []
    for path in (*PLACE.rglob("*"), *STATE.parent.rglob("*")):
        mode = stat.S_IMODE(path.lstat().st_mode)
        public = path.is_dir() and path in (PLACE / "qnetd", PLACE / "qdevice", PLACE / "qdevice/net")
        public = public or path.name in ("qnetd-cacert.crt", "ca.pem", "signed", "packed")
        if mode & 0o022 or (mode & 0o007 and not public):
            found.append(f"{path} {mode:o}")
    return found


def check_whole(step, after_all):
    """What is wrong with the database, if anything. After a kill it may be the former one, or be missing."""
    if step.nicknames:
        if not (step.database / "cert9.db").exists():
            return "no database" if after_all else None
        state = listed(step.database)
        if state is None:
            return "a database that cannot be opened"
        expected = (
            {step.nicknames} if after_all else {step.nicknames, TRUST if step.nicknames == CLUSTER else step.nicknames}
        )
        if step.former and not after_all:
            expected.add(step.former)
        if state[0] not in expected:
            return f"nicknames {sorted(state[0])}"
        if step.former and (state[1] < len(state[0]) or (after_all and state[1] > len(state[0]))):
            return f"{state[1]} keys of {len(state[0])} certificates"
        if after_all and (step.asks or step.name.startswith("-m")) and state[1] != 1:
            return f"{state[1]} keys"
        return None
    if step.database == ARBITER_PEM and not server_verifies():
        return "an arbiter's certificate that does not go with its key, or with its CAs and theirs"
    if (step.database / "node.pem").exists() and not keys_match(step.database):
        return "a certificate that does not go with its key, or with the CAs"
    return "no CA" if after_all and not (step.database / "ca.pem").exists() else None


def try_point(step, call, number):
    """Kill before the number-th such call, look, run again, look; returns what is wrong."""
    if step.asks:
        restore_node(step.before)
    else:
        restore(step.before)
    killed = quiet(
        [
            *step.strace,
            "-qq",
            "-o",
            "/dev/null",
            "-e",
            f"trace={call}",
            "-e",
            f"inject={call}:signal=KILL:when={number}",
            *step.argv,
        ],
        step.code,
    )
    if killed.returncode not in (137, -9):
        return f"ended with status {killed.returncode} instead of being killed: {killed.stdout}"
    wrong = loose()
    if wrong:
        return "permissions: " + ", ".join(wrong)
    wrong = check_whole(step, False)
    if wrong:
        return "after the kill: " + wrong
    again = quiet(step.argv, step.code)
    complete = again.returncode == 1 and step.argv[1] == "-i" and "already exists" in again.stdout
    # Killed when only the message was missing.
    complete = complete or (
        again.returncode == 3 and step.argv[1] == "enrol" and "already has a certificate" in again.stdout
    )
    if again.returncode != 0 and not complete:
        return f"the next run ends with status {again.returncode}: {again.stdout}"
    wrong = check_whole(step, True)
    if wrong:
        return "after the next run: " + wrong
    left = [
        str(path)
        for path in PLACE.rglob("*")
        if (path.name.startswith(".") and not complete) or path.match("qdevice/net/enrol-*")
    ]
    return "left behind: " + ", ".join(left) if left else None


def points(step, everything):
    # Commands that ask an arbiter take the same steps as -m, and a CA rollover those of -i; they differ in which file
    # gets its name when.
    few = step.asks or step.former
    visible = ("renameat",) if few else VISIBLE
    for call, count in sorted(step.calls.items()):
        if few and not everything and call not in visible and call not in ("unlinkat", "write"):
            continue
        numbers = range(1, count + 1) if everything or call in visible else [(count + 1) // 2]
        for number in numbers:
            yield call, number


def prepare(states):
    """Run the whole flow once; save the state before each step, and count its calls."""
    steps = []

    def step(name, argv, database, nicknames, **more):
        one = Step(name, [str(word) for word in argv], database, nicknames, states / str(len(steps)), **more)
        save(one.before)
        trace = states / "trace"
        done = quiet(
            [
                *one.strace,
                "--seccomp-bpf",
                "-qq",
                "-o",
                trace,
                "-e",
                "trace=" + ",".join(VISIBLE + HIDDEN),
                *one.argv,
            ],
            one.code,
        )
        assert done.returncode == 0, f"{name}: {done.stdout}"
        names = re.findall(r"^(?:\d+\s+)?(\w+)\(", trace.read_text(errors="replace"), re.M)
        one.calls = {call: names.count(call) for call in set(names)}
        steps.append(one)

    def new_certificate(*form):
        stored = re.findall(r"stored in (.+)", must([DEVICE, "-r", "-n", "c", *form]))[-1]
        shutil.copy(
            re.findall(r"stored in (.+)", must([QNETD, "-s", "-c", stored, "-n", "c", *form]))[-1],
            PLACE / "qnetd/signed",
        )

    step("-i on the arbiter", [QNETD, "-i"], ARBITER, CA)
    step("-i on a node", [DEVICE, "-i", "-c", ARBITER / "qnetd-cacert.crt"], NODE, TRUST)
    step("-r", [DEVICE, "-r", "-n", "c"], NODE, TRUST)
    step("-s", [QNETD, "-s", "-c", NODE / "qdevice-net-node.crq", "-n", "c"], ARBITER, CA)
    step("invite", [QUORATE, "invite", "--force", "c", "n1", "n2"], ARBITER, CA)
    step("revoke", [QUORATE, "revoke", "--force", "c"], ARBITER, CA)
    step("-M", [DEVICE, "-M", "-c", ARBITER / "cluster-c.crt"], NODE, CLUSTER)
    # Another node, whose certificate is replaced.
    shutil.copy(NODE / "qdevice-net-node.p12", PLACE / "qnetd/packed")
    new_certificate()
    must([DEVICE, "-M", "-c", PLACE / "qnetd/signed"])
    shutil.copy(PLACE / "qnetd/packed", NODE / "packed-before")
    (NODE / "packed-before").chmod(0o600)
    step("-m, replacing another", [DEVICE, "-m", "-c", NODE / "packed-before"], NODE, CLUSTER)
    must([QNETD, "-i", "--pem"])
    must([DEVICE, "-i", "--pem", "-c", ARBITER_PEM / "ca.pem"])
    new_certificate("--pem")
    must([DEVICE, "-M", "--pem", "-c", PLACE / "qnetd/signed"])
    new_certificate("--pem")
    step("-M --pem, replacing another", [DEVICE, "-M", "--pem", "-c", PLACE / "qnetd/signed"], NODE_PEM, frozenset())
    shutil.rmtree(PLACE / "qdevice")
    (PLACE / "qdevice/net").mkdir(parents=True)
    must([QUORATE, "revoke", "--force", "c"])  # or the certificates above would keep the name reserved
    codes = must([QUORATE, "invite", "--force", "c", "n1", "n2"]).split()
    codes = [word for word in codes if re.fullmatch(r"[0-9A-Z]{5}(-[0-9A-Z]{5}){3}", word)]
    with Arbiter(states):
        step("enrol", [QUORATE, "enrol", "127.0.0.1", "--node=n1"], NODE, CLUSTER, asks=True, code=codes[0])
        step("--renew", [DEVICE, "--renew", "--host", "127.0.0.1"], NODE, CLUSTER, asks=True)
        shutil.rmtree(PLACE / "qdevice")
        (PLACE / "qdevice/net").mkdir(parents=True)
        step(
            "enrol --pem",
            [QUORATE, "enrol", "127.0.0.1", "--node=n2", "--pem"],
            NODE_PEM,
            frozenset(),
            code=codes[1],
            asks=True,
        )
    step("--renew of the arbiter", [QNETD, "--renew"], ARBITER, CA, former=CA)
    step("--roll-over begin", [QNETD, "--roll-over", "begin"], ARBITER, BOTH, former=CA)
    with Arbiter(states):
        step(
            "--renew --pem, of two CAs",
            [DEVICE, "--renew", "--host", "127.0.0.1", "--pem"],
            NODE_PEM,
            frozenset(),
            asks=True,
        )
    step("--roll-over finish", [QNETD, "--roll-over", "finish", "--force"], ARBITER, CA, former=BOTH)
    for name in ("begin", "finish"):
        step(f"--roll-over {name} --pem", [QNETD, "--pem", "--roll-over", name, "--force"], ARBITER_PEM, frozenset())
    return steps


@pytest.fixture(scope="module", params=["sample", pytest.param("all", marks=pytest.mark.soak)])
def everything(request):
    """Whether to kill at every call, and with real RSA keys."""
    if SANITIZED:
        pytest.skip("needs a build without sanitizers")  # which is ten times as fast
    if lacking := runner.missing():
        pytest.skip("needs " + lacking)
    return request.param == "all"


@pytest.fixture(scope="module")
def environment(everything, tmp_path_factory):
    if everything:
        return {}
    library = tmp_path_factory.mktemp("preload") / "quick-keys.so"
    runner.compile_c("quick-keys.c", library, "-shared", "-fPIC")
    return {"LD_PRELOAD": str(library)}


@pytest.fixture(scope="module")
def steps(environment, tmp_path_factory):
    states = tmp_path_factory.mktemp("states")
    found = {step.name: step for step in in_sandbox(lambda: prepare(states), environment)}
    assert tuple(found) == STEPS
    return found


@pytest.mark.parametrize("name", STEPS)
def test_next_run_repairs_a_kill(name, steps, everything, environment, tmp_path):
    step = steps[name]

    def try_all():
        restore(step.before)
        with Arbiter(tmp_path) if step.asks else contextlib.nullcontext():
            return {point: try_point(step, *point) for point in points(step, everything)}

    results = in_sandbox(try_all, environment)
    print(f"killed at {len(results)} of {sum(step.calls.values())} calls")
    assert results
    wrong = [f"{call} {number}: {problem}" for (call, number), problem in results.items() if problem]
    assert not wrong, "\n".join(wrong)
