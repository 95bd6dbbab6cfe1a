/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests finding the owner of an IPC service: root, another user, or root in a container. Without root, only
 * the second case is tested.
 */
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <stdlib.h>

#include "common/os/qb_listener.h"
#include "tests/unit/support/unit.h"

#define NOBODY 65534

static struct sockaddr_un address = {.sun_family = AF_UNIX};
static const char *const service = address.sun_path + 1;

/* Runs in the child: listens on the service's socket, tells the parent, and waits to be killed. */
static void listen_for_ever(int ready)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 && listen(fd, 5) == 0 &&
        write(ready, "", 1) == 1)
        pause();
    _exit(1);
}

/* Starts a listener as user `uid`, with the clone flags `namespaces`, and returns a connection to it. */
static int connect_to(uid_t uid, int namespaces, pid_t *pid)
{
    int ready[2], fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char byte;

    snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "qr-listener-%ld", (long)getpid());
    assert_int_equal(pipe(ready), 0);
    *pid = (pid_t)syscall(SYS_clone, SIGCHLD | namespaces, NULL, NULL, NULL, NULL); /* fork() */
    if (*pid < 0 && namespaces != 0)
        skip(); /* an unprivileged container */
    assert_true(*pid >= 0);
    if (*pid == 0) {
        if (uid != getuid() && setuid(uid) != 0)
            _exit(1);
        listen_for_ever(ready[1]);
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    return fd;
}

static void end(int fd, pid_t pid)
{
    close(fd);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

/* Returns whether SO_PEERCRED describes the caller instead of its peer, as it does under gVisor. */
static bool peer_appears_as_self(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);

    assert_int_equal(getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size), 0);
    return peer.pid == getpid();
}

static void check(uid_t uid, int namespaces, enum q_err wanted, const char *words)
{
    struct q_failure why = {""};
    pid_t pid, peer = 0;
    int fd = connect_to(uid, namespaces, &pid);

    if (peer_appears_as_self(fd)) {
        end(fd, pid);
        skip_for_lack_of("an SO_PEERCRED that names the peer");
    }
    assert_int_equal(qb_connections_check(service, &peer, &why), wanted);
    assert_int_equal(peer, pid);
    assert_non_null(strstr(why.text, words));
    assert_int_equal(qb_listener_check(service, &why), wanted);
    end(fd, pid);
    assert_int_equal(qb_connections_check(service, &peer, &why), Q_ERR_IO);
    /* The check must also fail while nobody listens, because any user could take the name next. */
    assert_int_equal(qb_listener_check(service, &why), Q_ERR_CLOSED);
}

TEST(ipc_socket_owned_by_root_is_trusted)
{
    if (getuid() != 0)
        skip();
    check(0, 0, Q_OK, "");
}

TEST(ipc_socket_owned_by_another_user_is_rejected)
{
    check(getuid() == 0 ? NOBODY : getuid(), 0, Q_ERR_BUSY, "which is not root, has taken corosync's place");
}

TEST(ipc_socket_owned_by_root_in_another_pid_namespace_is_trusted)
{
    if (getenv("Q_EMULATOR") != NULL)
        skip(); /* qemu-user makes no namespaces */
    if (getuid() != 0)
        skip();
    check(0, CLONE_NEWPID, Q_OK, "");
}
