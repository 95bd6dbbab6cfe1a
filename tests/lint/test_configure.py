# SPDX-License-Identifier: BSD-3-Clause
"""The usual build, with a plain ./configure, and the flags that configure has chosen."""
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

from build_info import BUILD, SRC
from lint import tree
from lint.test_documents import make_targets


def expand(build, variables):
    rule = f"show: ; @echo {variables}"
    command = ["make", "-s", "--no-print-directory", "--assume-old=Makefile", "--eval", rule, "show"]
    return subprocess.check_output(command, cwd=build, text=True).split()


def is_ignored(path):
    names = [path, *(f"{parent}/" for parent in pathlib.PurePath(path).parents)]
    return any(tree.is_ignored(name, tree.read(".gitignore").splitlines()) for name in names)


@pytest.mark.quick
def test_no_warning_or_hardening_flag_is_dropped():
    """configure drops a flag that the compiler refuses. Only those that depend on the processor may go that way."""
    lists = re.findall(r"m4_foreach_w\(\[q_flag\], \[([^]]*)\]", tree.read("configure.ac"))
    wanted = set(" ".join(lists).split()) - {"-fcf-protection=full", "-fstack-clash-protection"}
    assert "-Wformat-security" in wanted
    assert wanted - set(expand(BUILD, "$(AM_CFLAGS) $(AM_LDFLAGS)")) == set()


@pytest.mark.quick
def test_every_target_has_a_rule_after_a_plain_configure(complete_build):
    rules = re.findall(r"^([a-z][a-z -]*):", (BUILD / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
    known = {*" ".join(rules).split(), *expand(BUILD, "$(WRAPPER_TARGETS)")}
    assert make_targets() - known == {"configure", "hand-over"}


@pytest.mark.ci
def test_plain_configure_keeps_system_paths_and_git_ignores_its_products(tmp_path):
    """Only our programs follow the prefix. And if they are built in place, no lint takes them for sources."""
    subprocess.run([SRC / "configure", "-q"], cwd=tmp_path, check=True)
    paths = expand(tmp_path, "$(bindir) $(sysconfdir) $(localstatedir) $(runstatedir)")
    assert paths == ["/usr/local/bin", "/etc", "/var", "/run"]
    built = expand(tmp_path, "$(PROGRAMS) $(check_PROGRAMS) $(EXTRA_PROGRAMS) $(CLEANFILES) pycache/file")
    tree.assert_none([f"{path} is missing from .gitignore" for path in built if not is_ignored(path)])


@pytest.mark.ci
def test_configure_is_made_once_from_sources_dated_after_the_clock(tmp_path):
    tomorrow = time.time() + 24 * 3600
    for path in tree.files():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        os.utime(shutil.copy(SRC / path, tmp_path / path), (tomorrow, tomorrow))
    for options in ([], ["--question"]):
        subprocess.run(["make", *options, "configure"], cwd=tmp_path, env={"PATH": os.environ["PATH"]}, check=True)


@pytest.mark.ci
def test_nested_builds_are_left_alone(tmp_path):
    """A distcheck that failed or was interrupted leaves a whole build behind, below the outer one."""
    subprocess.run([SRC / "configure", "-q"], cwd=tmp_path, check=True)
    own = {"qnetd/main.d", ".patched/qnetd/logic/lease.mutable.d"}
    others = {f"{top}/qnetd/main.d" for top in ("quorate-0.1.0/_build/sub", "static/arm64", "build-asan", "debug")}
    for name in own | others:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    assert set(expand(tmp_path, "$(filter %.d,$(MAKEFILE_LIST))")) == own
    subprocess.run(["make", "-s", "clean"], cwd=tmp_path, check=True)
    assert {str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*.d")} == others
