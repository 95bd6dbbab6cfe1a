/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/decisions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void decisions_fini(struct decisions *decisions)
{
    for (size_t i = 0; i < DECISIONS_KEPT; i++)
        free(decisions->entries[i]);
    memset(decisions, 0, sizeof(*decisions));
}

void decisions_add(struct decisions *decisions, int64_t wall_ms, struct wire_bytes cluster_name,
                   const char *cause, const char *text)
{
    uint64_t seq = ++decisions->newest_seq;
    struct decision **place = &decisions->entries[seq % DECISIONS_KEPT];
    size_t text_size = strlen(text) + 1, cause_size = strlen(cause) + 1;
    struct decision *entry;
    char *name, *text_copy;

    if (cluster_name.size > DECISION_NAME_MAX)
        cluster_name.size = DECISION_NAME_MAX;
    free(*place);
    *place = NULL;
    entry = malloc(sizeof(*entry) + cluster_name.size + text_size + cause_size);
    if (entry == NULL)
        return;
    name = (char *)(entry + 1);
    text_copy = name + cluster_name.size;
    if (cluster_name.size > 0)
        memcpy(name, cluster_name.data, cluster_name.size);
    memcpy(text_copy, text, text_size);
    memcpy(text_copy + text_size, cause, cause_size);
    *entry = (struct decision){
        .seq = seq,
        .wall_ms = wall_ms,
        .cause = text_copy + text_size,
        .cluster_name = {.data = (const uint8_t *)name, .size = cluster_name.size},
        .text = text_copy,
    };
    *place = entry;
}

void decisions_add_presence(struct decisions *decisions, int64_t wall_ms, struct wire_bytes cluster_name,
                            enum cause_decided what, uint32_t node_id, uint32_t silent_s)
{
    struct fields cause = fields_of("decided=%s node=%u", cause_decided_names[what], node_id);
    char text[64];

    if (what == DECIDED_LOST)
        fields_add(cause.line, "silent_s=%u", silent_s);
    snprintf(text, sizeof(text), "node %u: %s", node_id, cause_decided_names[what]);
    decisions_add(decisions, wall_ms, cluster_name, cause.line, text);
    decisions->presence_count++;
}

const struct decision *decisions_after(const struct decisions *decisions, uint64_t seq)
{
    uint64_t oldest = decisions->newest_seq < DECISIONS_KEPT ? 1 : decisions->newest_seq - DECISIONS_KEPT + 1;

    for (uint64_t at = seq + 1 > oldest ? seq + 1 : oldest; at <= decisions->newest_seq; at++) {
        if (decisions->entries[at % DECISIONS_KEPT] != NULL)
            return decisions->entries[at % DECISIONS_KEPT];
    }
    return NULL;
}

const struct decision *decisions_first_earlier(const struct decisions *decisions)
{
    const struct decisions *earlier = decisions->earlier;
    uint64_t total = earlier != NULL ? earlier->newest_seq + decisions->newest_seq : 0;

    return earlier != NULL ? decisions_after(earlier, total > DECISIONS_KEPT ? total - DECISIONS_KEPT : 0)
                           : NULL;
}

int64_t decisions_since_ms(const struct decisions *decisions, int64_t started_ms)
{
    const struct decision *oldest = decisions_after(decisions, 0);

    return oldest != NULL && oldest->seq > 1 ? oldest->wall_ms : started_ms;
}
