# SPDX-License-Identifier: BSD-3-Clause
"""`quorate backup` and `restore` on one host, in each layout. scenarios/quorate/backup.py has those with a cluster.

strace kills the commands at their system calls, or makes the calls fail, as in test_certs_crash.py.
"""

import collections
import itertools
import json
import os
import pathlib
import re

import pytest

from build_info import SANITIZED, SRC
from lab import isolate, runner
from lab.one_host import BIN, ROOTS, WORK, run, sandboxed

Path = pathlib.Path
DATA = Path("/var/lib/home/data")
OPTIONS = Path("/etc/default/corosync-qnetd")
BACKUP = WORK / "a-14:30.backup"
SAMPLE = (SRC / "tests/samples/0.1.0/backup").read_text()
UNIT = "corosync-qnetd"
PRELOAD = {}
"""For each library of the lab, what to put before a command."""
CALLS = "rename renameat renameat2 mkdir mkdirat rmdir unlinkat fchmod fchown write fsync".split()


@pytest.fixture(scope="module", autouse=True)
def libraries(tmp_path_factory):
    for name in ("quick-keys", "clock-shift"):
        library = tmp_path_factory.mktemp(name) / "library.so"
        runner.compile_c(f"{name}.c", library, "-shared", "-fPIC")
        PRELOAD[name] = ["env", f"LD_PRELOAD={library}", "ASAN_OPTIONS=verify_asan_link_order=0"]


def wipe():
    run("find", *ROOTS, "-mindepth", "1", "-delete")


def tree():
    """Every file and directory, with its owner, mode and contents."""
    paths = (path for root in ROOTS for path in Path(root).rglob("*"))
    return {
        path: (path.lstat().st_uid, path.lstat().st_gid, path.lstat().st_mode, path.is_file() and path.read_bytes())
        for path in paths
    }


def plant(*paths):
    for path in paths:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("not ours")


class Layout:
    """The package with "nss" or "pem"; "owned", which is NSS that belongs to the daemon's user; or "data"."""

    def __init__(self, name):
        self.name = name
        is_data = name == "data"
        self.environment = {**os.environ, **({"QUORATE_DATA": str(DATA)} if is_data else {})}
        self.certificates = DATA / "certificates" if is_data else Path("/etc/corosync/qnetd")
        self.store = self.certificates / ("pem" if name in ("pem", "data") else "nssdb")
        self.durable = DATA / "lib" if is_data else Path("/var/lib/corosync-qnetd")

    def quorate(self, *words, status=0, wrapper=()):
        return run(*wrapper, BIN / "quorate/quorate", *words, status=status, env=self.environment)

    def certutil(self, *words, status=0, wrapper=()):
        return run(*wrapper, BIN / "corosync-qnetd-certutil", *words, status=status, env=self.environment)

    def restore(self, *words, **options):
        return self.quorate("restore", BACKUP.name, *words, **options)

    def install(self, rsa=False):
        DATA.parent.mkdir(exist_ok=True)
        self.certutil("-i", *(["--pem"] if self.name == "pem" else []), wrapper=[] if rsa else PRELOAD["quick-keys"])
        if self.name in ("owned", "data"):
            run("chown", "-R", "coroqnetd:", DATA if self.name == "data" else self.certificates)
        return self

    def use(self, cluster):
        """Leaves an issued certificate, a revocation and a cluster's identity."""
        run(
            *"openssl req -new -newkey ec -pkeyopt group:P-256 -nodes -keyout key -out request -subj".split(),
            f"/CN={cluster}",
        )
        self.certutil("-s", "-c", WORK / "request", "-n", cluster)
        self.quorate("revoke", "--force", cluster)
        invitations = self.durable / "invitations"
        (invitations / f"{cluster.encode().hex():0<32}.cluster").write_text(cluster + "\n")
        return self

    def revoked(self):
        """The clusters on the list of the store in use."""
        return sorted(re.findall(r"/(.*)", bytes.fromhex(self.contents()["files"]["store"]["revoked"]).decode()))

    def listed(self):
        return re.sub(r"\d+ days left", "", self.certutil("--list"))

    def contents(self):
        """What a backup would have; None if there is no store, so that the arbiter cannot start."""
        if not any((self.certificates / name).exists() for name in ("nssdb/cert9.db", "pem/ca.pem")):
            return None
        backup = json.loads(self.quorate("backup", "-"))
        backup["files"]["store"].pop("serial.txt", None)
        return {key: backup[key] for key in ("files", "keys", "options")}


