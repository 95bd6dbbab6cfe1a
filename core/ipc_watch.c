/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/ipc_watch.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/closer.h"
#include "core/watchdog.h"
#include "common/log.h"

#define PRIORITY QB_LOOP_MED

/* About 30 small requests, or one large, at a time: well below a millisecond. */
#define TURN_BYTES (32u << 10)
#define REQUEST_BYTES 1024 /* what a request costs whatever its size */

#define STRANGERS_MAX 8
#define USER_MAX 128
#define BUFFER_MAX (2u << 20) /* twice what libcpg and the others ask for */
#define DAEMON_RESERVE 64     /* descriptors; more than a reload and new logs need */
#define ROOT_RESERVE 128
#define PAUSE_NS 5000000 /* of listeners, while the closer is behind */

struct ipc_watch {
    bool used, paused;
    bool is_listener;
    bool is_new; /* accepted, and libqb has not read its request yet */
    uid_t uid;
    uint64_t stranger; /* increases with each connection; 0: not a connection, or it is being closed */
    int32_t events;
    void *data;
    qb_ipcs_dispatch_fn_t dispatch;
};

static struct {
    qb_loop_t *loop;
    struct ipc_watch *watches; /* by descriptor */
    int count;
    size_t spent;
    bool (*admits)(uid_t uid, gid_t gid);
    bool accepting; /* a listener is being dispatched: the next descriptor added is a new connection */
    uint64_t strangers_seen;
    int kept; /* see keep(); -1: none */
    qb_loop_timer_handle pause_timer;
} state;

/* libqb has closed its descriptor by now. */
static void release_kept(void)
{
    if (state.kept >= 0)
        closer_take(state.kept);
    state.kept = -1;
}

/* libqb is about to close a socket that strangers could write to. This copy outlives its close(). */
static void keep(int fd)
{
    release_kept();
    state.kept = fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

void ipc_watch_init(qb_loop_t *loop, bool (*admits)(uid_t uid, gid_t gid))
{
    assert(state.loop == NULL);
    state.loop = loop;
    state.admits = admits;
    state.kept = -1;
}

void ipc_watch_fini(void)
{
    release_kept();
    (void)qb_loop_timer_del(state.loop, state.pause_timer);
    free(state.watches);
    memset(&state, 0, sizeof(state));
}

static struct ipc_watch *find(int fd)
{
    return fd >= 0 && fd < state.count && state.watches[fd].used ? &state.watches[fd] : NULL;
}

static int32_t wanted_events(const struct ipc_watch *watch)
{
    return watch->paused ? watch->events & ~(POLLIN | POLLPRI) : watch->events;
}

/* ---- who may have a descriptor ---- */

static bool is_listener(int fd)
{
    int value = 0;
    socklen_t size = sizeof(value);

    return getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &value, &size) == 0 && value != 0;
}

static struct ucred peer_of(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return (struct ucred){.uid = (uid_t)-1, .gid = (gid_t)-1};
    return peer;
}

static int connections_of(uid_t uid)
{
    int count = 0;

    for (int fd = 0; fd < state.count; fd++)
        count += state.watches[fd].used && !state.watches[fd].is_listener && state.watches[fd].uid == uid;
    return count;
}

/* libqb sees that the connection has ended, and closes it. */
static void dismiss_oldest_stranger(void)
{
    int count = 0;
    int oldest = -1;

    for (int fd = 0; fd < state.count; fd++) {
        if (!state.watches[fd].used || state.watches[fd].stranger == 0)
            continue;
        count++;
        if (oldest < 0 || state.watches[fd].stranger < state.watches[oldest].stranger)
            oldest = fd;
    }
    if (count < STRANGERS_MAX)
        return;
    state.watches[oldest].stranger = 0;
    shutdown(oldest, SHUT_RDWR);
}

/* The system gives the lowest free number: all below it are in use. */
static bool has_descriptors(int fd, uid_t uid)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
           (rlim_t)fd + (uid == 0 ? DAEMON_RESERVE : DAEMON_RESERVE + ROOT_RESERVE) < limit.rlim_cur;
}

static bool may_stay(int fd, const struct ucred *peer)
{
    if (!has_descriptors(fd, peer->uid)) {
        logging_refusal("A client of uid %ld was refused: the last descriptors are for %s", (long)peer->uid,
                        peer->uid == 0 ? "the daemon itself" : "root");
        return false;
    }
    if (peer->uid != 0 && connections_of(peer->uid) >= USER_MAX) {
        logging_refusal("A client of uid %ld was refused: this user has %d connections already",
                        (long)peer->uid, USER_MAX);
        return false;
    }
    return true;
}

