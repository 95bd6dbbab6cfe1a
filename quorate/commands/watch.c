/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements `quorate watch`. On a terminal, the status screen stays at the bottom, and events scroll by
 * above it. To a file or pipe, and in JSON, only the events are printed, one per line.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/os/terminal.h"
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/status/screen.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/words.h"

#define INTERVAL_MS 1000

/* Appends an event as a line, or as a wrapped paragraph for a terminal. Releases the reference to `event`. */
static void put_text(json_t *event, bool is_terminal, struct q_buf *out)
{
    const char *time = json_string_value(json_object_get(event, "time"));
    const char *text = json_string_value(json_object_get(event, "text"));
    const char *cause = json_string_value(json_object_get(event, "cause"));
    char clock[16], sentences[2 * FACTS_WHY_SIZE];

    if (time != NULL && text != NULL) {
        snprintf(clock, sizeof(clock), "%.8s  ", time + strnlen(time, strlen("2026-12-31T")));
        snprintf(sentences, sizeof(sentences), "%s", text);
        if (cause != NULL)
            SAY(sentences, " %s", cause);
        if (is_terminal)
            words_wrap(out, clock, sentences);
        else
            text_append(out, "%s%s\n", clock, sentences);
    }
    json_decref(event);
}

static void put_events(const struct history *history, bool json, bool is_terminal, struct q_buf *out)
{
    for (uint64_t i = history->first_new; i < history->count; i++) {
        const struct event *event = events_get(history, i);

        if (event != NULL && json)
            q_json_write(json_from_event(event), JSON_COMPACT, out);
        else if (event != NULL)
            put_text(json_from_event(event), is_terminal, out);
    }
}

/* Runs until it is interrupted, or standard output is closed. */
enum q_err run_watch(struct call *call, struct q_failure *why)
{
    static struct findings findings;
    bool is_terminal = terminal_can_draw() && !call->json;
    struct terminal terminal = {0};
    struct q_buf events = {0}, screen = {0};

    gather_follow_events();
    while (ferror(stdout) == 0) {
        const struct facts *facts = gather(call->timeout_ms, GATHER_HOST);

        if (facts == NULL)
            return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the daemons.");
        q_buf_reset(&events);
        q_buf_reset(&screen);
        words_set_columns(terminal_columns());
        put_events(facts->history, call->json, is_terminal, &events);
        findings_find(facts, &findings);
        if (is_terminal) {
            q_buf_append_u8(&screen, '\n');
            screen_put(facts, &findings, terminal_has_colour(), &screen);
        }
        gather_free(facts);
        terminal_erase(&terminal);
        (void)fwrite(q_buf_bytes(&events), 1, events.size, stdout);
        terminal_draw(&terminal, &screen);
        (void)fflush(stdout);
        (void)poll(NULL, 0, INTERVAL_MS);
    }
    q_buf_fini(&events);
    q_buf_fini(&screen);
    return Q_OK;
}
