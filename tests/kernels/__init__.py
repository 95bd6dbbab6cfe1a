# SPDX-License-Identifier: BSD-3-Clause
"""Fencing and shared storage on two emulated machines; see README.md in this directory."""
