/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/knet/links.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "core/transport/ip_address.h"

/* Later versions of libknet have no SCTP. Substitute a transport number that they refuse. */
#ifndef KNET_TRANSPORT_SCTP
#define KNET_TRANSPORT_SCTP KNET_MAX_TRANSPORTS
#endif

/* ---- the wanted state ---- */

static int compare_hosts(const void *a, const void *b)
{
    uint32_t left = ((const struct knet_host *)a)->node_id, right = ((const struct knet_host *)b)->node_id;

    return (left > right) - (left < right);
}

static void want_link(const struct core_link *link, const struct conf_address *destination,
                      struct knet_link *wanted)
{
    if (!link->exists || link->local.family == 0 || destination->family == 0)
        return;
    *wanted = (struct knet_link){
        .exists = true,
        .is_sctp = link->is_sctp,
        .port = link->port,
        .source = link->local,
        .destination = *destination,
        .priority = link->knet_priority,
        .pong_count = link->knet_pong_count < UINT8_MAX ? (uint8_t)link->knet_pong_count : UINT8_MAX,
        .ping_interval_ms = link->knet_ping_interval_ms,
        .ping_timeout_ms = link->knet_ping_timeout_ms,
        .ping_precision = link->knet_ping_precision,
    };
}

/* Returns a new array of all other configured nodes, ascending by ID. None is marked as existing. */
static struct knet_host *want_hosts(const struct knet_links *links, const struct core_config *config,
                                    size_t *count)
{
    struct knet_host *hosts = calloc(config->node_count, sizeof(hosts[0]));

    *count = 0;
    for (size_t i = 0; hosts != NULL && i < config->node_count; i++) {
        const struct core_node *node = &config->nodes[i];
        if (node->id == links->node_id)
            continue;
        assert(node->id <= UINT16_MAX);
        hosts[*count].node_id = node->id;
        for (size_t link = 0; link < CORE_LINKS_MAX; link++)
            want_link(&config->links[link], &node->addresses[link], &hosts[*count].links[link]);
        ++*count;
    }
    if (hosts != NULL)
        qsort(hosts, *count, sizeof(hosts[0]), compare_hosts);
    return hosts;
}

static const struct knet_host *find(const struct knet_host *hosts, size_t count, uint32_t node_id)
{
    const struct knet_host key = {.node_id = node_id};

    return count == 0 ? NULL : bsearch(&key, hosts, count, sizeof(key), compare_hosts);
}

const struct knet_host *knet_links_find(const struct knet_links *links, uint32_t node_id)
{
    return find(links->hosts, links->host_count, node_id);
}

bool knet_links_status(const struct knet_links *links, const struct knet_host *host, uint8_t link,
                       struct knet_link_status *status)
{
    memset(status, 0, sizeof(*status));
    return host->links[link].exists && knet_link_get_status(links->handle, (knet_node_id_t)host->node_id,
                                                            link, status, sizeof(*status)) == 0;
}

/* ---- steps that can fail ---- */

/* The state of one round of changes. Only the round's first error is reported. */
struct round {
    struct knet_links *links;
    uint8_t policy;
    bool has_failed;
    struct q_failure *why;
};

static bool succeeds(struct round *round, int result, const char *what, uint32_t node_id, size_t link)
{
    if (result == 0)
        return true;
    if (!round->has_failed)
        (void)q_fail(round->why, Q_ERR_IO, "libknet cannot %s node %u link %zu: %s", what, node_id, link,
                     strerror(errno));
    round->has_failed = true;
    return false;
}

/* ---- taking down ---- */

static void remove_link(struct round *round, struct knet_host *host, size_t link)
{
    knet_handle_t handle = round->links->handle;
    knet_node_id_t id = (knet_node_id_t)host->node_id;

    host->links[link].is_left_out = false;
    if (!host->links[link].exists)
        return;
    if (succeeds(round, knet_link_set_enable(handle, id, (uint8_t)link, 0), "disable", id, link) &&
        succeeds(round, knet_link_clear_config(handle, id, (uint8_t)link), "clear", id, link))
        host->links[link].exists = false;
}

static void remove_host(struct round *round, struct knet_host *host)
{
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        remove_link(round, host, link);
    if (host->exists && succeeds(round, knet_host_remove(round->links->handle, (knet_node_id_t)host->node_id),
                                 "remove", host->node_id, 0))
        host->exists = false;
}

/* ---- setting up ---- */

/* Returns the index of the interface that has an IPv6 address, or 0. Link-local addresses need that index. */
static uint32_t interface_of(const struct conf_address *address)
{
    uint32_t index = 0;
    bool is_up;

    if (address->family == 6)
        ip_address_find_interface(address, &index, &is_up);
    return index;
}

