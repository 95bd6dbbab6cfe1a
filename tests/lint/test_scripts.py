# SPDX-License-Identifier: BSD-3-Clause
"""Scripts: shellcheck has no warnings, Python compiles, and scripts with a shebang are executable."""
import os
import shutil
import subprocess

import pytest

from lint import tree

pytestmark = pytest.mark.quick


def interpreter(path):
    first = tree.read(path).split("\n", 1)[0]
    return first[2:].split()[0] if first.startswith("#!") else ""


def check_shell(path):
    if not shutil.which("shellcheck"):
        pytest.skip("shellcheck is not installed")
    done = subprocess.run(
        ["shellcheck", "--severity=warning", "--format=gcc", path],
        stdout=subprocess.PIPE,
        check=False,
        encoding="utf-8",
    )
    return done.stdout.splitlines()


def check_python(path, text):
    try:
        compile(text, path, "exec")
    except SyntaxError as error:
        return ["%s: %s" % (path, error)]
    return []


def test_scripts_with_a_shebang_are_executable():
    scripts = [path for path in tree.files() if interpreter(path)]
    assert not [path for path in scripts if not os.access(os.path.join(tree.SRC, path), os.X_OK)]


def test_python_compiles():
    tree.assert_clean(tree.files(".py"), check_python)


def test_shellcheck_has_no_warnings():
    scripts = [path for path in tree.files() if interpreter(path) in ("/bin/sh", "/bin/bash")]
    assert scripts
    tree.assert_none([finding for path in scripts for finding in check_shell(os.path.join(tree.SRC, path))])


def test_finds_broken_python():
    assert check_python("a.py", "if:\n")


def test_finds_a_careless_script(tmp_path):
    (tmp_path / "a.sh").write_text("#!/bin/sh\ncd $1\nrm -rf *\n")
    assert check_shell(tmp_path / "a.sh")
