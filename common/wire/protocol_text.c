/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/wire/protocol_text.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/array.h"

const char *algorithm_text(uint32_t algorithm)
{
    static const char *const texts[WIRE_ALGORITHM_COUNT] = {"Test", "Fifty-Fifty split", "2 Node LMS", "LMS"};

    return algorithm < WIRE_ALGORITHM_COUNT ? texts[algorithm] : "Unknown";
}

const char *message_type_text(enum wire_type type)
{
    static const char *const texts[WIRE_TYPE_COUNT] = {
        "Preinit",           "Preinit reply",
        "StartTLS",          "Init",
        "Init reply",        "Server error",
        "Set option",        "Set option reply",
        "Echo request",      "Echo reply",
        "Node list",         "Node list reply",
        "Ask for vote",      "Ask for vote reply",
        "Vote info",         "Vote info reply",
        "Heuristics change", "Heuristics change reply",
    };

    return (unsigned)type < WIRE_TYPE_COUNT ? texts[type] : "Unknown";
}

const char *vote_text(enum wire_vote vote)
{
    static const char *const texts[] = {"Undefined",      "ACK",      "NACK", "Ask later",
                                        "Wait for reply", "No change"};

    return (unsigned)vote < ARRAY_COUNT(texts) ? texts[vote] : "Unknown";
}

const char *heuristics_text(enum wire_heuristics heuristics)
{
    static const char *const texts[] = {"Undefined", "Pass", "Fail"};

    return (unsigned)heuristics < ARRAY_COUNT(texts) ? texts[heuristics] : "Unknown";
}

void tie_breaker_text(struct wire_tie_breaker tie_breaker, char *text, size_t size)
{
    switch (tie_breaker.mode) {
    case WIRE_TIE_BREAKER_LOWEST:
        snprintf(text, size, "Node with lowest node ID");
        return;
    case WIRE_TIE_BREAKER_HIGHEST:
        snprintf(text, size, "Node with highest node ID");
        return;
    case WIRE_TIE_BREAKER_NODE_ID:
        snprintf(text, size, "Node with node ID %" PRIu32, tie_breaker.node_id);
        return;
    }
    snprintf(text, size, "Unknown");
}
