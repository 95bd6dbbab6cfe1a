/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes the HA manager of Proxmox VE. It only reads files, and adds what it finds to the probe's answer.
 */
#ifndef QUORATE_PROBE_PROXMOX_H
#define QUORATE_PROBE_PROXMOX_H

#include <jansson.h>
#include <stdbool.h>

/*
 * Adds the state of Proxmox VE's HA manager. Returns false, and adds nothing, if this host does not have it.
 */
bool proxmox_describe(json_t *answer);

#endif
