/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the editor of corosync.conf behind `quorate join`, `leave` and `set`. A text is either refused, or
 * the result has the same keys in the same order, apart from the device and what it replaces. A second edit
 * changes nothing, and a device that was added can be removed again.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/conf_reader.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "quorate/logic/setup/conf_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define DEPTH_MAX 64

struct keys {
    struct q_buf others; /* "path=value" lines that no edit may touch */
    unsigned device_count, host_count, two_node_count;
    char host[CONF_LINE_MAX + 1];
};

static void add_key(struct keys *keys, const char *path, const char *value)
{
    if (strcmp(path, "quorum.device.net.host") == 0) {
        keys->host_count++;
        snprintf(keys->host, sizeof(keys->host), "%s", value);
    }
    if (strncmp(path, "quorum.device.", strlen("quorum.device.")) == 0)
        keys->device_count++;
    else if (strcmp(path, "quorum.two_node") == 0)
        keys->two_node_count += strcmp(value, "0") != 0;
    else if (strcmp(path, "quorum.expected_votes") != 0 && strcmp(path, "totem.config_version") != 0)
        text_append(&keys->others, "%s=%s\n", path, value);
}

static void read_keys(const void *text, size_t size, struct keys *keys)
{
    static char path[(DEPTH_MAX + 1) * (CONF_LINE_MAX + 1) + 1];
    size_t ends[DEPTH_MAX + 1] = {0};
    struct conf_reader reader;
    enum conf_event event;

    *keys = (struct keys){0};
    conf_reader_init(&reader, size > 0 ? text : "", size);
    while ((event = conf_reader_next(&reader)) != CONF_EVENT_END_OF_TEXT) {
        uint32_t depth = reader.depth;

        assert(event != CONF_EVENT_ERROR && depth <= DEPTH_MAX);
        if (event == CONF_EVENT_SECTION)
            ends[depth] = ends[depth - 1] + (size_t)sprintf(path + ends[depth - 1], "%s.", reader.name);
        if (event == CONF_EVENT_KEY) {
            sprintf(path + ends[depth], "%s", reader.name);
            add_key(keys, path, reader.value);
        }
    }
}

static void check_result(const void *text, size_t size, const struct conf_request *request,
                         const struct conf_edit *edit)
{
    struct keys before, after;
    struct conf_edit again;
    struct q_failure why;

    read_keys(text, size, &before);
    read_keys(q_buf_bytes(&edit->text), edit->text.size, &after);
    assert(before.others.size == after.others.size);
    assert(after.others.size == 0 ||
           memcmp(q_buf_bytes(&before.others), q_buf_bytes(&after.others), after.others.size) == 0);
    if (request->host != NULL)
        assert(after.host_count == 1 && strcmp(after.host, request->host) == 0 && after.two_node_count == 0);
    else if (request->action == CONF_LEAVE)
        assert(after.device_count == 0);
    else
        assert(strcmp(after.host, before.host) == 0);
    assert((edit->changes.size == 0) ==
           (edit->text.size == size && (size == 0 || memcmp(q_buf_bytes(&edit->text), text, size) == 0)));
    assert(conf_edit(q_buf_bytes(&edit->text), edit->text.size, request, &again, &why) == Q_OK);
    assert(again.changes.size == 0);
    conf_edit_fini(&again);
    q_buf_fini(&before.others);
    q_buf_fini(&after.others);
}

static bool try_edit(const void *text, size_t size, const struct conf_request *request,
                     struct conf_edit *edit)
{
    struct q_failure why = {""};

    if (conf_edit(text, size, request, edit, &why) != Q_OK) {
        assert(why.text[0] != '\0' && edit->text.size == 0);
        return false;
    }
    check_result(text, size, request, edit);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct conf_request leave = {.action = CONF_LEAVE};
    static const struct conf_request others[] = {
        {CONF_JOIN, .host = "arbiter.example", .port = ARBITER_PORT_DEFAULT},
        {CONF_JOIN, .host = "fd00::1", .port = 1, .replace = true, .raise_version = true},
        {CONF_LEAVE, .two_node = true},
        {CONF_SET, .key = "algorithm", .value = "ffsplit"},
        {CONF_SET, .key = "algorithm", .value = "lms"},
        {CONF_SET, .key = "without_arbiter", .value = "always", .raise_version = true}};
    struct conf_edit edited, left;
    bool has_no_device = try_edit(data, size, &leave, &left) && left.changes.size == 0;

    conf_edit_fini(&left);
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        if (try_edit(data, size, &others[i], &edited)) {
            bool can_leave = try_edit(q_buf_bytes(&edited.text), edited.text.size, &leave, &left);

            assert(can_leave || !has_no_device);
            conf_edit_fini(&left);
        }
        conf_edit_fini(&edited);
    }
    return 0;
}
