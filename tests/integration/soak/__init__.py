# SPDX-License-Identifier: BSD-3-Clause
"""The parts of soak_accidents.py.

plan.py draws a round from a seed, rounds.py runs it on real daemons and records what happened, and accounting.py turns
that record into seconds of split brain and of owed quorum. Only rounds.py has side effects.
"""
