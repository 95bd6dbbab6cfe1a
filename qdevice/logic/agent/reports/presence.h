/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the device tells our arbiter about its host, and learns about the other nodes. No vote depends on it.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_PRESENCE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_PRESENCE_H

#include "qdevice/logic/agent/state.h"

/* Sets what to tell our arbiter about this host; see agent_describe_host(). */
void presence_describe_host(struct agent *a, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes,
                            uint32_t quorum_digest);

/* Forgets what the previous session's arbiter saw, and what it was told. */
void presence_on_session_begin(struct agent *a);

/* Takes the arbiter's fields: either what it sees of the cluster, or a warning about a duplicate node. */
void presence_on_fields(struct agent *a, struct wire_bytes fields);

/* Describes this host to the arbiter if that is due, and expires a warning. Called after every step. */
void presence_update(struct agent *a);

#endif
