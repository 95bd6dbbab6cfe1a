# SPDX-License-Identifier: BSD-3-Clause
"""The command of "Find the last primary", on lines that Pacemaker 2.1.5 and 3.0.0 have logged for PAF."""

import subprocess

import pytest

from lab import guides

pytestmark = pytest.mark.quick

_CRASHED = '(Instance "db" controldata indicates a running primary instance, the instance has probably crashed)'
_LINES = {
    "2.1": (
        "Jan 09 23:07:{second:02}.120 n1 pacemaker-controld  [2392] (log_executor_event) \tnotice: Result of {action} "
        "operation for {name} on n1: {result} | CIB update 32, graph action confirmed; call=5 key={name}_0 rc={rc}",
        {0: "ok", 1: "error", 7: "not running", 8: "promoted", 9: f"promoted (failed) {_CRASHED}"},
    ),
    "3.0": (
        "Jan 09 23:07:{second:02}.120 n1 pacemaker-controld  [2392] (log_executor_event) \tnotice: Result of {action} "
        "operation for {name} on n1: {result} | graph action confirmed; call=5 key={name}_0 rc={rc}",
        {0: "OK", 1: "Error occurred", 7: "Not running", 8: "Promoted", 9: f"Failed in promoted role {_CRASHED}"},
    ),
}

# An operation is "ACTION NAME RESULT". A star marks the promotions that the command must print.
_RECOVERY = "probe ip 7, probe db 9, demote db 0, stop db 0, start db 0, promote db 0"
_NIGHTS = {
    "plain": "probe db 7, start db 0, promote db 0*, monitor db 8",
    "recovery": f"promote db 0*, {_RECOVERY}, monitor db 8",
    "other_monitor_in_between": _RECOVERY.replace("stop db", "monitor fence 0, probe web 7, stop db"),
    "second_crash": f"{_RECOVERY}, monitor db 8, {_RECOVERY}",
    "reboot_after_it": f"{_RECOVERY}, demote db 0, stop db 0, probe db 7, start db 0, start fence 0",
    "address_follows": f"{_RECOVERY}*, monitor db 8, start ip 0",
    "recovered_as_replica": "probe db 9, demote db 0, stop db 0, start db 0, monitor db 0, promote db 0*",
    "failed_and_rebuilt": "probe db 9, demote db 1, stop db 1, probe db 7, start db 0, promote db 0*",
    "promotion_fails": _RECOVERY.replace("promote db 0", "promote db 1, stop db 0"),
    "other_service": "probe db 9, start cache 0, promote cache 0*",
    "two_databases": "probe db 9, probe pg 9, stop db 0, stop pg 0, start db 0, promote db 0, start pg 0, promote pg 0",
}


@pytest.mark.parametrize("version", _LINES)
@pytest.mark.parametrize("night", _NIGHTS)
def test_command_prints_the_promotions_that_clients_can_have_used(tmp_path, version, night):
    template, results = _LINES[version]
    log = ["Jan 09 23:06:00.000 n1 pacemaker-controld  [2392] (main) \tnotice: Starting Pacemaker controller"]
    wanted = log[:]
    for second, operation in enumerate(_NIGHTS[night].split(", ")):
        action, name, rc = operation.rstrip("*").split()
        log.append(template.format(second=second, action=action, name=name, result=results[int(rc)], rc=rc))
        wanted += log[-1:] * operation.endswith("*")
    (tmp_path / "pacemaker.log").write_text("\n".join(log) + "\n")
    script = guides.promotions_script().replace("/var/log/pacemaker", str(tmp_path))
    printed = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout
    assert printed.splitlines() == wanted
