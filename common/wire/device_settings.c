/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/wire/device_settings.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/text.h"

bool device_parse_algorithm(const char *text, enum wire_algorithm *algorithm)
{
    *algorithm = WIRE_ALGORITHM_FFSPLIT;
    if (text == NULL)
        return true;
    for (uint32_t i = 0; i < WIRE_ALGORITHM_COUNT; i++) {
        if (strcmp(text, wire_algorithm_name(i)) == 0) {
            *algorithm = (enum wire_algorithm)i;
            return true;
        }
    }
    return false;
}

bool device_parse_tie_breaker(const char *text, struct wire_tie_breaker *tie_breaker)
{
    uint64_t node_id;

    *tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_LOWEST, 0};
    if (text == NULL || strcmp(text, "lowest") == 0)
        return true;
    if (strcmp(text, "highest") == 0) {
        tie_breaker->mode = WIRE_TIE_BREAKER_HIGHEST;
        return true;
    }
    if (!text_parse_number(text, 1, UINT32_MAX, &node_id))
        return false;
    *tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, (uint32_t)node_id};
    return true;
}

bool device_parse_tls(const char *text, enum device_tls *tls)
{
    bool on;

    *tls = DEVICE_TLS_ON;
    if (text == NULL)
        return true;
    if (strcasecmp(text, "required") == 0) {
        *tls = DEVICE_TLS_REQUIRED;
        return true;
    }
    if (!text_parse_bool(text, &on))
        return false;
    *tls = on ? DEVICE_TLS_ON : DEVICE_TLS_OFF;
    return true;
}

bool device_parse_heuristics_mode(const char *text, enum heuristics_mode *mode)
{
    bool on;

    *mode = HEURISTICS_OFF;
    if (text == NULL)
        return true;
    if (strcasecmp(text, "sync") == 0) {
        *mode = HEURISTICS_SYNC;
        return true;
    }
    if (!text_parse_bool(text, &on))
        return false;
    *mode = on ? HEURISTICS_ON : HEURISTICS_OFF;
    return true;
}

bool device_next_host(const char **list, char *host, size_t size)
{
    const char *start = *list + strspn(*list, ", \t");
    size_t length = strcspn(start, ",");

    *list = start + length;
    while (length > 0 && (start[length - 1] == ' ' || start[length - 1] == '\t'))
        length--;
    snprintf(host, size, "%.*s", (int)length, start);
    return length > 0;
}

bool device_parse_without_arbiter(const char *text, uint32_t *seconds)
{
    uint64_t number;

    *seconds = WITHOUT_ARBITER_DEFAULT_S;
    if (text == NULL)
        return true;
    if (strcmp(text, "always") == 0) {
        *seconds = WIRE_FOREVER_S;
        return true;
    }
    if (!text_parse_number(text, 0, WITHOUT_ARBITER_MAX_S, &number))
        return false;
    *seconds = (uint32_t)number;
    return true;
}

bool device_parse_stale_node(const char *text, bool *waits)
{
    *waits = false;
    if (text == NULL || strcmp(text, "vote") == 0)
        return true;
    *waits = strcmp(text, "wait") == 0;
    return *waits;
}
