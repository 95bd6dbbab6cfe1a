/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The finished responses of `quorate serve` at one moment. The collector encodes them for a socket, and the
 * HTTP process decodes them. Pure.
 */
#ifndef QUORATE_QUORATE_SNAPSHOT_H
#define QUORATE_QUORATE_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/err.h"

enum snapshot_part { SNAPSHOT_JSON, SNAPSHOT_METRICS, SNAPSHOT_SUMMARY, SNAPSHOT_PARTS };

#define SNAPSHOT_SIZE_MAX ((size_t)256 << 20) /* for all parts together */

struct snapshot {
    uint64_t version; /* changes when anything other than the time changes */
    bool problem;     /* quorate doctor would end with status 2 */
    struct snapshot_text {
        const uint8_t *bytes; /* not terminated */
        size_t size;
    } parts[SNAPSHOT_PARTS];
};

void snapshot_write(const struct snapshot *snapshot, struct q_buf *out);

/*
 * Decodes the snapshot at the start of `bytes`, and sets *length to its encoded size. The snapshot's parts
 * point into `bytes`. Returns Q_ERR_AGAIN if the snapshot is incomplete, and Q_ERR_INVALID if it is
 * malformed.
 */
enum q_err snapshot_read(const uint8_t *bytes, size_t size, struct snapshot *snapshot, size_t *length);

#endif