def lost_arbiter(options="-m 77"):
    """Leaves an empty host, and a backup. Returns its contents."""
    source = Layout("nss").install().use("alpha")
    OPTIONS.write_text(f'# Ours\nCOROSYNC_QNETD_OPTIONS="{options}"\n')
    source.quorate("backup", BACKUP)
    contents = source.contents()
    wipe()
    DATA.parent.mkdir()
    return contents


def add_unit():
    Path("/run/systemd/system").mkdir(parents=True)
    Path(f"/run/systemd/system/{UNIT}.service").write_text(
        f"[Service]\nType=notify\nUser=coroqnetd\nRuntimeDirectory={UNIT}\nEnvironmentFile=-{OPTIONS}\n"
        f"ExecStart={BIN}/{UNIT} -f $COROSYNC_QNETD_OPTIONS\n"
    )
    isolate.mount("tmpfs", "/lib/systemd/system", "tmpfs")
    isolate.mount(Path(isolate.__file__).with_name("systemctl.py"), "/usr/bin/systemctl", None, isolate.MS_BIND)


def unit_state():
    return [run("systemctl", verb, UNIT, status=None) == 0 for verb in ("is-active", "is-enabled")]


@pytest.mark.ci
@sandboxed
def test_backup_of_0_1_0_is_restored():
    layout = Layout("pem").install()
    backup = json.loads(SAMPLE)
    backup["keys"] = {key: (layout.store / name).read_text() for key, name in backup["keys"].items()}
    BACKUP.write_text(json.dumps(backup))
    keys = layout.contents()["keys"]
    wipe()
    assert "the backup of old-arbiter from 2026-12-3" in layout.restore("--yes")
    assert (layout.store / "ca.pem").exists(), "the backup asks for PEM files"
    assert layout.contents() == {"files": backup["files"], "keys": keys, "options": backup["options"]}


@sandboxed
def test_moves_between_all_layouts():
    """In the middle of a CA rollover, so that there are two CAs."""
    layout = Layout("nss").install(rsa=True).use("alpha")
    layout.certutil("--roll-over", "begin")
    OPTIONS.write_text('#COROSYNC_QNETD_OPTIONS="-S state_dir=/x"\nCOROSYNC_QNETD_OPTIONS="-m 77 \\\n-p 5404"\n')
    contents, listed = layout.contents(), layout.listed()
    assert "alpha" in listed and "revoked" in listed
    add_unit()
    for name in ("data", "owned", "pem", "data", "pem", "nss"):
        BACKUP.unlink(missing_ok=True)
        layout.quorate("backup", BACKUP)
        run("systemctl", "stop", UNIT)
        run("systemctl", "disable", UNIT)
        wipe()
        layout = Layout(name).install()
        assert "-m 77 -p 5404" in layout.restore("--replace", "--yes")
        assert (layout.contents(), layout.listed()) == (contents, listed), name
        assert unit_state() == [name != "data"] * 2
        assert (layout.certificates / "nssdb/cert9.db").exists() == (name == "owned"), "a choice of PEM is kept"
    layout.use("beta")


@pytest.mark.parametrize("foreign", ["lib/python/site.py", "certificates/pem/ca.pem", "run/state/marker", ".profile"])
@sandboxed
def test_other_directories_are_left_alone(foreign):
    layout = Layout("data").install()
    layout.quorate("backup", BACKUP)
    wipe()
    plant(DATA / foreign)
    before = tree()
    for words in (["restore", BACKUP, "--replace", "--yes"], ["arbiter"], ["backup", "-"], ["silence", "clock"]):
        assert "is not empty" in layout.quorate(*words, status=3)
    assert "is not empty" in layout.certutil("-i", status=1)
    assert tree() == before


