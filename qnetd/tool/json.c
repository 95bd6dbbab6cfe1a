/* SPDX-License-Identifier: BSD-3-Clause */
/* The commands of corosync-qnetd-tool that ask the daemon for JSON (docs/reference/json.md). */
#include <stdio.h>
#include <string.h>

#include "common/control/json.h"
#include "qnetd/tool/tool.h"

#define PAGE_SIZE 200 /* clusters per answer */

static json_t *parse(const struct control_answer *answer, size_t *budget, enum tool_exit *status)
{
    json_t *value = control_json(answer, budget);

    if (json_is_object(value))
        return value;
    json_decref(value);
    if (*budget == 0) {
        fprintf(
            stderr,
            TOOL_PROGRAM
            ": The answer is too large for the limit of %zu MiB of memory: ask for one cluster at a time\n",
            CONTROL_JSON_BUDGET >> 20);
        *status = TOOL_EXIT_UNREACHABLE;
        return NULL;
    }
    fprintf(stderr, TOOL_PROGRAM ": This arbiter cannot answer in JSON (the upstream corosync-qnetd cannot); "
                                 "use --format=text with -s or -l\n");
    *status = TOOL_EXIT_REFUSED;
    return NULL;
}

/* Sends a request, and returns the answer. On failure it prints why, sets *status, and returns NULL. */
static json_t *ask(const struct control_tool *options, const char *words, size_t *budget,
                   enum tool_exit *status)
{
    struct control_answer answer;
    json_t *value = NULL;

    control_tool_ask(options, words, false, &answer);
    *status = TOOL_EXIT_OK;
    if (answer.outcome == CONTROL_OK || (answer.outcome == CONTROL_REFUSED && answer.body.size > 15 &&
                                         memcmp(q_buf_bytes(&answer.body), "Unknown command", 15) == 0)) {
        value = parse(&answer, budget, status);
    } else {
        *status = control_tool_explain(options, &answer);
    }
    control_answer_fini(&answer);
    return value;
}

/* Collects the clusters page by page, so that no single answer holds the arbiter up. */
static json_t *ask_list(const struct control_tool *options, size_t *budget, enum tool_exit *status)
{
    json_t *whole = NULL;
    json_int_t offset = 0;

    for (;;) {
        char words[80];
        json_t *page, *next;

        snprintf(words, sizeof(words), "list json offset %" JSON_INTEGER_FORMAT " limit %d", offset,
                 PAGE_SIZE);
        page = ask(options, words, budget, status);
        if (page == NULL) {
            json_decref(whole);
            return NULL;
        }
        next = json_object_get(page, "next");
        offset = json_is_integer(next) ? json_integer_value(next) : -1;
        json_object_del(page, "next");
        if (whole == NULL) {
            whole = page;
        } else {
            json_array_extend(json_object_get(whole, "clusters"), json_object_get(page, "clusters"));
            json_decref(page);
        }
        if (offset < 0)
            return whole;
    }
}

enum tool_exit tool_run_json(const struct control_tool *options)
{
    size_t budget = CONTROL_JSON_BUDGET;
    enum tool_exit status;
    json_t *value = options->operation == TOOL_LIST ? ask_list(options, &budget, &status)
                                                    : ask(options, "status json", &budget, &status);

    (void)q_json_print(value, JSON_INDENT(2));
    return status;
}
