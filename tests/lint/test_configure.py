# SPDX-License-Identifier: BSD-3-Clause
"""The usual build, with a plain ./configure."""
import pathlib
import subprocess

import pytest

from build_info import SRC
from lint import tree


def expand(build, variables):
    command = ["make", "-s", "--no-print-directory", "--eval", f"show: ; @echo {variables}", "show"]
    return subprocess.check_output(command, cwd=build, text=True).split()


def is_ignored(path):
    names = [path, *(f"{parent}/" for parent in pathlib.PurePath(path).parents)]
    return any(tree.is_ignored(name, tree.read(".gitignore").splitlines()) for name in names)


@pytest.mark.ci
def test_plain_configure(tmp_path):
    """Only our programs follow the prefix. And if they are built in place, no lint takes them for sources."""
    subprocess.run([SRC / "configure", "-q"], cwd=tmp_path, check=True)
    paths = expand(tmp_path, "$(bindir) $(sysconfdir) $(localstatedir) $(runstatedir)")
    assert paths == ["/usr/local/bin", "/etc", "/var", "/run"]
    built = expand(tmp_path, "$(PROGRAMS) $(check_PROGRAMS) $(EXTRA_PROGRAMS) $(CLEANFILES) pycache/file")
    tree.assert_none([f"{path} is missing from .gitignore" for path in built if not is_ignored(path)])
