/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks what the node keeps on disk (struct agent_stored). A change goes to `wanted` first, and to `on_disk`
 * when it has been written. Other files must not announce an agreement or a promise before then. Lease
 * numbers may be used before they are written. If they are lost, other nodes merely wait longer.
 */
#include "qdevice/logic/agent/base/store.h"

#include <string.h>

#include "qdevice/logic/agent/base/act.h"

#define RETRY_MS 10000

/* Stands for a number that could not be read. No arbiter or election ever chooses it. */
#define UNKNOWN_NUMBER 1

static bool equal(const struct agent_stored *a, const struct agent_stored *b)
{
    return wire_agreement_equal(a->agreement, b->agreement) && a->promise == b->promise &&
           a->promised_to == b->promised_to && a->lease_number == b->lease_number &&
           wire_numbers_equal(&a->ended, &b->ended);
}

void store_on_agreement(struct agent *a, struct wire_agreement agreement)
{
    a->store.wanted.agreement = agreement;
}

void store_on_promise(struct agent *a, uint64_t number, uint32_t node_id)
{
    a->store.wanted.promise = number;
    a->store.wanted.promised_to = node_id;
}

bool store_has_promise(const struct agent *a)
{
    return a->store.wanted.promise != 0;
}

void store_on_lease_begun(struct agent *a, uint64_t number)
{
    a->store.wanted.lease_number = number;
}

void store_on_lease_ended(struct agent *a, uint64_t number)
{
    struct wire_numbers *ended = &a->store.wanted.ended;

    if (number == 0 || wire_numbers_have(ended, number))
        return;
    if (ended->count == WIRE_NUMBERS_MAX)
        memmove(ended->values, ended->values + 1, --ended->count * sizeof(number));
    ended->values[ended->count++] = number;
}

/*
 * If the file is damaged, assume the worst that the setting allows: an unknown agreement and, with
 * "without_arbiter: always", a promise. Only a pair holds pre-elections. In a larger cluster, an assumed
 * promise would keep this node from casting the vote until all nodes had met.
 */
void store_on_restored(struct agent *a, const struct agent_stored *stored, bool damaged)
{
    uint32_t setting_s = a->config.without_arbiter_s;
    bool may_have_promised = setting_s == WIRE_FOREVER_S && a->config.node_count <= 2;
    const struct agent_stored unknown = {.agreement = {UNKNOWN_NUMBER, setting_s, 0},
                                         .promise = may_have_promised ? UNKNOWN_NUMBER : 0};

    a->store.on_disk = a->store.wanted = damaged ? unknown : *stored;
    store_on_lease_ended(a, a->store.on_disk.lease_number);
}

void store_on_stored(struct agent *a, bool ok)
{
    if (!a->store.is_writing)
        return;
    a->store.is_writing = false;
    a->store.has_failed = !ok;
    a->store.retry_ms = a->now_ms + RETRY_MS;
    if (ok)
        a->store.on_disk = a->store.writing;
}

/*
 * Returns whether a write is needed. A failed write is always repeated, because the disk may then hold either
 * the old or the new state.
 */
static bool is_due(const struct agent *a)
{
    return !a->store.is_writing && !a->shutdown.is_done &&
           (a->store.has_failed || !equal(&a->store.on_disk, &a->store.wanted));
}

void store_update(struct agent *a)
{
    if (!is_due(a) || (a->store.has_failed && a->now_ms < a->store.retry_ms))
        return;
    a->store.writing = a->store.wanted;
    a->store.is_writing = true;
    agent_act_store(a);
}

bool store_is_behind(const struct agent *a)
{
    return a->store.is_writing && !equal(&a->store.writing, &a->store.wanted);
}

uint64_t store_deadline_ms(const struct agent *a)
{
    return is_due(a) ? a->store.retry_ms : AGENT_NEVER;
}
