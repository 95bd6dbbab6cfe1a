/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads several datagrams with one system call, and hands them over one by one. Embedded in a transport. If
 * the batch is dropped while one of its datagrams is being processed, that datagram stays valid.
 */
#ifndef QUORATE_CORE_TRANSPORT_RECEIVE_BATCH_H
#define QUORATE_CORE_TRANSPORT_RECEIVE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/base/err.h"

#define RECEIVE_BATCH_MAX 16

/* Receives one datagram. `source` is meaningful only for internet sockets. */
typedef void receive_fn(void *context, const uint8_t *bytes, size_t size,
                        const struct sockaddr_storage *source);

struct receive_batch {
    uint8_t *buffer;
    struct sockaddr_storage sources[RECEIVE_BATCH_MAX];
    struct iovec pieces[RECEIVE_BATCH_MAX];
    struct mmsghdr messages[RECEIVE_BATCH_MAX];
    unsigned count, next;
};

/* Allocates the buffer. Fails with Q_ERR_NO_MEMORY. */
enum q_err receive_batch_init(struct receive_batch *batch);
void receive_batch_fini(struct receive_batch *batch);

/* Reads a batch without blocking, replacing the previous one. Returns the number of datagrams read. */
unsigned receive_batch_read(struct receive_batch *batch, int fd);
/* Hands over the rest of the batch. Datagrams that were too large for the buffer are left out. */
void receive_batch_deliver(struct receive_batch *batch, receive_fn *receive, void *context);
/*
 * Reads and delivers datagrams. It stops after a few batches, so that the loop can serve other descriptors.
 */
void receive_batch_serve(struct receive_batch *batch, int fd, receive_fn *receive, void *context);
/* Drops the rest of the batch, and the datagrams that wait in the socket. `fd` may be -1. */
void receive_batch_drain(struct receive_batch *batch, int fd);

#endif
