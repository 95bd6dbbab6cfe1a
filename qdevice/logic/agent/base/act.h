/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Appends actions for the shell to a->out, during a step. contract.h says what each action means, and which
 * event answers it.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_BASE_ACT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_BASE_ACT_H

#include "qdevice/logic/agent/state.h"

/* Sends a message on the present connection. */
void agent_act_send(struct agent *a, const struct wire_message *message);

/* Looks up the present host. `conn` numbers the lookup. */
void agent_act_resolve(struct agent *a, uint64_t conn);

/* Starts a TCP attempt. */
void agent_act_connect(struct agent *a, const struct attempt *attempt);

/* Tells the shell that the present connection is the one that sends and receives. */
void agent_act_adopt(struct agent *a);

/* Begins the TLS handshake on the present connection. */
void agent_act_start_tls(struct agent *a);

/* Closes a lookup, an attempt or a connection. */
void agent_act_close(struct agent *a, uint64_t conn, bool clean_shutdown);

/* Gives the voter the command in a->cast. */
void agent_act_cast(struct agent *a, bool poll);

/* Runs the heuristics, under the number of the newest run. */
void agent_act_heuristics(struct agent *a, enum agent_run run);

/* Writes a->store.writing to the state file. */
void agent_act_store(struct agent *a);

/* Joins the devices' process group. */
void agent_act_join(struct agent *a);

/* Sends bytes that are already in a->out to the process group. */
void agent_act_multicast(struct agent *a, struct span bytes);

/* Tells the shell to exit. */
void agent_act_stop(struct agent *a);

/* Logs a line. */
void agent_act_note(struct agent *a, int priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Begins or updates a condition, which is a lasting problem (common/log/condition.h). */
void agent_act_condition(struct agent *a, enum condition_code code, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Ends the condition with this code. */
void agent_act_resolved(struct agent *a, enum condition_code code);

#endif
