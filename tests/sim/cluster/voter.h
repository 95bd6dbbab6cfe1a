/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates the voter process, which runs next to our real agent and can outlive it. It uses the real logic
 * (qdevice/logic/voting.c), learns of rings by itself, and acts up to hold_ms late.
 *
 * A node has room for two voters, because an orphaned one may still be running when a new device starts.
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
