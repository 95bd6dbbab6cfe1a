/* SPDX-License-Identifier: BSD-3-Clause */
/* What the daemons report about themselves. */
#include <string.h>

#include "quorate/logic/checks.h"

bool check_condition(const struct facts *facts, const char *daemon, const struct condition_facts *condition,
                     struct finding *f)
{
    const char *prefix = strcmp(daemon, "corosync") == 0 ? "" : "corosync-";
    long long minutes = (facts->now - condition->since) / 60;
    size_t length = strlen(condition->text);

    SAY(f->name, "%s.%s", daemon, condition->code);
    /* To keep its log short, the device ends this one only when a connection has lasted for a moment. */
    if (strcmp(f->name, "qdevice.arbiter_connection") == 0 && facts->device.connected)
        return false;
    f->severity = strcmp(condition->severity, "trouble") == 0  ? SEVERITY_PROBLEM
                  : strcmp(condition->severity, "advice") == 0 ? SEVERITY_ADVICE
                                                               : SEVERITY_WARNING;
    SAY(f->what, "%s%s reports: %s%s", prefix, daemon, condition->text,
        length > 0 && condition->text[length - 1] == '.' ? "" : ".");
    if (minutes >= 120)
        SAY(f->evidence, "This began %lld hours ago.", minutes / 60);
    else if (minutes >= 2)
        SAY(f->evidence, "This began %lld minutes ago.", minutes);
    else
        SAY(f->evidence, "This began within the last two minutes.");
    if (facts->arbiter.has_data_dir)
        SAY(f->remedy, "For details, see the output of quorate arbiter.");
    else
        SAY(f->remedy, "For details, run journalctl -u %s%s -n 30.", prefix, daemon);
    return true;
}
