/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Appends actions to the output of the current step: messages, records, log lines, and the closing of
 * connections. All data is copied, so the caller may reuse its buffers at once.
 */
#ifndef QUORATE_QNETD_LOGIC_BOOKKEEPING_EMIT_H
#define QUORATE_QNETD_LOGIC_BOOKKEEPING_EMIT_H

#include "qnetd/logic/state.h"

/*
 * Encodes and sends a message, unless the session is being closed. A message that exceeds maximum_reply_size
 * closes the session instead.
 */
void emit_message(struct arbiter *a, struct session *session, const struct wire_message *message);

/* Answers an echo request with a copy of its bytes. */
void emit_echo(struct arbiter *a, struct session *session, struct wire_bytes request);

/* Sends SERVER_ERROR, with the sequence number of `about`, which may be NULL. Overwrites a->reply. */
void emit_error(struct arbiter *a, struct session *session, enum wire_error error,
                const struct wire_message *about);

/* Sends SERVER_ERROR like emit_error(), and names max_nodes_per_cluster as its cause. Only for our device. */
void emit_node_limit(struct arbiter *a, struct session *session, enum wire_error error,
                     const struct wire_message *about);

/* Asks the shell to begin the TLS handshake. */
void emit_start_tls(struct arbiter *a, const struct session *session);

/* Asks the shell to store the cluster's grant record. ARBITER_EV_PERSISTED answers. */
void emit_persist(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record);

/* Asks the shell to store the cluster's durable record. ARBITER_EV_SAVED answers. */
void emit_save(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record);

/* Asks the shell to remove the cluster's grant record. With etcd, the agreement stays behind. */
void emit_forget(struct arbiter *a, const struct cluster *cluster);

/* Asks etcd whether this arbiter may serve the cluster. ARBITER_EV_ACQUIRE_DONE answers. */
void emit_acquire(struct arbiter *a, struct wire_bytes name);

/* Logs a line about one connection, with a priority of syslog(3). */
void emit_session_note(struct arbiter *a, int priority, const struct session *session, const char *format,
                       ...) __attribute__((format(printf, 4, 5)));

/* Logs a line about a cluster, or about one of its nodes if node_id is not 0. */
void emit_cluster_note(struct arbiter *a, int priority, const struct cluster *cluster, uint32_t node_id,
                       const char *format, ...) __attribute__((format(printf, 5, 6)));

/* Logs a decision, which is also kept for the tools. `cause` says the same as a line of fields. */
void emit_decision(struct arbiter *a, const struct cluster *cluster, const char *cause, const char *format,
                   ...) __attribute__((format(printf, 4, 5)));

/*
 * Logs a new verdict. One with winners is listed as a decision only by emit_grant(), once they get the vote.
 */
void emit_verdict(struct arbiter *a, struct cluster *cluster, const struct verdict *verdict);

/* Lists the verdict in force as a decision, unless it is listed already. */
void emit_grant(struct arbiter *a, struct cluster *cluster);

/* Closes the session when the step ends, and logs the formatted reason with it. */
void emit_close(struct arbiter *a, struct session *session, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
