/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Usage: quorate-http ADDRESS:PORT USER [public]
 *
 * The HTTP process that `quorate serve` starts, and the only part of it that reads from the network. It asks
 * for finished snapshots on standard input, and exits when that socket closes. It runs without privileges,
 * and has no access to files, to the daemons' sockets, or to the network beyond the connections that it
 * accepts. USER is empty if it was started without root; it then keeps its user.
 */

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "quorate/http/server.h"

#define FAILED 3     /* exit status */
#define FRESH_MS 500 /* requests within this time share a snapshot */
#define READ_SIZE 65536
/* The kernel accepts no more data for a client while this many bytes are unsent. */
#define UNSENT_MAX 16384

struct options {
    const char *listen; /* ADDRESS:PORT, with an IPv6 address in brackets */
    const char *user;   /* the user to run as */
    bool is_public;     /* other hosts may connect */
};

/* ---- start ---- */

static int fail(const char *what, const char *why)
{
    fprintf(stderr, "quorate: %s: %s\n", what, why);
    return -1;
}

static bool is_loopback(const struct sockaddr *address)
{
    const struct sockaddr_in6 *six = (const void *)address;
    const struct sockaddr_in *four = (const void *)address;

    return address->sa_family == AF_INET6 ? IN6_IS_ADDR_LOOPBACK(&six->sin6_addr)
                                          : ntohl(four->sin_addr.s_addr) >> 24 == 127;
}

/* Limits what the kernel queues for a client. Before Linux 3.12, only the whole send buffer has a limit. */
static bool limit_unsent(int fd)
{
    const int size = UNSENT_MAX;

    return setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size, sizeof(size)) == 0 ||
           setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)) == 0;
}

/* Returns a listening socket, or prints an error and returns -1. */
static int open_listener(const struct options *options)
{
    static const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE,
                                            .ai_socktype = SOCK_STREAM};
    const char *colon = strrchr(options->listen, ':');
    bool in_brackets = options->listen[0] == '[' && colon != NULL && colon[-1] == ']';
    struct addrinfo *found = NULL;
    char host[64], what[128];
    int fd = -1, on = 1;
    uint64_t port;

    snprintf(what, sizeof(what), "Cannot listen on %s", options->listen);
    if (colon == NULL)
        return fail(what, "this is not ADDRESS:PORT");
    if (!text_parse_number(colon + 1, 1, UINT16_MAX, &port)) /* getaddrinfo() accepts ports above 65535 */
        return fail(what, "the port must be a number from 1 to 65535");
    snprintf(host, sizeof(host), "%.*s", (int)(colon - options->listen) - 2 * in_brackets,
             options->listen + in_brackets);
    if (getaddrinfo(host, colon + 1, &numeric, &found) != 0)
        return fail(what, "this is not an IP address and a port, such as 127.0.0.1:5480 or [::1]:5480");
    if (!options->is_public && !is_loopback(found->ai_addr)) {
        freeaddrinfo(found);
        return fail(what, "anyone who can reach this address could read the state of the cluster; to allow "
                          "that, add --public");
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 || !limit_unsent(fd) ||
                    bind(fd, found->ai_addr, found->ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0)) {
        close(fd);
        fd = -1;
    }
    freeaddrinfo(found);
    return fd >= 0 ? fd : fail(what, strerror(errno));
}

/*
 * Isolates the process, and switches to `user`. It chroots into a deleted, empty directory, and enters a
 * network namespace without interfaces, which also hides Corosync's abstract sockets. Open descriptors keep
 * working.
 */
