/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/send_batch.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "common/log/log.h"
#include "common/os/clock.h"

/* The shortest time between log lines about datagrams that could not be sent. */
#define QUIET_MS 10000

static void note_error(struct send_batch *batch, int error)
{
    uint64_t left_out;

    if (log_budget_take(&batch->budget, 1, QUIET_MS, clock_monotonic_ms(), &left_out))
        log_line_for(LOGGING_TOTEM, LOG_WARNING,
                     "transport: a datagram could not be sent and was dropped (%" PRIu64 " so far): %s",
                     batch->dropped, strerror(error));
}

void send_batch_flush(struct send_batch *batch)
{
    unsigned done = 0;

    while (done < batch->count && batch->fd >= 0) {
        int sent =
            sendmmsg(batch->fd, batch->messages + done, batch->count - done, MSG_DONTWAIT | MSG_NOSIGNAL);
        int error = errno;
        unsigned lost;
        if (sent > 0) {
            done += (unsigned)sent;
            continue;
        }
        if (sent < 0 && error == EINTR)
            continue;
        /*
         * If the socket's buffer is full, drop all remaining datagrams. After any other error, drop only the
         * datagram that failed, because the rest may have other destinations.
         */
        lost = error == EAGAIN || error == ENOBUFS ? batch->count - done : 1;
        batch->dropped += lost;
        done += lost;
        note_error(batch, error);
    }
    batch->count = 0;
}

void send_batch_add(struct send_batch *batch, const struct sockaddr_storage *address, socklen_t address_size,
                    const uint8_t *bytes, size_t size)
{
    unsigned i = batch->count++;

    /* Casting away const is safe, because the kernel only reads the bytes and the address. */
    batch->pieces[i] = (struct iovec){.iov_base = (void *)(uintptr_t)bytes, .iov_len = size};
    batch->messages[i] = (struct mmsghdr){.msg_hdr = {.msg_name = (void *)(uintptr_t)address,
                                                      .msg_namelen = address_size,
                                                      .msg_iov = &batch->pieces[i],
                                                      .msg_iovlen = 1}};
    if (batch->count == SEND_BATCH_MAX)
        send_batch_flush(batch);
}
