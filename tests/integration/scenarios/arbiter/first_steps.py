# SPDX-License-Identifier: BSD-3-Clause
"""What a user without root meets after a plain `make`."""

import os

import pytest

from lab.programs import program
from packages.system import block

_HOME = "/var/lib/home"
_PROGRAMS = ("corosync-qnetd", "corosync-qnetd-certutil", "corosync-qnetd-tool", "quorate/quorate")


def _host_with_a_build(lab):
    """Return a host on which nothing of ours is installed, and the user nobody has a build."""
    os.unlink("/usr/libexec/corosync-qnetd-enrol")  # in this sandbox only
    host = lab.host("laptop", {"arb": 9})
    host.run(["/usr/bin/install", "-d", "-o", "nobody", _HOME, f"{_HOME}/build"], ok=True)
    for name in _PROGRAMS:
        host.run(["/usr/bin/install", "-D", program(name, "ours"), f"{_HOME}/build/{name}"], ok=True)
    return host


def _as_nobody(host, script):
    user = ["/usr/bin/setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    return host.run([*user, "env", "-C", _HOME, f"HOME={_HOME}", "bash", "-ec", script])


@pytest.mark.check
def test_readme_starts_an_arbiter_without_root(lab):
    """The README's commands work as they stand."""
    done = _as_nobody(_host_with_a_build(lab), block("README.md", "try") + "\nbuild/corosync-qnetd-tool -H")
    assert done.status == 0, done
    assert "No problems found." in done.out and "*:5403" in done.out


@pytest.mark.check
def test_errors_without_root_say_what_to_do(lab):
    """Each evident way to start or ask an arbiter fails with advice."""
    host = _host_with_a_build(lab)
    assert "with sudo" in _as_nobody(host, "build/corosync-qnetd-tool -l").err
    host.run(["/usr/bin/rmdir", "/run/corosync-qnetd"], ok=True)
    assert "Permission denied" in _as_nobody(host, "build/corosync-qnetd -f").err
    for command in ("corosync-qnetd", "corosync-qnetd-certutil -i", "quorate/quorate arbiter --data new"):
        done = _as_nobody(host, f"build/{command}")
        assert done.status != 0 and "export QUORATE_DATA=DIR" in done.err, done
    assert "--data DIR" in _as_nobody(host, "build/quorate/quorate").out
    done = _as_nobody(host, block("README.md", "try") + "\nbuild/quorate/quorate invite alpha n1")
    assert "-S enrol_program=PATH" in done.err, done
