/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/unit.h"

#include <stddef.h>
#include <unistd.h>

#include "quorate/programs.h"

enum q_err unit_control(const char *verb, const char *unit, struct q_failure *why)
{
    if (programs_run((const char *[]){"systemctl", verb, unit, NULL}, CAPTURE_SHOW_ERRORS) != 0)
        return q_fail(why, Q_ERR_IO, "\"systemctl %s %s\" has failed.", verb, unit);
    return Q_OK;
}

bool unit_exists(const char *unit)
{
    return access("/run/systemd/system", F_OK) == 0 &&
           programs_run((const char *[]){"systemctl", "cat", unit, NULL}, CAPTURE_SHOW_NOTHING) == 0;
}

bool unit_is_enabled(const char *unit)
{
    return programs_run((const char *[]){"systemctl", "is-enabled", unit, NULL}, CAPTURE_SHOW_NOTHING) == 0;
}

bool unit_is_active(const char *unit)
{
    return programs_run((const char *[]){"systemctl", "is-active", unit, NULL}, CAPTURE_SHOW_NOTHING) == 0;
}
