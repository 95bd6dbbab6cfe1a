/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lists the instances of Pacemaker's services and their failures, and corrects the instances that crm_mon
 * shows wrongly.
 */
#ifndef QUORATE_PROBE_INSTANCES_H
#define QUORATE_PROBE_INSTANCES_H

#include "probe/state.h"

/* Returns a new array for the answer's member "services". */
json_t *instances_list(const struct state *state);

/* Returns a new array for the answer's member "failures". */
json_t *instances_list_failures(const struct state *state);

/*
 * Corrects the instances in crm_mon's output:
 * - A node that has crashed, and has booted with only corosync, is shown as online with its former instances
 *   until it has been fenced.
 * - A pending operation replaces the record of the last stop. Pacemaker lets it expire with the
 *   failure-timeout. An older monitor result then counts again, and an instance that is only starting
 *   is shown as promoted.
 * - A failed operation expires in the same way. In maintenance mode no stop or monitor follows it, so a
 *   dead instance is shown in its former role.
 * - After a live migration, the service is shown as stopping on its new node while the old one cleans up.
 */
void instances_correct(const struct state *state);

#endif
