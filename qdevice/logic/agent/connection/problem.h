/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one problem that the log and the status report while no arbiter can be reached. link.c and rounds.c
 * report each failure here.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_PROBLEM_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_PROBLEM_H

#include "qdevice/logic/agent/state.h"

/* Reports a failure at an endpoint, unless an attempt at another endpoint has got further. */
void problem_note(struct agent *a, const struct endpoint *at, enum problem_rank rank, enum obstacle obstacle,
                  const char *text);

/*
 * Reports that the connection's arbiter refuses this node. The arbiter gives no more reason than a TLS alert,
 * so the message refers to quorate doctor, which can find out more.
 */
void problem_note_refusal(struct agent *a, enum obstacle obstacle, const char *text);

/* Adds to the problem just reported that the cluster has more nodes than the arbiter allows. */
void problem_note_node_limit(struct agent *a, uint32_t max_nodes);

/* Reports that a lookup has failed with this error or, if that is NULL, is overdue. */
void problem_on_failed_lookup(struct agent *a, size_t host, const char *error);

/* Notes that a lookup has succeeded. A problem at an address that is gone no longer hides other problems. */
void problem_on_addresses(struct agent *a, size_t host);

/* Removes the problem from the status. Its condition lasts until a session works. */
void problem_clear(struct agent *a);

/* Ends the condition, if there is one. */
void problem_on_working_session(struct agent *a);

#endif
