/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of Proxmox VE's shared configuration, and what the other findings have to say differently there. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/doctor/checks.h"

#define LOCK_EXPIRY_S 120
#define OWN_FILE "/etc/corosync/corosync.conf"

bool check_proxmox_file(const struct facts *facts, struct finding *f)
{
    uint64_t own = strtoull(facts->file.value[CONF_VERSION], NULL, 10),
             shared = facts->proxmox.shared_version;

    /* Without quorum the shared file may be the old one, and editing the node's own is the only way out. */
    if (!facts->proxmox.files_differ || !facts->core.quorate)
        return false;
    SAY(f->what, OWN_FILE " differs from the shared file. %s",
        own > shared ? "Its config_version is higher, so this node ignores changes of the shared file."
                     : "Proxmox VE will overwrite it without notice.");
    SAY(f->remedy, "Put what you want to keep into " PROXMOX_FILE ", with config_version: %" PRIu64 ".",
        (own > shared ? own : shared) + 1);
    return true;
}

bool check_proxmox_value(const struct facts *facts, struct finding *f)
{
    if (facts->proxmox.spaced_key[0] == '\0')
        return false;
    SAY(f->what, "The value of %s in " PROXMOX_FILE " contains a space, which breaks pvecm.",
        facts->proxmox.spaced_key);
    SAY(f->remedy, "In corosync.conf, separate hosts by commas only, and replace a command that has "
                   "arguments by a script.");
    return true;
}

bool check_proxmox_lock(const struct facts *facts, struct finding *f)
{
    if (facts->proxmox.locked_s <= LOCK_EXPIRY_S)
        return false;
    SAY(f->what,
        "A program has left " PROXMOX_FILE " locked. The next change may have to wait for two minutes.");
    SAY(f->remedy, "If no pvecm or quorate command is at work on any node, run rmdir " PROXMOX_LOCK ".");
    return true;
}

bool check_proxmox_order(const struct facts *facts, struct finding *f)
{
    if (!facts->proxmox.device_stops_early || !facts_device_is_configured(facts) ||
        facts->services.watchdog != WATCHDOG_PROXMOX)
        return false;
    SAY(f->what, "At a shutdown, corosync-qdevice stops before the guests. The last node then loses quorum, "
                 "and its watchdog may reset it.");
    SAY(f->remedy, "Install quorate-device. Or run systemctl edit corosync-qdevice, and add "
                   "Before=pve-ha-crm.service pve-ha-lrm.service pve-guests.service to the section [Unit].");
    return true;
}

/* ---- the other findings ---- */

/* Proxmox distributes the file and has it reloaded. Its users work as root, and often have no sudo. */
static const struct {
    const char *usual, *here;
} phrases[] = {
    {" on all nodes, and run corosync-cfgtool -R", ""},
    {", and run corosync-cfgtool -R", ""},
    {" on every node. Then run corosync-cfgtool -R", ""},
    {" Afterwards, run corosync-cfgtool -R.", ""},
    {"Make sure that all nodes have the same file, then run corosync-cfgtool -R on one of them",
     "Run corosync-cfgtool -R"},
    {"Copy the newest file to all nodes, then run corosync-cfgtool -R on one of them",
     "Put the newest settings into corosync.conf"},
    {"Remove quorum_votes from", "Set quorum_votes: 1 for every node in"},
    {"with sudo", "as root"},
};

/* A remedy with one of these asks for an edit of the configuration. */
static const char *const edits[] = {" corosync.conf", "totem", "quorum section", "Correct the file",
                                    "Undo the change"};

static const struct {
    const char *check, *sentences;
} notes[] = {
    {"corosync",
     "If this node was off while the configuration changed, corosync exits because of its config_version: "
     "copy " OWN_FILE
     " from a running node. Guests keep running meanwhile, unless HA's watchdog resets the node."},
    {"no_quorum", "Until quorum is back, writes to " PROXMOX " fail with \"Permission denied\"."},
    {"key_file", "Proxmox VE writes it like that when a node is added."},
    {"odd_with_ffsplit", "Proxmox VE does not adjust the arbiter when it adds or removes a node."},
};

static void replace(struct finding *f, const char *usual, const char *here)
{
    char *at = strstr(f->remedy, usual), rest[sizeof(f->remedy)] = "";

    if (at == NULL)
        return;
    SAY(rest, "%s", at + strlen(usual));
    *at = '\0';
    SAY(f->remedy, "%s%s", here, rest);
}

void proxmox_adapt(const struct facts *facts, struct finding *f)
{
    /* A daemon's condition has its advice in its own text. */
    bool is_edit = strchr(f->name, '.') != NULL && strstr(f->what, " corosync.conf") != NULL;

    if (!facts->proxmox.is_here)
        return;
    for (size_t i = 0; i < ARRAY_COUNT(phrases); i++)
        replace(f, phrases[i].usual, phrases[i].here);
    for (size_t i = 0; i < ARRAY_COUNT(edits); i++)
        is_edit = is_edit || strstr(f->remedy, edits[i]) != NULL;
    /* Mere advice can wait for quorum. */
    if (is_edit && (facts->core.quorate || f->severity == SEVERITY_ADVICE))
        SAY(f->remedy, " Edit only " PROXMOX_FILE ", on one node, and raise its config_version.");
    else if (is_edit)
        SAY(f->remedy, " Without quorum you can edit only " OWN_FILE
                       ". Raise its config_version, and copy it to " PROXMOX " when quorum is back.");
    for (size_t i = 0; i < ARRAY_COUNT(notes) && facts->core.state != SOURCE_DENIED; i++) {
        if (strcmp(f->name, notes[i].check) == 0)
            SAY(f->remedy, " %s", notes[i].sentences);
    }
    if (strcmp(f->name, "no_quorum") == 0 && facts_device_is_configured(facts))
        SAY(f->remedy,
            " While an arbiter is configured, pvecm expected 1 reports success, but gives no quorum.");
    if (strstr(f->remedy, "stop corosync") != NULL && facts->services.watchdog == WATCHDOG_PROXMOX)
        SAY(f->remedy, " Before an outage, stop pve-ha-lrm and then pve-ha-crm on all nodes, or the watchdog "
                       "resets them.");
    if (strcmp(f->name, "node_missing") == 0 && facts->services.watchdog == WATCHDOG_PROXMOX)
        SAY(f->remedy,
            " HA restarts a failed node's guests after about three minutes: do not start them by hand.");
}
