# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `probe`, which runs the probe and Pacemaker's real tools on a state file."""

import json
import pathlib
import re
import shlex
import subprocess
import time

import pytest

from build_info import BUILD, UPSTREAM
from lab import pacemaker

PROBE = BUILD / "probe" / "quorate-services"


@pytest.fixture(name="probe")
def probe_fixture(tmp_path):
    """Gives the probe's answer on n1, after Pacemaker's simulator has started the resources, and then the commands."""
    if not PROBE.exists() or not (UPSTREAM / "usr/sbin/crm_simulate").exists():
        pytest.skip("needs the probe, and Pacemaker's tools: run `.ci/packages test`")
    libraries = {str(path.parent) for path in (UPSTREAM / "usr/lib").glob("**/lib*.so.*")}
    environment = {
        "PATH": f"{UPSTREAM}/usr/sbin:/usr/bin",
        "LD_LIBRARY_PATH": ":".join(sorted(libraries)),
        "PCMK_schema_directory": f"{UPSTREAM}/usr/share/pacemaker",
        "CIB_file": "cib.xml",
        "QUORATE_NODE_ID": "1",
    }

    def run(words, **more):
        done = subprocess.run(words, cwd=tmp_path, env=environment | more, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{words}: {done.stderr}"
        return done.stdout

    def ask(resources="", ids=(1,), then=(), forecast=None, about=None, zone="UTC0", **more):
        environment["TZ"] = zone
        cib = pathlib.Path(tmp_path, "cib.xml")
        cib.write_text(pacemaker.cib(ids, resources, **more), encoding="ascii")
        run([*"crm_simulate -x cib.xml -O cib.xml -S".split(), "--quorum=true", *(f"--node-up=n{i}" for i in ids)])
        # The simulator takes a guest or remote node for a member of the cluster.
        cib.write_text(re.sub('<node id="(b-.|r1)".*', "", cib.read_text()))
        for command in then:
            run(shlex.split(command.replace("NOW", str(int(time.time())))))
        question = {"QUORATE_FORECAST": forecast, "QUORATE_FORECAST_NODE_ID": about}
        return json.loads(run([PROBE], **{name: value for name, value in question.items() if value}))

    return ask