/*
 * Answers as libqb would. libqb itself would first make a directory in /dev/shm, and the stranger can keep
 * that locked for as long as it likes, by listing it into memory that is slow to page in.
 */
static bool refuse_stranger(int fd)
{
    struct {
        struct qb_ipc_response_header header;
        uint8_t buffers[16 + 3 * PATH_MAX]; /* their type, size and names */
    } answer;
    struct ucred peer = peer_of(fd);
    uint32_t request[6];

    if (state.admits(peer.uid, peer.gid))
        return false;
    logging_refusal("Denied connection of uid %ld, gid %ld: it is not allowed by uidgid", (long)peer.uid,
                    (long)peer.gid);
    memset(&answer, 0, sizeof(answer)); /* the padding too */
    answer.header.id = QB_IPC_MSG_AUTHENTICATE;
    answer.header.size = sizeof(answer);
    answer.header.error = -EACCES;
    (void)recv(fd, request, sizeof(request), MSG_DONTWAIT); /* or the client would see a reset */
    (void)send(fd, &answer, sizeof(answer), MSG_DONTWAIT | MSG_NOSIGNAL);
    return true;
}

/*
 * libqb admits a client by the credentials of its first message. They need not be those of the connection,
 * which may_stay() has checked, and the user may have been admitted only since then.
 */
static bool is_disguised(int fd, const struct msghdr *message)
{
    const struct cmsghdr *header = CMSG_FIRSTHDR(message);
    struct ucred peer = peer_of(fd), sender;

    if (header == NULL || header->cmsg_type != SCM_CREDENTIALS)
        return true;
    memcpy(&sender, CMSG_DATA(header), sizeof(sender));
    if (sender.uid == peer.uid && sender.gid == peer.gid)
        return false;
    logging_refusal("A client of uid %ld, gid %ld was refused: it sent its request as uid %ld, gid %ld. Its "
                    "real and effective ids must be the same",
                    (long)peer.uid, (long)peer.gid, (long)sender.uid, (long)sender.gid);
    return true;
}

/*
 * A client's first message says how large its buffers should be, and libqb allocates them before it
 * asks whether the client may connect at all: 24 bytes, with the size at 16. libqb's clients send it in one
 * piece, and without descriptors, which libqb would close by reading it.
 */
static bool is_bad_request(int fd, uid_t uid)
{
    uint32_t request[6];
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct ucred))]; /* no room for descriptors */
    struct iovec part = {request, sizeof(request)};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof(control)};
    const int on = 1;
    ssize_t size;

    if (uid == 0)
        return false;
    (void)setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on));
    (void)setsockopt(fd, SOL_SOCKET, SO_OOBINLINE, &on, sizeof(on)); /* or urgent data would be skipped */
    size = recvmsg(fd, &message, MSG_PEEK | MSG_DONTWAIT);
    if (size == (ssize_t)sizeof(request) && request[4] <= BUFFER_MAX && (message.msg_flags & MSG_CTRUNC) == 0)
        return refuse_stranger(fd) || is_disguised(fd, &message);
    if (size > 0)
        logging_refusal("A client of uid %ld was refused: its request is not one of libqb's, or asks for "
                        "more than %u bytes",
                        (long)uid, BUFFER_MAX);
    return true;
}

static void on_pause_over(void *data)
{
    (void)data;
    for (int fd = 0; fd < state.count; fd++) {
        if (state.watches[fd].is_listener)
            ipc_watch_pause(fd, false);
    }
}

/* New clients wait in the listener's queue for a moment. */
static void wait_for_closer(int listener)
{
    closer_hurry();
    if (qb_loop_timer_is_running(state.loop, state.pause_timer) ||
        qb_loop_timer_add(state.loop, PRIORITY, PAUSE_NS, NULL, on_pause_over, &state.pause_timer) == 0)
        ipc_watch_pause(listener, true);
}

/* ---- libqb's calls ---- */

