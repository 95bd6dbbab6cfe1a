/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/qb_listener.h"

#include <dirent.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Checks that the peer of `fd`, a socket connected to `service`, runs as root. */
static enum q_err check_peer(int fd, const char *service, pid_t *pid, struct q_failure *why)
{
    struct ucred peer = {.pid = 0};
    socklen_t size = sizeof(peer);

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return q_fail(why, Q_ERR_IO, "Cannot tell who owns the socket \"%s\": %s", service, strerror(errno));
    if (pid != NULL)
        *pid = peer.pid;
    if (peer.uid == 0)
        return Q_OK;
    return q_fail(
        why, Q_ERR_BUSY,
        "process %ld of uid %ld, which is not root, has taken corosync's place (socket \"%s\"): kill it",
        (long)peer.pid, (long)peer.uid, service);
}

enum q_err qb_listener_check(const char *service, struct q_failure *why)
{
    /*
     * Pass the whole address to connect(), because libqb pads its abstract names with zeros to the full
     * length.
     */
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    enum q_err err;
    int fd;

    if (access("/etc/libqb/force-filesystem-sockets", F_OK) == 0)
        return Q_OK;
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return q_fail(why, Q_ERR_IO, "Cannot create a socket: %s", strerror(errno));
    snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "%s", service);
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
        err = check_peer(fd, service, NULL, why);
    else
        err = q_fail(why, Q_ERR_CLOSED, "Cannot connect to the socket \"%s\": %s", service, strerror(errno));
    close(fd);
    return err;
}

/*
 * Returns whether `fd` is connected to the service's socket. That socket has an abstract name, or is a file
 * if libqb's force-filesystem-sockets is set.
 */
static bool is_connected_to(int fd, const char *service)
{
    struct sockaddr_un address = {.sun_family = AF_UNSPEC};
    socklen_t size = sizeof(address) - 1; /* keeps the path NUL-terminated */
    const char *name = address.sun_path, *slash;

    if (getpeername(fd, (struct sockaddr *)&address, &size) != 0 || address.sun_family != AF_UNIX)
        return false;
    slash = strrchr(name, '/');
    if (name[0] == '\0')
        name++;
    else if (slash != NULL)
        name = slash + 1;
    return strcmp(name, service) == 0;
}

/*
 * The descriptor from cmap_fd_get() and its siblings cannot be used to check the server's user. With
 * upstream's `qb_ipc_type: socket` it is a datagram socket, which has no peer credentials. So look for the
 * stream socket that libqb keeps open in every mode.
 */
enum q_err qb_connections_check(const char *service, pid_t *pid, struct q_failure *why)
{
    DIR *own = opendir("/proc/self/fd");
    const struct dirent *entry;
    enum q_err err = Q_OK;
    bool found = false;

    if (own == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot list /proc/self/fd: %s", strerror(errno));
    while (err == Q_OK && (entry = readdir(own)) != NULL) {
        int fd = atoi(entry->d_name);

        if (!is_connected_to(fd, service))
            continue;
        found = true;
        err = check_peer(fd, service, pid, why);
    }
    closedir(own);
    if (!found)
        return q_fail(why, Q_ERR_IO, "There is no connection to the socket \"%s\"", service);
    return err;
}