@sandboxed
def test_new_volume_is_accepted():
    contents, layout = lost_arbiter(), Layout("data")
    layout.restore("--dry-run")
    layout.restore(status=3)
    assert not DATA.exists()
    (DATA / "lost+found").mkdir(parents=True)
    (DATA / "run").mkdir()
    layout.restore("--yes")
    assert layout.contents() == contents


@pytest.mark.parametrize("linked", ["certificates", "store", "durable"])
@sandboxed
def test_restore_keeps_a_directory_that_is_a_link(linked):
    layout = Layout("nss").install().use("alpha")
    listed, link = layout.listed(), getattr(layout, linked)
    run("mv", link, "/var/lib/elsewhere")
    link.symlink_to("/var/lib/elsewhere")
    layout.quorate("backup", BACKUP)
    run("find", "/var/lib/elsewhere", "-mindepth", "1", "-delete")
    layout.restore("--replace", "--yes")
    assert link.is_symlink() and layout.listed() == listed
    assert list(layout.durable.glob("invitations/*.cluster"))


VICTIM = Path("/var/lib/victim")


def plant_victim():
    """A directory of root's, with the names that a restore looks for. Returns a function that takes its state."""
    plant(VICTIM / ".new/file", VICTIM / ".quorate-restore/file", VICTIM / "issued/1.crt")
    return lambda: {
        path: (entry, path.stat().st_ctime_ns) for path, entry in tree().items() if path.is_relative_to(VICTIM)
    }


@pytest.mark.ci
@pytest.mark.parametrize(
    "link",
    [
        "/var/lib/corosync-qnetd/invitations",
        "/var/lib/corosync-qnetd/invitations.quorate-restore",
        "/var/lib/corosync-qnetd/.quorate-restore",
        "/var/lib/corosync-qnetd/.quorate-restore.quorate-restore",
        "/etc/corosync/qnetd/pem",
        "/etc/corosync/qnetd/nssdb/issued",
    ],
)
@sandboxed
def test_planted_link_is_not_followed(link):
    lost_arbiter()
    layout, victim = Layout("owned").install(), plant_victim()
    before = victim()
    run("ln", "-sT", VICTIM, link, user="coroqnetd")
    status = layout.restore("--replace", "--force", status=None)
    assert victim() == before and status == 3


@pytest.mark.ci
@pytest.mark.parametrize("directory", ["invitations/before-restore-*", ".quorate-restore"])
@sandboxed
def test_link_planted_during_the_restore_is_not_followed(directory):
    """The arbiter still runs while the new files are staged. It plants the link when it is told to stop."""
    lost_arbiter()
    layout, victim = Layout("nss").install().use("beta"), plant_victim()
    before = victim()
    add_unit()
    attack = f"cd {layout.durable}; set -- {directory}; mv $1 $1.moved; ln -s {VICTIM} $1"
    (WORK / "systemctl").write_text(f'#!/bin/sh\n[ $1 != stop ] || ({attack})\nexec /usr/bin/systemctl "$@"\n')
    (WORK / "systemctl").chmod(0o755)
    status = layout.restore("--replace", "--force", status=None, wrapper=["env", f"PATH={WORK}:/usr/bin"])
    assert victim() == before and status == 3


@pytest.mark.parametrize(
    "name, damage",
    [
        ("nss", "rm -r ../*"),
        ("nss", "rm key4.db"),
        ("nss", ": >cert9.db"),
        ("nss", "echo x >revoked"),
        ("pem", "rm ca.key"),
        ("data", "rm server.pem"),
        ("data", ": >ca.pem"),
    ],
)
@sandboxed
def test_damaged_arbiter_has_no_backup_but_can_be_restored(name, damage):
    layout = Layout(name).install().use("alpha")
    layout.quorate("backup", BACKUP)
    listed = layout.listed()
    run("sh", "-c", damage, cwd=layout.store)
    remains = {entry[-1] for entry in tree().values()}
    assert "No backup was made" in layout.quorate("backup", "second", status=3)
    assert not list(WORK.glob("second*"))
    layout.restore("--replace", "--yes")
    assert layout.listed() == listed
    assert remains <= {entry[-1] for entry in tree().values()}, "what could not be saved is kept"


