/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's connection to corosync, ours or upstream's: votequorum's notifications, and the configuration
 * in cmap. It runs in the libqb loop and calls the handlers below. Votes are cast by the voter, not here.
 *
 * It connects to votequorum first (initialise, register the device, get info, track), and then to cmap (read,
 * track). While corosync is busy or not running, it retries every second, so the device survives a restart of
 * corosync. See docs/spec/qdevice-daemon.md sections 3, 5, 7, 8.
 */
#ifndef QUORATE_QDEVICE_CORE_CORE_H
#define QUORATE_QDEVICE_CORE_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "qdevice/logic/agent/agent.h"
#include "qdevice/logic/config/keys.h"

struct core;

struct core_params {
    qb_loop_t *loop;
    const char *device_name; /* setting votequorum_device_name */
    bool master_wins;
    /*
     * Called when the core is running but does not allow a device, once for each reason. `why` says what to
     * change. Attaching is retried regardless.
     */
    void (*on_refused)(void *context, const char *why);
    /* Receives all cmap keys that concern the device: after attaching, and once per change or reload. */
    void (*on_keys)(void *context, const struct keys *keys);
    /* Receives AGENT_EV_CORE_NODELIST, _QUORUM and _LOST. The quorum list omits node 0, the device itself. */
    void (*on_event)(void *context, struct agent_event *event);
    /* Called when the expected votes have changed. The votes of a node may then have changed too. */
    void (*on_votes)(void *context);
    void *context;
};

/*
 * Creates the connection, and tries to attach at once, so handlers may run before this returns. The event
 * loop makes any later attempts. On failure, errno is set.
 */
enum q_err core_new(const struct core_params *config, struct core **out);

/* Disconnects from the core, and frees the connection. With `unregister`, it first unregisters the device. */
void core_free(struct core *core, bool unregister);

/*
 * Registers the device again, after votequorum has refused the voter's polls. Blocks until the ring has
 * delivered the registration; the node has no vote meanwhile anyway. If the core no longer allows a device,
 * this detaches.
 */
void core_register_again(struct core *core);

/* Returns why the core does not accept the device; NULL if it does, or is not running. */
const char *core_refusal(const struct core *core);

uint32_t core_expected_votes(const struct core *core); /* 0: not known */

/* Asks votequorum for the highest expected votes of any member. Returns 0 on failure. */
uint32_t core_highest_expected(const struct core *core);
/* Gets the votes that votequorum gives this node now. Returns false if it does not know the node. */
bool core_node_votes(const struct core *core, uint32_t node_id, uint32_t *votes);

/* Returns whether votequorum shows that node's device casting a vote. Blocks while the core hangs. */
bool core_device_votes(const struct core *core, uint32_t node_id);
/* Gets whether that node's device is registered, or was when the node left. Returns false on failure. */
bool core_had_device(const struct core *core, uint32_t node_id, bool *had_device);
bool core_is_attached(const struct core *core);

#endif
