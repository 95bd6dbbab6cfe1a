/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the host's clock and scheduling. */
#include <inttypes.h>

#include "quorate/logic/doctor/checks.h"

bool check_pauses(const struct facts *facts, struct finding *f)
{
    const struct ring_facts *ring = &facts->core.ring;

    /*
     * Ignore a pause of less than half the token timeout. The finding thus ends once that timeout is raised.
     */
    if (ring->pause_ms == 0 || 2 * (uint64_t)ring->pause_ms < ring->token_ms)
        return false;
    SAY(f->what,
        "corosync was not scheduled for %" PRIu32 " ms, and after %" PRIu32
        " ms the other nodes declare this node dead.",
        ring->pause_ms, ring->token_ms);
    remedy_add(
        f, "Find out what pauses this machine: snapshots and migration of a virtual machine, or overload.");
    say_longer_token(facts, (2 * ring->pause_ms / 1000 + 1) * 1000, f);
    return true;
}

bool check_clock_behind(const struct facts *facts, struct finding *f)
{
    if (!facts->certificate.known || facts->now >= facts->certificate.not_before)
        return false;
    SAY(f->what,
        "This machine's clock is behind: it says that today is %s, which is before this node's certificate "
        "was issued.",
        facts->today);
    SAY(f->evidence, "Upstream's corosync-qdevice does not connect to the arbiter with such a clock.");
    remedy_add(f,
               "Set the clock, and run a time service such as chrony. The certificate is not the problem.");
    return true;
}

bool check_clock(const struct facts *facts, struct finding *f)
{
    if (facts->clock_is_unknown) {
        SAY(f->what, "It is unknown whether this machine's clock is synchronised, because this process may "
                     "not call adjtimex.");
        remedy_add(f, "Run `timedatectl` to see it. If a unit runs quorate, remove ProtectClock from that.");
        return true;
    }
    if (!facts->clock_is_free)
        return false;
    SAY(f->what, "This machine's clock is not synchronised: logs of different machines cannot be compared, "
                 "and certificates may seem to have expired.");
    remedy_add(f, "Run a time service: `apt-get install chrony`.");
    return true;
}
