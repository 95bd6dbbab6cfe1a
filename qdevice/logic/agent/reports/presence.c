/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's side of qnetd/logic/decision/presence.c: it reports on its host, and learns about the other
 * nodes.
 */
#include "qdevice/logic/agent/reports/presence.h"

#include <string.h>

#include "common/base/printable.h"
#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/reports/request.h"

/*
 * How long the warning about a duplicate node lasts. If the duplicate is still running, the arbiter reports
 * it again within this time.
 */
#define DUPLICATE_MS 20000

void presence_describe_host(struct agent *a, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes,
                            uint32_t quorum_digest)
{
    char line[FIELDS_SIZE] = "";

    fields_add(line, "local=%d read_only=%d expected_votes=%u token_ms=%u quorum_digest=%u", hosts_arbiter,
               is_read_only, expected_votes, a->config.timing.token_ms, quorum_digest);
    if (strcmp(line, a->presence.about_host) != 0)
        a->presence.about_host_sent = false;
    memcpy(a->presence.about_host, line, sizeof(line));
}

void presence_on_session_begin(struct agent *a)
{
    a->presence.seen[0] = '\0';
    a->presence.about_host_sent = false;
}

void presence_on_fields(struct agent *a, struct wire_bytes fields)
{
    char line[FIELDS_SIZE] = "";
    const char *refused, *connected;

    printable_text(fields.data, fields.size, line, sizeof(line));
    refused = fields_find(line, "from");
    connected = fields_find(line, "connected_from");
    if (refused == NULL || connected == NULL) {
        memcpy(a->presence.seen, line, sizeof(line));
        a->presence.seen_ms = a->now_ms;
        if (a->presence.duplicate_until_ms != 0 && fields_is(line, "duplicate", "none"))
            a->presence.duplicate_until_ms = a->now_ms;
        return;
    }
    a->presence.duplicate_until_ms = a->now_ms + DUPLICATE_MS;
    agent_act_condition(
        a, CONDITION_DUPLICATE_NODE, LOG_CRIT,
        "Two machines claim to be node %u of this cluster: %.*s %s connected to the arbiter, and "
        "%.*s is being refused. Either may be the real node. Switch off the one that is a copy",
        fields_number(line, "duplicate"), (int)strcspn(connected, " "), connected,
        fields_number(line, "left") != 0 ? "was" : "is", (int)strcspn(refused, " "), refused);
}

/* The warning's expiry needs no timer: echoes and attempts to connect cause steps often enough. */
void presence_update(struct agent *a)
{
    if (a->presence.about_host[0] != '\0' && !a->presence.about_host_sent &&
        request_fields(a, a->presence.about_host))
        a->presence.about_host_sent = true;
    if (a->presence.duplicate_until_ms != 0 && a->now_ms >= a->presence.duplicate_until_ms) {
        a->presence.duplicate_until_ms = 0;
        agent_act_resolved(a, CONDITION_DUPLICATE_NODE);
    }
}