/* Sets a link's priority and timers where they differ. `now` tracks what libknet has, even on failure. */
static bool tune_link(struct round *round, uint32_t node_id, size_t link, struct knet_link *now,
                      const struct knet_link *wanted)
{
    knet_handle_t handle = round->links->handle;
    knet_node_id_t id = (knet_node_id_t)node_id;
    uint8_t number = (uint8_t)link;
    char timers[128];

    if (now->priority != wanted->priority &&
        !succeeds(round, knet_link_set_priority(handle, id, number, wanted->priority), "set the priority of",
                  id, link))
        return false;
    now->priority = wanted->priority;
    snprintf(timers, sizeof(timers),
             "use knet_ping_interval %u, knet_ping_timeout %u and knet_ping_precision %u for",
             wanted->ping_interval_ms, wanted->ping_timeout_ms, wanted->ping_precision);
    if ((now->ping_interval_ms != wanted->ping_interval_ms ||
         now->ping_timeout_ms != wanted->ping_timeout_ms || now->ping_precision != wanted->ping_precision) &&
        !succeeds(round,
                  knet_link_set_ping_timers(handle, id, number, (time_t)wanted->ping_interval_ms,
                                            (time_t)wanted->ping_timeout_ms, wanted->ping_precision),
                  timers, id, link))
        return false;
    now->ping_interval_ms = wanted->ping_interval_ms;
    now->ping_timeout_ms = wanted->ping_timeout_ms;
    now->ping_precision = wanted->ping_precision;
    if (now->pong_count != wanted->pong_count &&
        !succeeds(round, knet_link_set_pong_count(handle, id, number, wanted->pong_count),
                  "set the pong count of", id, link))
        return false;
    now->pong_count = wanted->pong_count;
    return true;
}

/* Returns how many of the wanted links `host` has. */
static size_t count_links(const struct knet_host *host, const struct knet_host *wanted)
{
    size_t count = 0;

    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        count += host->links[link].exists && wanted->links[link].exists;
    return count;
}

/*
 * Returns whether to continue without a link whose socket libknet cannot open. Like upstream, we always do if
 * the host lacks SCTP or IPv6. After other errors, such as a port in use, we continue only if the peer has
 * further links. Even then, a reload that adds such a link is refused.
 */
static bool may_leave_out(const struct round *round, const struct knet_host *host, size_t link,
                          const struct knet_host *wanted, int error)
{
    bool is_start = round->links->former == NULL;

    if (error == EPROTONOSUPPORT || error == EAFNOSUPPORT || (error == EINVAL && wanted->links[link].is_sctp))
        return true;
    return (is_start || host->links[link].is_left_out) && count_links(wanted, wanted) > 1;
}

/* Sets up a link to a host. If any step fails, the link is removed again. */
static void add_link(struct round *round, struct knet_host *host, size_t link,
                     const struct knet_host *wanted_host)
{
    const struct knet_link *wanted = &wanted_host->links[link];
    knet_handle_t handle = round->links->handle;
    knet_node_id_t id = (knet_node_id_t)host->node_id;
    struct sockaddr_storage source, destination;
    uint32_t interface_index = interface_of(&wanted->source);
    uint8_t kind = wanted->is_sctp ? KNET_TRANSPORT_SCTP : KNET_TRANSPORT_UDP;
    struct knet_link untuned = {.exists = true};
    int result;

    ip_address_to_sockaddr(&wanted->source, wanted->port, interface_index, &source);
    ip_address_to_sockaddr(&wanted->destination, wanted->port, interface_index, &destination);
    result = knet_link_set_config(handle, id, (uint8_t)link, kind, &source, &destination,
                                  KNET_LINK_FLAG_TRAFFICHIPRIO);
    if (result != 0 && may_leave_out(round, host, link, wanted_host, errno)) {
        condition_set(CONDITION_LINK_LEFT_OUT, LOG_ERR,
                      "Link %zu to node %u is not used, because this host cannot open %s port %u on %s: %s. "
                      "Fix that or remove the link, then run corosync-cfgtool -R",
                      link, id, wanted->is_sctp ? "SCTP" : "UDP", wanted->port, wanted->source.text,
                      strerror(errno));
        host->links[link].is_left_out = true;
    } else if (succeeds(round, result, wanted->is_sctp ? "set up, over SCTP," : "set up", id, link) &&
               tune_link(round, id, link, &untuned, wanted) &&
               succeeds(round, knet_link_set_enable(handle, id, (uint8_t)link, 1), "enable", id, link)) {
        host->links[link] = *wanted;
        return;
    }
    (void)knet_link_clear_config(handle, id, (uint8_t)link);
}

static void set_host(struct round *round, struct knet_host *host, const struct knet_host *wanted)
{
    knet_handle_t handle = round->links->handle;
    knet_node_id_t id = (knet_node_id_t)host->node_id;

    if (!host->exists) {
        if (!succeeds(round, knet_host_add(handle, id), "add", id, 0))
            return;
        host->exists = true;
        succeeds(round, knet_host_set_policy(handle, id, round->policy), "set the policy of", id, 0);
    }
    for (size_t link = 0; link < CORE_LINKS_MAX; link++) {
        if (!wanted->links[link].exists)
            continue;
        if (host->links[link].exists)
            tune_link(round, id, link, &host->links[link], &wanted->links[link]);
        else
            add_link(round, host, link, wanted);
    }
    if (count_links(wanted, wanted) > 0 && count_links(host, wanted) == 0 && !round->has_failed) {
        (void)q_fail(round->why, Q_ERR_IO,
                     "This host can use none of the links to node %u. Configure a link that works", id);
        round->has_failed = true;
    }
}

