/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When the kernel has no room for a packet, libknet tries again without limit and keeps its locks. A single
 * node that cannot be sent to then stops all traffic and hangs the core (docs/observed.md). libknet has no
 * option for that, so the core wraps the two functions that libknet sends with: such a packet counts as
 * sent, and is lost like any other. Nothing else in the core sends to an IP address with these functions.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

static ssize_t (*libc_sendmsg)(int, const struct msghdr *, int);

__attribute__((constructor)) static void find_libc_sendmsg(void)
{
    *(void **)&libc_sendmsg = dlsym(RTLD_NEXT, "sendmsg");
}

static bool is_ip(const struct sockaddr *address)
{
    return address != NULL && (address->sa_family == AF_INET || address->sa_family == AF_INET6);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t sent = libc_sendmsg(fd, message, flags);
    size_t size = 0;

    if (sent >= 0 || (errno != ENOBUFS && errno != EAGAIN) || !is_ip(message->msg_name))
        return sent;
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
