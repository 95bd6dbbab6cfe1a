/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the host's clock and scheduling, and of Pacemaker's fencing. */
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

/* ---- SBD ---- */

/*
 * These rules are the source of the tables in corosync-qnetd(8) and docs/howto/sbd.md. test_sbd.c compares
 * the tables with them, and `make soak NAME=kernels` tries every row against a watchdog.
 */

/* sbd goes on feeding the watchdog until Pacemaker's last healthy report is this old. */
#define SBD_NOTICE_S 4
#define SBD_MARGIN_S 3

/* sbd does not trust a quorum device whose sync_timeout is longer than the watchdog timeout. */
uint32_t sbd_watchdog_s(uint32_t sync_timeout_ms)
{
    return sync_timeout_ms / 1000 + 1;
}

/*
 * The loser of a partition shows its old quorum for up to sync_timeout if its device hangs. Then sbd has to
 * notice, and the watchdog has to fire. Pacemaker's own rule, twice the watchdog timeout, is the minimum.
 */
uint32_t sbd_fence_wait_s(uint32_t sync_timeout_ms, uint32_t watchdog_s)
{
    uint32_t reset_s = sync_timeout_ms / 1000 + (sync_timeout_ms % 1000 != 0) + SBD_NOTICE_S + watchdog_s;

    return reset_s + SBD_MARGIN_S > 2 * watchdog_s ? reset_s + SBD_MARGIN_S : 2 * watchdog_s;
}

static uint32_t sync_timeout_ms(const struct facts *facts)
{
    const char *set = facts->core.running.value[CONF_DEVICE_SYNC_TIMEOUT];

    return set[0] != '\0' ? (uint32_t)strtoul(set, NULL, 10) : SYNC_TIMEOUT_MS;
}

static bool uses_sbd(const struct facts *facts)
{
    return facts->sbd_watchdog_s > 0 && facts_device_is_configured(facts);
}

bool check_sbd(const struct facts *facts, struct finding *f)
{
    uint32_t sync_ms = sync_timeout_ms(facts), watchdog_s = sbd_watchdog_s(sync_ms);

    if (!uses_sbd(facts) || facts->sbd_watchdog_s >= watchdog_s)
        return false;
    SAY(f->what,
        "SBD's watchdog may reset this node while corosync still waits for the arbiter: that takes up to "
        "%" PRIu32 " ms, and the watchdog fires after %" PRIu32 " s.",
        sync_ms, facts->sbd_watchdog_s);
    SAY(f->remedy,
        "Set SBD_WATCHDOG_TIMEOUT=%" PRIu32 " in /etc/default/sbd on all nodes, and Pacemaker's "
        "stonith-watchdog-timeout to %" PRIu32 ". That takes effect when the cluster is next started. "
        "corosync-qnetd(8), section SBD, has shorter times that fit together.",
        watchdog_s, sbd_fence_wait_s(sync_ms, watchdog_s));
    return true;
}

bool check_sbd_fence_wait(const struct facts *facts, struct finding *f)
{
    uint32_t needed_s = sbd_fence_wait_s(sync_timeout_ms(facts), facts->sbd_watchdog_s);
    /* A negative value tells Pacemaker to take twice the watchdog timeout. */
    uint32_t set_s = facts->fence_wait_s < 0 ? 2 * facts->sbd_watchdog_s : (uint32_t)facts->fence_wait_s;

    if (!uses_sbd(facts) || set_s == 0 || set_s >= needed_s)
        return false;
    SAY(f->what,
        "After a network partition, Pacemaker may start services before SBD has reset the other node.");
    SAY(f->evidence, "It waits %" PRIu32 " s for that reset, and should wait %" PRIu32 " s.", set_s,
        needed_s);
    SAY(f->remedy, "Run crm_attribute -n stonith-watchdog-timeout -v %" PRIu32 ".", needed_s);
    return true;
}

/* ---- this machine ---- */

bool check_pauses(const struct facts *facts, struct finding *f)
{
    const struct ring_facts *ring = &facts->core.ring;

    /* With a longer token timeout, which is the remedy, such a pause no longer matters. */
    if (ring->pause_ms == 0 || 2 * (uint64_t)ring->pause_ms < ring->token_ms)
        return false;
    SAY(f->what,
        "corosync was not scheduled for %" PRIu32 " ms, and after %" PRIu32
        " ms the other nodes declare this one dead.",
        ring->pause_ms, ring->token_ms);
    SAY(f->remedy,
        "Find out what pauses this machine: snapshots and migration of a virtual machine, or overload. If "
        "you cannot avoid that, set token: %" PRIu32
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
