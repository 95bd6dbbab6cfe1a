/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/receive_batch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/transport/transport.h"

/*
 * The most batches that one drain reads, so that a flood cannot prolong it for ever. A full socket buffer
 * holds fewer.
 */
#define DRAIN_BATCHES_MAX 1024
#define SERVE_BATCHES_MAX 8 /* per wake-up */

enum q_err receive_batch_init(struct receive_batch *batch)
{
    memset(batch, 0, sizeof(*batch));
    batch->buffer = malloc((size_t)RECEIVE_BATCH_MAX * TRANSPORT_DATAGRAM_MAX);
    if (batch->buffer == NULL)
        return Q_ERR_NO_MEMORY;
    for (size_t i = 0; i < RECEIVE_BATCH_MAX; i++) {
        batch->pieces[i] = (struct iovec){.iov_base = batch->buffer + i * TRANSPORT_DATAGRAM_MAX,
                                          .iov_len = TRANSPORT_DATAGRAM_MAX};
        batch->messages[i].msg_hdr.msg_name = &batch->sources[i];
        batch->messages[i].msg_hdr.msg_iov = &batch->pieces[i];
        batch->messages[i].msg_hdr.msg_iovlen = 1;
    }
    return Q_OK;
}

void receive_batch_fini(struct receive_batch *batch)
{
    free(batch->buffer);
    batch->buffer = NULL;
}

unsigned receive_batch_read(struct receive_batch *batch, int fd)
{
    int count;

    for (size_t i = 0; i < RECEIVE_BATCH_MAX; i++)
        batch->messages[i].msg_hdr.msg_namelen = sizeof(batch->sources[i]);
    do {
        count = recvmmsg(fd, batch->messages, RECEIVE_BATCH_MAX, MSG_DONTWAIT, NULL);
    } while (count < 0 && errno == EINTR);
    batch->next = 0;
    batch->count = count > 0 ? (unsigned)count : 0;
    return batch->count;
}

void receive_batch_deliver(struct receive_batch *batch, receive_fn *receive, void *context)
{
    while (batch->next < batch->count) {
        unsigned i = batch->next++;

        if ((batch->messages[i].msg_hdr.msg_flags & MSG_TRUNC) == 0)
            receive(context, batch->pieces[i].iov_base, batch->messages[i].msg_len, &batch->sources[i]);
    }
}

void receive_batch_serve(struct receive_batch *batch, int fd, receive_fn *receive, void *context)
{
    unsigned count = RECEIVE_BATCH_MAX;

    for (int i = 0; i < SERVE_BATCHES_MAX && count == RECEIVE_BATCH_MAX; i++) {
        count = receive_batch_read(batch, fd);
        receive_batch_deliver(batch, receive, context);
    }
}

void receive_batch_drain(struct receive_batch *batch, int fd)
{
    /*
     * Read one byte of each datagram; the kernel discards the rest. We need that byte, because under
     * qemu-user a call without a buffer reads nothing.
     */
    uint8_t byte;
    struct iovec piece = {&byte, 1};
    struct mmsghdr messages[RECEIVE_BATCH_MAX];

    for (size_t i = 0; i < RECEIVE_BATCH_MAX; i++)
        messages[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &piece, .msg_iovlen = 1}};
    batch->next = batch->count;
    for (int i = 0; i < DRAIN_BATCHES_MAX && fd >= 0; i++)
        if (recvmmsg(fd, messages, RECEIVE_BATCH_MAX, MSG_DONTWAIT, NULL) <= 0)
            break;
}
