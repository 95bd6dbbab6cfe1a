/* SPDX-License-Identifier: BSD-3-Clause */
/* corosync.conf on disk, for `quorate join` and `quorate leave`. All functions block. */
#ifndef QUORATE_QUORATE_SETUP_CONF_FILE_H
#define QUORATE_QUORATE_SETUP_CONF_FILE_H

#include "quorate/logic/conf_edit.h"

#define CONF_FILE_OWN Q_CONFDIR "/corosync.conf"
#define CONF_FILE_SHARED "/etc/pve/corosync.conf" /* Proxmox copies it to CONF_FILE_OWN on every node */

bool conf_file_is_shared(void);

/* conf_edit for the file at `path`, which is not changed. Also Q_ERR_IO. */
enum q_err conf_file_plan(const char *path, const struct conf_request *request, struct conf_edit *edit,
                          struct q_failure *why);

/*
 * Carries out the request, unless nothing would change. The old text is first saved beside CONF_FILE_OWN,
 * under a name with the time. After a crash the file has either the old text or the new one.
 */
enum q_err conf_file_change(const char *path, const struct conf_request *request, struct q_failure *why);

#endif
