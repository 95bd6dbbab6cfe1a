/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/core/core.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <qb/qbipcc.h>

#include "common/base/array.h"
#include "common/daemon/systemd.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/loop_timer.h"
#include "common/os/qb_listener.h"
#include "qdevice/core/key_reader.h"
#include "qdevice/core/ring_barrier.h"

#define RETRY_MS 1000
#define ATTEMPTS_UNTIL_READY 5

struct core {
    struct core_params config;
    bool attached;
    struct loop_timer retry_timer;
    unsigned failed_attempts;
    struct q_failure refusal; /* why the core does not accept a device, as last reported; or "" */

    bool has_votequorum;
    votequorum_handle_t votequorum;
    int votequorum_fd; /* -1 unless it is registered in the loop */
    int process_fd;    /* pidfd of the process that serves votequorum; -1: not known */
    uint32_t expected_votes;

    bool has_cmap;
    cmap_handle_t cmap;
    int cmap_fd; /* -1 unless it is registered in the loop */
    /*
     * The ring is synchronising: from a nodelist notification until the next quorum notification. Changed
     * keys are read and passed on afterwards.
     */
    bool in_sync;
    bool reload_under_way;
    bool keys_changed;
    struct key_reader reader;
    struct loop_timer reread_timer;
};

static void core_lose(struct core *core, const char *why);
static void try_to_attach(void *data);

/* Writes which call of a client library has failed with `result`, and returns Q_ERR_IO. */
static enum q_err core_fail(struct q_failure *why, const char *call, cs_error_t result)
{
    return q_fail(why, Q_ERR_IO, "%s: %s", call, cs_strerror(result));
}

/* ---- cmap: read as a whole at the start and after changes, once per reload ---- */

#define RELOAD_KEY "config.totemconfig_reload_in_progress"

/*
 * Never track all of "quorum.": upstream corosync crashes if anyone tracks quorum.cancel_wait_for_all when it
 * is set (docs/spec/observed.md, "Writes to cmap that crash corosync").
 */
static const char *const prefixes_tracked[] = {
    "quorum.device.", "quorum.wait_for_all",  "totem.config_version", "nodelist.",
    "logging.",       "runtime.config.totem."};

#define REREAD_MS 200

/*
 * Returns the name of the first enabled setting that keeps votequorum from accepting a device, such as
 * "two_node". Returns NULL if there is none. This also works while the device is not attached.
 */
static const char *core_cmap_conflict(void)
{
    static const char *const names[] = {"two_node", "last_man_standing", "auto_tie_breaker",
                                        "allow_downscale"};
    const char *found = NULL;
    cmap_handle_t cmap;
    bool is_root;

    if (cmap_initialize(&cmap) != CS_OK)
        return NULL;
    is_root = qb_connections_check("cmap", NULL, NULL) == Q_OK;
    for (size_t i = 0; is_root && i < ARRAY_COUNT(names) && found == NULL; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        uint8_t value = 0;

        snprintf(key, sizeof(key), "quorum.%s", names[i]);
        if (cmap_get_uint8(cmap, key, &value) == CS_OK && value != 0)
            found = names[i];
    }
    cmap_finalize(cmap);
    return found;
}

/* Our core exits after it has hung for 30 s, or for token + consensus if that is longer. */
#define CORE_HANG_MS 30000
#define CORE_HANG_MARGIN_MS 5000

/*
 * Raises the timeout of systemd's watchdog above the core's own limit for a hang. While the core hangs, our
 * calls to it block. If our watchdog fired first, systemd would restart the device. That would also start the
 * core, which must stay down after a hang.
 */
static void adapt_watchdog(const struct keys *keys)
{
    uint64_t token_ms, consensus_ms;

    if (keys_number(keys, "runtime.config.totem.token", KEY_U32, &token_ms) &&
        keys_number(keys, "runtime.config.totem.consensus", KEY_U32, &consensus_ms))
        systemd_watchdog_tolerate(MAX(token_ms + consensus_ms, CORE_HANG_MS) + CORE_HANG_MARGIN_MS);
}

static void deliver_keys(struct core *core, const struct keys *keys)
{
    core->keys_changed = false;
    adapt_watchdog(keys);
    core->config.on_keys(core->config.context, keys);
}

