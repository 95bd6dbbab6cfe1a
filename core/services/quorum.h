/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quorum service, which tells libquorum's clients about the membership and votequorum's verdicts
 * (docs/spec/corosync-ipc.md section 7). It decides nothing. Pure. One per daemon, stepped by the stack under
 * the contract of service.h; it sends no messages to other nodes.
 *
 *   what               | comes with                                     | view and ring of
 *   nodelist event     | SYNC_ACTIVATE; track start                     | the newest membership
 *   quorum event       | quorum_report; track start                     | the newest report
 *
 * A client of model 0 gets quorum events only. Joined and left nodes are relative to the previous nodelist
 * event: a node that has left and returned since that event is in both lists. Without a provider there are no
 * reports, and the node counts as quorate with an empty view, as in the upstream daemon. An answer comes
 * after the events that its request has caused.
 */
#ifndef QUORATE_CORE_SERVICES_QUORUM_H
#define QUORATE_CORE_SERVICES_QUORUM_H

#include <stdbool.h>

#include "common/base/err.h"
#include "core/services/outbox.h"
#include "core/services/service.h"

/* The requests of libquorum. The values are their IDs on the wire. */
enum quorum_request_type {
    QUORUM_GET_QUORATE,
    QUORUM_TRACK_START,
    QUORUM_TRACK_STOP,
    QUORUM_GET_TYPE,
    QUORUM_MODEL_GET_TYPE
};

enum quorum_track { QUORUM_TRACK_CURRENT = 1, QUORUM_TRACK_CHANGES = 2, QUORUM_TRACK_CHANGES_ONLY = 4 };

struct quorum;

struct quorum *quorum_new(bool has_provider);
/* Frees the service. Accepts NULL. */
void quorum_free(struct quorum *quorum);

/* Applies one event, and appends what must be done to `out`. */
void quorum_step(struct quorum *quorum, const struct service_event *event, struct outbox *out);

/* Publishes whether votequorum finds a ring quorate. Called after each synchronisation, and on a change. */
void quorum_report(struct quorum *quorum, bool quorate, struct totem_ring_id ring_id,
                   const struct node_set *members, struct outbox *out);
/* Repeats the last report as "not quorate". */
void quorum_suspend(struct quorum *quorum, struct outbox *out);

bool quorum_is_quorate(const struct quorum *quorum);

#endif
