/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks up a single value in the text of a corosync.conf by its path, such as "quorum.device.net.host". Pure.
 * It does not validate the configuration; the core does that.
 */
#ifndef QUORATE_CERTS_LOGIC_CONF_VALUE_H
#define QUORATE_CERTS_LOGIC_CONF_VALUE_H

#include <stdbool.h>
#include <stddef.h>

#define CONF_DEPTH_MAX 8
#define CONF_VALUE_SIZE 512

/*
 * Copies the value of the last line with this path into `value`, which has CONF_VALUE_SIZE bytes. Returns
 * false if there is none, or it is too long. The text may contain anything; sections deeper than
 * CONF_DEPTH_MAX are skipped.
 */
bool conf_value(const void *text, size_t size, const char *path, char *value);

#endif
