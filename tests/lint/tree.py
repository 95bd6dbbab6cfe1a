#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shared by the lint tests: the files of the source tree and the reporting of findings.

Run as a program, this prints the source files, one per line. `make dist` packs exactly these.
"""
import fnmatch
import functools
import os
import re
import shutil
import subprocess

SRC = os.path.abspath(os.environ.get("Q_SRC") or os.path.join(os.path.dirname(__file__), "..", ".."))


def is_ignored(path, patterns):
    """Whether .gitignore hides this path, which ends with / for a directory. The last pattern that matches decides."""
    for pattern in reversed(patterns):
        parts = pattern.lstrip("!").strip("/").split("/")
        names = path.rstrip("/").split("/")
        if not pattern.lstrip("!").startswith("/"):
            names = names[-1:]
        if (
            (path.endswith("/") or not pattern.endswith("/"))
            and len(names) == len(parts)
            and all(map(fnmatch.fnmatchcase, names, parts))
        ):
            return not pattern.startswith("!")
    return False


def files_without_git():
    """What git would list, for an unpacked tarball. Build directories of any name are left out."""
    patterns = [".git", *(line for line in read(".gitignore").splitlines() if line and not line.startswith("#"))]
    for top, directories, names in os.walk(SRC):
        prefix = "" if top == SRC else os.path.relpath(top, SRC) + "/"
        directories[:] = [
            name
            for name in directories
            if not is_ignored(prefix + name + "/", patterns)
            and not os.path.exists(os.path.join(top, name, "config.status"))
        ]
        yield from (prefix + name for name in names if not is_ignored(prefix + name, patterns))


@functools.cache
def _all_files():
    if os.path.exists(os.path.join(SRC, ".git")) and shutil.which("git"):
        git = ["git", "-c", "safe.directory=*", "-C", SRC]  # the clone may belong to another user
        listed = subprocess.check_output([*git, "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        found = listed.decode().split("\0")
        builds = tuple(path.removesuffix("config.status") for path in found if path.endswith("/config.status"))
        found = [path for path in found if not path.startswith(builds)]
    else:
        found = files_without_git()
    return sorted(path for path in found if os.path.isfile(os.path.join(SRC, path)))


def files(*endings):
    """The paths of all source files, or of those with one of these endings. Whatever a build has made is left out."""
    return [path for path in _all_files() if not endings or path.endswith(endings)]


def read(path):
    with open(os.path.join(SRC, path), encoding="utf-8", errors="replace") as file:
        return file.read()


def assert_none(findings):
    __tracebackhide__ = True
    assert not findings, "\n" + "\n".join(findings)


def assert_clean(paths, check, *arguments):
    """check(path, text, *arguments) finds nothing in any of these files."""
    __tracebackhide__ = True
    assert paths, "there are no files to check"
    assert_none([finding for path in paths for finding in check(path, read(path), *arguments)])


if __name__ == "__main__":
    print("\n".join(files()))


def quorate_commands():
    return re.findall(r'^    \{"([a-z-]+)"', read("quorate/main.c"), re.MULTILINE)
