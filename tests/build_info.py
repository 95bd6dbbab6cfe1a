# SPDX-License-Identifier: BSD-3-Clause
"""The source tree, and the build under test: the directory that Q_BUILD names, by default build/."""

import os
import pathlib

SRC = pathlib.Path(__file__).resolve().parents[1]
BUILD = pathlib.Path(os.environ.get("Q_BUILD") or SRC / "build").resolve()
UPSTREAM = BUILD / "upstream" if (BUILD / "upstream").is_dir() else SRC / "build" / "upstream"
"""Where .ci/packages has unpacked upstream's daemons, laid out like a root directory. All builds share it."""


def _config():
    path = BUILD / "config.h"
    return path.read_text(encoding="utf-8") if path.exists() else ""


SANITIZED = "#define Q_SANITIZED 1" in _config()
