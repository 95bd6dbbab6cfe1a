#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs pathsim for make check.
exec "$Q_BUILD/tests/sim/pathsim" 0 60
