/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles INIT, with which a session becomes a member of a cluster. With etcd, the INIT is held until this
 * arbiter knows whether it serves that cluster.
 */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_INIT_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_INIT_H

#include "qnetd/logic/state.h"

/* Checks an INIT, and lets the session join its cluster or refuses it. A held INIT is answered later. */
void init_on_message(struct arbiter *a, struct session *session, const struct wire_message *message);

/* Lets the waiting nodes join the cluster, or sends them away, now that its arbiter is known. */
void init_on_acquire_done(struct arbiter *a, struct wire_bytes name, bool ours);

#endif
