/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the hosts and links of a knet handle match the configuration, at startup and at each reload. The
 * transport embeds the state, which owns its tables. This node is not among the hosts, because it sends
 * nothing to itself through libknet.
 *
 * A change has two phases, so that a configuration that libknet refuses does not disturb working links:
 *
 *     knet_links_extend    new hosts and links, other timers; on failure all of it is undone
 *     knet_links_settle    accepted: takes down what is no longer wanted; else undoes the first phase
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_LINKS_H
#define QUORATE_CORE_TRANSPORT_KNET_LINKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <libknet.h>

#include "common/base/err.h"
#include "core/config/core_config.h"

/* The MTU of this node's link to itself, as the upstream daemon reports it. */
#define KNET_LINKS_LOCAL_MTU 65535

struct knet_link {
    bool exists;
    bool is_left_out; /* configured, but this host cannot set it up; each reload tries again */
    bool is_sctp;
    uint16_t port;
    struct conf_address source, destination;
    uint8_t priority, pong_count;
    uint32_t ping_interval_ms, ping_timeout_ms, ping_precision;
};

struct knet_host {
    uint32_t node_id;
    bool exists; /* the host has been added to libknet */
    struct knet_link links[CORE_LINKS_MAX];
};

struct knet_links {
    knet_handle_t handle;
    uint32_t node_id;
    struct knet_host *hosts; /* ascending by node ID */
    size_t host_count;
    /* The hosts before and after a change. Set only between knet_links_extend() and knet_links_settle(). */
    struct knet_host *former, *wanted;
    size_t former_count, wanted_count;
};

void knet_links_init(struct knet_links *links, knet_handle_t handle, uint32_t node_id);
/* Removes everything, which libknet requires before its handle can be freed. */
void knet_links_fini(struct knet_links *links);

/*
 * Adds the new hosts and links of `config`, and updates the links' timers. On success, knet_links_settle()
 * must follow. On Q_ERR_IO, which `why` explains, or Q_ERR_NO_MEMORY, nothing has changed. A link that this
 * host cannot set up may instead be left out, with an error in the log.
 */
enum q_err knet_links_extend(struct knet_links *links, const struct core_config *config,
                             struct q_failure *why);

/* Removes the hosts and links that are no longer wanted if `accepted`. Otherwise undoes the extension. */
void knet_links_settle(struct knet_links *links, bool accepted);

/* Returns the host with this node ID, or NULL. */
const struct knet_host *knet_links_find(const struct knet_links *links, uint32_t node_id);

/* Gets a link's status. Returns false if the host has no such link, or libknet cannot report on it. */
bool knet_links_status(const struct knet_links *links, const struct knet_host *host, uint8_t link,
                       struct knet_link_status *status);

#endif