def revoked_after_the_backup(name):
    """Leaves a backup that has revoked alpha, and a host that has also revoked beta, and has an agreement."""
    layout = Layout(name).install().use("alpha")
    layout.quorate("backup", BACKUP)
    plant(layout.use("beta").durable / "agreement-gamma.grants")
    return layout


@pytest.mark.ci
@pytest.mark.parametrize("name", ["nss", "owned", "pem", "data"])
@sandboxed
def test_restore_keeps_revocations_and_agreements(name):
    """The entries keep their times, so a certificate that was issued after a revocation stays valid."""
    layout = revoked_after_the_backup(name)
    revoked = (layout.store / "revoked").read_text()
    assert "stay in force" in layout.restore("--replace", "--yes")
    assert (layout.store / "revoked").read_text() == revoked
    assert (layout.durable / "agreement-gamma.grants").read_text() == "not ours"
    assert not [path for path in tree() if "quorate-restore" in path.name], "temporary files"


@pytest.mark.parametrize(
    "name, change, revoked",
    [
        ("nss", "rm cert9.db", ["alpha", "beta"]),
        ("nss", "rm cert9.db; mkdir ../pem", ["alpha", "beta"]),
        ("nss", "mkdir issued/1.crt", ["alpha", "beta"]),
        ("nss", "sed -i /alpha/d revoked", ["alpha", "beta"]),
        ("nss", "mkdir ../pem; sed s/beta/unused/ revoked >../pem/revoked", ["alpha", "beta"]),
        ("data", "rm ca.pem server.pem", ["alpha", "beta"]),
        ("data", f"QUORATE_DATA={DATA} {BIN}/corosync-qnetd-certutil --roll-over begin", ["alpha", "beta"]),
        ("data", r"sed -i 's/$/ \r/' revoked", ["alpha", "beta"]),
        ("data", "sed -i '1s/.*/x/; $d' revoked", ["alpha", "beta"]),
        ("data", "truncate -s -6 revoked", ["alpha"]),
        ("data", "rm revoked", ["alpha"]),
        ("data", "echo x >revoked", ["alpha"]),
        ("data", "chmod 0 revoked", ["alpha"]),
    ],
)
@sandboxed
def test_restore_keeps_every_revocation_that_it_can_read(name, change, revoked):
    layout = revoked_after_the_backup(name)
    run("sh", "-ec", change, cwd=layout.store)
    layout.restore("--replace", "--force")
    assert layout.revoked() == revoked


@pytest.mark.ci
@pytest.mark.parametrize("first", ["quorate", "uster020x", "x\n"], ids=["head", "name", "end_of_name"])
@sandboxed
def test_restore_keeps_the_revocations_around_a_zeroed_sector(first):
    """The zeros begin at `first`, and end just before a line. A name that they cut short must not count."""
    layout = Layout("pem").install()
    layout.quorate("backup", BACKUP)
    lines = [f"until 1700000000000 * /cluster{number:03}x\n" for number in range(100)]
    text = "quorate-revocations 3\n" + "".join(lines) + "end\n"
    start = text.index(first)
    end = text.index("until", start + 512)
    damaged = text[:start] + "\0" * (end - start) + text[end:]
    (layout.store / "revoked").write_text(damaged)
    assert "damaged" in layout.restore("--replace", "--yes")
    intact = [line.split("/")[1].strip() for line in lines if line in damaged]
    assert len(intact) > 80 and layout.revoked() == intact


def roll_over(layout):
    for step in ("begin", "finish"):
        layout.certutil("--roll-over", step, "--force", wrapper=PRELOAD["quick-keys"])


