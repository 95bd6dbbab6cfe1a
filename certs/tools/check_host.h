/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of --check that are not about certificates: whether the units are running and enabled, and
 * whether corosync has read the current corosync.conf. A check is skipped if systemctl or corosync-cmapctl is
 * missing.
 */
#ifndef QUORATE_CERTS_CHECK_HOST_H
#define QUORATE_CERTS_CHECK_HOST_H

#include <stdbool.h>
#include <stddef.h>

#include "certs/tools/check.h"

/* The beginning of what a command prints, terminated. Returns its exit status; -1: it has none. */
int check_output(const char *command, char *text, size_t size);

/* Asks systemd for the unit, "corosync-qnetd", and tells. */
void check_unit(struct check *check, const char *unit);

/* The pure part: `shown` is what `systemctl show -p LoadState -p ActiveState -p UnitFileState` printed. */
void check_unit_state(struct check *check, const char *unit, const char *shown);

/* The text of corosync.conf, which has a quorum.device: whether corosync runs, starts with it, and has read
 * it. */
void check_device_section(struct check *check, const char *conf_path, const char *text, size_t size);

#endif
