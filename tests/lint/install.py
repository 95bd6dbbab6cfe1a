#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""`make install` puts everything where the upstream programs are, and the programs are hardened.

No installed program replaces a function of libc.
"""
import os
import re
import subprocess
import tempfile

import tree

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
    r"/usr/libexec/quorate-http",
    r"/usr/share/bash-completion/completions/quorate",
    r"/usr/share/doc/quorate/examples/(corosync-(qnetd|qdevice|core)\.default|alerts\.yml|grafana-arbiter\.json)",
)
# Keeps libknet from retrying a failed send for ever.
LIBC_OVERRIDES = {"corosync-core": {"sendmsg", "sendto"}}


def output(*command):
    return subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False, encoding="utf-8"
    ).stdout


def check_hardened(path):
    """Position independent, everything bound before main, no executable stack, fortified, stack protected."""
    header, dynamic, segments, symbols = (
        output("readelf", "-W", option, path) for option in ("-h", "-d", "-l", "--dyn-syms")
    )
    stack = re.search(r"GNU_STACK.*\bRWE\b", segments)
    # A program without arrays and copies has no such symbols either.
    facts = (
        (re.search(r"Type:\s+DYN", header), "is not position independent"),
        ("GNU_RELRO" in segments and re.search(r"BIND_NOW|\bNOW\b", dynamic), "lacks full RELRO"),
        (not stack, "has an executable stack"),
        ("__stack_chk_fail" in symbols, "lacks the stack protector"),
        (re.search(r"__\w+_chk\b", symbols), "is not fortified"),
        (not re.search(r"RPATH|RUNPATH", dynamic), "has a run path"),
    )
    return ["%s %s" % (os.path.basename(path), fault) for good, fault in facts if not good]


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


def main():
    if os.environ.get("Q_SANITIZED"):
        tree.skip_all("programs with sanitizers are not installed")
    build = os.path.dirname(
        os.path.realpath(os.path.join(tree.BUILD, "Makefile"))
    )  # BUILD may be a directory of links to it
    with open(os.path.join(build, "Makefile")) as makefile:
        prefix = re.search(r"^prefix = (.*)$", makefile.read(), re.M).group(1)
    env = {key: value for key, value in os.environ.items() if not key.startswith(("MAKE", "MFLAGS"))}
    with tree.Tap() as tap, tempfile.TemporaryDirectory() as top:
        done = subprocess.run(
            ["make", "-C", build, "install", "DESTDIR=" + top],
            env=env,
            check=False,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
        )
        tap.ok(done.returncode == 0, "make install with DESTDIR", done.stdout)
        tree.tell(
            tap,
            "make install leaves Debian's package corosync alone",
            sorted(path for path in installed(top) if os.path.basename(path) in CORE_TOOLS),
        )
        done = subprocess.run(
            ["make", "-C", build, "install-core-tools", "DESTDIR=" + top],
            env=env,
            check=False,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
        )
        tap.ok(done.returncode == 0, "make install-core-tools", done.stdout)
        paths = installed(top)
        programs = sorted(
            path for path in paths if os.path.basename(path) in {**UPSTREAM, **CORE_TOOLS} and "/share/" not in path
        )
        if prefix == "/usr":
            tree.tell(
                tap,
                "programs are where upstream's are",
                [path for path in programs if path != {**UPSTREAM, **CORE_TOOLS}[os.path.basename(path)]],
            )
            tree.tell(
                tap,
                "units and related files are where upstream's are",
                [wanted for wanted in FILES if not any(re.fullmatch(wanted, path) for path in paths)],
            )
        for path in programs:
            tree.tell(tap, "%s is hardened" % os.path.basename(path), check_hardened(top + path))
        tree.tell(
            tap,
            "no program replaces a function of libc",
            check_overrides(top + path for path in sorted(paths) if os.access(top + path, os.X_OK)),
        )
        done = subprocess.run(
            ["make", "-C", build, "uninstall", "uninstall-core-tools", "DESTDIR=" + top],
            env=env,
            check=False,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
        )
        tree.tell(tap, "make uninstall leaves nothing", sorted(installed(top)))

        weak = os.path.join(top, "weak")
        subprocess.run(
            ["cc", "-no-pie", "-fno-stack-protector", "-U_FORTIFY_SOURCE", "-Wl,-z,lazy", "-o", weak, "-x", "c", "-"],
            input="int rmdir(const char *p) { return !p; } int main(void) { return 0; }",
            check=True,
            encoding="utf-8",
        )
        tree.tell_sample(tap, "a program that is not hardened", check_hardened(weak))
        tree.tell_sample(tap, "a program with its own rmdir", check_overrides([weak]))


main()
