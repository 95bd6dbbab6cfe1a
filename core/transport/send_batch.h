/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Collects datagrams, to send them with one system call. Embedded in a transport. Bytes and addresses are
 * borrowed, and must stay valid until they have been sent. If the descriptor is -1, everything is dropped.
 */
#ifndef QUORATE_CORE_TRANSPORT_SEND_BATCH_H
#define QUORATE_CORE_TRANSPORT_SEND_BATCH_H

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/base/log_budget.h"

#define SEND_BATCH_MAX 64

struct send_batch {
    int fd;
    struct iovec pieces[SEND_BATCH_MAX];
    struct mmsghdr messages[SEND_BATCH_MAX];
    unsigned count;
    uint64_t dropped;
    struct log_budget budget;
};

/* Adds a datagram, and flushes the batch if it is then full. `address` is NULL for a connected socket. */
void send_batch_add(struct send_batch *batch, const struct sockaddr_storage *address, socklen_t address_size,
                    const uint8_t *bytes, size_t size);
void send_batch_flush(struct send_batch *batch);

#endif