@pytest.mark.ci
@pytest.mark.parametrize("name", ["nss", "data"])
@sandboxed
def test_restore_keeps_revocations_across_a_finished_rollover_in_both_directions(name):
    layout = revoked_after_the_backup(name)
    roll_over(layout)
    said = layout.restore("--replace", "--force")
    assert "another CA" in said and "stay in force" in said
    assert layout.revoked() == ["alpha", "beta"]
    run("find", layout.store, "-name", "*.crt", "-not", "-name", "qnetd-*", "-delete")
    layout.quorate("revoke", "--force", "--identity=all", "gamma")
    layout.quorate("restore", re.search(r"To go back, restore (\S+)\.", said)[1], "--replace", "--force")
    assert layout.revoked() == ["alpha", "beta", "gamma"]


@sandboxed
def test_restore_that_is_undone_keeps_revocations_and_agreements():
    OPTIONS.write_text('COROSYNC_QNETD_OPTIONS="--no-such-option"\n')
    layout = revoked_after_the_backup("nss")
    add_unit()
    before = tree()
    assert "previous state is back" in layout.restore("--replace", "--yes", status=3)
    assert tree() == before


@sandboxed
def test_damaged_backup_is_refused():
    lost_arbiter()
    layout = Layout("nss").install()
    before, text, other = tree(), BACKUP.read_text(), layout.contents()["keys"]
    good = json.loads(text)
    changes = [{"keys": {**good["keys"], key: value}} for key in other for value in ("", other[key])]
    changes += [
        {"files": {**good["files"], section: {name: "00"}}}
        for section, name in (("store", "revoked"), ("invitations", "../x.cluster"), ("clusters", "agreement-a.grants"))
    ]
    changes += [{"files": {}}, {"quorate_backup": 2}]
    for damaged in ("", text[:-9], *(json.dumps({**good, **change}) for change in changes)):
        BACKUP.write_text(damaged)
        assert "not a backup" in layout.restore("--replace", "--force", status=3)
    assert tree() == before


@pytest.mark.ci
@sandboxed
def test_backup_that_another_program_has_saved_is_restored_or_explained():
    layout = Layout("pem").install()
    layout.quorate("backup", BACKUP)
    contents, text = layout.contents(), BACKUP.read_text()
    wipe()
    for saved, line in ((text.encode("utf-16"), 1), (f"{text}Connection closed.\n".encode(), text.count("\n") + 1)):
        BACKUP.write_bytes(saved)
        assert re.search(f"In line {line}, column .* must be UTF-8", layout.restore("--yes", status=3))
    BACKUP.write_text("[" + "{}," * 2_000_000 + "{}]")
    assert "limit of 512 MiB" in layout.restore("--yes", status=3)
    BACKUP.write_text(text, encoding="utf-8-sig", newline="\r\n")
    layout.restore("--yes")
    assert layout.contents() == contents


@pytest.mark.parametrize("warning", ["another CA", "rollover", "expired", "etcd"])
@sandboxed
def test_risky_restore_needs_force_and_can_be_undone(warning):
    """The restore can then be taken back."""
    layout = Layout("pem").install()
    if warning == "expired":
        wipe()
        layout.certutil("-i", "--pem", "--days", "1", wrapper=[*PRELOAD["clock-shift"], "CLOCK_SHIFT_S=-604800"])
    layout.quorate("backup", BACKUP)
    if warning == "another CA":
        wipe()
        layout.install().use("beta")
    elif warning == "rollover":
        layout.certutil("--roll-over", "begin")
    elif warning == "etcd":
        OPTIONS.write_text("COROSYNC_QNETD_OPTIONS='-S etcd=http://10.0.0.1:2379'\n")
    before, contents = tree(), layout.contents()
    assert re.search(f"Warning: .*{warning}.*--force", layout.restore("--replace", "--yes", status=3))
    assert warning in layout.restore("--replace", "--dry-run")
    assert tree() == before
    saved = re.search(r"To go back, restore (\S+)\.", layout.restore("--replace", "--force"))[1]
    layout.quorate("restore", saved, "--replace", "--force")
    assert layout.contents() == contents


