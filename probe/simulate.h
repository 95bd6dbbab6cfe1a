/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks Pacemaker's scheduler which services would be lost with each node. The cluster itself is never
 * changed.
 */
#ifndef QUORATE_PROBE_SIMULATE_H
#define QUORATE_PROBE_SIMULATE_H

#include "probe/state.h"

/* Adds an issue for each service that would be lost with a node. Returns false if a tool has failed. */
bool simulate_losses(const struct state *state, json_t *issues);

#endif
