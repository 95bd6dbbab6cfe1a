/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/finding.h"

const char *const daemon_names[DAEMON_COUNT] = {
    [DAEMON_CORE] = "corosync", [DAEMON_DEVICE] = "qdevice", [DAEMON_ARBITER] = "qnetd"};

void remedy_add(struct finding *f, const char *format, ...)
{
    va_list arguments;

    if (f->remedy.text[0] != '\0')
        SAY(f->remedy.text, " ");
    va_start(arguments, format);
    words_vadd(f->remedy.text, sizeof(f->remedy.text), format, arguments);
    va_end(arguments);
}

/*
 * Appends the instructions for Proxmox VE, where the shared file can be edited only with quorum. Without
 * quorum, the user has to edit the node's own file, unless the finding is mere advice that can wait.
 */
static void act_on_proxmox(const struct facts *facts, enum remedy_action action, struct finding *f)
{
    if (action == REMEDY_RELOAD)
        remedy_add(f, "Run `corosync-cfgtool -R`.");
    else if (facts->core.quorate || f->severity == SEVERITY_ADVICE)
        remedy_add(f, "Edit only " PROXMOX_FILE ", on one node, and raise its config_version.");
    else
        remedy_add(f, "Without quorum you can edit only " PROXMOX_OWN_FILE
                      ". Raise its config_version, and copy it to " PROXMOX " when quorum is back.");
    if (action == REMEDY_STOP_CLUSTER && facts->services.watchdog == WATCHDOG_PROXMOX)
        remedy_add(f, "Before an outage, stop pve-ha-lrm and then pve-ha-crm on all nodes, or the watchdog "
                      "resets them.");
}

void remedy_act(const struct facts *facts, enum remedy_action action, struct finding *f)
{
    f->remedy.action = action;
    if (facts->proxmox.is_here && action != REMEDY_NONE)
        act_on_proxmox(facts, action, f);
    else if (action == REMEDY_RELOAD || action == REMEDY_EDIT_AND_RELOAD)
        remedy_add(
            f, "Make sure that all nodes have the same file, then run `corosync-cfgtool -R` on one of them.");
}

struct words finding_id(const struct finding *f)
{
    struct words id = words_shell(f->name);

    if (f->subject.kind != SUBJECT_NONE)
        SAY(id.text, " %s", words_shell(f->subject.name).text);
    return id;
}

enum severity finding_rank(const struct finding *f)
{
    return f->silenced ? SEVERITY_GOOD : f->severity;
}
