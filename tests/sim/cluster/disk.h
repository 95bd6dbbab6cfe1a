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

/* While the arbiter is not running. */
void disk_lose(struct arbiter_host *host);
void disk_damage(struct arbiter_host *host);
/* A spare host takes over the address, with whatever it wrote when it last had it. */
void disk_swap(struct arbiter_host *host);
void disk_copy(struct sim_file to[SIM_CLUSTERS_MAX], const struct sim_file from[SIM_CLUSTERS_MAX]);
void disk_clear_spare(struct arbiter_host *host, const struct sim_cluster *cluster);
/* The spare host served this cluster long before the run, and has an agreement from that time. */
void disk_fill_spare(struct arbiter_host *host, const struct sim_cluster *cluster);

/* Answered by DEVICE_EV_STORED. */
void disk_store(struct node *node, const struct agent_stored *stored);

#endif
