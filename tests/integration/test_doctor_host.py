# SPDX-License-Identifier: BSD-3-Clause
"""What the doctor gathers on one host, from an arbiter on loopback and from files as people write them."""

import contextlib
import json
import os
import pathlib
import shlex
import shutil
import socketserver
import subprocess
import threading

import pytest

from lab import qnet
from lab.one_host import BIN, WORK, run, sandboxed
from lab.wait import wait_for

pytestmark = pytest.mark.ci

Path = pathlib.Path
QUORATE = BIN / "quorate/quorate"
LOG = WORK / "log"
OPTIONS = Path("/etc/default/corosync-qnetd")


def _report(*wrapper, timeout_s=60):
    words = [*wrapper, QUORATE, "doctor", "--format=json", f"--timeout={timeout_s}"]
    return json.loads(subprocess.run(words, capture_output=True, text=True, check=False).stdout)


def _findings(*wrapper, **options):
    """The text of each finding, by its name."""
    return {one["name"]: " ".join(map(str, one.values())) for one in _report(*wrapper, **options)["findings"]}


@contextlib.contextmanager
def _arbiter(*words, program=BIN / "corosync-qnetd"):
    Path("/run/corosync-qnetd").mkdir(exist_ok=True)
    with LOG.open("w") as log, subprocess.Popen([program, "-f", "-s", "off", *words], stderr=log) as daemon:
        try:
            wait_for("the arbiter", lambda: " started, " in LOG.read_text(), 60)
            yield
        finally:
            daemon.terminate()


def _pretend_systemd():
    Path("/run/systemd/system").mkdir(parents=True)


@sandboxed
def test_arbiter_starts_with_stray_words_and_log_and_doctor_quote_them():
    for words, quoted in (
        (["-S", "max_handshakes=50,", "enrolment=off"], '"enrolment=off"'),
        (["\N{EN DASH}l", "127.0.0.1"], '"\N{EN DASH}l" "127.0.0.1"'),
        (["-S", "max_handshakes=50,,enrolment=off"], '"enrolment=off"'),
    ):
        with _arbiter(*words):
            assert quoted in _findings()["qnetd.options_ignored"]
            assert quoted in LOG.read_text()
    with _arbiter("", "-S", "max_handshakes=50,"):
        assert "qnetd.options_ignored" not in _findings()


@sandboxed
def test_doctor_quotes_a_line_of_options_that_systemd_skips():
    line = 'export COROSYNC_QNETD_OPTIONS="-l 127.0.0.1"'
    OPTIONS.write_text(f"# Options\n{line}\n")
    with _arbiter():
        assert "options_skipped" not in _findings(), "an init script reads the file with a shell"
        _pretend_systemd()
        assert line in _findings()["options_skipped"]
        OPTIONS.write_text(line.removeprefix("export "))
        assert "options_skipped" not in _findings()


@sandboxed
def test_doctor_reports_an_old_version_until_the_daemon_is_restarted():
    installed, new = Path("/var/lib/corosync-qnetd.program"), Path("/var/lib/new")

    def install(extra):
        shutil.copy(BIN / "corosync-qnetd", new)
        with new.open("ab") as file:
            file.write(extra)
        os.rename(new, installed)

    install(b"")
    with _arbiter(program=installed):
        install(b"")
        assert "old_version" not in _findings(), "the same version was installed again"
        install(b"another version")
        assert str(installed) in _findings()["old_version"]
    with _arbiter(program=installed):
        assert "old_version" not in _findings()


@sandboxed
def test_clock_whose_state_cannot_be_read_does_not_count_as_synchronised():
    _pretend_systemd()
    calls = "?adjtimex,?clock_adjtime,?clock_adjtime64"
    denied = ["strace", "-f", "-o", "/dev/null", "-e", f"trace={calls}", "-e", f"inject={calls}:error=EPERM"]
    assert "unknown" in _findings("env", "ASAN_OPTIONS=detect_leaks=0", *denied)["clock"]


@sandboxed
def test_probe_that_was_saved_with_crlf_has_its_first_line_named():
    probe = Path("/etc/quorate/services-probe")
    probe.parent.mkdir(exist_ok=True)
    Path("/etc/corosync/corosync.conf").touch()
    for first_line in ("#!/bin/sh", "#!/bin/sh -e", "#!/usr/bin/env sh"):
        probe.write_bytes(f"{first_line}\r\necho '{{}}'\r\n".encode())
        probe.chmod(0o755)
        _report()
        # Without corosync, the doctor does not show the probe's answer. It only saves it for the next command.
        assert b"its first line ends with a carriage return" in Path("/run/quorate/services").read_bytes()


