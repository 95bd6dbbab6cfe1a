# SPDX-License-Identifier: BSD-3-Clause
"""A laboratory for real clusters on one machine.

Hosts are namespaces joined by bridges that can be cut (host.py, net.py); on them run the upstream corosync and device
and an arbiter, ours or upstream's (cluster.py), configured by conf.py with certificates from certs.py. watch.py
says what each node believed at every instant, timeline.py prints the events, wait.py waits for conditions.

A test calls `isolate.enter()` first; from there on everything it starts lives in namespaces that vanish with it.

The demo imports these modules under Python 3.9, which cannot evaluate a type hint such as `int | None`. That is why
they import `annotations` from `__future__`.
"""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))  # for build_info, in scripts such as the demo
