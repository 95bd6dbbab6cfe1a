#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures the arbiter's memory, CPU time and disk space with 10 and with 1,000 two-node clusters.

Before that, it compares the memory of an arbiter without clients with upstream's.

Set Q_BUILD to the build directory, after `make bench-build`. Takes a minute and a half.
"""
import json
import pathlib
import subprocess
import tempfile
import time

import run

HEARTBEAT_S = 8
SETTLE_S = 2
WATCHED_S = 30


def processes(pid):
    """The arbiter and those that it has started."""
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return [pid, *(one for child in children for one in processes(int(child)))]


def memory_kb(pid):
    """Resident; what several of them share is counted for each."""
    return sum(
        int(line.split()[1])
        for one in processes(pid)
        for line in pathlib.Path(f"/proc/{one}/smaps_rollup").read_text().splitlines()
        if line.startswith("Rss:")
    )


def measure_idle(server):
    with server.running() as (pid, _):
        time.sleep(SETTLE_S)
        print(f"{server.name}, without clients: {memory_kb(pid) / 1024:.1f} MB of memory")


def measure(server, clusters):
    with server.running() as (pid, port):
        rate = max(1, 2 * clusters // HEARTBEAT_S)
        load = subprocess.Popen(
            [
                run.BUILD / "tests/bench/bench-load",
                "-p",
                str(port),
                "-s",
                str(pid),
                "-c",
                str(clusters),
                "-d",
                server.credentials,
                "-e",
                str(WATCHED_S),
                "connect",
                f"echo={rate}",
            ],
            stdout=subprocess.PIPE,
            text=True,
        )
        connect = json.loads(load.stdout.readline())
        time.sleep(WATCHED_S / 2)
        memory = memory_kb(pid)
        files = sum(path.stat().st_blocks * 512 for path in server.credentials.glob("run-*/state/*"))
        echo = json.loads(load.stdout.readline())
        load.wait()
    print(
        f"{clusters} clusters: {memory / 1024:.0f} MB of memory, {files / 2**20:.1f} MB of files, "
        f"{100 * echo['cpu_s'] / echo['wall_s']:.2f} % of a CPU; {connect['cpu_s']:.1f} s of it when all connect at "
        "once"
    )


def main():
    run.raise_fd_limit()
    with tempfile.TemporaryDirectory(prefix="quorate-needs-") as directory:
        credentials = pathlib.Path(directory)
        run.make_credentials(credentials, 1000)
        server = run.Server(
            "Quorate",
            credentials,
            run.arbiter_command(str(run.BUILD / "corosync-qnetd"), state_dir="state", durable_dir="durable"),
        )
        measure_idle(server)
        measure_idle(run.Server("upstream", credentials, run.arbiter_command(run.UPSTREAM)))
        for clusters in (10, 1000):
            measure(server, clusters)


main()
