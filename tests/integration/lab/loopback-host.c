/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An LD_PRELOAD library that makes programs behave as if they ran on a host of their own, where no namespaces
 * can be had. loopback.py sets its three variables:
 *
 *   QR_HOST_NAME  the host name.
 *   QR_HOST_ROOT  a directory that takes the place of "/" for the paths in `private_paths`. While it has a
 *                 file called "cut", the host's datagrams to other addresses are lost.
 *   QR_HOST_IP    the host's loopback address. It is also added to the names of libqb's abstract sockets.
 *
 * This is no sandbox. It covers the calls that our daemons, quorate and libqb make in the demo, on a 64-bit
 * system; test_demo.py compares it with what those import. Any other call reaches the machine's own files,
 * and so does a program that is started with an empty environment.
 */
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <utime.h>

/* The function of this name that libc provides. */
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

/* The real path for one that a program uses. It is valid until the end of the calling block. */
#define MAPPED(path) map_path(path, (char[PATH_MAX]){0})

/* Each host has its own files for the paths that begin like this. */
static const char *const private_paths[] = {"/dev/log",          "/dev/shm/qb-",
                                            "/etc/corosync",     "/etc/libqb",
                                            "/etc/quorate",      "/etc/systemd",
                                            "/run/corosync",     "/run/quorate",
                                            "/run/systemd",      "/sys/fs/cgroup",
                                            "/var/lib/corosync", "/var/lib/quorate",
                                            "/var/log/corosync", NULL};

static const char *setting(const char *name)
{
    const char *value = getenv(name);

    if (value == NULL)
        abort();
    return value;
}

/* ---- the host name ---- */

int gethostname(char *name, size_t size)
{
    snprintf(name, size, "%s", setting("QR_HOST_NAME"));
    return 0;
}

int uname(struct utsname *system)
{
    return REAL(uname)(system) == 0 ? gethostname(system->nodename, sizeof(system->nodename)) : -1;
}

/* ---- files ---- */

static const char *map_path(const char *path, char mapped[PATH_MAX])
{
    for (size_t i = 0; private_paths[i] != NULL; i++) {
        if (strncmp(path, private_paths[i], strlen(private_paths[i])) == 0) {
            snprintf(mapped, PATH_MAX, "%s%s", setting("QR_HOST_ROOT"), path);
            return mapped;
        }
    }
    return path;
}

/* Defines a function that calls libc's with other arguments. */
#define FORWARD(type, name, parameters, ...)                                                                 \
    type name parameters                                                                                     \
    {                                                                                                        \
        return REAL(name)(__VA_ARGS__);                                                                      \
    }

/* clang-format off */
FORWARD(int, access, (const char *path, int mode), MAPPED(path), mode)
FORWARD(int, chdir, (const char *path), MAPPED(path))
FORWARD(int, chmod, (const char *path, mode_t mode), MAPPED(path), mode)
FORWARD(int, chown, (const char *path, uid_t user, gid_t group), MAPPED(path), user, group)
FORWARD(int, execvp, (const char *path, char *const argv[]), MAPPED(path), argv)
FORWARD(FILE *, fopen, (const char *path, const char *mode), MAPPED(path), mode)
FORWARD(int, fstatat, (int at, const char *path, struct stat *st, int flags), at, MAPPED(path), st, flags)
FORWARD(int, glob, (const char *path, int flags, int (*on_error)(const char *, int), glob_t *found),
        MAPPED(path), flags, on_error, found)
FORWARD(int, inotify_add_watch, (int fd, const char *path, uint32_t events), fd, MAPPED(path), events)
FORWARD(int, lchown, (const char *path, uid_t user, gid_t group), MAPPED(path), user, group)
FORWARD(int, lstat, (const char *path, struct stat *st), MAPPED(path), st)
FORWARD(int, mkdir, (const char *path, mode_t mode), MAPPED(path), mode)
FORWARD(int, mkdirat, (int at, const char *path, mode_t mode), at, MAPPED(path), mode)
FORWARD(DIR *, opendir, (const char *path), MAPPED(path))
FORWARD(ssize_t, readlink, (const char *path, char *target, size_t size), MAPPED(path), target, size)
FORWARD(char *, realpath, (const char *path, char *resolved), MAPPED(path), resolved)
FORWARD(int, rename, (const char *from, const char *to), MAPPED(from), MAPPED(to))
FORWARD(int, renameat, (int from_at, const char *from, int to_at, const char *to),
        from_at, MAPPED(from), to_at, MAPPED(to))
FORWARD(int, rmdir, (const char *path), MAPPED(path))
FORWARD(int, scandir, (const char *path, struct dirent ***names, int (*filter)(const struct dirent *),
                       int (*compare)(const struct dirent **, const struct dirent **)),
        MAPPED(path), names, filter, compare)
