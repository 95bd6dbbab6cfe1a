# SPDX-License-Identifier: BSD-3-Clause
"""An administrator who does what every host says, on the way out of a wait: see README.md in the parent directory."""
