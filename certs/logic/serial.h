/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Serial numbers of certificates: the time of issue in milliseconds, followed by 20 random bits. Pure.
 *
 * This needs no counter, and lets one entry revoke everything up to a given time. Upstream's script counts
 * from 100, and NSS uses 32-bit numbers. In our format, such small numbers decode to a time in 1970, so they
 * are older than every revocation.
 */
#ifndef QUORATE_CERTS_LOGIC_SERIAL_H
#define QUORATE_CERTS_LOGIC_SERIAL_H

#include <stdint.h>

/* Serial numbers stay within a signed 64-bit integer, so that every program can display them. */
#define CERTS_SERIAL_MAX ((uint64_t)INT64_MAX)

#define CERTS_SERIAL_MS_MAX (INT64_MAX >> 20) /* in the year 2248 */

/* Makes a serial number. made_ms counts from 1970, from 1 to CERTS_SERIAL_MS_MAX. */
uint64_t certs_serial_new(int64_t made_ms, uint64_t random);

/*
 * Makes the serial number for a renewal of `former`. A renewal keeps the issue time of its predecessor,
 * capped at now_ms. A revocation of the predecessor therefore covers the renewal too, even if another arbiter
 * of the group issues the renewal before it learns of the revocation.
 */
uint64_t certs_serial_renewed(uint64_t former, int64_t now_ms, uint64_t random);

/* Returns when the certificate of that number was made, in milliseconds since 1970. */
int64_t certs_serial_made_ms(uint64_t serial);

#endif
