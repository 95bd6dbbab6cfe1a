/* SPDX-License-Identifier: BSD-3-Clause */
/* The machines that were refused because their node ID was in use. protocol/copies.c has the rules. */
#ifndef QUORATE_QNETD_LOGIC_CLAIMANT_H
#define QUORATE_QNETD_LOGIC_CLAIMANT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/wire/wire.h"

/* A refused device that still runs retries within this time. */
#define CLAIMANT_SILENCE_MS 20000

/* What tells two machines with the same node ID apart. */
struct machine {
    char host[64]; /* the printable address, without the port */
    bool is_our_device;
    uint64_t instance; /* only our device identifies its process */
};

struct claimant {
    uint32_t node_id;
    /* These three fields are from the latest INIT. */
    struct machine machine;
    struct wire_ring_id ring;
    uint64_t refused_ms;

    /* The member that had the node ID, its connection, and when it was last in the claimant's way. */
    struct machine original;
    uint64_t original_conn;
    uint64_t original_ms;

    bool is_proven; /* both machines have been running at the same time */
    bool is_marked; /* the claimant counts as the copy */
    /* If marked: the latest ring that the original has shared with another connected node. */
    struct wire_ring_id original_ring;
};

/* A zeroed list is empty. Its owner frees `items`. */
struct claimants {
    struct claimant *items;
    size_t count, capacity;
};

#endif
