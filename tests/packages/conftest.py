# SPDX-License-Identifier: BSD-3-Clause
"""Keeps these tests away from any machine that somebody still needs."""
import os

import pytest

from build_info import SRC


@pytest.fixture(scope="session", autouse=True)
def throw_away_tree():
    if os.geteuid() != 0 or os.path.isdir("/run/systemd/system") or str(SRC) != "/usr/src/quorate":
        pytest.fail("This changes what is installed on the machine. Run it in a tree of .ci/debian.", pytrace=False)
    if "PYTEST_XDIST_WORKER" in os.environ:
        pytest.fail("These tests share one machine. Run them without -n.", pytrace=False)
    os.environ["DEBIAN_FRONTEND"] = "noninteractive"
