/* SPDX-License-Identifier: BSD-3-Clause */
/* Decodes an answer in JSON for a tool, which may run as root and does not trust the daemon. */
#ifndef QUORATE_COMMON_CONTROL_JSON_H
#define QUORATE_COMMON_CONTROL_JSON_H

#include <jansson.h>

#include "common/control/client.h"

/* Bytes of memory for all pages of one list, by a generous estimate: enough for some 50,000 nodes. */
#define CONTROL_JSON_BUDGET ((size_t)512 << 20)

/*
 * The body's object or array, with '?' in place of control characters; NULL: it is not JSON, or too large.
 * Its estimated size in memory is taken from *budget, which is 0 afterwards if it did not suffice.
 */
json_t *control_json(const struct control_answer *answer, size_t *budget);

#endif
