/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the cmap service: shared by service.c (setup, members, changes), requests.c (client requests)
 * and samples.c (trackers of statistics).
 *
 * A client has three struct cmap_client, one for each map in which it can hold handles: the keys, the live
 * statistics (for iterators), and `sampled`, the last sample of the statistics (for trackers).
 */
#ifndef QUORATE_CORE_SERVICES_CMAP_MACHINE_H
#define QUORATE_CORE_SERVICES_CMAP_MACHINE_H

#include "core/services/cmap/service.h"

#define CMAP_VERSION_KEY "totem.config_version"

enum cmap_map { CMAP_MAP_KEYS = 0, CMAP_MAP_STATISTICS = 1 };

struct cmap_connection {
    uint64_t conn;
    enum cmap_map map;
    struct cmap_client keys, statistics, sampled;
};

struct cmap_service {
    uint32_t node_id;
    struct cmap_store *keys;
    struct cmap_store statistics;
    struct cmap_store sampled; /* empty while nobody tracks statistics */
    uint64_t sample_at_ms;     /* SERVICE_NEVER while nobody tracks statistics */
    uint64_t sampled_at_ms;
    /* The service's own client, with ID 0. It tracks all keys, so that every change is recorded. */
    struct cmap_client self;
    struct cmap_changes changes;

    struct cmap_connection **connections; /* ascending by conn */
    size_t connection_count, connection_capacity;

    const struct core_config *config; /* borrowed; may be NULL */

    struct node_set members; /* the nodes whose status key is "joined" */
    bool has_ring;
    bool came_along;      /* this node had a ring before the present one */
    bool version_checked; /* config_version is checked only once per process */
    uint64_t version_highest;
};

/*
 * Sends an event to the client of each notice in `changes`. Skips the notices for the service's own tracker.
 */
void cmap_service_send_events(struct cmap_service *service, const struct cmap_changes *changes,
                              struct outbox *out);
/*
 * Tells the stack which keys a client has changed, and announces a new config_version. Call it after
 * answering the client.
 */
void cmap_service_changed_by_client(struct cmap_service *service, struct outbox *out);

struct cmap_connection *cmap_service_connection(const struct cmap_service *service, uint64_t conn);

/* The following functions are defined in requests.c. */
void cmap_request(struct cmap_service *service, const struct service_event *event, struct outbox *out);

/* Like cmap_tracker_add(), for statistics. The first tracker starts the sampling. */
enum cs_error cmap_sample_tracker_add(struct cmap_service *service, struct cmap_connection *connection,
                                      uint64_t now_ms, const char *name, uint32_t bits, uint64_t cookie,
                                      uint64_t *handle);

/* Like cmap_tracker_remove(), for statistics. */
enum cs_error cmap_sample_tracker_remove(struct cmap_service *service, struct cmap_connection *connection,
                                         uint64_t handle, uint64_t *cookie);
/* Stops the sampling if no tracker is left, for example after a client has disconnected. */
void cmap_sample_tidy(struct cmap_service *service);

/* Takes a sample of the statistics if one is due, and notifies their trackers. */
enum cs_error cmap_sample(struct cmap_service *service, uint64_t now_ms, struct outbox *out);

#endif
