/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One simulated device. It sends the same messages as the upstream device, in the same order, from PREINIT to
 * votes (docs/spec/qnet-protocol.md sections 6.1 and 6.2).
 *
 * The fleet passes it socket events, and the phases make it send reports and echoes. Messages are small and
 * sent one at a time, so a short write counts as a failure.
 */
#ifndef QUORATE_TESTS_BENCH_DEVICE_H
#define QUORATE_TESTS_BENCH_DEVICE_H

#include "tests/bench/fleet.h"

void device_init(struct device *device, struct cluster *cluster, uint32_t node_id);
void device_fini(struct device *device);

void device_start(struct fleet *fleet, struct device *device); /* begins to connect */
/* Closes the connection without a clean shutdown, and resets the device so that it can start again. */
void device_leave(struct device *device);
void device_on_event(struct fleet *fleet, struct device *device);

void device_send_echo(struct fleet *fleet, struct device *device);

/* Reports the membership of device->ring, with this node `alone` or together with the other node. */
void device_send_membership(struct fleet *fleet, struct device *device, bool alone);

/* Computes the device's next ClientHello in advance, so that this work takes no CPU from the server later. */
void device_prepare_hello(struct fleet *fleet, struct device *device);

#endif
