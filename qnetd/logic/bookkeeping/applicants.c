/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lists the applicants: the sessions that have proved their cluster's name with a certificate, or whose INIT
 * is held, but that have not joined the cluster yet.
 */
#include "qnetd/logic/bookkeeping/applicants.h"

#include <string.h>

#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"

struct session **applicants_of(struct arbiter *a, const uint8_t *name, size_t size)
{
    return &a->applicants[cluster_name_hash((struct wire_bytes){name, size}) % APPLICANT_BUCKETS];
}

bool applicant_wants_cluster(const struct session *session, const uint8_t *name, size_t size)
{
    return session->name_size == size && (size == 0 || memcmp(session->name, name, size) == 0);
}

void applicants_add(struct arbiter *a, struct session *session)
{
    struct session **first = applicants_of(a, session->name, session->name_size), **place = first;
    struct session *oldest = NULL;
    uint32_t count = 0;

    if (session->is_applicant)
        return;
    session->is_applicant = true;
    while (*place != NULL && (*place)->connected_ms <= session->connected_ms)
        place = &(*place)->next_applicant;
    session->next_applicant = *place;
    *place = session;
    for (struct session *s = *first; s != NULL; s = s->next_applicant) {
        if (!s->doomed && applicant_wants_cluster(s, session->name, session->name_size) && count++ == 0)
            oldest = s;
    }
    if (count > a->settings.nodes_per_cluster_max)
        emit_close(a, oldest, "more than %u clients are waiting to join its cluster (max_nodes_per_cluster)",
                   a->settings.nodes_per_cluster_max);
}

void applicants_remove(struct arbiter *a, struct session *session)
{
    struct session **place;

    if (!session->is_applicant)
        return;
    place = applicants_of(a, session->name, session->name_size);
    while (*place != session)
        place = &(*place)->next_applicant;
    *place = session->next_applicant;
    session->is_applicant = false;
}
