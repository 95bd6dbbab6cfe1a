# SPDX-License-Identifier: BSD-3-Clause
"""`make install` puts everything where the upstream programs are, and the programs are hardened.

No installed program replaces a function of libc.
"""
import os
import re
import subprocess

import pytest

from build_info import BUILD
from lint import tree
from lint.test_configure import expand

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("complete_build", "plain_build")]

# For --prefix=/usr --sysconfdir=/etc, which GNUmakefile passes. pcs has /usr/bin/corosync-qnetd-tool built in.
UPSTREAM = {
    "quorate": "/usr/bin/quorate",
    "corosync-qnetd": "/usr/bin/corosync-qnetd",
    "corosync-qnetd-tool": "/usr/bin/corosync-qnetd-tool",
    "corosync-qnetd-certutil": "/usr/bin/corosync-qnetd-certutil",
    "corosync-qdevice-net-certutil": "/usr/sbin/corosync-qdevice-net-certutil",
    "corosync-qdevice": "/usr/sbin/corosync-qdevice",
    "corosync-qdevice-tool": "/usr/sbin/corosync-qdevice-tool",
    "corosync-core": "/usr/sbin/corosync-core",
}
# Of Debian's package corosync, too: installed by a target of their own.
CORE_TOOLS = {
    "corosync-" + name: "/usr/sbin/corosync-" + name
    for name in ("blackbox", "cfgtool", "cmapctl", "cpgtool", "keygen", "quorumtool")
}
FILES = (
    r"(/usr)?/lib/systemd/system/corosync-(qnetd|qdevice|core)\.service",
    r"/usr/lib/sysusers\.d/corosync-qnetd\.conf",
    r"(/usr)?/lib/systemd/system/quorate\.service",
    r"/usr/lib/sysusers\.d/quorate\.conf",
    r"/usr/libexec/quorate-(http|services)",
    r"/usr/share/man/man5/corosync\.conf\.5",
    r"/usr/share/bash-completion/completions/quorate",
    r"/usr/share/doc/quorate/examples/(corosync-(qnetd|qdevice|core)\.default|alerts\.yml|grafana-arbiter\.json)",
)
# Keeps libknet from retrying a failed send for ever.
LIBC_OVERRIDES = {"corosync-core": {"sendmsg", "sendto"}}


def output(*command):
    return subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False, encoding="utf-8"
    ).stdout


def is_optimised():
    """_FORTIFY_SOURCE has no effect otherwise."""
    flags = re.search(r"^CFLAGS =(.*)", (BUILD / "Makefile").read_text(encoding="utf-8"), re.M)[1]
    levels = [flag for flag in flags.split() if flag.startswith("-O")]
    return bool(levels) and levels[-1] != "-O0"


def check_hardened(path):
    """Position independent, everything bound before main, no executable stack, fortified, stack protected."""
    header, dynamic, segments, symbols, notes = (
        output("readelf", "-W", option, path) for option in ("-h", "-d", "-l", "--dyn-syms", "-n")
    )
    stack = re.search(r"GNU_STACK.*\bRWE\b", segments)
    # A program without arrays and copies has no such symbols either.
    facts = (
        (re.search(r"Type:\s+DYN", header), "is not position independent"),
        ("GNU_RELRO" in segments and re.search(r"BIND_NOW|\bNOW\b", dynamic), "lacks full RELRO"),
        (not stack, "has an executable stack"),
        ("__stack_chk_fail" in symbols, "lacks the stack protector"),
        (re.search(r"__\w+_chk\b", symbols) or not is_optimised(), "is not fortified"),
        (not re.search(r"RPATH|RUNPATH", dynamic), "has a run path"),
        ("Build ID" in notes, "has no build ID, by which its debug symbols are found"),
    )
    return ["%s %s" % (os.path.basename(path), problem) for good, problem in facts if not good]


def functions(path, *options):
    """The global functions that a file defines. Variables are left out: the linker copies libc's."""
    lines = output("nm", "--format=posix", "--defined-only", "--extern-only", *options, path).splitlines()
    return {name.partition("@")[0] for name, kind, *_ in map(str.split, lines) if kind in "TWi"}


