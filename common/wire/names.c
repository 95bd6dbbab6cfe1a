/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/wire/wire.h"

bool wire_agreement_equal(struct wire_agreement a, struct wire_agreement b)
{
    return a.id == b.id && a.seconds == b.seconds && a.common_s == b.common_s;
}

bool wire_numbers_equal(const struct wire_numbers *a, const struct wire_numbers *b)
{
    return a->count == b->count && memcmp(a->values, b->values, a->count * sizeof(a->values[0])) == 0;
}

bool wire_numbers_have(const struct wire_numbers *numbers, uint64_t value)
{
    for (uint32_t i = 0; i < numbers->count && value != 0; i++) {
        if (numbers->values[i] == value) {
            return true;
        }
    }
    return false;
}

bool wire_has_halves(enum wire_algorithm algorithm, uint32_t node_count)
{
    return node_count == 2 || (algorithm == WIRE_ALGORITHM_FFSPLIT && node_count > 0 && node_count % 2 == 0);
}

bool wire_ring_id_equal(struct wire_ring_id a, struct wire_ring_id b)
{
    return a.node_id == b.node_id && a.seq == b.seq;
}

bool wire_tie_breaker_equal(struct wire_tie_breaker a, struct wire_tie_breaker b)
{
    return a.mode == b.mode && (a.mode != WIRE_TIE_BREAKER_NODE_ID || a.node_id == b.node_id);
}

bool wire_is_our_init(const struct wire_message *init)
{
    return (init->present & WIRE_HAS_OUR_INIT) == WIRE_HAS_OUR_INIT;
}

bool wire_type_is_known(uint32_t type)
{
    return type < WIRE_TYPE_COUNT;
}

bool wire_type_is_server_only(enum wire_type type)
{
    static const bool is_server_only[WIRE_TYPE_COUNT] = {
        [WIRE_PREINIT_REPLY] = true,      [WIRE_INIT_REPLY] = true, [WIRE_SERVER_ERROR] = true,
        [WIRE_SET_OPTION_REPLY] = true,   [WIRE_ECHO_REPLY] = true, [WIRE_NODE_LIST_REPLY] = true,
        [WIRE_ASK_FOR_VOTE_REPLY] = true, [WIRE_VOTE_INFO] = true,  [WIRE_HEURISTICS_CHANGE_REPLY] = true,
    };

    return wire_type_is_known(type) && is_server_only[type];
}

/* Returns texts[value], or "unknown" if the value is out of range. */
static const char *lookup(const char *const *texts, uint32_t count, uint32_t value)
{
    return value < count ? texts[value] : "unknown";
}

#define LOOKUP(texts, value) lookup(texts, ARRAY_COUNT(texts), (uint32_t)(value))

const char *wire_type_name(enum wire_type type)
{
    static const char *const texts[] = {
        [WIRE_PREINIT] = "PREINIT",
        [WIRE_PREINIT_REPLY] = "PREINIT_REPLY",
        [WIRE_STARTTLS] = "STARTTLS",
        [WIRE_INIT] = "INIT",
        [WIRE_INIT_REPLY] = "INIT_REPLY",
        [WIRE_SERVER_ERROR] = "SERVER_ERROR",
        [WIRE_SET_OPTION] = "SET_OPTION",
        [WIRE_SET_OPTION_REPLY] = "SET_OPTION_REPLY",
        [WIRE_ECHO_REQUEST] = "ECHO_REQUEST",
        [WIRE_ECHO_REPLY] = "ECHO_REPLY",
        [WIRE_NODE_LIST] = "NODE_LIST",
        [WIRE_NODE_LIST_REPLY] = "NODE_LIST_REPLY",
        [WIRE_ASK_FOR_VOTE] = "ASK_FOR_VOTE",
        [WIRE_ASK_FOR_VOTE_REPLY] = "ASK_FOR_VOTE_REPLY",
        [WIRE_VOTE_INFO] = "VOTE_INFO",
        [WIRE_VOTE_INFO_REPLY] = "VOTE_INFO_REPLY",
        [WIRE_HEURISTICS_CHANGE] = "HEURISTICS_CHANGE",
        [WIRE_HEURISTICS_CHANGE_REPLY] = "HEURISTICS_CHANGE_REPLY",
    };

    return LOOKUP(texts, type);
}

