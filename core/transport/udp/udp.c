/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two transports over plain UDP (docs/spec/totem-wire.md sections 11.1 and 11.2).
 *
 * udpu sends a datagram for all nodes to each node separately. One socket does everything, so that a node's
 * datagrams arrive in order, and the source of each datagram is looked up in the list of nodes.
 *
 * udp sends datagrams for all nodes to a multicast group or as broadcasts, and tokens to a single node, all
 * from the port below the ring's. Tokens and other datagrams arrive at two sockets, so their order must be
 * restored: a token is processed after everything that arrived before it.
 *
 * Sockets exist while the interface is up. While it is down nothing is sent or received, and the ring shrinks
 * to this node (docs/spec/totem-protocol.md section 10.8).
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/loop_timer.h"
#include "core/totem/wire.h"
#include "core/transport/ip_address.h"
#include "core/transport/transport_internal.h"
#include "core/transport/udp/interface_watch.h"
#include "core/transport/udp/socket.h"

/* The part of netmtu that is reserved for headers (docs/spec/totem-wire.md section 6.2). */
#define FRAME_HEADERS (2 * TOTEM_MCAST_SIZE)
#define REOPEN_MS 1000

struct udp_peer {
    uint32_t node_id;
    struct conf_address address;
    struct sockaddr_storage endpoint;
    socklen_t endpoint_size;
};

struct udp {
    struct transport transport;
    bool has_group;         /* true for udp, false for udpu */
    struct udp_place place; /* this node's address and port */
    struct interface_watch watch;
    struct loop_timer reopen_timer; /* retries opening the sockets after a failure */
    int reopen_error;               /* errno of the last attempt to open the sockets */
    int fd;                         /* bound to `place`; -1 while the interface is down */
    uint32_t frame_size;            /* size of the ring's frames, which is shown as the link's MTU */
    size_t peer_count;
    struct udp_peer peers[CORE_NODES_MAX];      /* the other nodes, ascending by id */
    struct conf_address listed[CORE_NODES_MAX]; /* the peers' addresses, sorted */

    /* For udpu only. */
    bool block_unlisted;
    uint64_t unlisted_count;

    /* For udp only. */
    struct udp_peer group;
    uint8_t ttl;
    int sender_fd, group_fd;
    /* The batch for `fd`, where tokens arrive. transport.received is the batch for group_fd. */
    struct receive_batch tokens;
};

/* ---- the other nodes ---- */

static int compare_peers(const void *a, const void *b)
{
    const struct udp_peer *left = a, *right = b;

    return (left->node_id > right->node_id) - (left->node_id < right->node_id);
}

/* Compares two addresses by their bytes. All addresses on a link have the same family. */
static int compare_addresses(const void *a, const void *b)
{
    const struct conf_address *left = a, *right = b;

    return memcmp(left->bytes, right->bytes, left->family == 4 ? 4 : 16);
}

/* Returns the peer with this ID, or NULL if the node is not listed or has no address on link 0. */
static const struct udp_peer *find_peer(const struct udp *u, uint32_t node_id)
{
    const struct udp_peer key = {.node_id = node_id};

    return bsearch(&key, u->peers, u->peer_count, sizeof(key), compare_peers);
}

static void set_endpoint(const struct udp *u, struct udp_peer *peer)
{
    peer->endpoint_size =
        ip_address_to_sockaddr(&peer->address, u->place.port, u->place.interface_index, &peer->endpoint);
}

static enum q_err apply(struct transport *transport, const struct totem_settings *totem,
                        struct q_failure *why)
{
    struct udp *u = (struct udp *)transport;

    (void)why;
    u->block_unlisted = totem->block_unlisted_ips && !u->has_group;
    return Q_OK;
}

static enum q_err reconfigure(struct transport *transport, const struct core_config *next,
                              struct q_failure *why)
{
    struct udp *u = (struct udp *)transport;

    assert(next->node_count <= CORE_NODES_MAX);
    send_batch_flush(&transport->batch); /* the batch points into u->peers */
    u->peer_count = 0;
    for (size_t i = 0; i < next->node_count; i++) {
        const struct core_node *node = &next->nodes[i];
        struct udp_peer *peer = &u->peers[u->peer_count];

        if (node->id == transport->node_id || node->addresses[0].family == 0)
            continue;
        peer->node_id = node->id;
        peer->address = node->addresses[0];
        set_endpoint(u, peer);
        u->listed[u->peer_count++] = peer->address;
    }
    qsort(u->peers, u->peer_count, sizeof(u->peers[0]), compare_peers);
    qsort(u->listed, u->peer_count, sizeof(u->listed[0]), compare_addresses);
    return apply(transport, &next->totem, why);
}

