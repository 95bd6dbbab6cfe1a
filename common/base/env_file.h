/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the variables of a file in /etc/default or /etc/sysconfig, as systemd's EnvironmentFile does. Pure.
 */
#ifndef QUORATE_COMMON_BASE_ENV_FILE_H
#define QUORATE_COMMON_BASE_ENV_FILE_H

#include <stddef.h>

/*
 * Copies the last value of the variable in `text`: on one line, without its quotes, and cut to fit `size`,
 * which is at least 1. If the text does not set the variable, `value` stays as it is.
 */
void env_file_get(const char *text, const char *name, char *value, size_t size);

#endif
