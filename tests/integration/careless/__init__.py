# SPDX-License-Identifier: BSD-3-Clause
"""The parts of soak_careless.py: the README's setup (site.py), the changes (kinds.py), and a round (rounds.py)."""
