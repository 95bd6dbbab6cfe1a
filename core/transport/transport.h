/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries the ring's datagrams between nodes (docs/spec/totem-wire.md section 11): with libknet over one to
 * eight links, with UDP unicast (udpu), or with UDP multicast or broadcast (udp).
 *
 * The daemon owns one transport for its whole life, and may call it only from the loop's thread. The
 * transport copies what it needs from the configuration.
 *
 * A node does not receive its own multicasts, because the ring handles those internally (core/totem/totem.h).
 * Receivers must expect datagrams to be lost, duplicated, reordered or malformed.
 */
#ifndef QUORATE_CORE_TRANSPORT_TRANSPORT_H
#define QUORATE_CORE_TRANSPORT_TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/core_config.h"
#include "core/services/link_status.h"

#define TRANSPORT_DATAGRAM_MAX 65536

struct transport;

/*
 * The transport's callbacks, which are called only from the loop. They may call any function of this header
 * but transport_free. Bytes are valid during the call; after a call of transport_drain, no datagram that had
 * already arrived follows.
 */
struct transport_handlers {
    void *context;
    /* source: the sender's address as text, for the log; NULL with knet, which only receives from nodes. */
    void (*on_datagram)(void *context, const uint8_t *bytes, size_t size, const char *source);
    void (*on_link_up)(void *context); /* udp, udpu: the interface has come back; never from transport_new */
    void (*on_reachable)(void *context); /* knet: some node has become reachable; may be NULL */
};

/*
 * Opens the transport. `node_id` is this node's ID, which must be in the node list. With udp and udpu it is
 * not an error if the interface is down: nothing is sent or received until it comes up. Q_ERR_IO,
 * Q_ERR_INVALID, Q_ERR_NO_MEMORY: `why` explains the problem in a sentence, naming the file or address.
 */
enum q_err transport_new(struct transport **transport, qb_loop_t *loop, const struct core_config *config,
                         uint32_t node_id, const struct transport_handlers *handlers, struct q_failure *why);
void transport_free(struct transport *transport);

/*
 * Sends a datagram to one node, or to all others (0). The datagram may only be queued here and sent by
 * transport_flush, which must be called after the sends of a step; the bytes must stay valid until then.
 * Never blocks and never fails: what cannot be sent is dropped and counted, and the ring requests it again.
 */
void transport_send(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes, size_t size);
void transport_flush(struct transport *transport);

/* Reads and drops what has arrived. */
void transport_drain(struct transport *transport);

/* Returns the current status of all nodes and links. It is valid until the next call. */
const struct link_status_table *transport_links(struct transport *transport);

/* Sets the keys stats.knet.*, and deletes those of nodes and links that are gone. None for udp and udpu. */
void transport_statistics(struct transport *transport, struct cmap_store *statistics);
void transport_clear_statistics(struct transport *transport);

/* Returns whether a key, cipher or hash has been loaded and is not used for sending yet. */
bool transport_has_new_key(const struct transport *transport);

/*
 * Applies the nodes, links and settings of `next`, which has passed config_reload_check; a new key is
 * loaded for receiving, but not used for sending before transport_crypto_use. Q_ERR_IO, Q_ERR_INVALID: `why`
 * explains the problem in a sentence, and everything is as before. Q_ERR_NO_MEMORY: end the process.
 */
enum q_err transport_reconfigure(struct transport *transport, const struct core_config *next,
                                 struct q_failure *why);

/*
 * Applies the settings in `totem` that concern the transport, and the current log level. Fails like
 * transport_reconfigure().
 */
enum q_err transport_apply(struct transport *transport, const struct totem_settings *totem,
                           struct q_failure *why);

/* Starts sending with the new key, if one is loaded (docs/spec/totem-protocol.md section 15.5). */
void transport_crypto_use(struct transport *transport);

/* Discards the previous key after a few seconds. Does nothing unless transport_crypto_use() replaced one. */
void transport_crypto_forget(struct transport *transport);

/*
 * These return the names of the installed plugins of libknet, NULL-terminated; valid until the end of the
 * process.
 */
const char *const *transport_crypto_models(void);
const char *const *transport_compression_models(void);

#endif
