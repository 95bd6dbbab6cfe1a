/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service cmap: lets clients read, change, walk and track the map of keys and the map of statistics
 * (docs/spec/corosync-ipc.md sections 5 and 10, totem-wire.md section 8.5), records present and former
 * members in the keys runtime.members.*, and tells all nodes the value of totem.config_version here. Pure.
 * One per daemon, stepped by the stack under the contract of service.h; the map of keys is the stack's and
 * must outlive the service.
 *
 *  - A client's change results, in this order, in events for all its trackers, the answer, and an
 *    OUTBOX_KEY_CHANGED for each key, to which the stack reacts. Further changes by the stack come back
 *    through cmap_service_tell. All notifications of one change are sent before the next change begins
 *    (spec section 11 no. 1).
 *  - Statistics: before a request or a SERVICE_EV_TIME, the caller asks cmap_service_wants_statistics(), and
 *    if necessary fills the map that cmap_service_statistics() returns. Trackers of statistics are notified
 *    of new, deleted and changed keys by sampling: one every CMAP_SAMPLE_INTERVAL_MS, and one soon after
 *    cmap_service_hasten.
 *  - A node whose configuration is older than that of the cluster it joins gets OUTBOX_LEAVE, as in the
 *    upstream daemon.
 */
#ifndef QUORATE_CORE_SERVICES_CMAP_SERVICE_H
#define QUORATE_CORE_SERVICES_CMAP_SERVICE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/core_config.h"
#include "core/services/outbox.h"
#include "core/services/service.h"

#define CMAP_SAMPLE_INTERVAL_MS 1500
#define CMAP_SAMPLE_DISTANCE_MS 20 /* the shortest time between two samples */

struct cmap_service;

/* Creates the service. From now on, the caller must report its changes of `keys` with cmap_service_tell(). */
struct cmap_service *cmap_service_new(uint32_t node_id, struct cmap_store *keys);
/* Frees the service. Accepts NULL. */
void cmap_service_free(struct cmap_service *service);

/*
 * Sets the configuration, and keeps the pointer. When a node is first seen, its configured addresses go into
 * runtime.members.<node_id>.ip, as "r(L) ip(ADDRESS) " for each link. For an unlisted node, that key is
 * empty.
 */
void cmap_service_set_config(struct cmap_service *service, const struct core_config *config);

/* Applies one event, and appends what must be done to `out`. */
void cmap_service_step(struct cmap_service *service, const struct service_event *event, struct outbox *out);
/* Returns when the next SERVICE_EV_TIME is due, or SERVICE_NEVER. */
uint64_t cmap_service_deadline_ms(const struct cmap_service *service);

/*
 * Reports keys that the daemon itself has changed. Notifies their trackers, tells the other nodes about a new
 * config_version, and empties `changes`.
 */
void cmap_service_tell(struct cmap_service *service, struct cmap_changes *changes, struct outbox *out);

/* Returns the map of statistics, for the stack to fill. Pass NULL as `changes` when writing to it. */
struct cmap_store *cmap_service_statistics(struct cmap_service *service);
/* Brings the next sample forward. Call it when statistics keys come or go, as when a client connects. */
void cmap_service_hasten(struct cmap_service *service);
/*
 * Returns whether the connection's next request needs fresh statistics. If `conn` is 0, returns whether the
 * next SERVICE_EV_TIME does.
 */
bool cmap_service_wants_statistics(const struct cmap_service *service, uint64_t conn);

#endif
