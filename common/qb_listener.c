/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/qb_listener.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/array.h"

/* `fd` is connected to the service. */
static enum q_err check_peer(int fd, const char *service, pid_t *pid, struct q_failure *why)
{
    struct ucred peer = {.pid = 0};
    socklen_t size = sizeof(peer);

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return q_fail(why, Q_ERR_IO, "Cannot tell who owns the socket @%s: %s", service, strerror(errno));
    if (pid != NULL)
        *pid = peer.pid;
    if (peer.uid == 0)
        return Q_OK;
    return q_fail(
        why, Q_ERR_BUSY,
        "process %ld of uid %ld, which is not root, has taken corosync's place (socket @%s): end it",
        (long)peer.pid, (long)peer.uid, service);
}

static int libc_connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    int (*function)(int, __CONST_SOCKADDR_ARG, socklen_t);
    void *symbol = dlsym(RTLD_NEXT, "connect");

    memcpy(&function, &symbol, sizeof(function));
    return function(fd, address, size);
}

/* The service of the core whose abstract name this socket is connected to; NULL: none. */
static const char *service_of(int fd)
{
    static const char *const services[] = {"cmap", "cfg", "cpg", "quorum", "votequorum"};
    struct sockaddr_un address = {.sun_family = AF_UNSPEC};
    socklen_t size = sizeof(address) - 1; /* it ends with a zero in any case */

    if (getpeername(fd, (struct sockaddr *)&address, &size) != 0 || address.sun_family != AF_UNIX)
        return NULL;
    for (size_t i = 0; i < ARRAY_COUNT(services); i++)
        if (address.sun_path[0] == '\0' && strcmp(address.sun_path + 1, services[i]) == 0)
            return services[i];
    return NULL;
}

static _Thread_local struct q_failure refusal;

/* Takes the place of the C library's function, for libqb too. */
int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    const char *service;

    if (libc_connect(fd, address, size) != 0)
        return -1;
    service = service_of(fd);
    if (service == NULL || check_peer(fd, service, NULL, &refusal) == Q_OK)
        return 0;
    errno = ECONNREFUSED;
    return -1;
}

/* Takes the place of the C library's function, for libqb too. */
int unlinkat(int at, const char *name, int flags)
{
    int result = (int)syscall(SYS_unlinkat, at, name, flags);
    int error = errno;

    errno = fnmatch("qb-*-data", name, 0) == 0 || fnmatch("qb-*-header", name, 0) == 0 ? ENOENT : error;
    return result;
}

static bool keeps_directories;

void qb_keep_directories(void)
{
    keeps_directories = true;
}

/* Takes the place of the C library's function, for libqb too. */
int rmdir(const char *path)
{
    return keeps_directories ? 0 : unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

bool qb_listener_take_refusal(struct q_failure *why)
{
    if (refusal.text[0] == '\0')
        return false;
    *why = refusal;
    refusal.text[0] = '\0';
    return true;
}

enum q_err qb_listener_check(const char *service, struct q_failure *why)
{
    /* libqb's names are as long as the field, filled up with zeros */
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const struct timeval patience = {.tv_sec = 1};
    enum q_err err;
    int fd;

    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return q_fail(why, Q_ERR_IO, "Cannot create a socket: %s", strerror(errno));
    snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "%s", service);
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
        libc_connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
        err = check_peer(fd, service, NULL, why);
    else
        err = q_fail(why, Q_ERR_CLOSED, "Cannot connect to the socket @%s: %s", service, strerror(errno));
    close(fd);
    return err;
}

/* By its abstract name, or by that of a file. */
static bool is_connected_to(int fd, const char *service)
{
    struct sockaddr_un address = {.sun_family = AF_UNSPEC};
    socklen_t size = sizeof(address) - 1; /* it ends with a zero in any case */
    const char *name = address.sun_path, *slash;

    if (getpeername(fd, (struct sockaddr *)&address, &size) != 0 || address.sun_family != AF_UNIX)
        return false;
    slash = strrchr(name, '/');
    return strcmp(name[0] == '\0' ? name + 1 : slash != NULL ? slash + 1 : name, service) == 0;
}

enum q_err qb_connections_check(const char *service, pid_t *pid, struct q_failure *why)
{
    DIR *own = opendir("/proc/self/fd");
    const struct dirent *entry;
    enum q_err err = Q_OK;
    bool found = false;

    while (own != NULL && err == Q_OK && (entry = readdir(own)) != NULL) {
        int fd = atoi(entry->d_name);

        if (!is_connected_to(fd, service))
            continue;
        found = true;
        err = check_peer(fd, service, pid, why);
    }
    if (own != NULL)
        closedir(own);
    return err != Q_OK || found ? err
                                : q_fail(why, Q_ERR_IO, "There is no connection to the socket @%s", service);
}
