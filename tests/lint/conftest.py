# SPDX-License-Identifier: BSD-3-Clause
"""What some lints require of the build."""

import pytest

from build_info import BUILD, SANITIZED


@pytest.fixture(scope="session")
def complete_build():
    """Asks configure instead of looking for the programs, so that a program which should be there is missed."""
    if 'S["BUILD_EVERYTHING_TRUE"]="#"' in (BUILD / "config.status").read_text(encoding="utf-8"):
        pytest.skip("needs a build with core, device and etcd support")


@pytest.fixture(scope="session")
def plain_build():
    """Sanitizers add symbols of their own, and programs that have them are never installed."""
    if SANITIZED:
        pytest.skip("needs a build without sanitizers")
