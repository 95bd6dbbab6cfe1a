#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs the ring simulator for make check.
exec "$Q_BUILD/tests/sim/ringsim" --tap
