/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks what the node keeps on disk: its agreement with the arbiter, and its promise to the other node.
 * Other files request a change by writing to a->to_store. They must not announce the change until it has been
 * written, which a->stored shows.
 */
#include "qdevice/logic/agent_machine.h"

#define RETRY_MS 10000

/* Stands for a number that could not be read. No arbiter or election ever chooses it. */
#define UNKNOWN_NUMBER 1

static bool equal(const struct agent_stored *a, const struct agent_stored *b)
{
    return a->agreement.id == b->agreement.id && a->agreement.seconds == b->agreement.seconds &&
           a->promise == b->promise;
}

/* A damaged file may have held anything that the setting allows, so assume the worst. */
void store_on_restored(struct agent *a, const struct agent_stored *stored, bool damaged)
{
    uint32_t setting_s = a->config.without_arbiter_s;
    const struct agent_stored unknown = {.agreement = {UNKNOWN_NUMBER, setting_s},
                                         .promise = setting_s == WIRE_FOREVER_S ? UNKNOWN_NUMBER : 0};

    a->stored = a->to_store = damaged ? unknown : *stored;
}

void store_on_stored(struct agent *a, bool ok)
{
    if (!a->is_storing)
        return;
    a->is_storing = false;
    a->store_failed = !ok;
    a->store_retry_ms = a->now_ms + RETRY_MS;
    if (ok)
        a->stored = a->storing;
}

/* After a failed write the disk may have either version. */
static bool is_due(const struct agent *a)
{
    return !a->is_storing && !a->stopped && (a->store_failed || !equal(&a->stored, &a->to_store));
}

void store_update(struct agent *a)
{
    if (!is_due(a) || (a->store_failed && a->now_ms < a->store_retry_ms))
        return;
    a->storing = a->to_store;
    a->is_storing = true;
    agent_act_store(a);
}

uint64_t store_deadline_ms(const struct agent *a)
{
    return is_due(a) ? a->store_retry_ms : AGENT_NEVER;
}