/*
 * Fills in a node's link status. As in upstream's daemon, it shows only that node's address. UDP cannot tell
 * whether a node is reachable, so the cfg service takes that from the membership.
 */
static void get_links(struct transport *transport, struct node_link_status *status)
{
    const struct udp *u = (const struct udp *)transport;
    const struct udp_peer *peer = find_peer(u, status->node_id);
    bool is_here = status->node_id == transport->node_id;
    struct link_status *link = &status->links[0];

    if (peer == NULL && !is_here)
        return;
    status->reachable = link->connected = is_here || u->fd >= 0;
    link->exists = link->enabled = true;
    link->mtu = u->frame_size;
    snprintf(link->source, sizeof(link->source), "%s", is_here ? u->place.address.text : peer->address.text);
}

/* ---- receiving and sending ---- */

static void on_datagram(void *context, const uint8_t *bytes, size_t size,
                        const struct sockaddr_storage *source)
{
    struct udp *u = context;
    const struct conf_address *sender;
    struct conf_address address;

    ip_address_from_sockaddr(source, &address);
    sender = bsearch(&address, u->listed, u->peer_count, sizeof(address), compare_addresses);
    if (sender == NULL) {
        /*
         * Drop a datagram from an unlisted address if so configured. Always drop our own broadcasts, which
         * come back to us.
         */
        if (u->block_unlisted || conf_address_equal(&address, &u->place.address)) {
            u->unlisted_count++;
            return;
        }
        ip_address_format(&address);
    } else {
        address = *sender; /* copy, because the handler may reconfigure the transport */
    }
    u->transport.handlers.on_datagram(u->transport.handlers.context, bytes, size, address.text);
}

/*
 * Receives datagrams. With udp, tokens are read first but delivered last, so that they do not overtake the
 * multicasts that arrived before them.
 */
static int32_t on_readable(int32_t fd, int32_t events, void *data)
{
    struct udp *u = data;

    (void)events;
    if (u->has_group)
        receive_batch_read(&u->tokens, u->fd);
    receive_batch_serve(&u->transport.received, u->has_group ? u->group_fd : fd, on_datagram, u);
    receive_batch_deliver(&u->tokens, on_datagram, u);
    return 0;
}

static void drain(struct transport *transport)
{
    struct udp *u = (struct udp *)transport;

    /* This also works for udpu, where group_fd is -1 and `tokens` is empty. */
    receive_batch_drain(&transport->received, u->group_fd);
    receive_batch_drain(&u->tokens, u->fd);
}

static void send_datagram(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes,
                          size_t size)
{
    const struct udp *u = (const struct udp *)transport;
    const struct udp_peer *to = u->has_group ? &u->group : u->peers;
    size_t count = u->has_group ? 1 : u->peer_count;

    if (target_node_id != 0) {
        to = find_peer(u, target_node_id);
        count = to != NULL ? 1 : 0;
    }
    for (size_t i = 0; i < count; i++)
        send_batch_add(&transport->batch, &to[i].endpoint, to[i].endpoint_size, bytes, size);
}

/* ---- the interface ---- */

static void close_socket(struct udp *u, int *fd)
{
    if (*fd < 0)
        return;
    if (fd != &u->sender_fd)
        qb_loop_poll_del(u->transport.loop, *fd);
    close(*fd);
    *fd = -1;
}

static void close_sockets(struct udp *u)
{
    send_batch_flush(&u->transport.batch);
    u->transport.batch.fd = -1;
    close_socket(u, &u->fd);
    close_socket(u, &u->group_fd);
    close_socket(u, &u->sender_fd);
}

static bool open_group(struct udp *u)
{
    struct udp_place sender = u->place;

    sender.port--;
    set_endpoint(u, &u->group);
    u->sender_fd = udp_socket_open(&sender);
    if (u->sender_fd < 0 || udp_socket_send_to_group(u->sender_fd, &u->place, &u->group.address, u->ttl) != 0)
        return false;
    u->group_fd = udp_socket_open_group(&u->place, &u->group.address);
    return transport_listen(&u->transport, u->group_fd, on_readable);
}

/* Opens the sockets. Returns 0 on success. On failure, closes them all and returns an error number. */
static int open_sockets(struct udp *u)
{
    /*
     * Rebuild the peers' socket addresses. Link-local addresses include the interface's index, which may have
     * changed while the interface was gone.
     */
    u->place.interface_index = u->watch.index;
    for (size_t i = 0; i < u->peer_count; i++)
        set_endpoint(u, &u->peers[i]);
    if (!u->has_group || open_group(u))
        u->fd = udp_socket_open(&u->place);
    if (!transport_listen(&u->transport, u->fd, on_readable)) {
        int error = errno;

        close_sockets(u);
        return error;
    }
    u->transport.batch.fd = u->has_group ? u->sender_fd : u->fd;
    return 0;
}

