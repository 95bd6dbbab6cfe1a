# SPDX-License-Identifier: BSD-3-Clause
"""Tests of what `make packages` and `make image` have made, as people use it.

They change the machine that they run on, so they run only in a throw-away tree of .ci/debian. That has no systemd:
tests/vm has. The tests of a file build on each other, and run in their order.
"""
