# SPDX-License-Identifier: BSD-3-Clause
"""The vote follows the services, and the status speaks of them."""
