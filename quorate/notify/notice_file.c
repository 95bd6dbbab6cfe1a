/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/notice_file.h"

#include <errno.h>
#include <string.h>

#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/os/file.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/words.h"

#define FORMAT_KEY "quorate_message"
#define FORMAT_VERSION 1

/* Sets a member to a text of the notice. JSON needs valid UTF-8, but truncation may split a character. */
static void set_text(json_t **object, const char *key, const char *text)
{
    char valid[sizeof(struct notice)] = "";

    SAY(valid, "%s", text);
    printable_disarm(valid, strlen(valid), true);
    for (size_t i = 0; valid[i] != '\0'; i++) {
        if (text[i] == WORDS_MARK)
            valid[i] = WORDS_MARK;
    }
    q_json_set_text(object, key, valid);
}

bool notice_file_write(const char *path, const struct notice *notice)
{
    json_t *json = json_object();
    struct q_buf text = {0};
    bool is_written;

    q_json_set_integer(&json, FORMAT_KEY, FORMAT_VERSION);
    q_json_set_integer(&json, "time_ms", notice->time_ms);
    q_json_set_text(&json, "priority", notice_priority_names[notice->priority]);
    q_json_set_text(&json, "worst", notice_priority_names[notice->worst]);
    q_json_set_bool(&json, "good_news", notice->is_good_news);
    set_text(&json, "event", notice->event);
    set_text(&json, "host", notice->host);
    set_text(&json, "title", notice->title);
    set_text(&json, "body", notice->body);
    q_json_write(json, JSON_INDENT(2), &text);
    if (text.failed)
        errno = ENOMEM;
    is_written = !text.failed && file_replace_path_durably(path, q_buf_bytes(&text), text.size);
    q_buf_fini(&text);
    return is_written;
}

static bool parse_priority(const char *name, enum priority *priority)
{
    for (enum priority one = PRIORITY_NONE; one <= PRIORITY_URGENT; one++) {
        if (strcmp(name, notice_priority_names[one]) == 0) {
            *priority = one;
            return true;
        }
    }
    return false;
}

static bool decode(const json_t *json, struct notice *notice)
{
    *notice = (struct notice){0};
    if (json_integer_value(json_object_get(json, FORMAT_KEY)) != FORMAT_VERSION)
        return false;
    notice->time_ms = json_integer_value(json_object_get(json, "time_ms"));
    notice->is_good_news = json_is_true(json_object_get(json, "good_news"));
    SAY(notice->event, "%s", q_json_string(json, "event"));
    SAY(notice->host, "%s", q_json_string(json, "host"));
    SAY(notice->title, "%s", q_json_string(json, "title"));
    SAY(notice->body, "%s", q_json_string(json, "body"));
    if (notice->time_ms <= 0 || notice->time_ms > EVENTS_TIME_MAX_MS)
        return false;
    if (strcmp(notice->event, NOTICE_EVENT) != 0 || notice->title[0] == '\0')
        return false;
    return parse_priority(q_json_string(json, "priority"), &notice->priority) &&
           parse_priority(q_json_string(json, "worst"), &notice->worst);
}

const char *notice_file_read(const char *path, struct notice *notice)
{
    const char *problem = NULL;
    struct q_buf text = {0};

    if (file_read_path(path, &text)) {
        json_t *json = q_json_parse(q_buf_bytes(&text), text.size, 0, NULL);

        if (!decode(json, notice))
            problem = "it is damaged, or was written by a newer version";
        json_decref(json);
    } else {
        problem = strerror(errno);
    }
    q_buf_fini(&text);
    return problem;
}