/*
 * Reads the keys after attaching, and passes them on. Returns false if the read has failed.
 *
 * Unlike later reads, this one blocks the main loop. The device has no vote to lose yet, but blocking is not
 * free. After a crash of the device, votequorum still makes each new ring wait for its vote, and upstream's
 * corosync answers no cmap request meanwhile (key_reader.h). So a ring that forms during this read waits for
 * the whole of quorum.device.sync_timeout, which is 30 s by default.
 */
static bool deliver_first_keys(struct core *core)
{
    struct keys keys;
    bool is_complete;

    keys_init(&keys);
    is_complete = key_reader_read(core->cmap, &keys);
    if (is_complete)
        deliver_keys(core, &keys);
    keys_fini(&keys);
    return is_complete;
}

static void unwatch_cmap(struct core *core)
{
    if (core->cmap_fd >= 0)
        qb_loop_poll_del(core->config.loop, core->cmap_fd);
    core->cmap_fd = -1;
}

/*
 * Starts reading the keys, if they have changed and may be read now. The reader then has the connection to
 * itself, so further notifications wait until on_keys_read().
 */
static void read_changed_keys(void *data)
{
    struct core *core = data;

    if (!core->keys_changed || core->in_sync || core->reload_under_way || !core->has_cmap ||
        core->reader.is_busy)
        return;
    unwatch_cmap(core);
    key_reader_start(&core->reader, core->cmap);
}

static void on_change(cmap_handle_t handle, cmap_track_handle_t track, int32_t event, const char *name,
                      struct cmap_notify_value new_value, struct cmap_notify_value old_value, void *data)
{
    struct core *core = data;

    (void)handle;
    (void)track;
    (void)event;
    (void)old_value;
    if (strcmp(name, RELOAD_KEY) == 0)
        core->reload_under_way = new_value.type == CMAP_VALUETYPE_UINT8 && new_value.len == 1 &&
                                 *(const uint8_t *)new_value.data == 1;
    core->keys_changed = true;
}

static int32_t on_cmap_readable(int32_t fd, int32_t revents, void *data)
{
    struct core *core = data;
    cs_error_t result = cmap_dispatch(core->cmap, CS_DISPATCH_ALL);

    (void)fd;
    if ((result != CS_OK && result != CS_ERR_TRY_AGAIN) || (revents & (POLLHUP | POLLNVAL)) != 0) {
        core->cmap_fd = -1;
        core_lose(core, "cmap closed the connection");
        return -1;
    }
    read_changed_keys(core);
    return 0;
}

static enum q_err watch_cmap(struct core *core, struct q_failure *why)
{
    int fd;
    cs_error_t result = cmap_fd_get(core->cmap, &fd);

    if (result != CS_OK)
        return core_fail(why, "cmap_fd_get", result);
    if (qb_loop_poll_add(core->config.loop, QB_LOOP_LOW, fd, POLLIN, core, on_cmap_readable) != 0)
        return core_fail(why, "qb_loop_poll_add", CS_ERR_LIBRARY);
    core->cmap_fd = fd;
    return Q_OK;
}

/* Passes on the reader's keys. If a ring has begun to synchronise meanwhile, on_quorum() reads them again. */
static int32_t on_keys_read(int32_t fd, int32_t revents, void *data)
{
    struct core *core = data;
    struct q_failure why;
    struct keys keys;

    (void)fd;
    (void)revents;
    if (!core->reader.is_busy) /* the device has detached since the loop queued this call */
        return 0;
    if (!key_reader_finish(&core->reader, &keys)) {
        log_line(LOG_WARNING, "The configuration cannot be read from cmap now: trying again");
        loop_timer_set_in_ms(&core->reread_timer, REREAD_MS);
    } else if (!core->in_sync) {
        deliver_keys(core, &keys);
    }
    keys_fini(&keys);
    if (watch_cmap(core, &why) != Q_OK)
        core_lose(core, why.text);
    return 0;
}

/* Prepares the reader. Returns false on failure, with errno set. */
static bool open_reader(struct core *core)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

    if (fd < 0)
        return false;
    if (qb_loop_poll_add(core->config.loop, QB_LOOP_MED, fd, POLLIN, core, on_keys_read) != 0) {
        close(fd);
        return false;
    }
    core->reader.done_fd = fd;
    return true;
}

static enum q_err track(struct core *core, struct q_failure *why)
{
    cmap_track_handle_t handle;
    cs_error_t result =
        cmap_track_add(core->cmap, RELOAD_KEY, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY, on_change, core, &handle);

