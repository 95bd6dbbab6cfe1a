/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Remembers which clients were recently refused because of a certificate, theirs or the arbiter's. After an
 * administrator has replaced the arbiter's certificates, this may be the only sign that nodes cannot connect.
 * There is one entry per address, which is removed when that client is accepted, or after a while. No I/O.
 */
#ifndef QUORATE_QNETD_SERVER_REFUSALS_H
#define QUORATE_QNETD_SERVER_REFUSALS_H

#include <stdint.h>

/* How long a refusal is remembered. Devices retry within a minute, so by then the client is gone or fixed. */
#define REFUSALS_KEPT_MS 600000
#define REFUSALS_MAX 16

struct refusal {
    char host[64]; /* the address without the port; empty in an unused entry */
    char why[192];
    uint64_t at_ms;
};

/* The recent refusals. A zeroed struct is empty. */
struct refusals {
    struct refusal items[REFUSALS_MAX];
};

/* Remembers a refused client. `peer` is "ADDRESS:PORT". If the list is full, the oldest entry is replaced. */
void refusals_add(struct refusals *refusals, const char *peer, const char *why, uint64_t now_ms);

void refusals_forget(struct refusals *refusals, const char *peer);

/*
 * Returns the newest of the recent refusals, or NULL if there is none. Sets *count to the number of recent
 * refusals.
 */
const struct refusal *refusals_newest(const struct refusals *refusals, uint64_t now_ms, unsigned *count);

#endif
