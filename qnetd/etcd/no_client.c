/* SPDX-License-Identifier: BSD-3-Clause */
/* Replaces client.c in a build with --without-etcd. No client can be created, so the rest is unused. */
#include "qnetd/etcd/client.h"

#include <stdlib.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

enum q_err etcd_client_new(qb_loop_t *loop, const struct settings *settings, struct etcd_client **out,
                           struct q_failure *why)
{
    *out = NULL;
    return q_fail(why, Q_ERR_INVALID,
                  "This arbiter was built with --without-etcd. Remove the setting etcd, or install a "
                  "build that supports it");
}

void etcd_client_free(struct etcd_client *client)
{
}

bool etcd_client_send(struct etcd_client *client, enum etcd_lane lane, json_t *txn, etcd_answer_fn on_answer,
                      void *data)
{
    abort();
}

void etcd_client_cancel(struct etcd_client *client)
{
    abort();
}

void etcd_client_send_last(struct etcd_client *client, json_t *txn)
{
    abort();
}

const char *etcd_client_member(const struct etcd_client *client)
{
    abort();
}