    for (size_t i = 0; i < ARRAY_COUNT(prefixes_tracked) && result == CS_OK; i++)
        result = cmap_track_add(core->cmap, prefixes_tracked[i],
                                CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE | CMAP_TRACK_PREFIX,
                                on_change, core, &handle);
    return result == CS_OK ? Q_OK : core_fail(why, "cmap_track_add", result);
}

static enum q_err core_cmap_attach(struct core *core, struct q_failure *why)
{
    cs_error_t result = cmap_initialize(&core->cmap);
    enum q_err err;

    if (result != CS_OK)
        return core_fail(why, "cmap_initialize", result);
    core->has_cmap = true;
    core->reload_under_way = false;
    err = qb_connections_check("cmap", NULL, why);
    if (err == Q_OK)
        err = track(core, why);
    if (err != Q_OK)
        return err;
    return watch_cmap(core, why);
}

static void core_cmap_detach(struct core *core)
{
    loop_timer_set(&core->reread_timer, LOOP_TIMER_NEVER);
    if (core->reader.is_busy) {
        struct keys keys;

        (void)key_reader_finish(&core->reader, &keys);
        keys_fini(&keys);
    }
    unwatch_cmap(core);
    if (core->has_cmap)
        cmap_finalize(core->cmap);
    core->has_cmap = false;
}

/* ---- votequorum: registration and notifications ---- */

/*
 * How long to wait for the core to exit after its sockets have closed. A busy machine can need 240 ms.
 */
#define PROCESS_END_MS 500

/*
 * Registering can take three attempts. A late message from an earlier device can undo the first, and the
 * second may find a registration without a name.
 */
#define REGISTER_ATTEMPTS 3
#define REQUEST_UNREGISTER 6
#define REQUEST_BUFFER_SIZE 8192
#define REQUEST_TIMEOUT_MS 1000

static struct core *core_of(votequorum_handle_t handle)
{
    void *context = NULL;

    return votequorum_context_get(handle, &context) == CS_OK ? context : NULL;
}

static void on_nodelist(votequorum_handle_t handle, uint64_t context, votequorum_ring_id_t ring_id,
                        uint32_t count, uint32_t nodes[])
{
    struct agent_event event = {.type = AGENT_EV_CORE_NODELIST,
                                .u.nodelist = {{ring_id.nodeid, ring_id.seq}, nodes, count}};
    struct core *core = core_of(handle);

    (void)context;
    if (core == NULL)
        return;
    core->in_sync = true;
    core->config.on_event(core->config.context, &event);
}

static void on_quorum(votequorum_handle_t handle, uint64_t context, uint32_t quorate, uint32_t count,
                      votequorum_node_t nodes[])
{
    static struct wire_node_info list[WIRE_NODES_MAX];
    struct core *core = core_of(handle);
    uint32_t kept = 0;

    (void)context;
    if (core == NULL)
        return;
    for (uint32_t i = 0; i < count && kept < WIRE_NODES_MAX; i++)
        if (nodes[i].nodeid != 0) /* 0 is the device itself */
            list[kept++] = (struct wire_node_info){.node_id = nodes[i].nodeid,
                                                   .state = nodes[i].state <= WIRE_NODE_STATE_LEAVING
                                                                ? (enum wire_node_state)nodes[i].state
                                                                : WIRE_NODE_STATE_NOT_SET};
    core->in_sync = false;
    core->config.on_event(
        core->config.context,
        &(struct agent_event){.type = AGENT_EV_CORE_QUORUM, .u.quorum = {quorate != 0, list, kept}});
    read_changed_keys(core);
}

static void on_expected_votes(votequorum_handle_t handle, uint64_t context, uint32_t expected_votes)
{
    struct core *core = core_of(handle);

    (void)context;
    if (core == NULL)
        return;
    core->expected_votes = expected_votes;
    log_line(LOG_DEBUG, "Expected votes: %u", expected_votes);
    core->config.on_votes(core->config.context);
}

static int32_t on_votequorum_readable(int32_t fd, int32_t revents, void *data)
{
    struct core *core = data;
    cs_error_t result = votequorum_dispatch(core->votequorum, CS_DISPATCH_ALL);

    (void)fd;
    if ((result != CS_OK && result != CS_ERR_TRY_AGAIN) || (revents & (POLLHUP | POLLNVAL)) != 0) {
        core->votequorum_fd = -1; /* returning -1 removes the descriptor from the loop */
        core_lose(core, "votequorum closed the connection");
        return -1;
    }
    return 0;
}

/* Explains why corosync refuses the device. Its own log does not name the setting that is the cause. */
static enum q_err explain_refusal(struct q_failure *why)
{
    const char *conflict = core_cmap_conflict();

