/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/finding.h"

#include <stdio.h>
#include <string.h>

/* A longer list of names would hide the actions if every step repeated it. */
#define REPEATED_NAMES_MAX 60

#define STOP_HA                                                                                              \
    "Before an outage, stop pve-ha-lrm and then pve-ha-crm on all nodes, or the watchdog resets them."

const char *const daemon_names[DAEMON_COUNT] = {
    [DAEMON_CORE] = "corosync", [DAEMON_DEVICE] = "qdevice", [DAEMON_ARBITER] = "qnetd"};

/* Returns the number of the step with which the remedy ends, or 0 if it ends with a paragraph. */
static unsigned last_step(const struct remedy *remedy)
{
    const char *newline = strrchr(remedy->text, '\n');

    return words_step_label(newline != NULL ? newline + 1 : remedy->text).number;
}

static void separate(struct remedy *remedy, const char *separator)
{
    if (remedy->text[0] != '\0')
        SAY(remedy->text, "%s", separator);
}

void remedy_add(struct finding *f, const char *format, ...)
{
    va_list arguments;

    separate(&f->remedy, last_step(&f->remedy) != 0 ? "\n" : " ");
    va_start(arguments, format);
    words_vadd(f->remedy.text, sizeof(f->remedy.text), format, arguments);
    va_end(arguments);
}

void remedy_branch(struct finding *f, const char *format, ...)
{
    va_list arguments;

    separate(&f->remedy, "\n");
    va_start(arguments, format);
    words_vadd(f->remedy.text, sizeof(f->remedy.text), format, arguments);
    va_end(arguments);
}

void remedy_step(struct finding *f, const char *format, ...)
{
    unsigned number = last_step(&f->remedy) + 1;
    va_list arguments;

    separate(&f->remedy, "\n");
    SAY(f->remedy.text, "%c%u. ", WORDS_STEP, number);
    va_start(arguments, format);
    words_vadd(f->remedy.text, sizeof(f->remedy.text), format, arguments);
    va_end(arguments);
}

void remedy_begin_takeover(struct finding *f)
{
    f->remedy.takes_over = true;
    f->remedy.takeover_offset = strlen(f->remedy.text);
}

struct words remedy_name_nodes(struct finding *f, const struct full_list *nodes, const char *label)
{
    struct words names = words_list(&nodes->brief, "and");

    if (names.count < 2 || (names.count <= WORDS_LISTED_MAX && strlen(names.text) <= REPEATED_NAMES_MAX))
        return names;
    remedy_add(f, "Below, %s are %s.", label, words_full_list(nodes));
    snprintf(names.text, sizeof(names.text), "%s", label);
    return names;
}

/*
 * On Proxmox VE, the shared file can be edited only with quorum. Without quorum, the user has to edit the
 * node's own file, unless the finding is mere advice that can wait.
 */
static const char *where_to_edit_on_proxmox(const struct facts *facts, const struct finding *f)
{
    if (facts->core.quorate || f->severity == SEVERITY_ADVICE)
        return "Edit only " PROXMOX_FILE ", on one node, and raise its config_version.";
    return "Without quorum you can edit only " PROXMOX_OWN_FILE
           ". Raise its config_version, and copy it to " PROXMOX " when quorum is back.";
}

static void act_on_proxmox(const struct facts *facts, enum remedy_action action, struct finding *f)
{
    if (action == REMEDY_RELOAD)
        remedy_add(f, "Run `corosync-cfgtool -R`.");
    else
        remedy_add(f, "%s", where_to_edit_on_proxmox(facts, f));
    if (action == REMEDY_STOP_CLUSTER && facts->services.watchdog == WATCHDOG_PROXMOX)
        remedy_add(f, STOP_HA);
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

void remedy_edit_steps(const struct facts *facts, enum remedy_action action, const char *edit,
                       struct finding *f)
{
    f->remedy.action = action;
    if (facts->proxmox.is_here) {
        remedy_step(f, "%s %s", edit, where_to_edit_on_proxmox(facts, f));
    } else {
        remedy_step(f, "%s", edit);
        remedy_step(f, "Make sure that all nodes have the same file.");
    }
    if (action == REMEDY_EDIT_AND_RELOAD && !facts->proxmox.is_here)
        remedy_step(f, "On one node, run `corosync-cfgtool -R`.");
    if (action != REMEDY_STOP_CLUSTER)
        return;
    if (facts->services.watchdog == WATCHDOG_PROXMOX)
        remedy_step(f, STOP_HA);
    remedy_step(f, "Stop corosync on all nodes.");
    remedy_step(f, "Start the cluster again.");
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
