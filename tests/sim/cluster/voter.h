/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates the voter process, which runs next to our real agent and can outlive it. It uses the real logic
 * (qdevice/logic/voter/voting.c), learns of rings by itself, and acts up to hold_ms late.
 *
 * A node has room for two voters, because an orphaned one may still be running when a new device starts.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_VOTER_H
#define QUORATE_TESTS_SIM_CLUSTER_VOTER_H

#include "tests/sim/cluster/world.h"

void voter_init(struct node *node);
/* Starts the voter of a new device. If the previous voter is still alive, it keeps running as an orphan. */
void voter_start(struct node *node);
/* Gives the voter a command. The voter polls at once. */
void voter_tell(struct node *node, const struct voting_command *command);
/* Returns whether the voter has carried out all commands so far. */
bool voter_has_done(const struct node *node);
/* Ends the voter, after its device has exited cleanly. */
void voter_end(struct node *node);
/* Lets the voter notice, after a delay, that its device has died. */
void voter_orphan(struct node *node);
/* Tells the node's voters of a new ring, after a short delay. */
void voter_on_ring(struct node *node);
/* Like voter_on_ring(), but at once. This is for a device's stop, which takes no virtual time. */
void voter_on_ring_now(struct node *node);
/* Lets the voters catch up after a pause of the machine or the core. */
void voter_on_resume(struct node *node);
/* Ends any orphaned voter, because its core is gone. */
void voter_on_core_lost(struct node *node);
void voter_on_crash(struct node *node);

#endif
