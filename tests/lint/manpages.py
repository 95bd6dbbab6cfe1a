#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Manual pages: mandoc has no warnings, `man` shows them as text and not as a column of words, and every program has one."""
import os
import re
import shutil
import subprocess
import tempfile

import tree

WORDS_IN_A_COLUMN = 6
NARROW = """.Dd January 1, 2026
.Dt BAD 8
.Os
.Sh NAME
.Nm bad
.Nd a table whose first columns leave no room for the last one
.Sh DESCRIPTION
.Bl -column "a_column_of_thirty_characters_" "another_one_of_thirty_or_more_c" "xxxxxxxxxxxxxxxxxxxxxxxx"
.It key Ta default Ta one two three four five six seven eight nine ten
.El
"""


def check(path):
    done = subprocess.run(
        ["mandoc", "-T", "lint", "-W", "warning", path],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
        encoding="utf-8",
        errors="replace",
    )
    return [line for line in done.stdout.splitlines() if line.strip()]


def check_shown(path):
    """With the program that people use: groff prints some lists, with which mandoc is content, as one word per line."""
    done = subprocess.run(
        ["man", "--warnings", "-E", "UTF-8", "-l", path],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        check=False,
        encoding="utf-8",
        errors="replace",
        env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "MANWIDTH": "80", "MANPAGER": "cat"},
    )
    faults = done.stderr.splitlines()[:5]
    if done.returncode != 0 or "NAME" not in done.stdout:
        faults.append("man ended with status %d" % done.returncode)
    narrow = re.search(r"(?:^ *[^\s{}]+\n){%d}" % WORDS_IN_A_COLUMN, done.stdout, re.M)
    return faults + (["a column of single words: " + " ".join(narrow.group(0).split())] if narrow else [])


def programs():
    """The programs that the fragments install, and the pages."""
    text = "\n".join(tree.read(path) for path in tree.files("local.mk")).replace("\\\n", " ")
    text = re.sub(r"^#.*$", "", text, flags=re.M)
    words = lambda name: " ".join(re.findall(r"^%s \+= (.*)$" % name, text, re.M)).split()  # noqa: E731
    names = words("bin_PROGRAMS") + words("sbin_PROGRAMS") + words("CORE_TOOLS")
    return [os.path.basename(name) for name in names], words("man_MANS") + words("CORE_TOOL_MANS")


def main():
    for program in ("mandoc", "man"):
        if not shutil.which(program):
            tree.skip_all(program + " is not installed")
    with tree.Tap() as tap:
        pages = [path for path in tree.files() if re.fullmatch(r"docs/man/[^/]+\.[1-8]", path)]
        for path in pages:
            tree.tell(tap, "%s is without warnings" % path, check(os.path.join(tree.SRC, path)))
            tree.tell(tap, "man shows %s correctly" % path, check_shown(os.path.join(tree.SRC, path)))
        names, installed = programs()
        tree.tell(
            tap,
            "every program has a manual page that is installed",
            [
                name
                for name in names
                if pages and not any(os.path.basename(page).startswith(name + ".") for page in installed)
            ],
        )
        tree.tell(tap, "every manual page is installed", sorted(set(pages) - set(installed)))
        with tempfile.NamedTemporaryFile("w", suffix=".8") as sample:
            sample.write(".Dd January 1, 2026\n.Dt BAD 8\n.Os\n.Sh NAME\n.Nm bad\n.Nd x\n.Bl\n.Zz\n")
            sample.flush()
            tree.tell_sample(tap, "an unknown macro in a page", check(sample.name))
        with tempfile.NamedTemporaryFile("w", suffix=".8") as sample:
            sample.write(NARROW)
            sample.flush()
            tree.tell_sample(tap, "a table with a column of single words", check_shown(sample.name))


main()