def _configure_host(host):
    Path("/etc/corosync/corosync.conf").write_bytes(
        b"totem {\ncluster_name: alpha\n}\nquorum {\ndevice {\nmodel: net\nnet {\ntls: off\nhost: %s\n}\n}\n}\n" % host
    )


@sandboxed
def test_doctor_does_not_take_a_host_with_a_comment_for_the_host_alone():
    _configure_host(b"127.0.0.1 # the NAS")
    with _arbiter():
        assert '"127.0.0.1 # the NAS" contains a blank' in _findings()["test_connection"]


@sandboxed
def test_doctor_names_an_invisible_character_in_the_host():
    with _arbiter():
        for host, name in (("\u00a0localhost", "U+00A0"), ("localhost\u2005", "U+2005"), ("local\u200dhost", "U+200D")):
            _configure_host(host.encode())
            assert name in _findings()["test_connection"]
        _configure_host(b"local\xa0host")
        assert "not UTF-8" in _findings()["test_connection"]


@sandboxed
def test_printed_commands_work_for_a_data_directory_with_a_blank():
    data = WORK / "my arbiter; $(false)"
    data.mkdir()
    assert f"--data '{data}'" in run(QUORATE, "--data", data, status=3)
    environment = {**os.environ, "QUORATE_DATA": str(data)}
    run(BIN / "corosync-qnetd-certutil", "-i", "--pem", env=environment)
    run("chmod", "-R", "o+r", data)
    wrapper = ["env", f"QUORATE_DATA={data}"]
    finding = next(one for one in _report(*wrapper)["findings"] if one["name"] == "private_keys")
    run("sh", "-ec", finding["remedy_parts"][1])
    assert "private_keys" not in _findings(*wrapper)


@pytest.mark.parametrize("name", ["CORP\\db", "\\\\nas\\x41\\", "it's \\ $HOME"])
@sandboxed
def test_printed_commands_work_for_a_cluster_with_a_backslash(name):
    def vanished():
        return next((one for one in _report()["findings"] if one["name"] == "clusters_vanished"), None)

    Path("/var/lib/corosync-qnetd").mkdir()
    with _arbiter():
        node = qnet.Probe("127.0.0.1", None, timeout_s=60).join(name, 1)
        node.send(qnet.lists([1]))
        node.wait_vote(qnet.ACK)
        node.close()
        wait_for("the finding", vanished, 60)
        finding = vanished()
        forget = finding["remedy_parts"][-2]
        assert forget in finding["remedy"] and forget in run(QUORATE, "doctor", status=2)
        assert f'"{name}": ' in run(QUORATE, "log", name)
        assert shlex.split(finding["id"]) == ["clusters_vanished", name]
        run("sh", "-ec", f'quorate() {{ {QUORATE} "$@"; }}; {forget}')
        assert vanished() is None


@pytest.mark.parametrize(
    "answers,hangs_up,verdict", [(False, True, "is busy"), (True, False, "is busy"), (False, False, "is hung")]
)
@sandboxed
def test_only_an_arbiter_that_does_not_react_at_all_is_called_hung(answers, hangs_up, verdict):
    """A stand-in for an arbiter that turns callers away, is slow with its list of clusters, or does nothing."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            if answers and self.rfile.readline().startswith(b"status"):
                self.wfile.write(b"OK\n{}\n")
            elif not hangs_up:
                self.rfile.read()

    Path("/etc/corosync/qnetd/nssdb").mkdir(parents=True)
    Path("/etc/corosync/qnetd/nssdb/cert9.db").touch()
    Path("/run/corosync-qnetd").mkdir()
    with socketserver.ThreadingUnixStreamServer("/run/corosync-qnetd/corosync-qnetd.sock", Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            finding = _findings(timeout_s=3)["arbiter_daemon"]
        finally:
            server.shutdown()
    assert verdict in finding and ("restart" in finding) == (verdict == "is hung")


@pytest.mark.parametrize("program", ["corosync-qdevice", "corosync-core"])
@sandboxed
def test_daemons_of_a_node_log_a_stray_word_too(program):
    """Without a configuration, neither gets any further."""
    with LOG.open("w") as log, subprocess.Popen([BIN / program, "-f", "\N{EN DASH}d"], stderr=log) as daemon:
        try:
            wait_for("the warning", lambda: '"\N{EN DASH}d"' in LOG.read_text(), 60)
        finally:
            daemon.terminate()


@sandboxed
def test_doctor_names_the_line_that_keeps_corosync_from_starting():
    conf = Path("/etc/corosync/corosync.conf")
    conf.write_text("totem {\ncluster_name: alpha\nversion 2\n}\n")
    assert "corosync.conf:3: " in _findings()["file_invalid"]
    conf.write_text("totem {\ncluster_name: alpha\nversion: 2\n}\n")
    assert "file_invalid" not in _findings()
