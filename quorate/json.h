/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats facts and findings as one JSON object, which is the same for every command
 * (docs/reference/json.md).
 */
#ifndef QUORATE_QUORATE_JSON_H
#define QUORATE_QUORATE_JSON_H

#include <jansson.h>

#include "common/base/buf.h"
#include "common/control/json.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/events.h"

/* Builds the JSON object, which the caller owns. Returns NULL without memory. */
json_t *json_from(const struct facts *facts, const struct findings *findings);
json_t *json_from_event(const struct event *event);

void json_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out);

/* Appends the answer of quorate can-stop. `node` may be NULL. */
void json_put_stop_advice(const struct node_facts *node, const struct stop_advice *advice, struct q_buf *out);

/*
 * Returns a new array of all events of this node and its services, the oldest first; NULL without memory.
 * With `shares_lines`, one event may be about several services.
 */
json_t *json_from_history(const struct facts *facts, bool shares_lines);

#endif
