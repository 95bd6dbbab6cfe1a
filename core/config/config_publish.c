/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>

#include "core/config/config_internal.h"

#define LINK "totem.interface.%zu."
#define RUNTIME_LINK "runtime.config." LINK

static void publish_link(struct cmap_writer *w, const struct core_config *config, size_t link)
{
    const struct core_link *l = &config->links[link];
    char port_key[CMAP_NAME_MAX + 1];

    if (l->local_text != NULL)
        cmap_write(w, cmap_text(l->local_text), LINK "bindnetaddr", link);
    if (config->transport == CORE_TRANSPORT_UDP && l->multicast_text != NULL) {
        cmap_write(w, cmap_text(l->multicast_text), LINK "mcastaddr", link);
        snprintf(port_key, sizeof(port_key), LINK "mcastport", link);
        if (!cmap_store_has(w->store, port_key))
            cmap_write(w, CMAP_INTEGER(CMAP_U16, l->port), "%s", port_key);
    }
    cmap_write(w, CMAP_INTEGER(CMAP_U16, l->port), RUNTIME_LINK "mcastport", link);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, l->knet_ping_interval_ms), RUNTIME_LINK "knet_ping_interval", link);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, l->knet_ping_timeout_ms), RUNTIME_LINK "knet_ping_timeout", link);
}

enum cs_error core_config_publish(const struct core_config *config, struct cmap_store *keys,
                                  struct cmap_changes *changes)
{
    struct cmap_writer w = {keys, changes, CS_ERROR_OK};
    const struct core_node *nodes = config->nodes;

    for (size_t i = 0; i < config->node_count; i++)
        if (nodes[i].id_is_generated)
            cmap_write(&w, CMAP_INTEGER(CMAP_U32, nodes[i].id), "nodelist.node.%u.nodeid", nodes[i].position);
    if (config->local_index != SIZE_MAX)
        cmap_write(&w, CMAP_INTEGER(CMAP_U32, nodes[config->local_index].position),
                   "nodelist.local_node_pos");
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        if (config->links[link].exists)
            publish_link(&w, config, link);
    return w.error != CS_ERROR_OK ? w.error : totem_config_publish(&config->totem, keys, changes);
}
