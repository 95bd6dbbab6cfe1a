/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sessions that wait to join a cluster. Their number is limited for each cluster, and with etcd they are
 * taken up once the cluster's arbiter is known.
 */
#ifndef QUORATE_QNETD_LOGIC_BOOKKEEPING_APPLICANTS_H
#define QUORATE_QNETD_LOGIC_BOOKKEEPING_APPLICANTS_H

#include "qnetd/logic/state.h"

/*
 * Returns the head of the list that holds this cluster's applicants, oldest first. The list is linked by
 * next_applicant, and may hold applicants of other clusters too.
 */
struct session **applicants_of(struct arbiter *a, const uint8_t *name, size_t size);

/* Returns whether the session has named this cluster in its PREINIT. */
bool applicant_wants_cluster(const struct session *session, const uint8_t *name, size_t size);

/*
 * Adds the session to the applicants, which are the sessions that wait to join a cluster. Each applicant uses
 * the memory of a TLS connection. So if a cluster has more than nodes_per_cluster_max applicants, the oldest
 * is closed. Adding a session again has no effect.
 */
void applicants_add(struct arbiter *a, struct session *session);

/* Removes the session from the applicants, if it is one. */
void applicants_remove(struct arbiter *a, struct session *session);

#endif
