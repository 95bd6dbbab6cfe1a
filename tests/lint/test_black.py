# SPDX-License-Identifier: BSD-3-Clause
"""All Python is formatted with black. Its major versions differ in details, so only Debian 12's has a say."""
import shutil
import subprocess

import pytest

from lint import tree

pytestmark = pytest.mark.ci  # too slow for make quick


def black(*arguments):
    return subprocess.run(["black", *arguments], cwd=tree.SRC, capture_output=True, text=True, check=False)


@pytest.fixture(autouse=True, scope="module")
def black_23():
    if not shutil.which("black"):
        pytest.skip("black is not installed")
    version = black("--version")
    assert version.returncode == 0, version.stderr
    if version.stdout.split()[1].partition(".")[0] != "23":
        pytest.skip("formatted with black 23")


def test_python_is_formatted():
    done = black("--check", *tree.files(".py"))
    assert done.returncode == 0, done.stderr + "Run make format."


def test_finds_unformatted_python(tmp_path):
    (tmp_path / "a.py").write_text("a = ( 1 )\n")
    assert black("--check", tmp_path / "a.py").returncode == 1
