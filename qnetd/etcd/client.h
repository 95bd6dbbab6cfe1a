/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends transactions to etcd's JSON gateway without blocking the loop. It uses one member until a request
 * fails there, then the next one, and logs in whenever etcd demands it. It does not look into transactions.
 *
 * client.c implements this with libcurl. A build with --without-etcd has no_client.c instead.
 */
#ifndef QUORATE_QNETD_ETCD_CLIENT_H
#define QUORATE_QNETD_ETCD_CLIENT_H

#include <jansson.h>
#include <qb/qbloop.h>

#include "qnetd/settings.h"

struct etcd_client;

/* Each lane carries one request at a time, so a keep-alive never waits for records. */
enum etcd_lane { ETCD_LANE_KEEPALIVE, ETCD_LANE_WRITE, ETCD_LANE_COUNT };

/*
 * Receives etcd's answer, which is borrowed. It is NULL after an error, or after OWNER_REQUEST_TIMEOUT_MS
 * without an answer; `error` then says which. etcd may still carry out such a request.
 */
typedef void (*etcd_answer_fn)(void *data, const json_t *answer, const char *error);

/* Creates a client, without connecting. Call etcd_client_free even after a failure, which `why` explains. */
enum q_err etcd_client_new(qb_loop_t *loop, const struct settings *settings, struct etcd_client **out,
                           struct q_failure *why);
void etcd_client_free(struct etcd_client *client);

/*
 * Sends `txn` on an idle lane, and takes ownership of `txn`. The event loop later calls `on_answer` once, and
 * the lane is idle again by then. Returns false if memory has run out, or if `txn` is NULL.
 */
bool etcd_client_send(struct etcd_client *client, enum etcd_lane lane, json_t *txn, etcd_answer_fn on_answer,
                      void *data);

/* Abandons the requests of all lanes: their callbacks are not called. */
void etcd_client_cancel(struct etcd_client *client);

/* Cancels all requests and sends `txn`, before an exit. Blocks for OWNER_REQUEST_TIMEOUT_MS at most. */
void etcd_client_send_last(struct etcd_client *client, json_t *txn);

/* Returns the URL of the member that gets the next request. */
const char *etcd_client_member(const struct etcd_client *client);

#endif
