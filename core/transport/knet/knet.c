/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The knet transport (docs/spec/totem-wire.md section 11.3). Each datagram of the ring is one datagram to or
 * from libknet, whose threads monitor links, encrypt, compress and fragment. They call back here to read the
 * destination node from a datagram's header.
 */
#include <assert.h>
#include <errno.h>
#include <libknet.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "core/totem/wire.h"
#include "core/transport/knet/crypto.h"
#include "core/transport/knet/links.h"
#include "core/transport/knet/log.h"
#include "core/transport/knet/quirks.h"
#include "core/transport/knet/statistics.h"
#include "core/transport/transport_internal.h"

#define CHANNEL 0
#define MODELS_MAX 32

struct knet {
    struct transport transport;
    knet_handle_t handle;
    int data_fd;
    bool is_listening;
    int reachable_fd; /* an eventfd by which libknet's threads wake the loop, or -1 */
    struct knet_log log;
    struct knet_links links;
    struct knet_quirks quirks;
    struct knet_crypto crypto;
    /* This node's address on each link, for the status. The family is 0 if there is no such link. */
    struct conf_address local[CORE_LINKS_MAX];
    bool access_lists; /* access_lists and mtu mirror what is set in libknet */
    uint32_t mtu;
};

/* ---- callbacks, on libknet's threads ---- */

static int find_destination(void *context, const unsigned char *bytes, ssize_t size, uint8_t direction,
                            knet_node_id_t here, knet_node_id_t source, int8_t *channel,
                            knet_node_id_t *targets, size_t *target_count)
{
    uint32_t target;

    (void)context;
    (void)direction;
    (void)here;
    (void)source;
    (void)channel;
    if (size < TOTEM_HEADER_SIZE)
        return -1;
    target = totem_target_of(bytes);
    if (target == 0)
        return 1;
    if (target > UINT16_MAX)
        return -1;
    targets[0] = (knet_node_id_t)target;
    *target_count = 1;
    return 0;
}

/*
 * Logs an error on the socket between libknet and this process. None is expected, because neither end closes
 * the socket before shutdown.
 */
static void on_socket_error(void *context, int fd, int8_t channel, uint8_t direction, int error,
                            int error_number)
{
    const struct knet *k = context;
    struct knet_log_msg message = {.subsystem = KNET_SUB_HANDLE, .msglevel = KNET_LOG_ERR};

    (void)fd;
    (void)channel;
    (void)direction;
    snprintf(message.msg, sizeof(message.msg), "the data socket failed: %d, errno %d", error, error_number);
    (void)!write(k->log.pipe[1], &message, sizeof(message));
}

static void on_host_change(void *context, knet_node_id_t id, uint8_t reachable, uint8_t remote,
                           uint8_t external)
{
    const struct knet *k = context;

    (void)id;
    (void)remote;
    (void)external;
    if (reachable)
        (void)eventfd_write(k->reachable_fd, 1);
}

/* ---- receiving and sending ---- */

static int32_t on_reachable(int32_t fd, int32_t events, void *data)
{
    const struct transport_handlers *handlers = &((struct knet *)data)->transport.handlers;
    eventfd_t count;

    (void)events;
    if (eventfd_read(fd, &count) == 0 && handlers->on_reachable != NULL)
        handlers->on_reachable(handlers->context);
    return 0;
}

static void on_datagram(void *context, const uint8_t *bytes, size_t size,
                        const struct sockaddr_storage *source)
{
    struct knet *k = context;
    const struct transport_handlers *handlers = &k->transport.handlers;

    (void)source;
    handlers->on_datagram(handlers->context, bytes, size, NULL);
}

static int32_t on_readable(int32_t fd, int32_t events, void *data)
{
    struct transport *transport = data;

    (void)events;
    receive_batch_serve(&transport->received, fd, on_datagram, transport);
    return 0;
}

static void drain(struct transport *transport)
{
    receive_batch_drain(&transport->received, ((struct knet *)transport)->data_fd);
}

static void send_datagram(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes,
                          size_t size)
{
    assert(size >= TOTEM_HEADER_SIZE && totem_target_of(bytes) == target_node_id);
    send_batch_add(&transport->batch, NULL, 0, bytes, size);
}

/* ---- status and statistics ---- */

/*
 * Fills in this node's own status. Link 0 is shown as connected to the node itself, as in the upstream
 * daemon, which sends its own messages that way.
 */
