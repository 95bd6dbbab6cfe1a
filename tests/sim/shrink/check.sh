#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs shrinksim for make check.
exec "$Q_BUILD/tests/sim/shrinksim"
