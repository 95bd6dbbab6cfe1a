/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waits until the ring has delivered what an earlier device on this node has left in corosync's send queue.
 *
 * One of those messages can turn the "registered" flag back on. If upstream corosync delivers our
 * registration after it, it never answers, and libvotequorum waits for ever (docs/spec/observed.md, "A device
 * that restarts during a ring change"). The queue keeps its order, so it is enough to send one harmless
 * message and wait for it to come back: we join a process group.
 */
#ifndef QUORATE_QDEVICE_CORE_RING_BARRIER_H
#define QUORATE_QDEVICE_CORE_RING_BARRIER_H

#include <corosync/corotypes.h>
#include <corosync/votequorum.h>

/*
 * Returns CS_OK as soon as it is safe to register. If the device still counts as registered, it returns at
 * once. Like the registration itself, it blocks while the ring is broken. Returns CS_ERR_TRY_AGAIN if the
 * ring has been synchronising for a second. Other errors come from corosync's libraries.
 */
cs_error_t ring_barrier_wait(votequorum_handle_t votequorum);

#endif
