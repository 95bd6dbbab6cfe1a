# SPDX-License-Identifier: BSD-3-Clause
"""The core's configuration compared with the upstream daemon's: what each says about many files, and the keys it
creates.

For every file of core_config_cases.py the upstream `corosync -t` and ours must exit with the same status, and
their first errors must be about the same line or key. For some good files the upstream daemon is started and its keys
are compared; and it is given other files to reload.
"""
import concurrent.futures
import contextlib
import functools
import pathlib
import re
import subprocess
import tempfile
import threading
import time

import pytest

import core_config_cases as cases
from build_info import BUILD
from lab import isolate, runner

UPSTREAM = "/usr/sbin/corosync"
CMAPCTL = "/usr/sbin/corosync-cmapctl"
TOOL = BUILD / "tests/integration/core_config_tool"
CONF = pathlib.Path("/etc/corosync/corosync.conf")
START_TIMEOUT_S = 20
TEST_TIMEOUT_S = 600
JOBS = 4  # they mostly wait
# Lines of the upstream daemon's log that are not configuration errors.
OTHER = re.compile(r"^(notice|info|debug|warning|trace) |exiting with status|^$|^\s*$")
# A keyword of upstream's message, and what our message must name then. The first row that matches counts.
SUBJECTS = (
    (r"(/\S+:\d+): ", r"\1: "),
    (r"value for (\w+)", r".\1 "),
    (r"unknown (syslog|logfile) (\w+)", r".\1_\2 "),
    (r"logfile '(.*)'", r".logfile \1 "),
    (r"\b(to_file|syslog_level)\b", r".\1 "),
    (r"chdir", "system.state_dir"),
    (r"Priority", "system.priority"),
    (r"provider", "quorum.provider"),
    (r"\b(ttl|knet_transport|bindnetaddr|member)\b", r".\1"),
    (r"link priority", ".knet_link_priority"),
    (r"link.mode", "totem.link_mode"),
    (r"requires crypto_hash", "totem.crypto_hash"),
    (r"crypto_hash", "cannot encrypt"),
    (r"(\d) is too many", r"one link, not \1"),
    (r"transport", "totem.transport"),
    (r"bits|^Could not", "totem.keyfile"),
    (r"^key ", "totem.key "),
    (r"version", "totem.version"),
    (r"before_loss", "totem.token_retransmits_before_loss_const"),
    (r"token (retransmit|warning)", r"totem.token_\1 "),
    (r"(\w+)(?: timeout)? parameter", r"totem.\1 "),
    (r"Nodeid (\d+)", r".nodeid is \1,"),
    (r"nodeid|node ID", ".nodeid"),
    (r"address '(.*)'", r'addr is "\1"'),
    (r"ring number (\d+)", r"link \1;"),
    (r"port .* (\d)", r"no ring\1_addr"),
    (r"[Mm]ulticast .* (\d)", r"interface.\1.mcastaddr"),
    (r"No interfaces", "no node has an address"),
    (r"local host", "this host"),
    (r"'name'", ".name "),
    (r"number of links", "_addr is set for"),
    (r"link (\d) .* families", r".ring\1_addr is"),
    (r"migrate", "nodelist"),
)


def prepare(scratch):
    """In the sandbox: a host n1 with its addresses, and its own directories."""
    pathlib.Path("/proc/sys/kernel/hostname").write_text("n1", encoding="ascii")
    for name in ("etc", "lib/corosync", "files"):
        (scratch / name).mkdir(parents=True)
    for size in (0, 127, 128, 4096, 5000):
        (scratch / "files" / ("key%d" % size)).write_bytes(b"k" * size)
    hosts = scratch / "hosts"
    hosts.write_text("127.0.0.1 localhost\n::1 localhost\n10.4.0.1 n1\n10.4.0.2 n2\n10.4.0.3 n3\n", encoding="ascii")
    isolate.mount(scratch / "etc", "/etc/corosync", None, isolate.MS_BIND)
    isolate.mount(scratch / "lib", "/var/lib", None, isolate.MS_BIND)
    isolate.mount(hosts, "/etc/hosts", None, isolate.MS_BIND)
    isolate.mount("tmpfs", "/run", "tmpfs", 0, "mode=755")
    isolate.mount("tmpfs", "/dev/shm", "tmpfs", 0, "mode=1777")
    subprocess.run(
        ["/usr/sbin/ip", "-batch", "-"],
        check=True,
        text=True,
        input="""link set lo up
link add qr-cf0 type bridge
link add qr-cf1 type bridge
addr add 10.4.0.1/24 dev qr-cf0
addr add 192.168.7.1/24 dev qr-cf0
addr add fd04::1/64 dev qr-cf0 nodad
addr add 10.5.0.1/24 dev qr-cf1
addr add fd05::1/64 dev qr-cf1 nodad
link set qr-cf0 up
link set qr-cf1 up
""",
    )


