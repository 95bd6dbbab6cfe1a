# SPDX-License-Identifier: BSD-3-Clause
"""All C is formatted with clang-format and all Python with black, and pyflakes has no warnings.

The versions of a formatter differ in details. The tree satisfies those of Debian 12 and 13; others are skipped.
"""

import re
import shutil
import subprocess

import pytest

from lint import tree

pytestmark = pytest.mark.formatting

MAJOR_VERSIONS = {"clang-format": ("14", "19"), "black": ("23", "25")}
CLANG_FORMAT = ("clang-format", "--style=file:.clang-format", "--dry-run", "--Werror")
BLACK = ("black", "--check")
PYFLAKES = ("pyflakes3",)


def run(tool, *arguments):
    if not shutil.which(tool):
        pytest.skip(f"{tool} is not installed")
    if tool in MAJOR_VERSIONS:
        major = re.search(r"(\d+)\.\d", subprocess.check_output([tool, "--version"], text=True))[1]
        if major not in MAJOR_VERSIONS[tool]:
            pytest.skip(f"the tree is formatted with {tool} {' or '.join(MAJOR_VERSIONS[tool])}, not {major}")
    return subprocess.run([tool, *arguments], cwd=tree.SRC, capture_output=True, text=True, check=False)


def test_c_is_formatted():
    done = run(*CLANG_FORMAT, *tree.files(".c", ".h"))
    assert done.returncode == 0, done.stderr + "Run make format."


def test_python_is_formatted():
    done = run(*BLACK, *tree.files(".py"))
    assert done.returncode == 0, done.stderr + "Run make format."


def test_pyflakes_has_no_warnings():
    done = run(*PYFLAKES, *tree.files(".py"))
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(
    "command, name, good, bad",
    [
        pytest.param(CLANG_FORMAT, "a.c", "int a;\n", "int  a ;\n", id="clang-format"),
        pytest.param(BLACK, "a.py", "a = 1\n", "a = ( 1 )\n", id="black"),
        pytest.param(PYFLAKES, "a.py", "a = 1\n", "a = b\n", id="pyflakes"),
    ],
)
def test_tool_accepts_a_good_file_and_rejects_a_bad_one(tmp_path, command, name, good, bad):
    path = tmp_path / name
    path.write_text(good)
    assert run(*command, path).returncode == 0
    path.write_text(bad)
    assert run(*command, path).returncode == 1
