# SPDX-License-Identifier: BSD-3-Clause
"""Checks of the source tree, and of what the build has made of it.

A check is a function that returns a list of findings, as text. Each runs twice: over the tree, where it must find
nothing, and over wrong samples, where it must find something.
"""
