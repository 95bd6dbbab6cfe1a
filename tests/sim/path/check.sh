#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# What make check runs of the faults on the path.
exec "$Q_BUILD/tests/sim/pathsim" 0 60
