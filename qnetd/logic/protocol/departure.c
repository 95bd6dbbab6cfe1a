/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ends a session, whether the peer or the arbiter has closed its connection. If the session was a member, its
 * cluster is then decided again. delivery.c works out what becomes of the member's grant.
 */
#include "qnetd/logic/protocol/departure.h"

#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/decision/delivery.h"

static void leave_cluster(struct arbiter *a, struct session *session, enum arbiter_disconnect how)
{
    struct cluster *cluster = session->cluster;

    emit_cluster_note(a, LOG_INFO, cluster, session->member->node_id, "disconnected%s",
                      how == ARBITER_GONE_CLOSE_NOTIFY ? " with a TLS close_notify" : "");
    session->cluster = NULL;
    delivery_on_departure(a, cluster, session->member, how);
    session->member = NULL;
    delivery_evaluate(a, cluster);
    registry_collect(a, cluster);
}

void departure_end_session(struct arbiter *a, struct session *session, enum arbiter_disconnect how)
{
    session_unregister(a, session);
    if (session->state == SESSION_READY)
        leave_cluster(a, session, how);
    else
        session_leave_uninitialised(a, session);
    session_free(session);
}

void departure_replace_session(struct arbiter *a, struct session *session, const char *why)
{
    if (session->doomed)
        return;
    emit_close(a, session, "node %u %s", session->member->node_id, why);
    /* End the session now instead of after the step, because the new connection needs its node ID. */
    a->doomed = session->next_doomed;
    departure_end_session(a, session, ARBITER_GONE_DROPPED);
}
