/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/transport/transport_internal.h"

static enum q_err take_nodes(struct transport *transport, const struct core_config *config)
{
    free(transport->links);
    transport->links = calloc(config->node_count, sizeof(transport->links[0]));
    node_set_fini(&transport->nodes);
    if (transport->links == NULL)
        return Q_ERR_NO_MEMORY;
    for (size_t i = 0; i < config->node_count; i++)
        node_set_add(&transport->nodes, config->nodes[i].id);
    return Q_OK;
}

enum q_err transport_new(struct transport **transport, qb_loop_t *loop, const struct core_config *config,
                         uint32_t node_id, const struct transport_handlers *handlers, struct q_failure *why)
{
    const struct transport_backend *backend =
        config->transport == CORE_TRANSPORT_KNET ? &transport_knet : &transport_udp;
    struct transport *made = calloc(1, backend->size);
    enum q_err err = Q_ERR_NO_MEMORY;

    assert(node_id != 0 && config->node_count > 0 && config->local_index < config->node_count);
    why->text[0] = '\0';
    if (made != NULL)
        *made = (struct transport){.loop = loop, .node_id = node_id, .handlers = *handlers, .batch.fd = -1};
    if (made != NULL && take_nodes(made, config) == Q_OK && receive_batch_init(&made->received) == Q_OK) {
        made->backend = backend;
        err = backend->open(made, config, why);
    }
    *transport = err == Q_OK ? made : NULL;
    if (err != Q_OK)
        transport_free(made);
    return err == Q_ERR_NO_MEMORY ? q_fail(why, err, "no memory for the transport") : err;
}

void transport_free(struct transport *transport)
{
    if (transport == NULL)
        return;
    transport_flush(transport);
    if (transport->backend != NULL)
        transport->backend->close(transport);
    receive_batch_fini(&transport->received);
    node_set_fini(&transport->nodes);
    free(transport->links);
    free(transport);
}

void transport_send(struct transport *transport, uint32_t target_node_id, const uint8_t *bytes, size_t size)
{
    assert(size > 0 && size <= TRANSPORT_DATAGRAM_MAX);
    if (target_node_id != transport->node_id)
        transport->backend->send(transport, target_node_id, bytes, size);
}

void transport_flush(struct transport *transport)
{
    send_batch_flush(&transport->batch);
}

void transport_drain(struct transport *transport)
{
    transport->backend->drain(transport);
}

const struct link_status_table *transport_links(struct transport *transport)
{
    memset(transport->links, 0, transport->nodes.count * sizeof(transport->links[0]));
    for (size_t i = 0; i < transport->nodes.count; i++) {
        transport->links[i].node_id = transport->nodes.ids[i];
        transport->backend->get_links(transport, &transport->links[i]);
    }
    transport->table = (struct link_status_table){.nodes = transport->links, .count = transport->nodes.count};
    return &transport->table;
}

void transport_statistics(struct transport *transport, struct cmap_store *statistics)
{
    if (transport->backend->get_statistics != NULL)
        transport->backend->get_statistics(transport, statistics);
}

void transport_clear_statistics(struct transport *transport)
{
    if (transport->backend->clear_statistics != NULL)
        transport->backend->clear_statistics(transport);
}

bool transport_has_new_key(const struct transport *transport)
{
    return transport->backend->has_new_key != NULL && transport->backend->has_new_key(transport);
}

enum q_err transport_reconfigure(struct transport *transport, const struct core_config *next,
                                 struct q_failure *why)
{
    enum q_err err;

    why->text[0] = '\0';
    err = transport->backend->reconfigure(transport, next, why);
    return err == Q_OK ? take_nodes(transport, next) : err;
}

enum q_err transport_apply(struct transport *transport, const struct totem_settings *totem,
                           struct q_failure *why)
{
    why->text[0] = '\0';
    return transport->backend->apply(transport, totem, why);
}

void transport_crypto_use(struct transport *transport)
{
    if (transport->backend->crypto_use != NULL)
        transport->backend->crypto_use(transport);
}

void transport_crypto_forget(struct transport *transport)
{
    if (transport->backend->crypto_forget != NULL)
        transport->backend->crypto_forget(transport);
}
