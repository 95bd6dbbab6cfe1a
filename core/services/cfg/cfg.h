/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service cfg: administrators' requests to the daemon and the cluster (docs/spec/corosync-ipc.md section
 * 9, totem-wire.md section 8.6): nodes and links as the transport sees them, reload, reopening of logs,
 * killing a node, a clean shutdown that clients may refuse, and the two phases in which all nodes switch to a
 * new key. Pure. One per daemon, stepped by the stack under the contract of service.h; it takes no part in
 * the synchronisation. The arguments of cfg_set_view are owned by the stack.
 *
 *  - A reload is requested by multicast; every node emits OUTBOX_RELOAD when the request arrives, with number
 *    1 if a client of this node is waiting for the result, and expects one cfg_reloaded for each, in the same
 *    order.
 *  - A shutdown that was decided is multicast too; OUTBOX_LEAVE follows when it comes back, or after
 *    CFG_LEAVE_TIMEOUT_MS without a ring that could deliver it.
 *  - Each node announces that it has loaded a new key. OUTBOX_CRYPTO_USE follows when all members have done
 *    so. This node then announces that it uses the key, and OUTBOX_CRYPTO_FORGET follows when that message
 *    comes back.
 */
#ifndef QUORATE_CORE_SERVICES_CFG_CFG_H
#define QUORATE_CORE_SERVICES_CFG_CFG_H

#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/core_config.h"
#include "core/services/link_status.h"
#include "core/services/outbox.h"
#include "core/services/service.h"

/* The types of cfg's messages between nodes. */
enum cfg_message {
    CFG_MESSAGE_KILL = 1,
    CFG_MESSAGE_SHUTDOWN = 2,
    CFG_MESSAGE_RELOAD = 3,
    CFG_MESSAGE_CRYPTO = 4
};

#define CFG_SHUTDOWN_TIMEOUT_MS 5000 /* the default of cfg.shutdown_timeout */
#define CFG_LEAVE_TIMEOUT_MS 5000

struct cfg;

/*
 * Creates the service. `private_id` distinguishes this process's reload requests from requests that were sent
 * before a restart.
 */
struct cfg *cfg_new(uint32_t node_id, uint64_t private_id);
/* Frees the service. Accepts NULL. */
void cfg_free(struct cfg *cfg);

/*
 * Sets the data from which requests are answered; the pointers are kept. `keys` supplies runtime.members.*
 * and cfg.shutdown_timeout. The caller refreshes `links` in place before each request.
 */
void cfg_set_view(struct cfg *cfg, const struct core_config *config, const struct cmap_store *keys,
                  const struct link_status_table *links);

/* Applies one event, and appends what must be done to `out`. */
void cfg_step(struct cfg *cfg, const struct service_event *event, struct outbox *out);
/* Returns when the next SERVICE_EV_TIME is due, or SERVICE_NEVER. */
uint64_t cfg_deadline_ms(const struct cfg *cfg);

/* Reports the result of the oldest OUTBOX_RELOAD that has not been answered yet. */
void cfg_reloaded(struct cfg *cfg, enum cs_error result, struct outbox *out);
/* Starts the switch to the new key that a reload has loaded. A switch that is under way starts over. */
void cfg_crypto_changed(struct cfg *cfg, struct outbox *out);
/* Stops announcing a new key to the other nodes. Call it when no new key is loaded after a reload. */
void cfg_crypto_cancel(struct cfg *cfg);
/* Shuts down without asking any client, as after a signal. */
void cfg_shutdown(struct cfg *cfg, struct outbox *out);

#endif
