/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/ipc/watch.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "common/log/log.h"

#define PRIORITY QB_LOOP_MED

/* A client's budget per turn: about 30 small requests or one large request, well below a millisecond. */
#define TURN_BYTES (32u << 10)
#define REQUEST_BYTES 1024 /* what a request costs whatever its size */

#define USER_MAX 128
/* The number of descriptors that no client may take. It is more than a reload and new log files need. */
#define DAEMON_RESERVE 64
#define ROOT_RESERVE 128

struct ipc_watch {
    bool used, paused;
    bool is_listener;
    uid_t uid;
    int32_t events;
    void *data;
    qb_ipcs_dispatch_fn_t dispatch;
};

static struct {
    qb_loop_t *loop;
    struct ipc_watch *watches; /* indexed by descriptor */
    int count;
    size_t spent;
    /* A listener's callback is running, so the next descriptor that libqb adds is a new connection. */
    bool accepting;
} state;

void ipc_watch_init(qb_loop_t *loop)
{
    assert(state.loop == NULL);
    state.loop = loop;
}

void ipc_watch_fini(void)
{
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

static uid_t uid_of(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);

    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? peer.uid : (uid_t)-1;
}

static int connections_of(uid_t uid)
{
    int count = 0;

    for (int fd = 0; fd < state.count; fd++)
        count += state.watches[fd].used && !state.watches[fd].is_listener && state.watches[fd].uid == uid;
    return count;
}

/*
 * Returns whether enough descriptors are left for this user. The kernel hands out the lowest free number, so
 * `fd` tells how many are in use.
 */
static bool has_descriptors(int fd, uid_t uid)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
           (rlim_t)fd + (uid == 0 ? DAEMON_RESERVE : DAEMON_RESERVE + ROOT_RESERVE) < limit.rlim_cur;
}

static bool may_stay(int fd, uid_t uid)
{
    if (!has_descriptors(fd, uid)) {
        log_refusal("A client of uid %ld was refused: the last descriptors are for %s", (long)uid,
                    uid == 0 ? "the daemon itself" : "root");
        return false;
    }
    if (uid != 0 && connections_of(uid) >= USER_MAX) {
        log_refusal("A client of uid %ld was refused: this user has %d connections already", (long)uid,
                    USER_MAX);
        return false;
    }
    return true;
}

/* ---- libqb's calls ---- */

static int32_t on_ready(int32_t fd, int32_t revents, void *data)
{
    struct ipc_watch *watch = find(fd);
    int32_t result;

    (void)data;
    if (watch == NULL)
        return -EBADF;
    state.spent = 0;
    state.accepting = watch->is_listener;
    result = watch->dispatch(fd, revents, watch->data);
    state.accepting = false;
    watch = find(fd); /* the table may have moved, and the watch may be gone */
    if (result < 0 && watch != NULL)
        watch->used = false;
    return result;
}

static int32_t on_add(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
                      qb_ipcs_dispatch_fn_t dispatch)
{
    uid_t uid = uid_of(fd);
    int32_t result;

    (void)priority;
    if (state.accepting && !may_stay(fd, uid))
        return -EMFILE; /* libqb then closes the descriptor */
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
                                           .uid = uid,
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