static void get_own_links(const struct knet *k, struct node_link_status *status)
{
    struct link_status *own = &status->links[0];
    /*
     * A lone node shows all its links as enabled, because corosync-cfgtool finds them in no other node's
     * status.
     */
    bool is_alone = k->transport.nodes.count == 1;

    status->reachable = true;
    for (size_t i = 0; i < CORE_LINKS_MAX; i++) {
        status->links[i].exists = k->local[i].family != 0;
        status->links[i].enabled = status->links[i].connected = is_alone && status->links[i].exists;
        snprintf(status->links[i].source, sizeof(status->links[i].source), "%s", k->local[i].text);
    }
    own->enabled = own->connected = true;
    own->mtu = KNET_LINKS_LOCAL_MTU;
    snprintf(own->destination, sizeof(own->destination), "%s", k->local[0].text);
}

static void get_links(struct transport *transport, struct node_link_status *status)
{
    const struct knet *k = (const struct knet *)transport;
    const struct knet_host *host = knet_links_find(&k->links, status->node_id);
    struct knet_host_status values = {0};

    if (status->node_id == transport->node_id) {
        get_own_links(k, status);
        return;
    }
    if (host == NULL || !host->exists)
        return;
    if (knet_host_get_status(k->handle, (knet_node_id_t)host->node_id, &values) == 0) {
        status->reachable = values.reachable != 0;
        status->remote = values.remote != 0;
        status->external = values.external != 0;
    }
    for (uint8_t i = 0; i < CORE_LINKS_MAX; i++) {
        struct link_status *link = &status->links[i];
        struct knet_link_status now;

        if (!knet_links_status(&k->links, host, i, &now))
            continue;
        link->exists = true;
        link->enabled = now.enabled != 0;
        link->connected = now.connected != 0;
        link->dynconnected = now.dynconnected != 0;
        link->mtu = now.mtu;
        snprintf(link->source, sizeof(link->source), "%.*s", KNET_MAX_HOST_LEN - 1, now.src_ipaddr);
        snprintf(link->destination, sizeof(link->destination), "%.*s", KNET_MAX_HOST_LEN - 1, now.dst_ipaddr);
    }
}

static void get_statistics(struct transport *transport, struct cmap_store *statistics)
{
    knet_statistics_refresh(statistics, &((struct knet *)transport)->links);
}

static void clear_statistics(struct transport *transport)
{
    knet_handle_clear_stats(((struct knet *)transport)->handle, KNET_CLEARSTATS_HANDLE_AND_LINK);
}

/* ---- settings ---- */

static enum q_err fail(const char *what, struct q_failure *why)
{
    return q_fail(why, Q_ERR_IO, "libknet cannot %s: %s", what, strerror(errno));
}

/*
 * Sets the compression, at startup only: libknet can neither switch it off nor undo a refused change
 * (docs/spec/observed.md).
 */
static enum q_err set_compression(struct knet *k, const struct totem_settings *totem, struct q_failure *why)
{
    struct knet_handle_compress_cfg wanted = {.compress_threshold = totem->knet_compression_threshold,
                                              .compress_level = totem->knet_compression_level};

    if (snprintf(wanted.compress_model, sizeof(wanted.compress_model), "%s", totem->knet_compression_model) >=
        (int)sizeof(wanted.compress_model))
        return q_fail(why, Q_ERR_INVALID, "libknet has no compression named %s",
                      totem->knet_compression_model);
    if (knet_handle_compress(k->handle, &wanted) != 0)
        return q_fail(why, Q_ERR_IO,
                      "libknet cannot use knet_compression_model %s with level %d and threshold %u: its "
                      "plug-in is missing or does not support them",
                      wanted.compress_model, wanted.compress_level, wanted.compress_threshold);
    return Q_OK;
}

/*
 * Passes the changed settings to libknet. It skips unchanged settings, because libknet would measure each
 * path's MTU again.
 */
static enum q_err set_settings(struct knet *k, const struct totem_settings *totem, struct q_failure *why)
{
    unsigned interval_s = 0;

    if (totem->block_unlisted_ips != k->access_lists &&
        knet_handle_enable_access_lists(k->handle, totem->block_unlisted_ips) != 0)
        return fail("switch its access lists", why);
    k->access_lists = totem->block_unlisted_ips;
    if (knet_handle_pmtud_getfreq(k->handle, &interval_s) != 0 ||
        (interval_s != totem->knet_pmtud_interval_s &&
         knet_handle_pmtud_setfreq(k->handle, totem->knet_pmtud_interval_s) != 0))
        return fail("use knet_pmtud_interval", why);
    if (totem->knet_mtu != k->mtu && knet_handle_pmtud_set(k->handle, totem->knet_mtu) != 0)
        return fail("use knet_mtu", why);
    k->mtu = k->quirks.mtu = totem->knet_mtu;
    return Q_OK;
}