@pytest.fixture(scope="module", autouse=True)
def requirements():
    if lacking := runner.missing():
        pytest.skip("needs " + lacking)


@pytest.fixture
def files(tmp_path):
    """The directory for which @DIR@ stands."""
    return tmp_path / "files"


def sandboxed(test):
    """Run the test, which must take `files`, on a prepared host of its own. Upstream's programs exist only there."""

    @functools.wraps(test)
    def outside(**arguments):
        def inside():
            prepare(arguments["files"].parent)
            test(**arguments)

        isolate.call(inside, TEST_TIMEOUT_S)

    return outside


def each(table):
    """Run the test with each configuration of {name: text}."""
    return pytest.mark.parametrize("text", table.values(), ids=list(table))


def run(*argv):
    done = subprocess.run(
        [str(arg) for arg in argv], capture_output=True, text=True, errors="replace", cwd="/", check=False, timeout=60
    )
    return done.returncode, done.stdout, done.stderr


def upstream(path):
    """Status, errors and warnings of the upstream daemon."""
    status, _, text = run(UPSTREAM, "-t", "-c", path)
    lines = [
        re.sub(r"^\w+ \d+ [\d:.]+ (\w+)\s+\[\w+\s*\] (?:\w+\.c:\d+ )?", r"\1 ", line) for line in text.splitlines()
    ]
    errors = [line.removeprefix("error ") for line in lines if not OTHER.search(line)]
    return status, errors, [line.removeprefix("warning ") for line in lines if line.startswith("warning ")]


def ours(path):
    status, keys, text = run(TOOL, path)
    lines = text.splitlines()
    return (
        status,
        [line[2:] for line in lines if line[:2] == "E "],
        [line[2:] for line in lines if line[:2] == "W "],
        keys,
    )


def write(text, files, path=CONF):
    path.write_bytes(text.replace("@DIR@", str(files)).encode("utf-8", "surrogateescape"))


def same_subject(theirs, mine):
    """Tell whether our message is about the same line or key as upstream's, and has the same limits."""
    numbers = re.findall(r"(?:\(|\.\.)(\d+)(?= ms|%|\.\.|\),)", theirs)
    if not set(numbers) <= set(re.findall(r"\d+", mine)):
        return False
    for keyword, subject in SUBJECTS:
        if match := re.search(keyword, theirs):
            return match.expand(subject) in mine
    return False


def difference(name, text, files):
    """How the two differ on this file; "" if they do not."""
    path = CONF.with_name("%d.conf" % threading.get_ident())
    write(text, files, path)
    status, errors, warnings = upstream(path)
    our_status, our_errors, our_warnings, _ = ours(path)
    if our_status != status:
        return "%s: status %d, upstream %d %s: %s" % (name, our_status, status, errors[:1], our_errors[:1])
    if errors and not (our_errors and same_subject(errors[0], our_errors[0])):
        return "%s: upstream %r, ours %r" % (name, errors[0], our_errors[:1])
    for warning in warnings:
        if status == 0 and not any(same_subject(warning, one) for one in our_warnings):
            return "%s: does not warn: %s" % (name, warning)
    return ""


@pytest.mark.parametrize("group", cases.CASES)
@sandboxed
def test_files_are_accepted_and_refused_as_by_upstream(group, files):
    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        found = [one for one in pool.map(lambda case: difference(*case, files), cases.CASES[group].items()) if one]
    assert not found, "\n".join(found)


