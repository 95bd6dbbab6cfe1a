# SPDX-License-Identifier: BSD-3-Clause
# Required: the arbiter's name in the inventory. All other hosts of the play are nodes, on which corosync must be running.
quorate_arbiter: ""
# The name or address at which the nodes reach it.
quorate_arbiter_address: "{{ quorate_arbiter }}"
# The URL of the apt repository, unless the hosts have it already.
quorate_repository: ""
# wait or vote, as for `quorate set stale_node`. By default, it follows the data.
quorate_stale_node: ""
# URLs for `quorate notify`. They are secrets.
quorate_notify: []
