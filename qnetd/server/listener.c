/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/hash.h"
#include "common/os/tcp.h"

/*
 * Limits the kernel memory that a client can fill by sending without reading. The kernel doubles this value,
 * and by default allows megabytes. Every accepted connection inherits it from the listening socket. A
 * handshake with long certificate chains still fits.
 */
#define SOCKET_BUFFER_SIZE 16384

/* Opens a listening socket. On failure it returns -1 with errno, and *step names the call that failed. */
static int open_at(const struct sockaddr *address, socklen_t address_size, int backlog, const char **step)
{
    int on = 1, off = 0, buffer_size = SOCKET_BUFFER_SIZE;
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error;

    *step = "create a socket";
    if (fd < 0)
        return -1;
    *step = "set socket options";
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_size, sizeof(buffer_size)) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof(buffer_size)) != 0)
        goto failed;
    /* Like upstream's, an IPv6 wildcard socket accepts IPv4 clients too, even with -6. */
    if (address->sa_family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)) != 0)
        goto failed;
    tcp_be_prompt(fd);
    *step = "bind";
    if (bind(fd, address, address_size) != 0)
        goto failed;
    *step = "listen";
    if (listen(fd, backlog) != 0)
        goto failed;
    return fd;
failed:
    error = errno;
    close(fd);
    errno = error;
    return -1;
}

static int open_wildcard(const struct settings *settings, const char **step)
{
    struct sockaddr_in6 any6 = {.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)settings->listen_port)};
    struct sockaddr_in any4 = {.sin_family = AF_INET, .sin_port = htons((uint16_t)settings->listen_port)};
    int backlog = (int)settings->listen_backlog;
    int fd = -1;

    if (settings->family != SETTINGS_FAMILY_IPV4) {
        fd = open_at((struct sockaddr *)&any6, sizeof(any6), backlog, step);
        if (fd >= 0 || settings->family == SETTINGS_FAMILY_IPV6)
            return fd;
        /*
         * Fall back to IPv4 only if the host has no IPv6. Any other error, such as a port in use, is final.
         */
        if (errno != EAFNOSUPPORT && errno != EADDRNOTAVAIL)
            return -1;
    }
    return open_at((struct sockaddr *)&any4, sizeof(any4), backlog, step);
}

static int open_named(const struct settings *settings, const char **step, const char **reason)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    struct addrinfo *found;
    char port[8];
    int fd = -1;
    int error;

    hints.ai_family = AF_UNSPEC;
    if (settings->family == SETTINGS_FAMILY_IPV4)
        hints.ai_family = AF_INET;
    else if (settings->family == SETTINGS_FAMILY_IPV6)
        hints.ai_family = AF_INET6;
    snprintf(port, sizeof(port), "%u", (unsigned)settings->listen_port);
    *step = "resolve the name";
    error = getaddrinfo(settings->listen_address, port, &hints, &found);
    if (error != 0) {
        *reason = error == EAI_SYSTEM ? strerror(errno) : gai_strerror(error);
        return -1;
    }
    for (const struct addrinfo *info = found; info != NULL && fd < 0; info = info->ai_next)
        fd = open_at(info->ai_addr, info->ai_addrlen, (int)settings->listen_backlog, step);
    error = errno;
    freeaddrinfo(found);
    errno = error;
    return fd;
}

enum q_err listener_open(const struct settings *settings, int *fd, struct q_failure *why)
{
    const char *step = "";
    const char *reason = NULL;

    *fd = settings->listen_address == NULL ? open_wildcard(settings, &step)
                                           : open_named(settings, &step, &reason);
    if (*fd >= 0)
        return Q_OK;
    if (reason == NULL)
        reason = strerror(errno);
    return q_fail(why, Q_ERR_IO, "Cannot listen on %s, port %u: cannot %s: %s",
                  settings->listen_address == NULL ? "any address" : settings->listen_address,
                  (unsigned)settings->listen_port, step, reason);
}

static void write_peer(const struct sockaddr_storage *address, char peer[LISTENER_PEER_SIZE])
{
    char host[NI_MAXHOST] = "?", port[8] = "0";

    (void)getnameinfo((const struct sockaddr *)address, sizeof(*address), host, sizeof(host), port,
                      sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV);
    host[strcspn(host, "%")] = '\0'; /* drop the scope of a link-local address */
    snprintf(peer, LISTENER_PEER_SIZE, "%.46s:%s", host, port);
}

static uint32_t origin_of(const struct sockaddr_storage *address)
{
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)address;
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;

    if (address->ss_family != AF_INET6)
        return hash_bytes_32(&v4->sin_addr, 4);
    if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
        return hash_bytes_32(v6->sin6_addr.s6_addr + 12, 4);
    return hash_bytes_32(v6->sin6_addr.s6_addr, 8);
}

/* Returns whether a client is waiting. When descriptors have run out, accept(2) fails even if none is. */
static bool is_anybody_waiting(int listener_fd)
{
    struct pollfd listener = {.fd = listener_fd, .events = POLLIN};

    return poll(&listener, 1, 0) == 1;
}

enum q_err listener_accept(int listener_fd, int *fd, struct listener_peer *peer)
{
    struct sockaddr_storage address;
    socklen_t address_size = sizeof(address);

    memset(&address, 0, sizeof(address));
    *fd = accept4(listener_fd, (struct sockaddr *)&address, &address_size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (*fd < 0) {
        switch (errno) {
        case EAGAIN:
            return Q_ERR_AGAIN;
        case EMFILE:
        case ENFILE:
        case ENOBUFS:
        case ENOMEM:
            return is_anybody_waiting(listener_fd) ? Q_ERR_LIMIT : Q_ERR_AGAIN;
        default: /* the connection broke before it was accepted (accept(2)) */
            return Q_ERR_IO;
        }
    }
    write_peer(&address, peer->text);
    peer->origin = origin_of(&address);
    return Q_OK;
}