@each(cases.STRICTER)
@sandboxed
def test_files_that_only_upstream_accepts_are_refused_with_an_error(text, files):
    write(text, files)
    status, errors, _, _ = ours(CONF)
    assert status == 8 and errors


@sandboxed
def test_warns_about_sctp(files):
    write(cases.conf("interface {\nknet_transport: sctp\n}"), files)
    status, _, warnings, _ = ours(CONF)
    assert status == 0 and any("with sctp" in one for one in warnings), warnings


# ---- keys ----

LISTED = re.compile(r"^(totem|nodelist|quorum|logging|system|uidgid|nozzle|resources|pload|own|runtime\.config)\.")
# What other parts of the daemon, or later versions, add.
ADDED = re.compile(
    r"^resources\.system\.|^resources\.watchdog_timeout |^runtime\.config\.totem\.nodes|"
    r"^runtime\.config\.totem\.interface\.\d\.mcastport"
)  # the last one: since 3.1.10
LINKS = ("ring1_addr: 10.5.0.1",), ("ring1_addr: 10.5.0.2",)
KEYS = {
    "the least": cases.conf(),
    "three nodes": cases.conf(nodes=(cases.A, cases.B, ("ring0_addr: 10.4.0.3", "nodeid: 3", "quorum_votes: 2"))),
    "two links": cases.conf(
        totem="token: 1500\ntoken_coefficient: 100\ninterface {\nlinknumber: 1\nmcastport: 5500\n"
        "knet_ping_interval: 300\n}",
        nodes=(cases.A + LINKS[0], cases.B + LINKS[1]),
    ),
    "all defaults as 0": cases.conf(totem="\n".join("%s: 0" % key for key in cases.TIMERS if key != "nodeid")),
    "timers": cases.conf(
        totem="token: 1234\njoin: 60\nsend_join: 80\ntoken_retransmits_before_loss_const: 7\n"
        "merge: 300\nhold: 100\ntoken_warning: 0\nblock_unlisted_ips: no\nwindow_size: 300\n"
        "knet_compression_model: zlib\nknet_compression_level: -1\n"
        "cancel_token_hold_on_retransmit: yes\nheartbeat_failures_allowed: 3"
    ),
    "the largest token": cases.conf(totem="token: 4294967295"),
    "udpu, ids from addresses": cases.conf(
        totem="transport: udpu\ninterface {\nknet_pong_count: 3\n}",
        nodes=(cases.A[:1] + cases.A[2:], cases.B[:1] + cases.B[2:]),
    ),
    "udpu, ids without high bit": cases.conf(
        totem="transport: udpu\nclear_node_high_bit: yes",
        nodes=(("ring0_addr: 192.168.7.1",), ("ring0_addr: 192.168.7.2",)),
    ),
    "udp, group from the cluster's name": cases.conf(totem="transport: udp\ncluster_name: abc\ninterface {\nttl: 3\n}"),
    "udp, broadcast": cases.conf(totem="transport: udp\ninterface {\nbroadcast: yes\nmcastport: 0\n}"),
    "many sections": cases.conf(
        totem="config_version: 7\nfoo {\ntoken: x\ninterface {\nx: 1\n}\n}\ninterface {\nknet_link_priority: 5\n"
        "ringnumber: 0\nsub {\nmcastport: x\n}\nmember {\nmemberaddr: 10.4.0.1\n}\nmember {\n"
        "memberaddr: 10.4.0.2\n}\n}",
        nodelist="foo: bar\nsub {\nnodeid: z\nnode {\nnodeid: 4\n}\n}",
        quorum="leaving_timeout: 5\nvotes: 3\nfoo {\nvotes: x\n}\ndevice {\nmodel: net\nvotes: 1\ntimeout: 12000\n"
        "master_wins: 1\nnet {\nhost: a\nvotes: 3\n}\nheuristics {\nmode: on\nexec_a: x y\n}\n}",
        logging="foo: bar\nfileline: on\nsub {\nx: y\n}\nlogger_subsys {\nsubsys: CPG\ndebug: off\nfoo: bar\n}\n"
        "logger_subsys {\ndebug: off\nsubsys: TOTEM\n}\nlogging_daemon {\nname: corosync\nsyslog_priority: notice\n"
        "}\nlogging_daemon {\nname: corosync\nsubsys: CFG\ndebug: off\n}\nlogging_daemon {\nname: qdevice\n"
        "debug: foo\n}\nlogging_daemon {\nsubsys: X\nname: qnetd\ndebug: foo\n}",
        end="uidgid {\nuid: 7\nuid: root\ngid: 8\n}\npload {\ncount: x\n}\nresources {\nwatchdog_device: off\n"
        "poll_period: 1\nprocess {\nfoo {\npoll_period: 6000\nmax: 9\n}\n}\n}\nsystem {\nsched_rr: no\nfoo: bar\n}\n"
        "own {\nb {\nc: d\n}\n: {\ne: f\n}\nx: {\ng: h\n}\na:b {\ni: j\n}\nempty:\ncolons: a:b :c\nbrace: a } b\n}\n"
        "quorum {\nwait_for_all: 1\n}",
    ),
}


