/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The disks that survive a reboot: the arbiter's (ARBITER_ACT_SAVE) and each node's (AGENT_ACT_STORE). A
 * write may be late, hang or fail. It may take effect before it is answered, and even if it is reported as
 * failed.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_DISK_H
#define QUORATE_TESTS_SIM_CLUSTER_DISK_H

#include "tests/sim/cluster/world.h"

/* Draws new faults for a disk. */
void disk_roll_faults(struct world *world, struct disk_faults *faults);

void disk_save(struct arbiter_host *host, const struct arbiter_action *action);
/* Gives the readable records to an arbiter that is starting. */
void disk_restore(struct arbiter_host *host);
void disk_fini(struct arbiter_host *host);

/* Replaces the arbiter's disk with an empty one. Call it while the arbiter is down. */
void disk_lose(struct arbiter_host *host);

/* Corrupts each record on the arbiter's disk. Call it while the arbiter is down. */
void disk_damage(struct arbiter_host *host);
/* Lets a spare host take over the arbiter's address, with the records from when it last served. */
void disk_swap(struct arbiter_host *host);
void disk_copy(struct sim_file to[SIM_CLUSTERS_MAX], const struct sim_file from[SIM_CLUSTERS_MAX]);
void disk_clear_spare(struct arbiter_host *host, const struct sim_cluster *cluster);
/* Gives the spare host an old agreement, as if it had served this cluster long before the run. */
void disk_fill_spare(struct arbiter_host *host, const struct sim_cluster *cluster);

/* Writes the agent's state to its node's disk. DEVICE_EV_STORED reports the result. */
void disk_store(struct node *node, const struct agent_stored *stored);

#endif