@sandboxed
def test_arbiter_that_does_not_start_is_undone():
    lost_arbiter("-l 192.0.2.1")
    layout = Layout("nss").install()
    layout.durable.mkdir(exist_ok=True)
    add_unit()
    run("systemctl", "start", UNIT)
    before = tree()
    assert re.search("does not start.*previous state is back", layout.restore("--replace", "--yes", status=3))
    assert tree() == before and unit_state() == [True, False]


@pytest.mark.parametrize("verb", ["stop", "start", "enable"])
@sandboxed
def test_restore_is_undone_or_can_finish_when_systemctl_fails(verb):
    new, layout = lost_arbiter(), Layout("nss").install().use("beta")
    add_unit()
    run("systemctl", "start", UNIT)
    before = tree()

    def restore_with(fault, status):
        (WORK / "systemctl").write_text(
            f'#!/bin/sh\n[ $1 != {verb} ] || {{ rm $0; {fault}; }}\nexec /usr/bin/systemctl "$@"\n'
        )
        (WORK / "systemctl").chmod(0o755)
        layout.restore("--replace", "--force", status=status, wrapper=["env", f"PATH={WORK}:/usr/bin"])

    restore_with("exit 1", 3)
    assert tree() == before and unit_state() == [True, False]
    restore_with("kill -KILL $PPID; exit", -9)
    restore_with("kill -HUP $PPID", 0)
    assert layout.contents() == new and unit_state() == [True, True]


def injections(command, fault, everything):
    """Runs `command(wrapper)` once to count its calls. Returns a wrapper for each call, or for every seventh."""
    command(["strace", "-f", "-qq", "-o", "trace", "-e", "trace=" + ",".join("?" + call for call in CALLS)])
    # strace counts for each process separately.
    counts = collections.Counter(re.findall(r"^(\d+)\s+(\w+)\(", Path("trace").read_text("latin-1"), re.M))
    points = sorted({(call, number + 1) for (_, call), count in counts.items() for number in range(count)})
    return [
        ["strace", "-f", "-qq", "-o", "/dev/null", "-e", f"trace={call}", "-e", f"inject={call}:{fault % number}"]
        for call, number in points[:: 1 if everything else 7]
    ]


FAULTS = {"kill": "signal=KILL:when=%d", "error": "error=EIO:when=%d", "lasting_error": "error=EIO:when=%d+"}
needs_strace = pytest.mark.skipif(SANITIZED, reason="needs a build without sanitizers")


@needs_strace
@pytest.mark.parametrize("everything", [False, pytest.param(True, marks=pytest.mark.soak)], ids=["sample", "all"])
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("name", ["nss", "data", "empty"])
@sandboxed
def test_interrupted_restore_leaves_a_recoverable_state(name, fault, everything):
    new, layout = lost_arbiter(), Layout(name)
    words, agreement = ["--yes"], layout.durable / "agreement-beta.grants"
    if name != "empty":
        words = ["--replace", "--force"]
        layout.install().use("beta")
        places = (layout.certificates, layout.store, layout.store / "issued", layout.durable, layout.durable / "sub")
        plant(agreement, *(place / "foreign" for place in (*places, OPTIONS.parent)))
    old, before = layout.contents(), tree()
    untouched = {path: entry for path, entry in before.items() if path.name == "foreign" or path == agreement}
    run("tar", "-cPf", "before.tar", *ROOTS)
    wrappers = injections(lambda wrapper: layout.restore(*words, wrapper=wrapper), FAULTS[fault], everything)
    access = {path: entry[:3] for path, entry in tree().items() if "before-restore" not in str(path)}
    outcomes = collections.Counter()
    for wrapper in wrappers:
        wipe()
        run("tar", "-xpPf", "before.tar")
        status, point = layout.restore(*words, status=None, wrapper=wrapper), wrapper[-1]
        found = layout.contents()
        outcomes["new" if found == new else "old" if found == old else "no store"] += 1
        if found != new:
            assert status != 0 and found in (old, None), point
            assert fault != "error" or before.items() <= tree().items(), f"{point} is undone"
            layout.restore(*words)
            assert layout.contents() == new, point
        after = tree()
        assert untouched.items() <= after.items(), point
        assert access == {path: after[path][:3] for path in access}, point
    print(dict(outcomes))
    assert outcomes["old"] > 0