const char *wire_algorithm_name(uint32_t algorithm)
{
    static const char *const texts[] = {
        [WIRE_ALGORITHM_TEST] = "test",
        [WIRE_ALGORITHM_FFSPLIT] = "ffsplit",
        [WIRE_ALGORITHM_2NODELMS] = "2nodelms",
        [WIRE_ALGORITHM_LMS] = "lms",
    };

    return LOOKUP(texts, algorithm);
}

const char *wire_vote_name(enum wire_vote vote)
{
    static const char *const texts[] = {
        [WIRE_VOTE_UNDEFINED] = "undefined",
        [WIRE_VOTE_ACK] = "ACK",
        [WIRE_VOTE_NACK] = "NACK",
        [WIRE_VOTE_ASK_LATER] = "ASK_LATER",
        [WIRE_VOTE_WAIT_FOR_REPLY] = "WAIT_FOR_REPLY",
        [WIRE_VOTE_NO_CHANGE] = "NO_CHANGE",
    };

    return LOOKUP(texts, vote);
}

const char *wire_heuristics_name(enum wire_heuristics heuristics)
{
    static const char *const texts[] = {
        [WIRE_HEURISTICS_UNDEFINED] = "undefined",
        [WIRE_HEURISTICS_PASS] = "pass",
        [WIRE_HEURISTICS_FAIL] = "fail",
    };

    return LOOKUP(texts, heuristics);
}

const char *wire_error_text(uint32_t error)
{
    static const char *const texts[] = {
        [WIRE_ERROR_NONE] = "no error",
        [WIRE_ERROR_UNSUPPORTED_NEEDED_MESSAGE] = "unsupported needed message",
        [WIRE_ERROR_UNSUPPORTED_NEEDED_OPTION] = "unsupported needed option",
        [WIRE_ERROR_TLS_REQUIRED] = "TLS required",
        [WIRE_ERROR_UNSUPPORTED_MESSAGE] = "unsupported message",
        [WIRE_ERROR_MESSAGE_TOO_LONG] = "message too long",
        [WIRE_ERROR_PREINIT_REQUIRED] = "PREINIT required",
        [WIRE_ERROR_MISSING_OPTION] = "message lacks a required option",
        [WIRE_ERROR_UNEXPECTED_MESSAGE] = "unexpected message",
        [WIRE_ERROR_DECODING] = "error decoding message",
        [WIRE_ERROR_INTERNAL] = "internal error",
        [WIRE_ERROR_INIT_REQUIRED] = "INIT required",
        [WIRE_ERROR_UNSUPPORTED_ALGORITHM] = "unsupported decision algorithm",
        [WIRE_ERROR_INVALID_HEARTBEAT_INTERVAL] = "invalid heartbeat interval",
        [WIRE_ERROR_UNSUPPORTED_BY_ALGORITHM] = "message not supported by the decision algorithm",
        [WIRE_ERROR_TIE_BREAKER_DIFFERS] = "tie-breaker differs from other nodes",
        [WIRE_ERROR_ALGORITHM_DIFFERS] = "algorithm differs from other nodes",
        [WIRE_ERROR_DUPLICATE_NODE_ID] = "duplicate node id",
        [WIRE_ERROR_INVALID_CONFIG_LIST] = "invalid config node list",
        [WIRE_ERROR_INVALID_MEMBERSHIP_LIST] = "invalid membership node list",
    };

    if (error == WIRE_ERROR_NAME_TAKEN)
        return "another cluster with this name is being served";
    return LOOKUP(texts, error);
}

const char *wire_duration_text(uint32_t seconds, char text[WIRE_DURATION_TEXT_SIZE])
{
    if (seconds == WIRE_FOREVER_S)
        snprintf(text, WIRE_DURATION_TEXT_SIZE, "indefinitely");
    else
        snprintf(text, WIRE_DURATION_TEXT_SIZE, "for %s", text_duration(seconds).text);
    return text;
}
