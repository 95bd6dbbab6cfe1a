/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/machine.h"

/*
 * This uses wrapping 32-bit arithmetic, like the other nodes: if more was sent in a rotation than the window
 * allows, the difference is huge and only max_messages limits.
 */
uint32_t flow_allowance(const struct totem_settings *settings, uint32_t fcc, uint32_t backlog,
                        uint32_t backlog_now, uint32_t backlog_last)
{
    uint32_t allowed = settings->max_messages;
    uint32_t window = settings->window_size - fcc;
    uint32_t everybody = backlog + backlog_now - backlog_last;

    if (window < allowed)
        allowed = window;
    if (everybody != 0) {
        uint32_t share = settings->window_size * backlog_last / everybody;

        if (share > 0 && share < allowed)
            allowed = share;
    }
    return allowed;
}

uint32_t flow_window_guard(const struct totem_settings *settings, uint32_t shares, uint32_t released,
                           uint32_t seq, uint32_t allowed)
{
    /* A smaller share of the store than this would slow the ring down. */
    uint64_t least = 4 * (uint64_t)settings->window_size + settings->max_messages;
    uint32_t share = TOTEM_WINDOW / shares, safe;

    if (share < least)
        share = least < TOTEM_WINDOW ? (uint32_t)least : TOTEM_WINDOW;
    safe = released + share - allowed - settings->window_size;
    return totem_seq_before(safe, seq) ? 0 : allowed;
}
