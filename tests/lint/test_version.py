# SPDX-License-Identifier: BSD-3-Clause
"""The version of the Debian packages, in clones, archives and plain copies of a small history."""

import itertools
import os
import pathlib
import shutil
import subprocess

import pytest

from . import tree

pytestmark = pytest.mark.skipif(not (shutil.which("git") and shutil.which("dpkg")), reason="needs git and dpkg")

_SCRIPTS = (".ci/commit", "debian/version", "tests/lint/tree.py")
_START = 1_700_000_000


def run(directory, *argv, **variables):
    env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    env.update(GIT_CONFIG_GLOBAL=os.devnull, **variables)
    return subprocess.run(argv, cwd=directory, env=env, check=True, capture_output=True, text=True).stdout.strip()


def commit(clone, number, day):
    (clone / "configure.ac").write_text(f"AC_INIT([quorate], [{number}])\n")
    (clone / "debian/changelog").write_text(f"quorate ({number}) unstable; urgency=medium\n")
    run(clone, "git", "add", ".")
    author = ("-c", "user.name=Test", "-c", "user.email=test@quorate.example")
    run(clone, "git", *author, "commit", "--allow-empty", "-m", "Test", GIT_COMMITTER_DATE=f"{_START + day * 86400} Z")


@pytest.fixture(name="clone")
def clone_fixture(tmp_path):
    clone = tmp_path / "clone"
    for name in (*_SCRIPTS, ".gitattributes", ".gitignore"):
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(pathlib.Path(tree.SRC, name), clone / name)
    # Ours is filled in already, if the tests run in an archive.
    (clone / ".commit").write_text("$Format:%H %ct %(describe:tags=true,match=v[0-9]*)$\n")
    run(clone, "git", "init")
    commit(clone, "0.1.0", 0)
    return clone


def version(directory):
    return run(directory, "debian/version")


def archived_version(clone):
    """The version in an archive of the clone. It is unpacked within the clone, whose history must not count."""
    unpacked = clone / "build"
    shutil.rmtree(unpacked, ignore_errors=True)
    unpacked.mkdir()
    run(clone, "sh", "-c", "git archive HEAD | tar -x --touch -C build")
    assert run(unpacked, ".ci/commit") == run(clone, ".ci/commit") != "unknown"
    assert version(unpacked) == version(clone)
    return version(unpacked)


def assert_ascending(versions):
    for earlier, later in itertools.pairwise(versions):
        assert subprocess.run(["dpkg", "--compare-versions", earlier, "lt", later]).returncode == 0, versions


def test_later_archive_upgrades_an_earlier_one_and_only_the_release_has_its_number(clone):
    versions = [archived_version(clone)]
    for day, (number, tag) in enumerate([("0.1.0", 0), ("0.1.0", 1), ("0.1.0", 0), ("0.1.0", 0), ("0.2.0", 0)], 1):
        commit(clone, number, day)
        if tag:
            run(clone, "git", "tag", f"v{number}")
        versions.append(archived_version(clone))
    assert_ascending(versions)
    assert [one.partition("+deb")[0] in ("0.1.0", "0.2.0") for one in versions] == [0, 0, 1, 0, 0, 0]


def test_uncommitted_change_upgrades_the_release(clone):
    run(clone, "git", "tag", "v0.1.0")
    release = version(clone)
    with open(clone / "configure.ac", "a") as file:
        file.write("# changed\n")
    assert_ascending([release, version(clone)])


def test_plain_copy_goes_by_its_newest_file_and_is_no_release(clone):
    run(clone, "git", "tag", "v0.1.0")
    release = version(clone)
    shutil.rmtree(clone / ".git")
    before = version(clone)
    later = (clone / "configure.ac").stat().st_mtime + 60
    os.utime(clone / "debian/changelog", (later, later))
    assert_ascending([before, version(clone), release])
    assert run(clone, ".ci/commit") == "unknown"
