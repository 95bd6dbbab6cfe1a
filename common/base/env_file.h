/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the variables of a file in /etc/default or /etc/sysconfig, as systemd's EnvironmentFile does. Pure.
 */
#ifndef QUORATE_COMMON_BASE_ENV_FILE_H
#define QUORATE_COMMON_BASE_ENV_FILE_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Copies the value of the variable `name` from `text`. If it is set more than once, the last value counts.
 * The copy has no quotes or line breaks, and is truncated to fit `size`, which must be at least 1. If the
 * variable is not set, `value` is left unchanged.
 */
void env_file_get(const char *text, const char *name, char *value, size_t size);

/*
 * Finds a line that is meant to give `name` a value, but does not: it has "export" or a byte order mark
 * before the name, or spells it in another case. Copies the first such line, truncated to fit `size`.
 */
bool env_file_find_skipped(const char *text, const char *name, char *line, size_t size);

#endif
