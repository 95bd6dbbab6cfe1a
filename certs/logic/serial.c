/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/serial.h"

#include <assert.h>

#define RANDOM_BITS 20
#define SPREAD_MS (1 << 24) /* less than five hours */

uint64_t certs_serial_new(int64_t made_ms, uint64_t random)
{
    assert(made_ms > 0 && made_ms <= CERTS_SERIAL_MS_MAX);
    return (uint64_t)made_ms << RANDOM_BITS | (random & (((uint64_t)1 << RANDOM_BITS) - 1));
}

uint64_t certs_serial_renewed(uint64_t former, int64_t now_ms, uint64_t random)
{
    int64_t made_ms = certs_serial_made_ms(former);

    /*
     * Upstream's small serial numbers all decode to almost the same time. To avoid collisions, their renewals
     * get a random time early in 1970.
     */
    if (made_ms < SPREAD_MS)
        made_ms = SPREAD_MS + (int64_t)(random >> RANDOM_BITS) % SPREAD_MS;
    return certs_serial_new(made_ms < now_ms ? made_ms : now_ms, random);
}

int64_t certs_serial_made_ms(uint64_t serial)
{
    return (int64_t)(serial >> RANDOM_BITS);
}
