# SPDX-License-Identifier: BSD-3-Clause
"""A plain ./configure gives programs that find the files of Corosync and Pacemaker."""
import subprocess

import pytest

from build_info import SRC


@pytest.mark.ci
def test_only_programs_follow_the_prefix(tmp_path):
    subprocess.run([SRC / "configure", "-q"], cwd=tmp_path, check=True)
    rule = "paths: ; @echo $(bindir) $(sysconfdir) $(localstatedir) $(runstatedir)"
    paths = subprocess.check_output(
        ["make", "-s", "--no-print-directory", "--eval", rule, "paths"], cwd=tmp_path, text=True
    )
    assert paths.split() == ["/usr/local/bin", "/etc", "/var", "/run"]