    if (conflict != NULL)
        return q_fail(why, Q_ERR_ACCESS,
                      "corosync does not accept a quorum device while quorum.%s is set. Remove %s from "
                      "corosync.conf on all nodes, run corosync-cfgtool -R, and start corosync-qdevice again",
                      conflict, conflict);
    return q_fail(why, Q_ERR_ACCESS,
                  "corosync does not accept a quorum device with its present configuration. Set "
                  "quorum.device.votes in corosync.conf on all nodes (1 for the "
                  "algorithm ffsplit), run corosync-cfgtool -R, and start corosync-qdevice again");
}

/*
 * Removes a device registration that has lost its name. Upstream corosync can be left with a device that is
 * registered under the empty name (docs/spec/observed.md, "A device that restarts during a ring change"). It
 * then refuses every request that names the device, and libvotequorum refuses to send an empty name. So this
 * one request is sent without the library; its layout is in docs/spec/corosync-ipc.md.
 */
static void unregister_nameless_device(void)
{
    struct {
        struct qb_ipc_request_header header;
        char name[VOTEQUORUM_QDEVICE_MAX_NAME_LEN];
    } request = {.header = {.id = REQUEST_UNREGISTER, .size = sizeof(request)}};
    struct iovec part = {&request, sizeof(request)};
    struct qb_ipc_response_header response;
    qb_ipcc_connection_t *connection = qb_ipcc_connect("votequorum", REQUEST_BUFFER_SIZE);

    if (connection == NULL)
        return;
    if (qb_connections_check("votequorum", NULL, NULL) == Q_OK) {
        log_line(LOG_NOTICE,
                 "Corosync has lost the name of the quorum device: removing the old registration");
        (void)qb_ipcc_sendv_recv(connection, &part, 1, &response, sizeof(response), REQUEST_TIMEOUT_MS);
    }
    qb_ipcc_disconnect(connection);
}

/*
 * Registers the device. Returns Q_ERR_AGAIN if an earlier device's registration has interfered. The caller
 * should then try again at once.
 */
static enum q_err register_once(struct core *core, struct q_failure *why)
{
    const char *name = core->config.device_name;
    cs_error_t result = ring_barrier_wait(core->votequorum);
    struct votequorum_info info;

    if (result != CS_OK)
        return core_fail(why, "waiting for the ring", result);
    result = votequorum_qdevice_register(core->votequorum, name);
    if (result == CS_OK)
        result = votequorum_qdevice_master_wins(core->votequorum, name, (unsigned)core->config.master_wins);
    if (result == CS_OK)
        return Q_OK;
    if (result == CS_ERR_ACCESS)
        return explain_refusal(why);
    if (result == CS_ERR_EXIST && votequorum_getinfo(core->votequorum, 0, &info) == CS_OK) {
        if (info.qdevice_name[0] == '\0')
            unregister_nameless_device();
        else if (strcmp(info.qdevice_name, name) != 0)
            return q_fail(why, Q_ERR_ACCESS,
                          "the quorum device \"%.64s\" is already registered with corosync, and this one is "
                          "named \"%s\": stop the other one first, on all nodes",
                          info.qdevice_name, name);
    }
    (void)core_fail(why, "registering the device", result);
    return result == CS_ERR_EXIST || result == CS_ERR_NOT_EXIST || result == CS_ERR_INVALID_PARAM
               ? Q_ERR_AGAIN
               : Q_ERR_IO;
}

static enum q_err register_device(struct core *core, struct q_failure *why)
{
    enum q_err err = Q_ERR_AGAIN;

    for (int i = 0; i < REGISTER_ATTEMPTS && err == Q_ERR_AGAIN; i++)
        err = register_once(core, why);
    return err;
}

/*
 * Returns whether the core's process has exited, in which case the vote is gone too. Call it after votequorum
 * has closed the connection. Returns false if we cannot tell, as when the core is in another PID namespace.
 */
static bool core_votequorum_has_ended(const struct core *core)
{
    struct pollfd process = {.fd = core->process_fd, .events = POLLIN};

    return core->process_fd >= 0 && poll(&process, 1, PROCESS_END_MS) == 1;
}

/*
 * Connects to votequorum, and registers the device. Returns Q_ERR_ACCESS if the core refuses a device, and
 * `why` then tells the administrator what to change. Returns Q_ERR_IO if the core is not running yet.
 */
