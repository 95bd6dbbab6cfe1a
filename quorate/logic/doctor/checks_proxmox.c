/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of Proxmox VE's shared configuration, and of its order of shutdown. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "quorate/logic/doctor/checks.h"

#define LOCK_EXPIRY_S 120

bool check_proxmox_file(const struct facts *facts, struct finding *f)
{
    uint64_t own = strtoull(facts->file.value[CONF_VERSION], NULL, 10),
             shared = facts->proxmox.shared_version;

    /*
     * Accept a difference while there is no quorum. The shared file cannot be edited then, so the
     * administrator may have had to edit this node's own copy.
     */
    if (!facts->proxmox.files_differ || !facts->core.quorate)
        return false;
    SAY(f->what, PROXMOX_OWN_FILE " differs from the shared file. %s",
        own > shared ? "Its config_version is higher, so this node ignores changes of the shared file."
                     : "Proxmox VE will overwrite it without notice.");
    remedy_add(f, "Put what you want to keep into " PROXMOX_FILE ", with config_version: %" PRIu64 ".",
               (own > shared ? own : shared) + 1);
    f->remedy.action = REMEDY_EDIT; /* the text above already says how to edit */
    return true;
}

bool check_proxmox_value(const struct facts *facts, struct finding *f)
{
    if (facts->proxmox.spaced_key[0] == '\0')
        return false;
    SAY(f->what, "The value of %s in " PROXMOX_FILE " contains a space, which breaks pvecm.",
        facts->proxmox.spaced_key);
    remedy_add(f, "In corosync.conf, separate hosts by commas only, and replace a command that has arguments "
                  "by a script.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_proxmox_lock(const struct facts *facts, struct finding *f)
{
    if (facts->proxmox.locked_s <= LOCK_EXPIRY_S)
        return false;
    SAY(f->what,
        "A program has left " PROXMOX_FILE " locked. The next change may have to wait for two minutes.");
    remedy_add(f, "If no pvecm or quorate command is at work on any node, run `rmdir " PROXMOX_LOCK "`.");
    return true;
}

bool check_proxmox_order(const struct facts *facts, struct finding *f)
{
    if (!facts->proxmox.device_stops_early || !facts_device_is_configured(facts) ||
        facts->services.watchdog != WATCHDOG_PROXMOX)
        return false;
    SAY(f->what, "At a shutdown, corosync-qdevice stops before the guests. The last node then loses quorum, "
                 "and its watchdog may reset it.");
    remedy_add(f, "Install quorate-device. Or run `systemctl edit corosync-qdevice`, and add "
                  "Before=pve-ha-crm.service pve-ha-lrm.service pve-guests.service to the section [Unit].");
    return true;
}

bool check_arbiter_in_guest(const struct facts *facts, struct finding *f)
{
    const struct guest_facts *guest = &facts->examination.tested.guest;
    char host[FACTS_TEXT_SIZE];

    facts_arbiter_host(facts, host);
    if (host[0] == '\0' || strcmp(host, guest->host) != 0)
        return false;
    SAY(f->what,
        "The arbiter runs in %s, a guest of this cluster. When that guest's node fails, the cluster loses "
        "both votes, and no guest can start without quorum.",
        guest->name);
    SAY(f->evidence, "%s has that guest's MAC address.", host);
    remedy_add(f, "Set up an arbiter on a machine outside the cluster, and run `quorate join HOST --replace` "
                  "on every node.");
    return true;
}
