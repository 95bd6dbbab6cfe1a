/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/machine.h"

/*
 * The arithmetic deliberately wraps at 32 bits, as on upstream nodes. If a rotation has exceeded window_size,
 * `window` becomes huge and no longer limits anything.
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
    /* Allow at least this much of the store, because less would slow the ring down. */
    uint64_t least = 4 * (uint64_t)settings->window_size + settings->max_messages;
    uint32_t share = TOTEM_WINDOW / shares, safe;

    if (share < least)
        share = least < TOTEM_WINDOW ? (uint32_t)least : TOTEM_WINDOW;
    safe = released + share - allowed - settings->window_size;
    return totem_seq_before(safe, seq) ? 0 : allowed;
}