static enum q_err core_votequorum_attach(struct core *core, struct q_failure *why)
{
    static votequorum_callbacks_t callbacks = {.votequorum_quorum_notify_fn = on_quorum,
                                               .votequorum_expectedvotes_notify_fn = on_expected_votes,
                                               .votequorum_nodelist_notify_fn = on_nodelist};
    struct votequorum_info info;
    cs_error_t result = votequorum_initialize(&core->votequorum, &callbacks);
    enum q_err err;
    pid_t pid;

    if (result != CS_OK)
        return core_fail(why, "votequorum_initialize", result);
    core->has_votequorum = true;
    err = qb_connections_check("votequorum", &pid, why);
    if (err != Q_OK)
        return err;
    /* Watch the core's process. It has just answered on the socket, so its PID cannot have been reused. */
    core->process_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    votequorum_context_set(core->votequorum, core);
    err = register_device(core, why);
    if (err != Q_OK)
        return err;
    if (votequorum_getinfo(core->votequorum, 0, &info) == CS_OK)
        core->expected_votes = info.node_expected_votes;
    result = votequorum_fd_get(core->votequorum, &core->votequorum_fd);
    if (result != CS_OK)
        return core_fail(why, "votequorum_fd_get", result);
    if (qb_loop_poll_add(core->config.loop, QB_LOOP_HIGH, core->votequorum_fd, POLLIN, core,
                         on_votequorum_readable) != 0) {
        core->votequorum_fd = -1;
        return core_fail(why, "qb_loop_poll_add", CS_ERR_LIBRARY);
    }
    result = votequorum_trackstart(core->votequorum, 0, CS_TRACK_CHANGES);
    return result == CS_OK ? Q_OK : core_fail(why, "votequorum_trackstart", result);
}

static void core_votequorum_detach(struct core *core, bool unregister)
{
    if (core->votequorum_fd >= 0)
        qb_loop_poll_del(core->config.loop, core->votequorum_fd);
    core->votequorum_fd = -1;
    if (core->process_fd >= 0)
        close(core->process_fd);
    core->process_fd = -1;
    if (!core->has_votequorum)
        return;
    if (unregister) {
        votequorum_trackstop(core->votequorum);
        votequorum_qdevice_unregister(core->votequorum, core->config.device_name);
    }
    votequorum_finalize(core->votequorum);
    core->has_votequorum = false;
}

/* ---- attaching and detaching ---- */

static void detach(struct core *core, bool unregister)
{
    /* Unregister first, because the reader may be waiting for a ring that waits for the device. */
    core_votequorum_detach(core, unregister);
    core_cmap_detach(core);
    core->attached = false;
    core->in_sync = false;
}

static enum q_err attach(struct core *core, struct q_failure *why)
{
    enum q_err err = qb_listener_check("votequorum", why);

    if (err == Q_OK)
        err = core_votequorum_attach(core, why);
    if (err == Q_OK)
        err = core_cmap_attach(core, why);
    if (err != Q_OK)
        detach(core, false);
    return err;
}

static void on_not_attached(struct core *core, enum q_err err, const struct q_failure *why)
{
    loop_timer_set_in_ms(&core->retry_timer, RETRY_MS);
    /*
     * After a few attempts, tell systemd that we are ready anyway. The device may wait for corosync for ever,
     * but the units that start after ours must not.
     */
    if (++core->failed_attempts == ATTEMPTS_UNTIL_READY)
        systemd_ready();
    if (err != Q_ERR_ACCESS)
        core->refusal.text[0] = '\0';
    if (err == Q_ERR_BUSY) { /* the listener is not root, so its configuration cannot be trusted */
        condition_set(CONDITION_COROSYNC_CONNECTION, LOG_ERR, "Not connected to corosync: %s", why->text);
    } else if (err != Q_ERR_ACCESS) {
        log_line(LOG_DEBUG, "Cannot connect to corosync yet: %s", why->text);
    } else if (strcmp(core->refusal.text, why->text) != 0) {
        core->refusal = *why;
        core->config.on_refused(core->config.context, why->text);
    }
}

static void try_to_attach(void *data)
{
    struct core *core = data;
    struct q_failure why;
    enum q_err err;

    err = attach(core, &why);
    if (err != Q_OK) {
        on_not_attached(core, err, &why);
        return;
    }
    core->attached = true;
    core->refusal.text[0] = '\0';
    log_line(LOG_NOTICE, "Connected to corosync");
    condition_clear(CONDITION_COROSYNC_CONNECTION);
    condition_clear(CONDITION_NOT_REGISTERED);
    /*
     * If the configuration cannot be read, detach and start over. An agent without a configuration would miss
     * votequorum's report of the ring, and only a new attach repeats that report.
     */
    if (!deliver_first_keys(core))
        core_lose(core, "cmap cannot be read");
}

