/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks Pacemaker's scheduler which services would be lost with each node. The cluster itself is never
 * changed.
 */
#ifndef QUORATE_PROBE_SIMULATE_H
#define QUORATE_PROBE_SIMULATE_H

#include "probe/state.h"

/* Adds an issue for each service that a node's loss or return would harm. Returns false if a tool fails. */
bool simulate_losses(const struct state *state, json_t *issues);

#endif
