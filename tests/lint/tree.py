#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shared by the lint tests: the files of the source tree and the reporting of findings.

A check is a function that returns a list of findings, as text. Each runs twice: over the tree, where it
must find nothing, and over wrong samples, where it must find something.

Run as a program, this prints the source files, one per line. `make dist` packs exactly these.
"""
import fnmatch
import os
import shutil
import subprocess
import sys

SRC = os.path.abspath(os.environ.get("Q_SRC") or os.path.join(os.path.dirname(__file__), "..", ".."))
BUILD = os.path.abspath(os.environ.get("Q_BUILD") or os.path.join(SRC, "build"))
sys.path.insert(0, os.path.join(SRC, "tests"))

from tap import Tap, skip_all  # noqa: E402,F401  (for the tests that import this)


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


def files(*endings):
    """The paths of all source files, or of those with one of these endings. Whatever a build has made is left out."""
    if os.path.exists(os.path.join(SRC, ".git")) and shutil.which("git"):
        # The clone may belong to another user.
        found = (
            subprocess.run(
                [
                    "git",
                    "-c",
                    "safe.directory=*",
                    "-C",
                    SRC,
                    "ls-files",
                    "-z",
                    "--cached",
                    "--others",
                    "--exclude-standard",
                ],
                stdout=subprocess.PIPE,
                check=True,
            )
            .stdout.decode()
            .split("\0")
        )
        builds = tuple(path.removesuffix("config.status") for path in found if path.endswith("/config.status"))
        found = [path for path in found if not path.startswith(builds)]
    else:
        found = files_without_git()
    return sorted(
        path for path in found if (not endings or path.endswith(endings)) and os.path.isfile(os.path.join(SRC, path))
    )


def read(path):
    with open(os.path.join(SRC, path), encoding="utf-8", errors="replace") as file:
        return file.read()


def tell(tap, name, findings):
    """The tree passes if there are no findings."""
    return tap.ok(not findings, name, "\n".join(findings))


def tell_sample(tap, name, findings):
    """A wrong sample passes if there is a finding."""
    return tap.ok(bool(findings), "finds: " + name)


if __name__ == "__main__":
    print("\n".join(files()))