@needs_strace
@pytest.mark.parametrize("name", ["nss", "data"])
@sandboxed
def test_restore_that_is_interrupted_again_and_again_keeps_revocations(name):
    """It is killed at each rename. The second run fails and is undone, the third is killed, and the fourth ends."""
    layout = revoked_after_the_backup(name)
    run("tar", "-cPf", "before.tar", *ROOTS)

    def restore_with(fault, number):
        calls = "?renameat,?renameat2"
        wrapper = ["strace", "-qq", "-o", "/dev/null", "-e", f"inject={calls}:{FAULTS[fault] % number}"]
        return layout.restore("--replace", "--force", status=None, wrapper=wrapper)

    without_list = 0
    for number in itertools.count(1):
        if restore_with("kill", number) == 0:
            break
        without_list += not (layout.store / "revoked").exists()
        restore_with("error", number)
        restore_with("kill", number)
        layout.restore("--replace", "--force")
        assert layout.revoked() == ["alpha", "beta"], number
        wipe()
        run("tar", "-xpPf", "before.tar")
    assert without_list > 0


@needs_strace
@pytest.mark.ci
@pytest.mark.parametrize("name, ca_list", [("nss", "cert9.db"), ("data", "ca.pem")])
@sandboxed
def test_list_that_a_killed_restore_has_left_does_not_hide_later_revocations(name, ca_list):
    """The arbiter goes on working, revokes, and loses its CA. Its next restore is killed at each rename, too."""
    layout = revoked_after_the_backup(name)
    left = layout.durable / "revoked.quorate-restore"

    def kill_at(number):
        inject = f"inject=?renameat,?renameat2:{FAULTS['kill'] % number}"
        wrapper = ["strace", "-qq", "-o", "/dev/null", "-e", inject]
        return layout.restore("--replace", "--force", status=None, wrapper=wrapper)

    for number in itertools.count(1):
        run("tar", "-cPf", "before.tar", *ROOTS)
        assert kill_at(number) != 0
        if left.exists():
            break
        wipe()
        run("tar", "-xpPf", "before.tar")
    layout.use("gamma")
    run("sed", "-i", "/beta/d", layout.store / "revoked")
    (layout.store / ca_list).unlink()
    run("tar", "-cPf", "before.tar", *ROOTS)
    for number in itertools.count(1):
        is_done = kill_at(number) == 0
        layout.restore("--replace", "--force")
        assert layout.revoked() == ["alpha", "beta", "gamma"] and not left.exists(), number
        if is_done:
            break
        wipe()
        run("tar", "-xpPf", "before.tar")


@pytest.mark.parametrize("damage", ["rm cert9.db", "rm key4.db", "echo x >>revoked"])
@sandboxed
def test_damaged_store_of_an_unrelated_ca_passes_no_revocation_on(damage):
    lost_arbiter()
    layout = Layout("nss").install().use("beta")
    run("sh", "-c", damage, cwd=layout.store)
    layout.restore("--replace", "--force")
    assert layout.revoked() == ["alpha"]


@needs_strace
@pytest.mark.parametrize("fault", [*FAULTS.values(), "retval=1:when=%d"], ids=[*FAULTS, "lost_write"])
@sandboxed
def test_interrupted_backup_leaves_a_complete_file_or_none(fault):
    layout = Layout("pem").install().use("alpha")
    before = tree()
    for wrapper in injections(lambda wrapper: layout.quorate("backup", BACKUP, wrapper=wrapper), fault, True):
        BACKUP.unlink(missing_ok=True)
        if layout.quorate("backup", BACKUP, status=None, wrapper=wrapper) == 0 or BACKUP.exists():
            layout.restore("--replace", "--dry-run")
    assert tree() == before