static void log_state(const struct udp *u, int priority, const char *state, const char *detail)
{
    const char *kind = u->has_group ? "udp" : "udpu";
    char text[IP_ENDPOINT_TEXT_SIZE];

    ip_endpoint_text(&u->place.address, u->place.port, text);
    CONDITION_UPDATE(priority <= LOG_WARNING, CONDITION_INTERFACE, priority, "%s: %s %s: %s", kind, text,
                     state, detail);
    if (priority > LOG_WARNING)
        log_line_for(LOGGING_TOTEM, priority, "%s: %s %s: %s", kind, text, state, detail);
}

static void on_interface_change(void *context)
{
    struct udp *u = context;
    int error;

    if (u->fd >= 0 && (!u->watch.is_up || u->watch.index != u->place.interface_index)) {
        close_sockets(u);
        log_state(u, LOG_WARNING, "is unavailable because its interface is down",
                  "this node is alone until it comes back");
    } else if (u->group_fd >= 0) {
        /*
         * Join the group again, because an interface that briefly lost its addresses has also lost its
         * memberships.
         */
        udp_socket_join_again(u->group_fd, &u->place, &u->group.address);
    }
    if (u->fd >= 0 || !u->watch.is_up)
        return;
    error = open_sockets(u);
    if (error != 0 && error != u->reopen_error)
        log_state(u, LOG_ERR, "cannot be opened although its interface is up", strerror(error));
    u->reopen_error = error;
    if (error != 0) {
        loop_timer_set_in_ms(&u->reopen_timer, REOPEN_MS);
        return;
    }
    log_state(u, LOG_NOTICE, "is available", "its interface is up");
    u->transport.handlers.on_link_up(u->transport.handlers.context);
}

/* ---- start and end ---- */

static enum q_err udp_open(struct transport *transport, const struct core_config *config,
                           struct q_failure *why)
{
    struct udp *u = (struct udp *)transport;
    const struct core_link *link = &config->links[0];
    char text[IP_ENDPOINT_TEXT_SIZE];
    int error;

    assert(link->exists && link->local.family != 0);
    u->has_group = config->transport == CORE_TRANSPORT_UDP;
    u->place = (struct udp_place){.address = link->local, .port = link->port, .dscp = config->ip_dscp};
    u->fd = u->sender_fd = u->group_fd = -1;
    u->frame_size = config->totem.netmtu > FRAME_HEADERS ? config->totem.netmtu - FRAME_HEADERS : 0;
    u->group.address = link->multicast;
    u->ttl = link->ttl;
    interface_watch_init(&u->watch, transport->loop, &link->local, on_interface_change, u);
    if (loop_timer_open(&u->reopen_timer, transport->loop, QB_LOOP_MED, on_interface_change, u) != Q_OK)
        return q_fail(why, Q_ERR_IO, "cannot create a timer: %s", strerror(errno));
    if (u->has_group && receive_batch_init(&u->tokens) != Q_OK)
        return Q_ERR_NO_MEMORY;
    (void)reconfigure(transport, config, why);
    /*
     * Treat EADDRNOTAVAIL like an interface that is down. A new IPv6 address is unusable until duplicate
     * address detection has finished.
     */
    error = u->watch.is_up ? open_sockets(u) : EADDRNOTAVAIL;
    if (error == EADDRNOTAVAIL)
        log_state(u, LOG_WARNING, "is unavailable because its interface is down",
                  "this node is alone until it comes up");
    else if (error != 0)
        return q_fail(why, Q_ERR_IO, "%s cannot use %s: %s", u->has_group ? "udp" : "udpu",
                      ip_endpoint_text(&u->place.address, u->place.port, text), strerror(error));
    return Q_OK;
}

static void udp_close(struct transport *transport)
{
    struct udp *u = (struct udp *)transport;

    if (u->unlisted_count > 0 && !u->has_group)
        log_line_for(LOGGING_TOTEM, LOG_DEBUG,
                     "udpu: %llu datagrams came from addresses that are not in the node list",
                     (unsigned long long)u->unlisted_count);
    close_sockets(u);
    loop_timer_close(&u->reopen_timer);
    interface_watch_fini(&u->watch);
    receive_batch_fini(&u->tokens);
}

const struct transport_backend transport_udp = {
    .size = sizeof(struct udp),
    .open = udp_open,
    .close = udp_close,
    .send = send_datagram,
    .drain = drain,
    .get_links = get_links,
    .reconfigure = reconfigure,
    .apply = apply,
};
