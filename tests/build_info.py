# SPDX-License-Identifier: BSD-3-Clause
"""The source tree, and the build under test: the directory that Q_BUILD names, by default build/."""

import os
import pathlib
import re
import tempfile

SRC = pathlib.Path(__file__).resolve().parents[1]
BUILD = pathlib.Path(os.environ.get("Q_BUILD") or SRC / "build").resolve()
UPSTREAM = BUILD / "upstream" if (BUILD / "upstream").is_dir() else SRC / "build" / "upstream"
"""Where .ci/packages has unpacked upstream's daemons, laid out like a root directory. All builds share it."""


def prepare_environment():
    """Keep the user's environment from changing what the tests and the demo do."""
    for name in list(os.environ):
        if re.fullmatch(r"QUORATE_.*|COROSYNC_.*|PCMK_.*|CIB_.*|LANGUAGE", name):
            del os.environ[name]
    os.environ["LC_ALL"] = "C.UTF-8"
    os.environ["PATH"] += ":/usr/sbin"  # which a plain `su` leaves out
    # The tests run programs from their temporary directories.
    if os.statvfs(tempfile.gettempdir()).f_flag & os.ST_NOEXEC:
        (BUILD / "tmp").mkdir(exist_ok=True)
        tempfile.tempdir = os.environ["TMPDIR"] = str(BUILD / "tmp")


def _config():
    path = BUILD / "config.h"
    return path.read_text(encoding="utf-8") if path.exists() else ""


SANITIZED = "#define Q_SANITIZED 1" in _config()
