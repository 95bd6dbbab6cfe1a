# SPDX-License-Identifier: BSD-3-Clause
"""New C files pass clang-tidy, and new Python outside the tests passes mypy.

A file is new unless older_files.txt lists it. Git cannot be asked, because a tarball has no history. clang-tidy takes
too long for the older files, so the release gate runs `make tidy` on the programs' code.
"""

import re
import shutil
import subprocess

import pytest

from build_info import BUILD
from lint import tree

pytestmark = pytest.mark.ci

OLDER = {line for line in tree.read("tests/lint/older_files.txt").splitlines() if not line.startswith("#")}
NEW = [path for path in tree.files() if path not in OLDER]
TIDY = ("clang-tidy", "--quiet", "--config-file=.clang-tidy", "-p", BUILD)
MYPY = ("mypy", "--strict", "--cache-dir=/dev/null")


def run(tool, *arguments):
    if not shutil.which(tool):
        pytest.skip(f"{tool} is not installed")
    return subprocess.run([tool, *arguments], cwd=tree.SRC, capture_output=True, text=True, check=False)


@pytest.fixture
def compile_commands():
    if not (BUILD / "compile_commands.json").exists():
        pytest.skip("needs make compile_commands.json")


def is_python(path):
    return path.endswith(".py") or re.match(r"#!.*python", tree.read(path)) is not None


@pytest.mark.usefixtures("complete_build", "compile_commands")
@pytest.mark.parametrize("path", [path for path in NEW if path.endswith(".c")])
def test_new_c_file_passes_clang_tidy(path):
    done = run(*TIDY, path)
    assert done.returncode == 0, done.stdout + done.stderr


def test_new_python_outside_the_tests_passes_mypy():
    outside = [path for path in tree.files() if not path.startswith("tests/") and is_python(path)]
    assert ".ci/compile-commands" in outside, "a script without the ending .py is overlooked"
    # One run for each file, because mypy takes all scripts for the same module.
    runs = [run(*MYPY, path) for path in outside if path not in OLDER]
    tree.assert_none([done.stdout + done.stderr for done in runs if done.returncode != 0])


def test_older_files_exist():
    tree.assert_none([f"Remove {path} from older_files.txt." for path in sorted(OLDER - set(tree.files()))])


@pytest.mark.usefixtures("compile_commands")
def test_clang_tidy_rejects_a_bad_file(tmp_path):
    (tmp_path / "a.c").write_text("int f(int a) { return a == a; }\n")
    done = run(*TIDY, tmp_path / "a.c")
    assert done.returncode == 1 and "misc-redundant-expression" in done.stdout, done.stdout + done.stderr


def test_mypy_rejects_a_function_without_annotations(tmp_path):
    (tmp_path / "a.py").write_text("def f(a):\n    return a\n")
    done = run(*MYPY, tmp_path / "a.py")
    assert done.returncode == 1 and "no-untyped-def" in done.stdout, done.stdout + done.stderr
