/* SPDX-License-Identifier: BSD-3-Clause */
/* The values that upstream, Proxmox VE or a standard have chosen, and that our programs use too. */
#ifndef QUORATE_COMMON_BASE_WELL_KNOWN_H
#define QUORATE_COMMON_BASE_WELL_KNOWN_H

#define ARBITER_PORT_DEFAULT 5403 /* TCP */

#define COROSYNC_CONF Q_CONFDIR "/corosync.conf"

#define PROXMOX "/etc/pve"                    /* the mount point of the cluster's file system */
#define PROXMOX_FILE PROXMOX "/corosync.conf" /* Proxmox copies it to COROSYNC_CONF on every node */
#define PROXMOX_JOB_STATES "/var/lib/pve-manager/pve-replication-state.json"
#define PROXMOX_LOCKS PROXMOX "/priv/lock"

/* The time between connection attempts at a host's addresses (RFC 8305, section 5). */
#define CONNECTION_ATTEMPT_DELAY_MS 250

#endif
