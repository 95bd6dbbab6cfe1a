# SPDX-License-Identifier: BSD-3-Clause
"""The soak `walks`: plan.py draws a walk, walk.py plays it, claims.py reads what was said, and judge.py tests that."""