static void set_local(struct knet *k, const struct core_config *config)
{
    memset(k->local, 0, sizeof(k->local));
    for (size_t i = 0; i < CORE_LINKS_MAX; i++)
        if (config->links[i].exists)
            k->local[i] = config->links[i].local;
}

/*
 * Sets libknet's log levels, but only those that differ. A change may have to wait for a path MTU measurement
 * (docs/spec/observed.md).
 */
static void set_log_level(struct knet *k)
{
    uint8_t level = log_enabled_for(LOGGING_KNET, LOG_DEBUG) ? KNET_LOG_DEBUG : KNET_LOG_INFO;

    for (uint8_t subsystem = 0, present; subsystem < KNET_MAX_SUBSYSTEMS; subsystem++)
        if (knet_log_get_loglevel(k->handle, subsystem, &present) == 0 && present != level)
            knet_log_set_loglevel(k->handle, subsystem, level);
}

/* Returns the current values of the settings that set_settings() changes. */
static struct totem_settings settings_in_effect(const struct knet *k)
{
    struct totem_settings now = {.block_unlisted_ips = k->access_lists, .knet_mtu = k->mtu};

    knet_handle_pmtud_getfreq(k->handle, &now.knet_pmtud_interval_s);
    return now;
}

/* Applies a reload. The steps that cannot be undone come last: loading a key, and then removing links. */
static enum q_err reconfigure(struct transport *transport, const struct core_config *next,
                              struct q_failure *why)
{
    struct knet *k = (struct knet *)transport;
    struct totem_settings before = settings_in_effect(k);
    enum q_err err = set_settings(k, &next->totem, why);
    struct q_failure undo_why;

    if (err == Q_OK)
        err = knet_links_extend(&k->links, next, why);
    if (err == Q_OK) {
        err = knet_crypto_load(&k->crypto, next, why);
        knet_links_settle(&k->links, err == Q_OK);
    }
    if (err == Q_OK) {
        set_log_level(k);
        set_local(k, next);
    } else if (set_settings(k, &before, &undo_why) != Q_OK) {
        log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: the previous settings could not be restored: %s",
                     undo_why.text);
    }
    return err;
}

static enum q_err apply(struct transport *transport, const struct totem_settings *totem,
                        struct q_failure *why)
{
    struct knet *k = (struct knet *)transport;

    set_log_level(k);
    return set_settings(k, totem, why);
}

static bool has_new_key(const struct transport *transport)
{
    return ((const struct knet *)transport)->crypto.phase == KNET_CRYPTO_LOADED;
}

static void crypto_use(struct transport *transport)
{
    knet_crypto_use(&((struct knet *)transport)->crypto);
}

static void crypto_forget(struct transport *transport)
{
    knet_crypto_forget(&((struct knet *)transport)->crypto);
}

/* ---- begin and end ---- */

/* Shuts libknet down. It first switches off forwarding, which waits until the queued datagrams are sent. */
static void knet_close(struct transport *transport)
{
    struct knet *k = (struct knet *)transport;

    if (k->is_listening)
        qb_loop_poll_del(transport->loop, k->data_fd);
    knet_quirks_stop(&k->quirks);
    knet_crypto_fini(&k->crypto);
    if (k->handle != NULL) {
        knet_handle_setfwd(k->handle, 0);
        knet_links_fini(&k->links);
        if (k->data_fd >= 0)
            knet_handle_remove_datafd(k->handle, k->data_fd);
        if (knet_handle_free(k->handle) != 0)
            log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: libknet failed to shut down: %s", strerror(errno));
    }
    if (k->reachable_fd >= 0) {
        qb_loop_poll_del(transport->loop, k->reachable_fd);
        close(k->reachable_fd);
    }
    knet_log_fini(&k->log);
}

static knet_handle_t open_handle(struct knet *k, const struct core_config *config)
{
    knet_node_id_t id = (knet_node_id_t)k->transport.node_id;
    uint8_t level = log_enabled_for(LOGGING_KNET, LOG_DEBUG) ? KNET_LOG_DEBUG : KNET_LOG_INFO;
    knet_handle_t handle = knet_handle_new_ex(id, k->log.pipe[1], level, KNET_HANDLE_FLAG_PRIVILEGED);

    if (handle == NULL && errno == ENAMETOOLONG && config->system.allow_knet_handle_fallback) {
        log_line_for(LOGGING_TOTEM, LOG_WARNING,
                     "knet: the system does not allow large socket buffers; using smaller ones");
        handle = knet_handle_new_ex(id, k->log.pipe[1], level, 0);
    }
    return handle;
}

/*
 * Starts libknet with all signals blocked. Its threads inherit that mask, so signals reach the main thread.
 */
