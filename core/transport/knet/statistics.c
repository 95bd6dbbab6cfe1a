/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/knet/statistics.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"

#define NODES "stats.knet.node"

struct counter {
    const char *name;
    enum cmap_type type;
    size_t offset;
};

/* clang-format off */
/* All counters of the handle are uint64_t. */
#define OF_HANDLE(field) {#field, CMAP_U64, offsetof(struct knet_handle_stats, field)}
/* clang-format on */

static const struct counter handle_counters[] = {
    OF_HANDLE(rx_compress_time_ave),   OF_HANDLE(rx_compress_time_max),
    OF_HANDLE(rx_compress_time_min),   OF_HANDLE(rx_compressed_original_bytes),
    OF_HANDLE(rx_compressed_packets),  OF_HANDLE(rx_compressed_size_bytes),
    OF_HANDLE(rx_crypt_packets),       OF_HANDLE(rx_crypt_time_ave),
    OF_HANDLE(rx_crypt_time_max),      OF_HANDLE(rx_crypt_time_min),
    OF_HANDLE(tx_compress_time_ave),   OF_HANDLE(tx_compress_time_max),
    OF_HANDLE(tx_compress_time_min),   OF_HANDLE(tx_compressed_original_bytes),
    OF_HANDLE(tx_compressed_packets),  OF_HANDLE(tx_compressed_size_bytes),
    OF_HANDLE(tx_crypt_byte_overhead), OF_HANDLE(tx_crypt_packets),
    OF_HANDLE(tx_crypt_time_ave),      OF_HANDLE(tx_crypt_time_max),
    OF_HANDLE(tx_crypt_time_min),      OF_HANDLE(tx_uncompressed_packets),
};

/* clang-format off */
#define OF_LINK8(field) {#field, CMAP_U8, offsetof(struct knet_link_status, field)}
#define OF_LINK32(field) {#field, CMAP_U32, offsetof(struct knet_link_status, stats.field)}
#define OF_LINK64(field) {#field, CMAP_U64, offsetof(struct knet_link_status, stats.field)}
/* clang-format on */

static const struct counter link_counters[] = {
    OF_LINK8(connected),
    OF_LINK32(down_count),
    OF_LINK8(enabled),
    OF_LINK32(latency_ave),
    OF_LINK32(latency_max),
    OF_LINK32(latency_min),
    OF_LINK32(latency_samples),
    {"mtu", CMAP_U32, offsetof(struct knet_link_status, mtu)},
    OF_LINK64(rx_data_bytes),
    OF_LINK64(rx_data_packets),
    OF_LINK64(rx_ping_bytes),
    OF_LINK64(rx_ping_packets),
    OF_LINK64(rx_pmtu_bytes),
    OF_LINK64(rx_pmtu_packets),
    OF_LINK64(rx_pong_bytes),
    OF_LINK64(rx_pong_packets),
    OF_LINK64(rx_total_bytes),
    OF_LINK64(rx_total_packets),
    /* The upstream daemon publishes this tx counter under an rx name. */
    {"rx_total_retries", CMAP_U64, offsetof(struct knet_link_status, stats.tx_total_retries)},
    OF_LINK64(tx_data_bytes),
    OF_LINK32(tx_data_errors),
    OF_LINK64(tx_data_packets),
    OF_LINK32(tx_data_retries),
    OF_LINK64(tx_ping_bytes),
    OF_LINK32(tx_ping_errors),
    OF_LINK64(tx_ping_packets),
    OF_LINK32(tx_ping_retries),
    OF_LINK64(tx_pmtu_bytes),
    OF_LINK32(tx_pmtu_errors),
    OF_LINK64(tx_pmtu_packets),
    OF_LINK32(tx_pmtu_retries),
    OF_LINK64(tx_pong_bytes),
    OF_LINK32(tx_pong_errors),
    OF_LINK64(tx_pong_packets),
    OF_LINK32(tx_pong_retries),
    OF_LINK64(tx_total_bytes),
    OF_LINK64(tx_total_errors),
    OF_LINK64(tx_total_packets),
    OF_LINK32(up_count),
};

/* Sets a key for each counter. If the map is full, the key is silently left out. */
static void set_all(struct cmap_store *statistics, const char *prefix, const struct counter *counters,
                    size_t count, const void *values)
{
    for (size_t i = 0; i < count; i++) {
        const struct cmap_value value = {counters[i].type, cmap_type_size(counters[i].type),
                                         (const char *)values + counters[i].offset};
        char name[CMAP_NAME_MAX + 1];
        snprintf(name, sizeof(name), "%s.%s", prefix, counters[i].name);
        cmap_store_set(statistics, name, value, NULL);
    }
}

static void set_link(struct cmap_store *statistics, uint32_t node_id, size_t link,
                     const struct knet_link_status *values)
{
    char prefix[64];

    snprintf(prefix, sizeof(prefix), NODES "%u.link%zu", node_id, link);
    set_all(statistics, prefix, link_counters, ARRAY_COUNT(link_counters), values);
}

static bool link_exists(const void *context, const char *name)
{
    const struct knet_links *links = context;
    const struct knet_host *host;
    unsigned node_id, link;

    if (sscanf(name, NODES "%u.link%u.", &node_id, &link) != 2 || link >= CORE_LINKS_MAX)
        return false;
    if (node_id == links->node_id)
        return true;
    host = knet_links_find(links, node_id);
    return host != NULL && host->links[link].exists;
}

void knet_statistics_refresh(struct cmap_store *statistics, const struct knet_links *links)
{
    struct knet_handle_stats totals = {.size = sizeof(totals)};
    struct knet_link_status status = {.enabled = 1,
                                      .connected = 1,
                                      .mtu = KNET_LINKS_LOCAL_MTU,
                                      .stats = {.latency_min = UINT32_MAX, .up_count = 1}};

    if (knet_handle_get_stats(links->handle, &totals, sizeof(totals)) == 0)
        set_all(statistics, "stats.knet.handle", handle_counters, ARRAY_COUNT(handle_counters), &totals);
    cmap_store_prune(statistics, NODES, link_exists, links, NULL);
    set_link(statistics, links->node_id, 0, &status);
    for (size_t i = 0; i < links->host_count; i++)
        for (uint8_t link = 0; link < CORE_LINKS_MAX; link++)
            if (knet_links_status(links, &links->hosts[i], link, &status))
                set_link(statistics, links->hosts[i].node_id, link, &status);
}
