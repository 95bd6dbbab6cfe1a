/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries and controls systemd's units by running systemctl. All functions block. */
#ifndef QUORATE_QUORATE_COMMANDS_UNIT_H
#define QUORATE_QUORATE_COMMANDS_UNIT_H

#include <stdbool.h>

#include "common/base/err.h"

/* Runs "systemctl VERB UNIT", whose own messages go to standard error. Fails with Q_ERR_IO. */
enum q_err unit_control(const char *verb, const char *unit, struct q_failure *why);

/* These three query systemd. Each returns false if there is no such unit, or no systemd. */
bool unit_exists(const char *unit);
bool unit_is_enabled(const char *unit);
bool unit_is_active(const char *unit);

#endif
