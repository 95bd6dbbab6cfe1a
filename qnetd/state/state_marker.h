/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodes and decodes the marker file beside the grant records, which is text of a fixed length, and decides
 * from it whether the records can be trusted (state_dir.h). Pure.
 */
#ifndef QUORATE_QNETD_STATE_STATE_MARKER_H
#define QUORATE_QNETD_STATE_STATE_MARKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/daemon/pid_lock.h"

#define STATE_MARKER_SIZE_MAX 512

struct state_marker {
    char boot_id[40];
    bool trusted; /* the writer has recorded every grant it knew */
    /*
     * Grants from before this time (CLOCK_BOOTTIME) may be unknown. It is 0 if all grants are known. Each
     * restart passes the value on, so that it does not cut a startup grace period short.
     */
    uint64_t unknown_since_ms;
    bool clean;                      /* the writer shut down cleanly, and removed its lock file */
    uint64_t alive_ms;               /* when the writer was last known to be alive (CLOCK_BOOTTIME) */
    struct pid_lock_trace lock;      /* the lock file while the writer was running */
    struct pid_lock_trace directory; /* after a clean shutdown: the lock file's directory */
};

/* Writes the marker, and returns its length. That never varies, so that it can be overwritten in place. */
size_t state_marker_encode(const struct state_marker *marker, char text[STATE_MARKER_SIZE_MAX]);
bool state_marker_decode(const char *text, size_t size, struct state_marker *marker);

/*
 * Returns why the records beside this marker cannot be trusted, as text for the log, or NULL if they can.
 * longest_lease_ms is the longest lease in any of the records.
 */
const char *state_marker_doubt(const struct state_marker *marker, const char *boot_id, uint64_t now_boot_ms,
                               uint64_t longest_lease_ms, const struct pid_lock *lock);

#endif
