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
 *  - Each node announces that it has loaded a new key. OUTBOX_CRYPTO_USE follows when all members have,
 *    OUTBOX_CRYPTO_FORGET when this node's other announcement, that it uses the key, comes back.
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

/* Between the nodes. */
enum cfg_message {
    CFG_MESSAGE_KILL = 1,
    CFG_MESSAGE_SHUTDOWN = 2,
    CFG_MESSAGE_RELOAD = 3,
    CFG_MESSAGE_CRYPTO = 4
};

#define CFG_SHUTDOWN_TIMEOUT_MS 5000 /* without the key cfg.shutdown_timeout */
#define CFG_LEAVE_TIMEOUT_MS 5000

struct cfg;

/* private_id: distinguishes this run's reload requests from earlier ones of the node. */
struct cfg *cfg_new(uint32_t node_id, uint64_t private_id);
/* NULL is allowed. */
void cfg_free(struct cfg *cfg);

/*
 * The data from which requests are answered; the pointers are kept. keys: runtime.members.* and
 * cfg.shutdown_timeout. links: to be refreshed in place before each request.
 */
void cfg_set_view(struct cfg *cfg, const struct core_config *config, const struct cmap_store *keys,
                  const struct link_status_table *links);

/* Applies one event, and appends what must be done to `out`. */
void cfg_step(struct cfg *cfg, const struct service_event *event, struct outbox *out);
/* SERVICE_NEVER: none. */
uint64_t cfg_deadline_ms(const struct cfg *cfg);

/* The result of the oldest OUTBOX_RELOAD that has not been answered yet. */
void cfg_reloaded(struct cfg *cfg, enum cs_error result, struct outbox *out);
/* After a reload, a new key is loaded: starts its phases, from the beginning if some are under way. */
void cfg_crypto_changed(struct cfg *cfg, struct outbox *out);
/* After a reload, none is: this node stops telling the others that it has one. */
void cfg_crypto_cancel(struct cfg *cfg);
/* A signal: shuts down without asking any client. */
void cfg_shutdown(struct cfg *cfg, struct outbox *out);

#endif
