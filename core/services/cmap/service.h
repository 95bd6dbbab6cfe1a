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
 *  - Statistics: the stack fills the map of cmap_service_statistics whenever cmap_service_wants_statistics of
 *    the connection, right before its request, and before each SERVICE_EV_TIME. Trackers of statistics are
 *    notified of new, deleted and changed keys by sampling: one every CMAP_SAMPLE_INTERVAL_MS, and one soon
 *    after cmap_service_hasten.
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

/* Creates the service. From here on changes of the map must be reported, see cmap_service_tell. */
struct cmap_service *cmap_service_new(uint32_t node_id, struct cmap_store *keys);
/* Frees the service. Accepts NULL. */
void cmap_service_free(struct cmap_service *service);

/*
 * Supplies runtime.members.<node_id>.ip when a node is seen for the first time: "r(L) ip(ADDRESS) " for each
 * of its links, or an empty text if it is not listed. The pointer is kept.
 */
void cmap_service_set_config(struct cmap_service *service, const struct core_config *config);

/* Applies one event, and appends what must be done to `out`. */
void cmap_service_step(struct cmap_service *service, const struct service_event *event, struct outbox *out);
/* Returns when the next SERVICE_EV_TIME is due, or SERVICE_NEVER. */
uint64_t cmap_service_deadline_ms(const struct cmap_service *service);

/* The daemon itself has changed keys: notifies trackers, and other nodes if necessary; empties `changes`. */
void cmap_service_tell(struct cmap_service *service, struct cmap_changes *changes, struct outbox *out);

/* Returns the map of statistics, for the stack to fill. Pass NULL as `changes` when writing to it. */
struct cmap_store *cmap_service_statistics(struct cmap_service *service);
/* Brings the next sample forward. Call it when statistics keys come or go, as when a client connects. */
void cmap_service_hasten(struct cmap_service *service);
/* Returns whether the connection's next request needs statistics; for `conn` 0, the next SERVICE_EV_TIME. */
bool cmap_service_wants_statistics(const struct cmap_service *service, uint64_t conn);

#endif
