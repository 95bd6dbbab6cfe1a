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
 * but transport_free. A datagram's bytes are valid only during the callback. After transport_drain(),
 * datagrams that had already arrived are not delivered.
 */
struct transport_handlers {
    void *context;
    /* Receives a datagram. `source` is the sender's address as text, for the log. It is NULL with knet. */
    void (*on_datagram)(void *context, const uint8_t *bytes, size_t size, const char *source);
    /* With udp and udpu, reports that the interface has come back. transport_new() never calls it. */
    void (*on_link_up)(void *context);
    void (*on_reachable)(void *context); /* knet: some node has become reachable; may be NULL */
};

/*
 * Opens the transport. `node_id` is this node's ID, which must be in the node list. With udp and udpu it is
 * not an error if the interface is down: nothing is sent or received until it comes up. Fails with Q_ERR_IO,
 * Q_ERR_INVALID or Q_ERR_NO_MEMORY. `why` then explains the problem in a sentence, naming the file or
 * address.
 */
enum q_err transport_new(struct transport **transport, qb_loop_t *loop, const struct core_config *config,
                         uint32_t node_id, const struct transport_handlers *handlers, struct q_failure *why);
void transport_free(struct transport *transport);

/*
 * Sends a datagram to one node, or to all other nodes if the ID is 0. It may only queue the datagram, so call
 * transport_flush() after the sends of a step, and keep the bytes valid until then. It never blocks or fails.
 * A datagram that cannot be sent is dropped and counted, and the ring recovers as from any loss.
 */
void transport_send(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes, size_t size);
void transport_flush(struct transport *transport);

/* Discards the datagrams that have arrived but have not been delivered yet. */
void transport_drain(struct transport *transport);

/* Returns the current status of all nodes and links. It is valid until the next call. */
const struct link_status_table *transport_links(struct transport *transport);

/*
 * Sets the keys stats.knet.*, and deletes those of nodes and links that are gone. Does nothing with udp and
 * udpu.
 */
void transport_statistics(struct transport *transport, struct cmap_store *statistics);
void transport_clear_statistics(struct transport *transport);

/* Returns whether a key, cipher or hash has been loaded and is not used for sending yet. */
bool transport_has_new_key(const struct transport *transport);

/*
 * Applies the nodes, links and settings of `next`, which must have passed config_reload_check(). A new key is
 * accepted for receiving, but is not used for sending until transport_crypto_use().
 *
 * On Q_ERR_IO or Q_ERR_INVALID, the changes are rolled back, and `why` explains the problem. On
 * Q_ERR_NO_MEMORY, the caller must exit.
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

/*
 * Discards the previous key after a few seconds. Does nothing unless transport_crypto_use() has replaced a
 * key.
 */
void transport_crypto_forget(struct transport *transport);

/*
 * These return the names of the installed plugins of libknet, NULL-terminated; valid until the end of the
 * process.
 */
const char *const *transport_crypto_models(void);
const char *const *transport_compression_models(void);

#endif
