# SPDX-License-Identifier: BSD-3-Clause
"""Manual pages: mandoc has no warnings, `man` shows them as text and not as a column of words, and every program has
one."""
import os
import re
import shutil
import subprocess

import pytest

from lint import tree

pytestmark = pytest.mark.quick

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


def need(program):
    if not shutil.which(program):
        pytest.skip(program + " is not installed")


def check(path):
    need("mandoc")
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
    need("man")
    done = subprocess.run(
        ["man", "--warnings", "-E", "UTF-8", "-l", path],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        check=False,
        encoding="utf-8",
        errors="replace",
        env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "MANWIDTH": "80", "MANPAGER": "cat"},
    )
    problems = done.stderr.splitlines()[:5]
    if done.returncode != 0 or "NAME" not in done.stdout:
        problems.append("man exited with status %d" % done.returncode)
    narrow = re.search(r"(?:^ *[^\s{}]+\n){%d}" % WORDS_IN_A_COLUMN, done.stdout, re.M)
    return problems + (["a column of single words: " + " ".join(narrow.group(0).split())] if narrow else [])


def programs():
    """The programs that the fragments install, and the pages."""
    text = "\n".join(tree.read(path) for path in tree.files("local.mk")).replace("\\\n", " ")
    text = re.sub(r"^#.*$", "", text, flags=re.M)
    words = lambda name: " ".join(re.findall(r"^%s \+= (.*)$" % name, text, re.M)).split()
    names = words("bin_PROGRAMS") + words("sbin_PROGRAMS") + words("CORE_TOOLS")
    return [os.path.basename(name) for name in names], words("man_MANS") + words("CORE_TOOL_MANS")


def pages():
    found = [path for path in tree.files() if re.fullmatch(r"docs/man/[^/]+\.[1-8]", path)]
    assert found
    return found


def test_mandoc_has_no_warnings():
    tree.assert_none([finding for path in pages() for finding in check(os.path.join(tree.SRC, path))])


def test_man_shows_the_pages_correctly():
    tree.assert_none(
        [f"{path}: {finding}" for path in pages() for finding in check_shown(os.path.join(tree.SRC, path))]
    )


def test_every_program_has_a_page_and_every_page_is_installed():
    names, installed = programs()
    assert not set(names) - {os.path.basename(page).rpartition(".")[0] for page in installed}
    assert not set(pages()) - set(installed)


@pytest.mark.parametrize(
    "checker, text",
    [
        pytest.param(
            check, ".Dd January 1, 2026\n.Dt BAD 8\n.Os\n.Sh NAME\n.Nm bad\n.Nd x\n.Bl\n.Zz\n", id="an unknown macro"
        ),
        pytest.param(check_shown, NARROW, id="a column of single words"),
    ],
)
def test_wrong_sample_is_reported(checker, text, tmp_path):
    (tmp_path / "bad.8").write_text(text)
    assert checker(tmp_path / "bad.8")