static const uint8_t policies[] = {[CORE_LINK_PASSIVE] = KNET_LINK_POLICY_PASSIVE,
                                   [CORE_LINK_ACTIVE] = KNET_LINK_POLICY_ACTIVE,
                                   [CORE_LINK_RR] = KNET_LINK_POLICY_RR};

/* ---- a change ---- */

/* Returns a new array of all existing and wanted hosts, sorted by ID. Returns NULL if memory runs out. */
static struct knet_host *merge(const struct knet_links *links, size_t *count)
{
    struct knet_host *hosts = calloc(links->host_count + links->wanted_count + 1, sizeof(hosts[0]));

    if (hosts == NULL)
        return NULL;
    *count = links->host_count;
    if (*count > 0)
        memcpy(hosts, links->hosts, *count * sizeof(hosts[0]));
    for (size_t i = 0; i < links->wanted_count; i++)
        if (knet_links_find(links, links->wanted[i].node_id) == NULL)
            hosts[(*count)++].node_id = links->wanted[i].node_id;
    qsort(hosts, *count, sizeof(hosts[0]), compare_hosts);
    return hosts;
}

static void set_hosts(struct round *round, const struct knet_host *wanted, size_t wanted_count)
{
    struct knet_links *links = round->links;

    for (size_t i = 0; i < links->host_count; i++) {
        const struct knet_host *one = find(wanted, wanted_count, links->hosts[i].node_id);

        if (one != NULL)
            set_host(round, &links->hosts[i], one);
    }
}

/* Removes links and hosts that are no longer wanted. */
static void reduce(struct round *round, const struct knet_host *wanted, size_t wanted_count)
{
    struct knet_links *links = round->links;
    size_t count = 0;

    for (size_t i = 0; i < links->host_count; i++) {
        struct knet_host *host = &links->hosts[i];
        const struct knet_host *one = find(wanted, wanted_count, host->node_id);

        if (one == NULL)
            remove_host(round, host);
        for (size_t link = 0; one != NULL && link < CORE_LINKS_MAX; link++)
            if (!one->links[link].exists)
                remove_link(round, host, link);
        if (host->exists)
            links->hosts[count++] = *host;
    }
    links->host_count = count;
}

enum q_err knet_links_extend(struct knet_links *links, const struct core_config *config,
                             struct q_failure *why)
{
    struct round round = {.links = links, .policy = policies[config->link_mode], .why = why};
    struct knet_host *hosts;
    size_t count;

    assert(links->wanted == NULL);
    links->wanted = want_hosts(links, config, &links->wanted_count);
    hosts = links->wanted == NULL ? NULL : merge(links, &count);
    if (hosts == NULL) {
        free(links->wanted);
        links->wanted = NULL;
        return Q_ERR_NO_MEMORY;
    }
    links->former = links->hosts;
    links->former_count = links->host_count;
    links->hosts = hosts;
    links->host_count = count;
    set_hosts(&round, links->wanted, links->wanted_count);
    if (!round.has_failed)
        return Q_OK;
    knet_links_settle(links, false);
    return Q_ERR_IO;
}

static bool has_left_out(const struct knet_links *links)
{
    for (size_t i = 0; i < links->host_count * CORE_LINKS_MAX; i++)
        if (links->hosts[i / CORE_LINKS_MAX].links[i % CORE_LINKS_MAX].is_left_out)
            return true;
    return false;
}

void knet_links_settle(struct knet_links *links, bool accepted)
{
    struct q_failure why;
    struct round round = {.links = links, .why = &why};

    if (accepted) {
        reduce(&round, links->wanted, links->wanted_count);
    } else {
        set_hosts(&round, links->former, links->former_count);
        reduce(&round, links->former, links->former_count);
    }
    if (round.has_failed)
        log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: %s", why.text);
    if (!has_left_out(links))
        condition_clear(CONDITION_LINK_LEFT_OUT);
    free(links->former);
    free(links->wanted);
    links->former = links->wanted = NULL;
}

void knet_links_init(struct knet_links *links, knet_handle_t handle, uint32_t node_id)
{
    *links = (struct knet_links){.handle = handle, .node_id = node_id};
}

void knet_links_fini(struct knet_links *links)
{
    struct round round = {.links = links};

    for (size_t i = 0; i < links->host_count; i++)
        remove_host(&round, &links->hosts[i]);
    free(links->hosts);
    *links = (struct knet_links){.handle = links->handle, .node_id = links->node_id};
}