/* Handles a lost connection to the core: detaches, tells the agent, and schedules the next attempt. */
static void core_lose(struct core *core, const char *why)
{
    struct agent_event event = {.type = AGENT_EV_CORE_LOST};

    if (!core->attached)
        return;
    event.u.core_lost.ended = core_votequorum_has_ended(core);
    detach(core, false);
    condition_set(CONDITION_COROSYNC_CONNECTION, LOG_WARNING, "Lost the connection to corosync: %s", why);
    core->config.on_event(core->config.context, &event);
    loop_timer_set_in_ms(&core->retry_timer, RETRY_MS);
}

enum q_err core_new(const struct core_params *config, struct core **out)
{
    struct core *core = calloc(1, sizeof(*core));

    if (core == NULL)
        return Q_ERR_NO_MEMORY;
    core->config = *config;
    core->votequorum_fd = -1;
    core->process_fd = -1;
    core->cmap_fd = -1;
    if (loop_timer_open(&core->retry_timer, config->loop, QB_LOOP_MED, try_to_attach, core) != Q_OK ||
        loop_timer_open(&core->reread_timer, config->loop, QB_LOOP_LOW, read_changed_keys, core) != Q_OK ||
        !open_reader(core)) {
        loop_timer_close(&core->retry_timer);
        loop_timer_close(&core->reread_timer);
        free(core);
        return Q_ERR_IO;
    }
    *out = core;
    try_to_attach(core);
    if (!core->attached && core->refusal.text[0] == '\0')
        log_line(LOG_NOTICE, "Waiting for corosync to start");
    return Q_OK;
}

void core_free(struct core *core, bool unregister)
{
    if (core == NULL)
        return;
    detach(core, unregister);
    qb_loop_poll_del(core->config.loop, core->reader.done_fd);
    close(core->reader.done_fd);
    loop_timer_close(&core->retry_timer);
    loop_timer_close(&core->reread_timer);
    free(core);
}

void core_register_again(struct core *core)
{
    struct q_failure why;
    enum q_err err;

    if (!core->attached)
        return;
    condition_set(CONDITION_NOT_REGISTERED, LOG_WARNING,
                  "Corosync does not count the vote, because the device is no longer registered: "
                  "registering again");
    err = register_device(core, &why);
    if (err == Q_OK) {
        log_line(LOG_NOTICE, "The device is registered again");
        condition_clear(CONDITION_NOT_REGISTERED);
    } else if (err == Q_ERR_ACCESS) {
        /* Give up the vote and leave the arbiter, so that it can vote for another partition. */
        votequorum_qdevice_unregister(core->votequorum, core->config.device_name);
        core_lose(core, why.text);
    } else {
        condition_set(CONDITION_NOT_REGISTERED, LOG_WARNING,
                      "The device is still not registered, and will try again: %s", why.text);
    }
}

const char *core_refusal(const struct core *core)
{
    return core->refusal.text[0] != '\0' ? core->refusal.text : NULL;
}

uint32_t core_expected_votes(const struct core *core)
{
    return core->expected_votes;
}

uint32_t core_highest_expected(const struct core *core)
{
    struct votequorum_info info;

    return votequorum_getinfo(core->votequorum, 0, &info) == CS_OK ? info.highest_expected : 0;
}

bool core_node_votes(const struct core *core, uint32_t node_id, uint32_t *votes)
{
    struct votequorum_info info;

    if (!core->attached || votequorum_getinfo(core->votequorum, node_id, &info) != CS_OK)
        return false;
    *votes = info.node_votes;
    return true;
}

bool core_device_votes(const struct core *core, uint32_t node_id)
{
    struct votequorum_info info;

    return core->attached && votequorum_getinfo(core->votequorum, node_id, &info) == CS_OK &&
           (info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0;
}

bool core_had_device(const struct core *core, uint32_t node_id, bool *had_device)
{
    struct votequorum_info info;

    if (!core->attached || votequorum_getinfo(core->votequorum, node_id, &info) != CS_OK)
        return false;
    *had_device = (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0;
    return true;
}

bool core_is_attached(const struct core *core)
{
    return core->attached;
}