static enum q_err new_handle(struct knet *k, const struct core_config *config, struct q_failure *why)
{
    sigset_t all, before;
    int error;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    k->handle = open_handle(k, config);
    error = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (k->handle != NULL)
        return Q_OK;
    if (error == ENAMETOOLONG)
        return q_fail(why, Q_ERR_IO,
                      "libknet cannot make its socket buffers large enough: run the daemon as root, raise "
                      "net.core.rmem_max and wmem_max, or set system.allow_knet_handle_fallback: yes");
    return q_fail(why, Q_ERR_IO, "libknet cannot be started: %s", strerror(error));
}

/* Applies totem.ip_dscp. This must be called before links are added. */
static enum q_err set_dscp(struct knet *k, uint8_t dscp, struct q_failure *why)
{
    if (dscp == 0)
        return Q_OK;
#if HAVE_DECL_KNET_HANDLE_SETPRIO_DSCP
    if (knet_handle_setprio_dscp(k->handle, dscp) != 0)
        return fail("use ip_dscp", why);
#else
    (void)k;
    (void)why;
    condition_set(CONDITION_DSCP_IGNORED, LOG_NOTICE,
                  "totem.ip_dscp has no effect: this build's libknet is too old to set it");
#endif
    return Q_OK;
}

static enum q_err open_data(struct knet *k, struct q_failure *why)
{
    int8_t channel = CHANNEL;
    int fd = 0;

    if (knet_handle_enable_filter(k->handle, k, find_destination) != 0 ||
        knet_handle_enable_sock_notify(k->handle, k, on_socket_error) != 0 ||
        knet_handle_add_datafd(k->handle, &fd, &channel) != 0)
        return fail("open its data socket", why);
    k->data_fd = fd;
    k->transport.batch.fd = fd;
    k->reachable_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (!transport_listen(&k->transport, k->reachable_fd, on_reachable) ||
        knet_host_enable_status_change_notify(k->handle, k, on_host_change) != 0)
        return fail("report reachable nodes", why);
    k->is_listening = transport_listen(&k->transport, fd, on_readable);
    return k->is_listening ? Q_OK : fail("be added to the event loop", why);
}

static enum q_err knet_open(struct transport *transport, const struct core_config *config,
                            struct q_failure *why)
{
    struct knet *k = (struct knet *)transport;
    enum q_err err;

    assert(transport->node_id <= UINT16_MAX);
    k->data_fd = k->reachable_fd = -1;
    set_local(k, config);
    if (knet_log_init(&k->log, transport->loop) != Q_OK)
        return fail("open a pipe for its log", why);
    err = new_handle(k, config, why);
    if (err != Q_OK)
        return err;
    knet_links_init(&k->links, k->handle, transport->node_id);
    err = set_settings(k, &config->totem, why);
    if (err == Q_OK)
        err = set_compression(k, &config->totem, why);
    if (err == Q_OK)
        err = set_dscp(k, config->ip_dscp, why);
    if (err == Q_OK)
        err = open_data(k, why);
    if (err == Q_OK)
        err = knet_crypto_init(&k->crypto, k->handle, transport->loop, config, why);
    if (err == Q_OK && knet_handle_setfwd(k->handle, 1) != 0)
        err = fail("forward datagrams", why);
    if (err == Q_OK)
        err = knet_links_extend(&k->links, config, why);
    if (err == Q_OK) {
        knet_links_settle(&k->links, true);
        knet_quirks_start(&k->quirks, transport->loop, &k->links, config->totem.knet_mtu);
    }
    return err;
}

const struct transport_backend transport_knet = {
    .size = sizeof(struct knet),
    .open = knet_open,
    .close = knet_close,
    .send = send_datagram,
    .drain = drain,
    .get_links = get_links,
    .get_statistics = get_statistics,
    .clear_statistics = clear_statistics,
    .has_new_key = has_new_key,
    .reconfigure = reconfigure,
    .apply = apply,
    .crypto_use = crypto_use,
    .crypto_forget = crypto_forget,
};

/* ---- plugins ---- */

const char *const *transport_crypto_models(void)
{
    static const char *names[MODELS_MAX + 1];
    struct knet_crypto_info list[256];
    size_t count = 0;

    if (names[0] == NULL && knet_get_crypto_list(list, &count) == 0)
        for (size_t i = 0; i < count && i < MODELS_MAX; i++)
            names[i] = list[i].name;
    return names;
}

const char *const *transport_compression_models(void)
{
    static const char *names[MODELS_MAX + 1];
    struct knet_compress_info list[256];
    size_t count = 0;

    if (names[0] == NULL && knet_get_compress_list(list, &count) == 0)
        for (size_t i = 0; i < count && i < MODELS_MAX; i++)
            names[i] = list[i].name;
    return names;
}