@contextlib.contextmanager
def upstream_daemon():
    """Start the upstream daemon with CONF; returns its keys once it has formed its ring."""
    with tempfile.TemporaryFile() as log, subprocess.Popen(
        [UPSTREAM, "-f"], stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd="/"
    ) as daemon:
        try:
            deadline = time.monotonic() + START_TIMEOUT_S
            while True:
                status, keys, _ = run(CMAPCTL)
                if status == 0 and "runtime.members." in keys:
                    break
                if time.monotonic() > deadline or daemon.poll() is not None:
                    log.seek(0)
                    raise AssertionError(
                        "the upstream daemon does not start: %s" % log.read().decode("utf-8", "replace")
                    )
                time.sleep(0.05)
            yield keys
        finally:
            daemon.kill()


def listed(keys):
    return {line for line in keys.splitlines() if LISTED.search(line) and not ADDED.search(line)}


@each(KEYS)
@sandboxed
def test_file_gives_the_same_keys_as_with_upstream(text, files):
    write(text, files)
    status, errors, _, keys = ours(CONF)
    assert status == 0, errors
    with upstream_daemon() as their_keys:
        mine, theirs = listed(keys), listed(their_keys)
    assert mine == theirs, "only ours: %s\nonly upstream: %s" % (sorted(mine - theirs), sorted(theirs - mine))


# ---- reload ----

RELOAD_BASE = cases.conf(
    totem="cluster_name: demo\ntransport: knet\ntoken: 1000\nnetmtu: 2000", end="system {\nsched_rr: yes\n}\n"
)


def replaced(*pairs):
    text = RELOAD_BASE
    for old, new in pairs:
        assert old in text
        text = text.replace(old, new)
    return text


def with_totem(*lines):
    return replaced(("token: 1000", "token: 1000\n" + "\n".join(lines)))


