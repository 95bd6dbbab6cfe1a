# SPDX-License-Identifier: BSD-3-Clause
"""The source tree, and the build under test: the directory that Q_BUILD names, by default build/."""

import os
import pathlib
import tempfile

SRC = pathlib.Path(__file__).resolve().parents[1]
BUILD = pathlib.Path(os.environ.get("Q_BUILD") or SRC / "build").resolve()
UPSTREAM = BUILD / "upstream" if (BUILD / "upstream").is_dir() else SRC / "build" / "upstream"
"""Where .ci/packages has unpacked upstream's daemons, laid out like a root directory. All builds share it."""


def use_executable_tmpdir():
    """Point TMPDIR into the build if it is mounted with noexec, because the tests and the demo put programs there."""
    if os.statvfs(tempfile.gettempdir()).f_flag & os.ST_NOEXEC:
        (BUILD / "tmp").mkdir(exist_ok=True)
        tempfile.tempdir = os.environ["TMPDIR"] = str(BUILD / "tmp")


def _config():
    path = BUILD / "config.h"
    return path.read_text(encoding="utf-8") if path.exists() else ""


SANITIZED = "#define Q_SANITIZED 1" in _config()
