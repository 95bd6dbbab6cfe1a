/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface of a kind of transport: the operations behind transport.h, and the state that all kinds
 * share. Each kind embeds struct transport as its first member; transport.c allocates it and calls the
 * operations.
 */
#ifndef QUORATE_CORE_TRANSPORT_TRANSPORT_INTERNAL_H
#define QUORATE_CORE_TRANSPORT_TRANSPORT_INTERNAL_H

#include <errno.h>
#include <poll.h>

#include "common/base/node_set.h"
#include "core/transport/receive_batch.h"
#include "core/transport/send_batch.h"
#include "core/transport/transport.h"

/* The operations of one kind of transport. Those for statistics and keys may be NULL. */
struct transport_backend {
    size_t size; /* the size of the struct that embeds struct transport */
    /* Opens the transport, whose own fields start as zero. `close` is called even if this fails. */
    enum q_err (*open)(struct transport *transport, const struct core_config *config, struct q_failure *why);
    void (*close)(struct transport *transport);
    void (*send)(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes, size_t size);
    void (*drain)(struct transport *transport);
    /* Fills in a node's status. The caller has set node_id, and zeroed the other fields. */
    void (*get_links)(struct transport *transport, struct node_link_status *status);
    void (*get_statistics)(struct transport *transport, struct cmap_store *statistics);
    void (*clear_statistics)(struct transport *transport);
    bool (*has_new_key)(const struct transport *transport);
    enum q_err (*reconfigure)(struct transport *transport, const struct core_config *next,
                              struct q_failure *why);
    enum q_err (*apply)(struct transport *transport, const struct totem_settings *totem,
                        struct q_failure *why);
    void (*crypto_use)(struct transport *transport);
    void (*crypto_forget)(struct transport *transport);
};

struct transport {
    const struct transport_backend *backend;
    qb_loop_t *loop;
    uint32_t node_id;
    struct transport_handlers handlers;
    struct node_set nodes;          /* all configured nodes, including this node */
    struct node_link_status *links; /* one entry for each node in `nodes` */
    struct link_status_table table;
    struct receive_batch received;
    struct send_batch batch;
};

extern const struct transport_backend transport_knet, transport_udp;

/*
 * Watches `fd` at high priority, and passes the transport to on_readable(). Returns false if `fd` is -1, or
 * on an error, which is in errno.
 */
static inline bool transport_listen(struct transport *transport, int fd, qb_loop_poll_dispatch_fn on_readable)
{
    if (fd >= 0)
        errno = -qb_loop_poll_add(transport->loop, QB_LOOP_HIGH, fd, POLLIN, transport, on_readable);
    return fd >= 0 && errno == 0;
}

#endif
