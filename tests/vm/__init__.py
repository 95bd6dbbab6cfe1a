# SPDX-License-Identifier: BSD-3-Clause
"""Our units and packages under a real systemd; see README.md in this directory."""
