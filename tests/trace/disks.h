/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What survives a reboot in a trace: the arbiter's durable record of the first cluster, and the agreement
 * that each node has stored. Agreement IDs are random, so traces call them A, B, C... in order of appearance.
 */
#ifndef QUORATE_TESTS_TRACE_DISKS_H
#define QUORATE_TESTS_TRACE_DISKS_H

#include "common/base/buf.h"
#include "qnetd/logic/arbiter.h"

enum disk_state { DISK_WORKS, DISK_FAILS, DISK_HANGS };

struct disks {
    enum disk_state state;       /* the state of the arbiter's disk */
    struct q_buf saved;          /* the record on the arbiter's disk; may be empty */
    struct q_buf saving;         /* the record that is being written; empty if none is */
    struct arbiter_event answer; /* the event that will report the end of that write */
    struct q_buf copy;           /* the copy of `saved` that `disk copied` has made */
    uint64_t ids[26];
};

void disks_fini(struct disks *disks);
void disks_copy(struct q_buf *to, const struct q_buf *from);

/* Returns the letter for an agreement ID, and assigns the next one to a new ID. Returns '-' for the ID 0. */
char disks_letter(struct disks *disks, uint64_t id);

/* Describes an encoded record as README.md does: "A 30s 5807ms next B lease 3 30s of 3+4", or "nothing". */
void disks_describe(struct disks *disks, const struct q_buf *bytes, char *text, size_t size);

#endif
