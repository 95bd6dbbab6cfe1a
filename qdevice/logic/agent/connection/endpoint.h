/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Questions about the addresses of the configured hosts. They change nothing; rounds.c keeps the addresses.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_ENDPOINT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_ENDPOINT_H

#include "qdevice/logic/agent/state.h"

/* Returns whether these are the same address of the same host. */
bool endpoint_equal(const struct endpoint *one, const struct endpoint *other);

/* Returns the index of an address, or host->count if the host does not have that address. */
uint32_t endpoint_index(const struct known_host *host, const struct agent_address *address);

/* Returns whether the last successful lookup of the endpoint's host had its address. */
bool endpoint_is_known(const struct agent *a, const struct endpoint *endpoint);

#endif