def check_overrides(paths):
    """No program defines or exports a function of libc. Files that are not programs have no symbols."""
    libc = functions(output("cc", "-print-file-name=libc.so.6").strip(), "--dynamic")
    return [
        "%s defines %s" % (os.path.basename(path), name)
        for path in paths
        for name in sorted((functions(path) | functions(path, "--dynamic")) & libc)
        if name not in LIBC_OVERRIDES.get(os.path.basename(os.path.realpath(path)), ())
    ]


def installed(top):
    return {os.path.join(directory, name)[len(top) :] for directory, _, names in os.walk(top) for name in names}


def make(top, *targets, options=()):
    """Runs make in the build directory, without building anything. Returns its output.

    After a commit or an edit, `make install` would link the programs again, while other workers are running them.
    make does not pass --assume-old on to the makes that it starts, so AM_MAKEFLAGS has to."""
    build = (BUILD / "Makefile").resolve().parent  # BUILD may be a directory of links to it
    env = {key: value for key, value in os.environ.items() if not key.startswith(("MAKE", "MFLAGS"))}
    built = expand(build, "Makefile all-am $(PROGRAMS) $(SCRIPTS) $(DATA)")
    options = [*options, *(f"--assume-old={target}" for target in built)]
    command = ["make", "-C", build, *options, *targets, "DESTDIR=" + top, "AM_MAKEFLAGS=" + " ".join(options)]
    return subprocess.check_output(command, env=env, text=True)


def test_installing_after_a_commit_links_no_program_again(tmp_path):
    commands = make(str(tmp_path), "install", "install-core-tools", options=["--dry-run", "--what-if=commit.stamp"])
    assert str(tmp_path) in commands
    assert not re.findall(r" -o (\S+)", commands)


def test_install_adds_the_expected_files_and_uninstall_removes_them(tmp_path):
    top = str(tmp_path)
    make(top, "install")
    names = {os.path.basename(path) for path in installed(top)}
    assert not names & {*CORE_TOOLS, "corosync.conf.5"}, "these need their own target"

    make(top, "install-core-tools")
    paths = installed(top)
    places = UPSTREAM | CORE_TOOLS
    programs = sorted(path for path in paths if os.path.basename(path) in places and "/share/" not in path)
    assert {os.path.basename(path) for path in programs} == set(places)
    if "\nprefix = /usr\n" in (BUILD / "Makefile").read_text(encoding="utf-8"):
        assert programs == sorted(places.values())
        assert not [wanted for wanted in FILES if not any(re.fullmatch(wanted, path) for path in paths)]
    cited = {
        document for path in programs for document in re.findall(r"[\w/.+-]+\.md\b", output("strings", top + path))
    }
    (docdir,) = {path.partition("/howto/")[0] for path in paths if "/howto/" in path}
    cited = {os.path.join(docdir, document) for document in cited}  # as words_guide() does
    assert cited and not cited - paths, "a message cites a document that is not installed"
    tree.assert_none([finding for path in programs for finding in check_hardened(top + path)])
    tree.assert_none(check_overrides(top + path for path in sorted(paths) if os.access(top + path, os.X_OK)))

    make(top, "uninstall", "uninstall-core-tools")
    assert not installed(top)


def test_every_step_of_automake_waits_for_the_check_of_owners():
    text = (BUILD / "Makefile").read_text(encoding="utf-8").replace("\\\n", "")
    steps = set(re.findall(r"^install-(\w+[A-Z\d]):", text, re.M))
    assert "binPROGRAMS" in steps
    assert steps <= set(re.search(r"^INSTALL_STEPS =(.*)", text, re.M)[1].split())


def test_finds_a_weak_program_with_its_own_rmdir(tmp_path):
    weak = tmp_path / "weak"
    subprocess.run(
        ["cc", "-no-pie", "-fno-stack-protector", "-U_FORTIFY_SOURCE", "-Wl,-z,lazy", "-o", weak, "-x", "c", "-"],
        input=b"int rmdir(const char *p) { return !p; } int main(void) { return 0; }",
        check=True,
    )
    assert check_hardened(weak)
    assert check_overrides([weak])
