/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * quorate watch: on a terminal the first screen stays at the bottom while events scroll by above it; to a
 * file or pipe, and in JSON, only the events are printed, one per line.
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

struct watch {
    const struct facts *facts;
    struct q_buf out; /* the latest events */
    bool json;
    bool is_terminal;
};

/* Takes the reference. */
static void put(struct watch *watch, json_t *event)
{
    const char *time = json_string_value(json_object_get(event, "time"));
    const char *text = json_string_value(json_object_get(event, "text"));
    const char *cause = json_string_value(json_object_get(event, "cause"));
    char clock[16], sentences[2 * FACTS_WHY_SIZE];

    if (watch->json) {
        q_json_write(event, JSON_COMPACT, &watch->out);
        return;
    }
    if (time != NULL && text != NULL) {
        snprintf(clock, sizeof(clock), "%.8s  ", time + strnlen(time, strlen("2026-12-31T")));
        snprintf(sentences, sizeof(sentences), "%s", text);
        if (cause != NULL)
            SAY(sentences, " %s", cause);
        if (watch->is_terminal)
            words_wrap(&watch->out, clock, sentences);
        else
            text_append(&watch->out, "%s%s\n", clock, sentences);
    }
    json_decref(event);
}

static void put_events(struct watch *watch)
{
    const struct history *history = watch->facts->history;

    for (uint64_t i = history->first_new; i < history->count; i++) {
        if (events_get(history, i) != NULL)
            put(watch, json_from_event(events_get(history, i)));
    }
}

/* Runs until it is interrupted, or standard output is closed. */
enum q_err run_watch(struct call *call, struct q_failure *why)
{
    static struct findings findings;
    static struct watch watch;
    bool is_terminal = terminal_can_draw() && !call->json;
    struct terminal terminal = {0};
    struct q_buf screen;

    watch.json = call->json;
    watch.is_terminal = is_terminal;
    gather_follow_events();
    q_buf_init(&watch.out);
    q_buf_init(&screen);
    while (ferror(stdout) == 0) {
        watch.facts = gather(call->timeout_ms, GATHER_HOST);
        if (watch.facts == NULL)
            return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the daemons.");
        q_buf_reset(&watch.out);
        q_buf_reset(&screen);
        words_set_columns(terminal_columns());
        put_events(&watch);
        findings_find(watch.facts, &findings);
        if (is_terminal) {
            q_buf_append_u8(&screen, '\n');
            screen_put(watch.facts, &findings, terminal_has_colour(), &screen);
        }
        gather_free(watch.facts);
        terminal_erase(&terminal);
        (void)fwrite(q_buf_bytes(&watch.out), 1, watch.out.size, stdout);
        terminal_draw(&terminal, &screen);
        (void)fflush(stdout);
        (void)poll(NULL, 0, INTERVAL_MS);
    }
    q_buf_fini(&watch.out);
    q_buf_fini(&screen);
    return Q_OK;
}