FORWARD(int, stat, (const char *path, struct stat *st), MAPPED(path), st)
FORWARD(int, statvfs, (const char *path, struct statvfs *st), MAPPED(path), st)
FORWARD(int, truncate, (const char *path, off_t size), MAPPED(path), size)
FORWARD(int, unlink, (const char *path), MAPPED(path))
FORWARD(int, unlinkat, (int at, const char *path, int flags), at, MAPPED(path), flags)
FORWARD(int, utime, (const char *path, const struct utimbuf *times), MAPPED(path), times)
/* clang-format on */

/* Opens a file. `rest` has its mode, if the flags ask for one. */
static int open_mapped(int at, const char *path, int flags, va_list rest)
{
    bool creates = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;

    /* certs_directory_reach() opens "/", and walks down from there. */
    if (strcmp(path, "/") == 0)
        path = setting("QR_HOST_ROOT");
    return REAL(openat)(at, MAPPED(path), flags, creates ? va_arg(rest, mode_t) : 0);
}

int open(const char *path, int flags, ...)
{
    va_list rest;
    int fd;

    va_start(rest, flags);
    fd = open_mapped(AT_FDCWD, path, flags, rest);
    va_end(rest);
    return fd;
}

int openat(int at, const char *path, int flags, ...)
{
    va_list rest;
    int fd;

    va_start(rest, flags);
    fd = open_mapped(at, path, flags, rest);
    va_end(rest);
    return fd;
}

/* Copies the six characters that libc has chosen for a temporary name into the caller's template. */
static void copy_suffix(char *template, const char *name)
{
    memmove(template + strlen(template) - 6, name + strlen(name) - 6, 6);
}

char *mkdtemp(char *template)
{
    char *name = (char *)MAPPED(template);

    if (REAL(mkdtemp)(name) == NULL)
        return NULL;
    copy_suffix(template, name);
    return template;
}

int mkostemp(char *template, int flags)
{
    char *name = (char *)MAPPED(template);
    int fd = REAL(mkostemp)(name, flags);

    copy_suffix(template, name);
    return fd;
}

int mkstemp(char *template)
{
    return mkostemp(template, 0);
}

/* ---- the names that _FORTIFY_SOURCE gives to some of these calls ---- */

int __open_2(const char *path, int flags)
{
    return open(path, flags);
}

int __openat_2(int at, const char *path, int flags)
{
    return openat(at, path, flags);
}

char *__realpath_chk(const char *path, char *resolved, size_t size)
{
    return size >= PATH_MAX ? realpath(path, resolved) : NULL;
}

/* ---- local sockets ---- */

/*
 * Calls bind() or connect() with this host's version of the address.
 *
 * libqb pads an abstract name with zeros, so there is room for the host's address at its end. For a file, the
 * path of the root directory may be too long for a socket address, so it is reached through a descriptor.
 */
static int call_with_mapped_address(__typeof__(&bind) call, int fd, const struct sockaddr *address,
                                    socklen_t size)
{
    struct sockaddr_un given = {0}, mapped;
    int root, result;

    if (address->sa_family != AF_UNIX || size > sizeof(given))
        return call(fd, address, size);
    memcpy(&given, address, size);
    mapped = given;
    if (given.sun_path[0] == '\0') {
        char *end = mapped.sun_path + sizeof(mapped.sun_path) - INET_ADDRSTRLEN;

        snprintf(end, INET_ADDRSTRLEN, "%s", setting("QR_HOST_IP"));
        return call(fd, (struct sockaddr *)&mapped, sizeof(mapped));
    }
    if (MAPPED(given.sun_path) == given.sun_path)
        return call(fd, address, size);
    root = open("/", O_PATH | O_CLOEXEC);
    snprintf(mapped.sun_path, sizeof(mapped.sun_path), "/proc/self/fd/%d%.80s", root, given.sun_path);
    result = call(fd, (struct sockaddr *)&mapped, sizeof(mapped));
    close(root);
    return result;
}

int bind(int fd, const struct sockaddr *address, socklen_t size)
{
    return call_with_mapped_address(REAL(bind), fd, address, size);
}

int connect(int fd, const struct sockaddr *address, socklen_t size)
{
    return call_with_mapped_address(REAL(connect), fd, address, size);
}

/* ---- the link between the nodes ---- */

static bool is_lost(const struct sockaddr_in *to)
{
    char path[PATH_MAX];

    if (to == NULL || to->sin_family != AF_INET || to->sin_addr.s_addr == inet_addr(setting("QR_HOST_IP")))
        return false;
    snprintf(path, sizeof(path), "%s/cut", setting("QR_HOST_ROOT"));
    return access(path, F_OK) == 0;
}

/* The core's transport udpu sends all its datagrams with this call. */
int sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
    for (unsigned i = 0; i < count; i++) {
        if (!is_lost(messages[i].msg_hdr.msg_name) && REAL(sendmmsg)(fd, &messages[i], 1, flags) != 1)
            return i > 0 ? (int)i : -1;
    }
    return (int)count;
}
