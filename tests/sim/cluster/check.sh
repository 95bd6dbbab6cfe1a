#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs the cluster simulator for make check.
exec "$Q_BUILD/tests/sim/qsim" --tap
