/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/refusals.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

static bool is_of(const struct refusal *refusal, const char *peer)
{
    size_t length = strlen(refusal->host);

    return length > 0 && strncmp(refusal->host, peer, length) == 0 && strrchr(peer, ':') == peer + length;
}

void refusals_add(struct refusals *refusals, const char *peer, const char *why, uint64_t now_ms)
{
    const char *port = strrchr(peer, ':');
    struct refusal *place = &refusals->items[0];

    for (size_t i = 0; i < REFUSALS_MAX; i++) {
        struct refusal *item = &refusals->items[i];

        if (is_of(item, peer)) {
            place = item;
            break;
        }
        if (place->host[0] != '\0' && (item->host[0] == '\0' || item->at_ms < place->at_ms))
            place = item;
    }
    snprintf(place->host, sizeof(place->host), "%.*s", port != NULL ? (int)(port - peer) : (int)strlen(peer),
             peer);
    snprintf(place->why, sizeof(place->why), "%s", why);
    place->at_ms = now_ms;
}

void refusals_forget(struct refusals *refusals, const char *peer)
{
    for (size_t i = 0; i < REFUSALS_MAX; i++) {
        if (is_of(&refusals->items[i], peer))
            refusals->items[i].host[0] = '\0';
    }
}

const struct refusal *refusals_newest(const struct refusals *refusals, uint64_t now_ms, unsigned *count)
{
    const struct refusal *newest = NULL;

    *count = 0;
    for (size_t i = 0; i < REFUSALS_MAX; i++) {
        const struct refusal *item = &refusals->items[i];

        if (item->host[0] == '\0' || now_ms - item->at_ms >= REFUSALS_KEPT_MS)
            continue;
        ++*count;
        if (newest == NULL || item->at_ms > newest->at_ms)
            newest = item;
    }
    return newest;
}
