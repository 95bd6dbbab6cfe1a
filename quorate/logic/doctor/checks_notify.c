/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks that notifications reach the administrator. */
#include "quorate/logic/doctor/checks.h"

bool check_notify_sender(const struct facts *facts, struct finding *f)
{
    const struct notify_facts *notify = &facts->notify;

    if (notify->count == 0 || (notify->has_sender && !notify->sender_is_manual))
        return false;
    SAY(f->what, "Notifications or hooks are set up, but their sender is %s.",
        notify->has_sender ? "not started at boot" : "not running");
    remedy_add(f, facts->arbiter.has_data_dir ? "Restart quorate arbiter."
                                              : "Run `systemctl enable --now quorate-notify`.");
    return true;
}

bool check_notify_failing(const struct facts *facts, struct finding *f)
{
    if (facts->notify.failing[0] == '\0')
        return false;
    SAY(f->what, "Notifications from this host do not arrive.");
    SAY(f->evidence, "%s", facts->notify.failing);
    remedy_add(f, "When that is fixed, run `quorate notify --test`.");
    return true;
}

bool check_notify_ignored(const struct facts *facts, struct finding *f)
{
    if (facts->notify.ignored[0] == '\0')
        return false;
    SAY(f->what, "A hook or a target of notifications is ignored.");
    SAY(f->evidence, "%s", facts->notify.ignored);
    remedy_add(f, "Fix or delete the file, and run `quorate notify --test`.");
    return true;
}
