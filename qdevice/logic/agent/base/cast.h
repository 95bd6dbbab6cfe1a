/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands to the voter. Only vote.c gives them, but other files ask for a repetition, or wait until
 * votequorum has accepted the vote.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_BASE_CAST_H
#define QUORATE_QDEVICE_LOGIC_AGENT_BASE_CAST_H

#include "qdevice/logic/agent/state.h"

/* Tells the voter what to cast for the present ring, unless it knows. voting.h explains the two times. */
void cast_command(struct agent *a, enum agent_cast vote, uint64_t until_ms, uint64_t next_ring_until_ms);

/* Makes the next command poll votequorum, even if the vote has not changed. */
void cast_repeat(struct agent *a);

/* Notes that the voter has carried out the command with this number. */
void cast_on_done(struct agent *a, uint64_t sequence);

/* Returns whether votequorum has accepted the vote that the voter was last told to cast. */
bool cast_is_carried_out(const struct agent *a);

#endif