static int give_up_everything(const char *user)
{
    const struct passwd *entry = getpwnam(user);
    char directory[] = "/tmp/quorate-XXXXXX";

    if (entry == NULL)
        return fail(user, "There is no such user. Run systemd-sysusers, or name another one with --user");
    if (entry->pw_uid == 0)
        return fail(user, "The HTTP process must not run as root. Name another user with --user");
    if (mkdtemp(directory) == NULL || chdir(directory) != 0 || rmdir(directory) != 0 || chroot(".") != 0 ||
        unshare(CLONE_NEWNET) != 0 || setgroups(0, NULL) != 0 ||
        setresgid(entry->pw_gid, entry->pw_gid, entry->pw_gid) != 0 ||
        setresuid(entry->pw_uid, entry->pw_uid, entry->pw_uid) != 0 ||
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return fail("Cannot separate the HTTP process from the rest of this host", strerror(errno));
    return 0;
}

/*
 * Isolates a process that was started without root, in a user namespace. Its new root is its own fdinfo
 * directory, which holds nothing useful and exists even without /tmp. Where user namespaces are forbidden, as
 * in Docker, this only prints a warning.
 */
static int give_up_without_root(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};

    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 || chdir("/proc/self/fdinfo") != 0 || chroot(".") != 0)
        fprintf(stderr,
                "quorate: Warning: The HTTP process cannot be isolated on this host (%s), so it has the same "
                "access to files as the arbiter.\n",
                strerror(errno));
    if (syscall(SYS_capset, &header, none) != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return fail("Cannot drop the privileges of the HTTP process", strerror(errno));
    return 0;
}

/* ---- serving ---- */

struct feed {
    struct q_buf in;
    uint64_t asked_ms; /* when a snapshot was requested; 0 if none is awaited */
    uint64_t fresh_until_ms;
};

/* Reads snapshots from the collector. Returns false if it has exited, or memory has run out. */
static bool receive(struct http_server *server, struct feed *feed)
{
    struct q_buf *in = &feed->in;
    uint64_t now_ms = clock_monotonic_ms();
    uint8_t *into = q_buf_reserve(in, READ_SIZE);
    ssize_t got = into == NULL ? 0 : read(STDIN_FILENO, into, READ_SIZE);
    struct snapshot snapshot;
    size_t length;
    enum q_err err;

    if (got <= 0)
        return false;
    q_buf_commit(in, (size_t)got);
    while ((err = snapshot_read(q_buf_bytes(in), in->size, &snapshot, &length)) == Q_OK) {
        if (!http_server_update(server, &snapshot))
            return false;
        q_buf_consume(in, length);
        /*
         * The longer the snapshot took to collect, the longer it counts as fresh. That way, we do not keep an
         * arbiter with thousands of clusters busy.
         */
        feed->fresh_until_ms = now_ms + FRESH_MS + MIN(now_ms - feed->asked_ms, SNAPSHOT_LIFE_MS / 4);
        feed->asked_ms = 0;
    }
    return err == Q_ERR_AGAIN;
}

/*
 * Requests a new snapshot if the present one is not fresh, and waits for it. The wait times out only after
 * the old snapshot has expired. Returns false if the collector has exited, or memory has run out.
 */
static bool refresh(struct http_server *server, struct feed *feed)
{
    if (feed->asked_ms == 0 && clock_monotonic_ms() >= feed->fresh_until_ms) {
        feed->asked_ms = clock_monotonic_ms();
        if (write(STDIN_FILENO, "", 1) != 1)
            return false;
    }
    while (feed->asked_ms != 0 && clock_poll_until(STDIN_FILENO, POLLIN, feed->asked_ms + SNAPSHOT_LIFE_MS)) {
        if (!receive(server, feed))
            return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    struct http_server *server;
    struct options options;
    struct feed feed = {0};
    int listener, result;

    if (argc < 3) {
        (void)fail("quorate-http", "quorate serve starts this program");
        return FAILED;
    }
    options = (struct options){.listen = argv[1], .user = argv[2], .is_public = argc > 3};
    listener = open_listener(&options);
    if (listener < 0)
        return FAILED;
    if (options.user[0] == '\0' && geteuid() != 0)
        result = give_up_without_root();
    else
        result = give_up_everything(options.user);
    if (result != 0)
        return FAILED;
    server = http_server_new(listener, options.is_public);
    if (server == NULL) {
        (void)fail("Cannot start HTTP", strerror(errno));
        return FAILED;
    }
    while (refresh(server, &feed)) {
        struct pollfd wait[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                                {.fd = http_server_fd(server), .events = POLLIN}};

        (void)poll(wait, 2, http_server_turn(server));
        if (wait[0].revents != 0 && !receive(server, &feed))
            break;
    }
    _exit(0); /* skips the sanitizer's leak check, which would need /proc */
}
