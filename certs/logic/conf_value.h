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
 * The value of the last line of that path, terminated, into value (of CONF_VALUE_SIZE bytes). False: there is
 * none, or it is too long. Text of any kind is fine; sections deeper than CONF_DEPTH_MAX are skipped.
 */
bool conf_value(const void *text, size_t size, const char *path, char *value);

#endif
