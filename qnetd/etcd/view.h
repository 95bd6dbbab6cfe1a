/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This arbiter's view of etcd and of the other arbiters, for status and the log. No vote depends on it. Each
 * arbiter describes itself in the value of its keep-alive, and group.c keeps the view up to date.
 */
#ifndef QUORATE_QNETD_ETCD_VIEW_H
#define QUORATE_QNETD_ETCD_VIEW_H

#include "certs/logic/revocations.h"
#include "common/tls/credentials.h"
#include "qnetd/etcd/txn.h"
#include "qnetd/logic/arbiter.h"

#define GROUP_VIEW_TEXT_SIZE 512

struct group_arbiter {
    uint64_t id;
    char host[72]; /* the host name, made printable */
    uint32_t clusters;
    uint32_t clients;
    /* What differs from our own arbiter: "ca", "revocations" or "settings". NULL if nothing does. */
    const char *differs;
};

struct group_view {
    uint64_t id;                        /* this arbiter's ID */
    const char *member;                 /* URL of the etcd member in use */
    uint64_t keepalive_ms;              /* how long the newest successful keep-alive took */
    uint64_t rejoined;                  /* how often this arbiter was declared dead since its start */
    char problem[GROUP_VIEW_TEXT_SIZE]; /* why keep-alives or writes keep failing, or "" */
    char warning[GROUP_VIEW_TEXT_SIZE]; /* set if this arbiter is alone, or another differs from it */
    size_t arbiter_count;               /* including this arbiter; 0 until etcd has answered */
    struct group_arbiter arbiters[ETCD_TXN_ARBITERS_MAX];
};

/*
 * Describes this arbiter in JSON, as the value that its keep-alives write. The caller frees the result, which
 * is NULL if memory runs out. This visits every cluster.
 */
char *group_view_describe(const struct arbiter *arbiter, const struct tls_facts *facts,
                          const struct revocations *revoked);

/*
 * Updates the list of arbiters from the answer to a successful keep-alive, and logs any new warning. `own` is
 * the description of this arbiter that the keep-alive wrote.
 */
void group_view_update(struct group_view *view, const char *own, const json_t *answer,
                       const struct owner_event *keepalive_done);

#endif
