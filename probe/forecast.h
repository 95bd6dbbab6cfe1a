/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The forecast of which services would be lost with a node. Each manager computes its own, and this file
 * decides when, and keeps the result between runs.
 */
#ifndef QUORATE_PROBE_FORECAST_H
#define QUORATE_PROBE_FORECAST_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Computes a forecast, and adds its results to `issues`. Returns NULL, or a sentence on why it has failed. */
typedef const char *forecast_function(const void *state, json_t *issues);

/*
 * Adds the forecast to an answer that has "nodes" and "issues". `digest` must change whenever the inputs of
 * the forecast do. Pass 0 if no such digest is available.
 */
void forecast_describe(json_t *answer, uint64_t digest, forecast_function *function, const void *state);

/* Returns whether the caller has asked for this forecast: "failure", "doctor" or "shutdown". */
bool forecast_is_for(const char *question);

#endif
