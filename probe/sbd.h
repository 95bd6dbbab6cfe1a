/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes SBD, the daemon that resets a node through its watchdog. It adds SBD's settings to the probe's
 * answer.
 */
#ifndef QUORATE_PROBE_SBD_H
#define QUORATE_PROBE_SBD_H

#include <jansson.h>

/* Describes SBD. Call it last: a reset by SBD overrides what the manager would do without quorum. */
void sbd_describe(json_t *answer);

#endif
