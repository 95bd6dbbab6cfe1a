/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/tcp.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int tcp_connect(const struct addrinfo *to, int *fd)
{
    int error;

    *fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (*fd < 0)
        return errno;
    if (connect(*fd, to->ai_addr, to->ai_addrlen) == 0 || errno == EINPROGRESS)
        return 0;
    error = errno;
    close(*fd);
    *fd = -1;
    return error;
}

int tcp_connect_error(int fd)
{
    int error = 0;
    socklen_t size = sizeof(error);

    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

void tcp_be_prompt(int fd)
{
    static const char congestion_control[] = "reno";
    int on = 1;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof(on));
    /* Avoid BBR: it keeps such a quiet connection in slow start, where linear timeouts do not apply. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, congestion_control, sizeof(congestion_control) - 1);
}

bool tcp_peer_is_local(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } peer = {0};
    socklen_t size = sizeof(peer);
    struct ifaddrs *all;
    bool is_local;

    if (getpeername(fd, &peer.any, &size) != 0 || getifaddrs(&all) != 0)
        return false;
    is_local = peer.any.sa_family == AF_INET && ntohl(peer.v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    for (const struct ifaddrs *at = all; at != NULL && !is_local; at = at->ifa_next) {
        const void *own = at->ifa_addr;

        if (own == NULL || at->ifa_addr->sa_family != peer.any.sa_family)
            continue;
        if (peer.any.sa_family == AF_INET)
            is_local = ((const struct sockaddr_in *)own)->sin_addr.s_addr == peer.v4.sin_addr.s_addr;
        else
            is_local = memcmp(&((const struct sockaddr_in6 *)own)->sin6_addr, &peer.v6.sin6_addr,
                              sizeof(struct in6_addr)) == 0;
    }
    freeifaddrs(all);
    return is_local;
}
