/* SPDX-License-Identifier: BSD-3-Clause */
/* The machine under corosync, and what relies on the cluster. */
#include <inttypes.h>
#include <stdlib.h>

#include "quorate/logic/checks.h"

#define SYNC_TIMEOUT_MS 30000 /* quorum.device.sync_timeout, if it is not set */

bool check_fencing(const struct facts *facts, struct finding *f)
{
    if (!facts->without_fencing)
        return false;
    SAY(f->what, "Fencing is disabled in Pacemaker: a node that hangs may still use shared data when its "
                 "services have been started elsewhere.");
    SAY(f->remedy, "Set up a fence device (pcs stonith create, crm configure primitive), then the property "
                   "stonith-enabled=true.");
    return true;
}

bool check_sbd(const struct facts *facts, struct finding *f)
{
    const char *set = facts->core.running.value[CONF_DEVICE_SYNC_TIMEOUT];
    unsigned long sync_ms = set[0] != '\0' ? strtoul(set, NULL, 10) : SYNC_TIMEOUT_MS;

    if (facts->sbd_watchdog_s == 0 || !facts_device_is_configured(facts) ||
        sync_ms < facts->sbd_watchdog_s * 1000UL)
        return false;
    SAY(f->what,
        "SBD's watchdog may reset this node while corosync still waits for the arbiter: that takes up to %lu "
        "ms, and "
        "the watchdog fires after %" PRIu32 " s.",
        sync_ms, facts->sbd_watchdog_s);
    SAY(f->remedy,
        "Set SBD_WATCHDOG_TIMEOUT=%lu in /etc/default/sbd on all nodes, and Pacemaker's "
        "stonith-watchdog-timeout to "
        "%lu. That takes effect when the cluster is next started. corosync-qnetd(8), section SBD, has "
        "shorter times that fit together.",
        sync_ms / 1000 + 1, 2 * (sync_ms / 1000 + 1));
    return true;
}

bool check_pauses(const struct facts *facts, struct finding *f)
{
    const struct ring_facts *ring = &facts->core.ring;

    /* With a longer token timeout, which is the remedy, such a pause no longer matters. */
    if (ring->pause_ms == 0 || 2 * (uint64_t)ring->pause_ms < ring->token_ms)
        return false;
    SAY(f->what,
        "corosync did not get to run for %" PRIu32 " ms, and after %" PRIu32
        " ms the other nodes declare this one dead.",
        ring->pause_ms, ring->token_ms);
    SAY(f->remedy,
        "Find out what pauses this machine: snapshots and migration of a virtual machine, or overload. If it "
        "cannot be helped, set token: %" PRIu32
        " in the totem section on all nodes, and run corosync-cfgtool -R.",
        (2 * ring->pause_ms / 1000 + 1) * 1000);
    return true;
}

bool check_clock_behind(const struct facts *facts, struct finding *f)
{
    if (!facts->certificate.known || facts->now >= facts->certificate.not_before)
        return false;
    SAY(f->what,
        "This machine's clock is behind: it says that today is %s, which is before this node's "
        "certificate was issued.",
        facts->today);
    SAY(f->evidence, "Upstream's corosync-qdevice does not connect to the arbiter with such a clock.");
    SAY(f->remedy,
        "Set the clock, and run a time service such as chrony. The certificate is not the problem.");
    return true;
}

bool check_clock(const struct facts *facts, struct finding *f)
{
    if (!facts->clock_is_free)
        return false;
    SAY(f->what, "This machine's clock is not synchronised: logs of different machines cannot be compared, "
                 "and certificates may seem to have expired.");
    SAY(f->remedy, "Run a time service: apt-get install chrony.");
    return true;
}