RELOADS = {
    "nothing": RELOAD_BASE,
    "fixed keys": replaced(
        ("demo", "other"),
        ("knet", "udpu"),
        ("2000", "3000"),
        ("version: 2", "version: 3"),
        ("corosync_votequorum", "corosync_ykd"),
        ("sched_rr: yes", "sched_rr: no\nfoo: x"),
    ),
    "fixed keys that are new": with_totem("threads: 3", "ip_version: ipv4", "rrp_mode: x"),
    "a section system less": replaced(("system {\nsched_rr: yes\n}", "")),
    "timers": replaced(("token: 1000", "token: 2000\ntoken_coefficient: 5\nmerge: 300\nsend_join: 5")),
    "fewer timers": replaced(("token: 1000", "")),
    "a bad timer": replaced(("token: 1000", "token: 5")),
    "a token that is not a number": replaced(("token: 1000", "token: x")),
    "other keys of totem": with_totem(
        "link_mode: active",
        "clear_node_high_bit: yes",
        "secauth: off",
        "nodeid: 7",
        "block_unlisted_ips: no",
        "knet_compression_model: zlib",
        "own: key",
    ),
    "interface": with_totem("interface {\nknet_link_priority: 3\nmcastaddr: 239.1.1.1\n}"),
    "transport of a link": with_totem("interface {\nknet_transport: sctp\n}"),
    "another address": replaced(("10.4.0.2", "10.4.0.3")),
    "another own address": replaced(("10.4.0.1", "192.168.7.1")),
    "another link": replaced(
        ("nodeid: 1", "nodeid: 1\nring1_addr: 10.5.0.1"), ("nodeid: 2", "nodeid: 2\nring1_addr: 10.5.0.2")
    ),
    "another node": replaced(("name: n2\n}", "name: n2\n}\nnode {\nring0_addr: 10.4.0.3\nnodeid: 3\n}")),
    "another id of the other": replaced(("nodeid: 2", "nodeid: 4")),
    "quorum": replaced(
        ("provider:", "wait_for_all: 1\nlast_man_standing: 1\ntwo_node: 1\nallow_downscale: 1\nprovider:")
    ),
    "crypto": with_totem("crypto_cipher: aes256", "crypto_hash: sha256", "keyfile: @DIR@/key128"),
    "crypto without key": with_totem("crypto_hash: sha256", "keyfile: /nonexistent"),
    "logging": replaced(("to_syslog: no", "to_syslog: no\ndebug: off\nlogger_subsys {\nsubsys: CPG\nto_stderr: no\n}")),
    "other sections": RELOAD_BASE + "pload {\ncount: 4\n}\nown {\nkey: x\n}\nuidgid {\nuid: 5\n}\n",
}
# The upstream daemon says "Done" and shows the new values, but keeps using the old ones; we refuse.
REFUSED = {
    "bad logging": replaced(("to_syslog: no", "to_syslog: x\ndebug: foo")),
    "another port": with_totem("interface {\nmcastport: 5500\n}"),
    "two_node and device": replaced(("provider:", "two_node: 1\ndevice {\nmodel: net\nvotes: 1\n}\nprovider:")),
    "expected_votes and device without votes": replaced(
        ("provider:", "expected_votes: 3\ndevice {\nmodel: net\n}\nprovider:")
    ),
}
# Takes effect only at the next start: the upstream daemon shows it at once, ours when it is in effect.
NEXT_START = re.compile(
    r"^(totem\.link_mode|.*\.knet_compression_model|quorum\.(wait_for_all|last_man_standing|allow_downscale)) "
)
# In use, but lost by the upstream daemon at a reload (docs/spec/corosync-conf.md section 9.1); ours keeps it.
LOST = re.compile(r"^(totem\.interface\.\d\.bindnetaddr|nodelist\.local_node_pos) ")


@each(RELOADS)
@sandboxed
def test_reload_gives_the_same_keys_as_with_upstream(text, files):
    again = CONF.with_name("again.conf")
    write(RELOAD_BASE, files)
    write(text, files, again)
    status, mine, found = run(TOOL, CONF, again)
    with upstream_daemon():
        write(text, files)
        # Twice: ping times follow the token one reload late (docs/spec/corosync-conf.md section 9.1).
        # From corosync 3.1.9 on the tool ends with 0 even if the file was refused, so its output counts too.
        answers = [run("/usr/sbin/corosync-cfgtool", "-R") for _ in range(2)]
        taken = [ended == 0 and "Could not reload" not in errors for ended, _, errors in answers]
        assert taken[0] == taken[1], answers
        theirs = run(CMAPCTL)[1]
    assert (status == 1) == taken[0], (status, found, answers)
    mine, theirs = (
        {line for line in listed(keys) if not LOST.search(line) and not NEXT_START.search(line)}
        for keys in (mine, theirs)
    )
    assert mine == theirs, "only ours: %s\nonly upstream: %s" % (sorted(mine - theirs), sorted(theirs - mine))


@each(REFUSED)
@sandboxed
def test_refused_reload_changes_no_key(text, files):
    again = CONF.with_name("again.conf")
    write(RELOAD_BASE, files)
    write(text, files, again)
    before = run(TOOL, CONF)[1]
    status, keys, found = run(TOOL, CONF, again)
    assert status == 7 and found.startswith("E "), (status, found)
    assert keys == before


