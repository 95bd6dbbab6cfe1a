/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The voter of our real agent (qdevice/logic/voting.c, the same machine as in the voter process), which runs
 * beside it and outlives it. A node has two: an orphan may still be at work when a new device has started.
 * The process around the machine adds time: it learns of rings on its own, and acts within hold_ms of what is
 * due.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_VOTER_H
#define QUORATE_TESTS_SIM_CLUSTER_VOTER_H

#include "tests/sim/cluster/world.h"

void voter_init(struct node *node);
/* A new device gets a new voter. The previous one, if it is alive, is an orphan. */
void voter_start(struct node *node);
/* A command; its vote is polled at once. */
void voter_tell(struct node *node, const struct voting_command *command);
/* All commands so far have been carried out. */
bool voter_has_done(const struct node *node);
/* The device has exited cleanly. */
void voter_end(struct node *node);
/* The device has died. */
void voter_orphan(struct node *node);
/* Votequorum reports a ring. */
void voter_on_ring(struct node *node);
/* The same without the usual delay, for a stop, which takes no virtual time. */
void voter_on_ring_now(struct node *node);
/* The machine resumes, or has lost power. */
void voter_on_resume(struct node *node);
/* The core is gone: an orphan ends with it. */
void voter_on_core_lost(struct node *node);
void voter_on_crash(struct node *node);

#endif
