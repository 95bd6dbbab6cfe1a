/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When the kernel has no room for a packet, libknet tries again without limit and keeps its locks. That
 * suits a busy link, but a node that cannot be sent to at all stops all traffic and hangs the core
 * (docs/observed.md). libknet has no option for this, so the core wraps the two functions that libknet sends
 * with. Once an address has accepted nothing for PATIENCE_MS, its refused packets count as sent, and are lost
 * like any others. Nothing else in the core sends to an IP address with these functions.
 */
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/clock.h"
#include "core/transport/knet_rescue.h"

#define PATIENCE_MS 100

static ssize_t (*libc_sendmsg)(int, const struct msghdr *, int);

__attribute__((constructor)) static void find_libc_sendmsg(void)
{
    *(void **)&libc_sendmsg = dlsym(RTLD_NEXT, "sendmsg");
}

/*
 * This thread's record of when the address began to refuse packets; 0 there means that it accepts them.
 * NULL: not an IP address. Addresses may share a record; at worst, each packet then waits for PATIENCE_MS.
 */
static uint64_t *refused_since_ms(const struct sockaddr *address)
{
    static _Thread_local uint64_t records[UINT8_MAX + 1];
    size_t size;
    uint8_t sum = 0;

    if (address == NULL || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
        return NULL;
    size = address->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    for (size_t i = 0; i < size; i++)
        sum += ((const uint8_t *)address)[i];
    return &records[sum];
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t sent = libc_sendmsg(fd, message, flags);
    uint64_t *since_ms = refused_since_ms(message->msg_name);
    size_t size = 0;

    if (since_ms != NULL && sent >= 0)
        *since_ms = 0;
    if (since_ms == NULL || sent >= 0 || (errno != ENOBUFS && errno != EAGAIN))
        return sent;
    if (*since_ms == 0)
        *since_ms = clock_monotonic_ms();
    if (clock_monotonic_ms() - *since_ms < PATIENCE_MS)
        return sent;
    knet_rescue_dropped();
    for (size_t i = 0; i < message->msg_iovlen; i++)
        size += message->msg_iov[i].iov_len;
    return (ssize_t)size;
}

ssize_t sendto(int fd, const void *bytes, size_t size, int flags, const struct sockaddr *to,
               socklen_t to_size)
{
    struct iovec part = {(void *)(uintptr_t)bytes, size};
    const struct msghdr message = {
        .msg_name = (void *)(uintptr_t)to, .msg_namelen = to_size, .msg_iov = &part, .msg_iovlen = 1};

    return sendmsg(fd, &message, flags);
}