# ---- what matters only at the start ----

DEVICE = "device {\nmodel: net\n%s}\n"
NOT_STARTED = {
    "two_node and device": cases.conf(quorum="two_node: 1\n" + DEVICE % "votes: 1\n"),
    "last_man_standing and device": cases.conf(quorum="last_man_standing: 1\n" + DEVICE % ""),
    "auto_tie_breaker and device": cases.conf(quorum="auto_tie_breaker: 1\n" + DEVICE % ""),
    "allow_downscale and device": cases.conf(quorum="allow_downscale: 1\n" + DEVICE % ""),
    "expected_votes and device without votes": cases.conf(quorum="expected_votes: 3\n" + DEVICE % ""),
    "device without votes, uneven votes": cases.conf(
        quorum=DEVICE % "", nodes=(cases.A + ("quorum_votes: 2",), cases.B)
    ),
    "device with too many votes": cases.conf(quorum="expected_votes: 3\n" + DEVICE % "votes: 2\n"),
    "tie-breaker and last man, odd": cases.conf(
        quorum="auto_tie_breaker: 1\nlast_man_standing: 1",
        nodes=(cases.A, cases.B, ("ring0_addr: 10.4.0.3", "nodeid: 3")),
    ),
    "no such provider": cases.conf().replace("corosync_votequorum", "foo"),
    "priority": cases.conf(end="system {\npriority: x\n}"),
    "priority too large": cases.conf(end="system {\npriority: 2147483648\n}"),
}


@each(NOT_STARTED)
@sandboxed
def test_file_that_passes_the_check_fails_at_startup_as_with_upstream(text, files):
    write(text, files)
    status, _, found = run(TOOL, CONF, "--start")
    errors = [line[2:] for line in found.splitlines() if line[:2] == "E "]
    their_status, _, log = run(UPSTREAM, "-f")
    assert status == their_status, (status, errors, their_status, log)
    if reason := re.search(r"configuration error: (.*)", log):
        keys = re.findall(r"[\w.]*\w[_.]\w+", reason[1])
        assert keys and all(key in errors[0] for key in keys), (errors, log)
    else:
        assert same_subject(re.search(r".*[Ii]nvalid.*", log)[0], errors[0]), (errors, log)
    assert run(TOOL, CONF)[0] == run(UPSTREAM, "-t")[0] == 0


# ---- the key/value map ----


@sandboxed
def test_cmap_answers_and_notifies_like_upstreams(files):
    """The same answers, values and notifications."""
    write(cases.conf(totem="token: 1000"), files)
    with upstream_daemon():
        status, output, _ = run(TOOL.with_name("core_cmap_tool"))
    assert status == 0, output


# ---- files of uidgid.d ----


@sandboxed
def test_uidgid_files_are_checked_as_by_upstream(files):
    directory = CONF.parent / "uidgid.d"
    directory.mkdir()
    write(cases.conf(), files)
    for text in (
        "uidgid {\nuid: 7\n}\n",
        "uidgid {\nfoo: 1\n}\n",
        "totem {\nversion: 2\n}\n",
        "uidgid {\nuid: nosuch\n}\n",
        "foo: 1\n",
        "uid: 5\n",
        "uidgid {\nsub {\n}\n}\n",
        "uidgid {\nuid: 5\n",
        "}\n",
        "{\n",
        "",
    ):
        write(text, files, directory / "one")
        status, errors, _ = upstream(CONF)
        our_status, our_errors, _, _ = ours(CONF)
        assert status == our_status, (text, errors, our_errors)
        assert not errors or same_subject(errors[0], our_errors[0]), (errors, our_errors)


@sandboxed
def test_missing_file_fails_as_with_upstream(files):
    status, errors, _ = upstream("/nonexistent")
    our_status, our_errors, _, _ = ours("/nonexistent")
    assert status == our_status == 8
    assert all(re.search("/nonexistent.*No such file", said[0]) for said in (errors, our_errors)), (errors, our_errors)