static int32_t on_ready(int32_t fd, int32_t revents, void *data)
{
    struct ipc_watch *watch = find(fd);
    bool comes_or_goes;
    int32_t result;

    (void)data;
    if (watch == NULL)
        return -EBADF;
    if (watch->is_listener && closer_is_behind()) {
        wait_for_closer(fd);
        return 0;
    }
    comes_or_goes = watch->is_listener || watch->is_new || (revents & POLLHUP) != 0;
    if (comes_or_goes)
        watchdog_enter_shm();
    if (watch->is_new && (revents & POLLIN) != 0 && is_bad_request(fd, watch->uid))
        revents = POLLHUP; /* libqb treats it as disconnected */
    state.spent = 0;
    state.accepting = watch->is_listener;
    result = watch->dispatch(fd, revents, watch->data);
    if (comes_or_goes)
        watchdog_leave_shm();
    state.accepting = false;
    release_kept();
    watch = find(fd); /* the table may have moved, and the watch may be gone */
    if (result < 0 && watch != NULL)
        watch->used = false;
    return result;
}

static int32_t on_add(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
                      qb_ipcs_dispatch_fn_t dispatch)
{
    struct ucred peer = peer_of(fd);
    bool is_stranger = state.accepting && !state.admits(peer.uid, peer.gid);
    int32_t result;

    (void)priority;
    if (is_stranger)
        dismiss_oldest_stranger();
    if (state.accepting && !may_stay(fd, &peer)) {
        keep(fd);
        return -EMFILE; /* libqb closes it */
    }
    if (state.kept >= 0) { /* libqb has admitted the client, and watches its socket again */
        close(state.kept);
        state.kept = -1;
    }
    if (fd >= state.count) {
        int count = fd + 64;
        struct ipc_watch *larger = realloc(state.watches, (size_t)count * sizeof(*larger));

        if (larger == NULL)
            return -ENOMEM;
        memset(larger + state.count, 0, (size_t)(count - state.count) * sizeof(*larger));
        state.watches = larger;
        state.count = count;
    }
    state.watches[fd] = (struct ipc_watch){.used = true,
                                           .is_listener = is_listener(fd),
                                           .is_new = state.accepting,
                                           .uid = peer.uid,
                                           .stranger = is_stranger ? ++state.strangers_seen : 0,
                                           .events = events,
                                           .data = data,
                                           .dispatch = dispatch};
    result = qb_loop_poll_add(state.loop, PRIORITY, fd, events, NULL, on_ready);
    if (result != 0)
        state.watches[fd].used = false;
    return result;
}

static int32_t on_modify(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
                         qb_ipcs_dispatch_fn_t dispatch)
{
    struct ipc_watch *watch = find(fd);
    int32_t before;

    (void)priority;
    if (watch == NULL)
        return -EBADF;
    before = wanted_events(watch);
    watch->events = events;
    watch->data = data;
    watch->dispatch = dispatch;
    if (wanted_events(watch) == before)
        return 0;
    return qb_loop_poll_mod(state.loop, PRIORITY, fd, wanted_events(watch), NULL, on_ready);
}

static int32_t on_delete(int32_t fd)
{
    struct ipc_watch *watch = find(fd);

    if (watch == NULL)
        return 0;
    if (watch->is_new || watch->is_listener)
        keep(fd);
    watch->used = false;
    return qb_loop_poll_del(state.loop, fd);
}

static int32_t on_job(enum qb_loop_priority priority, void *data, qb_loop_job_dispatch_fn dispatch)
{
    return qb_loop_job_add(state.loop, priority, data, dispatch);
}

struct qb_ipcs_poll_handlers *ipc_watch_handlers(void)
{
    static struct qb_ipcs_poll_handlers handlers = {
        .job_add = on_job, .dispatch_add = on_add, .dispatch_mod = on_modify, .dispatch_del = on_delete};

    return &handlers;
}

int ipc_watch_find(const qb_ipcs_connection_t *connection)
{
    for (int fd = 0; fd < state.count; fd++) {
        if (state.watches[fd].used && state.watches[fd].data == connection)
            return fd;
    }
    return -1;
}

void ipc_watch_pause(int fd, bool paused)
{
    struct ipc_watch *watch = find(fd);

    if (watch == NULL || watch->paused == paused)
        return;
    watch->paused = paused;
    (void)qb_loop_poll_mod(state.loop, PRIORITY, fd, wanted_events(watch), NULL, on_ready);
}

bool ipc_watch_spend(size_t size)
{
    state.spent += REQUEST_BYTES + size;
    return state.spent < TURN_BYTES;
}
