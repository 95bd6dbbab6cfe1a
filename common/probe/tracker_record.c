/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The encoding is a checksum, followed by JSON. After an upgrade, two versions may share the file for a
 * while, so unknown members are ignored, and missing ones are zero.
 */
#include "common/probe/tracker_record.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/hash.h"
#include "common/control/json.h"

/* ---- entries ---- */

struct tracked_service *tracker_record_get(struct tracker_record *record, const char *name)
{
    struct tracked_service *entry;
    size_t i;

    ARRAY_BISECT(i, record->services.count, strcmp(record->services.items[i]->name, name) < 0);
    if (i < record->services.count && strcmp(record->services.items[i]->name, name) == 0)
        return record->services.items[i];
    entry = q_calloc(1, sizeof(*entry));
    snprintf(entry->name, sizeof(entry->name), "%s", name);
    q_require_memory(
        ARRAY_INSERT(record->services.items, record->services.count, record->services.capacity, i));
    record->services.items[i] = entry;
    return entry;
}

void tracker_record_remove(struct tracker_record *record, size_t index)
{
    struct tracked_service *entry = record->services.items[index];

    free(entry->failure_times.items);
    free(entry->runs.items);
    free(entry->results.items);
    free(entry->operations.items);
    free(entry->waits.items);
    free(entry->stops.items);
    free(entry);
    ARRAY_REMOVE(record->services.items, record->services.count, index);
}

void tracker_record_fini(struct tracker_record *record)
{
    while (record->services.count > 0)
        tracker_record_remove(record, record->services.count - 1);
    free(record->services.items);
    *record = (struct tracker_record){0};
}

/* ---- fields ---- */

/*
 * A JSON object that is being read or written. The functions named transfer_* copy in that direction, so each
 * field is listed only once. Fields that are zero are not written.
 */
struct archive {
    json_t *object;
    bool is_reading;
};

static void put(struct archive archive, const char *key, json_t *value)
{
    q_require_memory(json_object_set_new(archive.object, key, value) == 0);
}

static void transfer_number(struct archive archive, const char *key, int64_t *number)
{
    if (archive.is_reading)
        *number = json_integer_value(json_object_get(archive.object, key));
    else if (*number != 0)
        put(archive, key, json_integer(*number));
}

static void transfer_flag(struct archive archive, const char *key, bool *flag)
{
    if (archive.is_reading)
        *flag = json_is_true(json_object_get(archive.object, key));
    else if (*flag)
        put(archive, key, json_true());
}

static void transfer_text(struct archive archive, const char *key, char *text, size_t size)
{
    if (archive.is_reading)
        snprintf(text, size, "%s", q_json_string(archive.object, key));
    else if (text[0] != '\0')
        put(archive, key, json_string_nocheck(text));
}

/*
 * Finds or adds the object at `index` of the array `key`. Returns false after the last one. For writing,
 * `count` is the length of the list.
 */
static bool open_item(struct archive archive, const char *key, size_t index, size_t count,
                      struct archive *item)
{
    if (!archive.is_reading && index < count) {
        if (index == 0)
            put(archive, key, json_array());
        q_require_memory(json_array_append_new(json_object_get(archive.object, key), json_object()) == 0);
    }
    *item = (struct archive){json_array_get(json_object_get(archive.object, key), index), archive.is_reading};
    return item->object != NULL;
}

/* Calls `transfer` for each item of a TRACKED_LIST. */
#define TRANSFER_LIST(from, key, list, transfer)                                                             \
    do {                                                                                                     \
        struct archive item;                                                                                 \
        for (size_t i = 0; open_item(from, key, i, (list).count, &item); i++)                                \
            transfer(item, item.is_reading ? TRACKED_APPEND(list) : &(list).items[i]);                       \
    } while (0)

/* ---- structs ---- */

static void transfer_failure(struct archive archive, int64_t *time)
{
    transfer_number(archive, "time", time);
}

static void transfer_run(struct archive archive, struct tracked_run *run)
{
    transfer_text(archive, "instance", run->instance, sizeof(run->instance));
    transfer_number(archive, "node_bit", (int64_t *)&run->node_bit);
    transfer_flag(archive, "is_promoted", &run->is_promoted);
    transfer_number(archive, "unproven_ms", &run->unproven_ms);
}

static void transfer_result(struct archive archive, struct tracked_result *result)
{
    transfer_text(archive, "instance", result->instance, sizeof(result->instance));
    transfer_number(archive, "node_bit", (int64_t *)&result->node_bit);
    transfer_number(archive, "success_id", &result->success_id);
    transfer_number(archive, "refuted_id", &result->refuted_id);
}

static void transfer_operation(struct archive archive, struct tracked_operation *operation)
{
    transfer_text(archive, "instance", operation->instance, sizeof(operation->instance));
    transfer_flag(archive, "is_promotion", &operation->is_promotion);
    transfer_number(archive, "deadline_ms", &operation->deadline_ms);
}

static void transfer_wait(struct archive archive, struct tracked_wait *wait)
{
    transfer_text(archive, "service", wait->service, sizeof(wait->service));
    transfer_number(archive, "length_ms", &wait->length_ms);
}

static void transfer_stop(struct archive archive, struct tracked_stop *stop)
{
    transfer_number(archive, "time_ms", &stop->time_ms);
    transfer_text(archive, "node", stop->node, sizeof(stop->node));
}

static void transfer_service(struct archive archive, struct tracked_service *entry)
{
    transfer_text(archive, "name", entry->name, sizeof(entry->name));
    transfer_text(archive, "last_node", entry->last_node, sizeof(entry->last_node));
    transfer_number(archive, "observed_ms", &entry->observed_ms);
    transfer_number(archive, "monitor_s", &entry->monitor_s);
    transfer_flag(archive, "was_unmanaged", &entry->was_unmanaged);

    TRANSFER_LIST(archive, "failure_times", entry->failure_times, transfer_failure);
    transfer_text(archive, "failed_on", entry->failed_on, sizeof(entry->failed_on));
    transfer_number(archive, "failed_ms", &entry->failed_ms);
    transfer_number(archive, "hang_s", &entry->hang_s);
    transfer_flag(archive, "keeps_failing", &entry->keeps_failing);
    TRANSFER_LIST(archive, "runs", entry->runs, transfer_run);
    TRANSFER_LIST(archive, "results", entry->results, transfer_result);

    transfer_number(archive, "pending_ms", &entry->pending_ms);
    transfer_flag(archive, "is_forfeited", &entry->is_forfeited);
    TRANSFER_LIST(archive, "operations", entry->operations, transfer_operation);
    TRANSFER_LIST(archive, "waits", entry->waits, transfer_wait);

    transfer_text(archive, "ran_on", entry->ran_on, sizeof(entry->ran_on));
    transfer_flag(archive, "is_restarting", &entry->is_restarting);
    TRANSFER_LIST(archive, "stops", entry->stops, transfer_stop);
    transfer_number(archive, "often_until_ms", &entry->often_until_ms);
}

static void transfer_record(struct archive archive, struct tracker_record *record)
{
    struct archive item;

    transfer_number(archive, "answered_ms", &record->answered_ms);
    transfer_number(archive, "current_ms", &record->current_ms);
    for (size_t i = 0; open_item(archive, "services", i, record->services.count, &item); i++) {
        if (archive.is_reading)
            transfer_service(item, tracker_record_get(record, q_json_string(item.object, "name")));
        else
            transfer_service(item, record->services.items[i]);
    }
}

/* ---- the whole record ---- */

void tracker_record_encode(struct tracker_record *record, struct q_buf *out)
{
    struct archive archive = {.object = json_object()};
    uint64_t checksum;
    char *text;

    transfer_record(archive, record);
    text = q_json_dumps(archive.object, JSON_COMPACT);
    json_decref(archive.object);
    if (text == NULL) {
        out->failed = true;
        return;
    }
    checksum = hash_bytes(HASH_START, text, strlen(text));
    q_buf_append(out, &checksum, sizeof(checksum));
    q_buf_append(out, text, strlen(text));
    free(text);
}

void tracker_record_decode(struct tracker_record *record, const uint8_t *bytes, size_t size)
{
    struct archive archive = {.is_reading = true};
    uint64_t checksum;

    if (size < sizeof(checksum))
        return;
    memcpy(&checksum, bytes, sizeof(checksum));
    bytes += sizeof(checksum);
    size -= sizeof(checksum);
    if (checksum != hash_bytes(HASH_START, bytes, size))
        return;
    archive.object = q_json_parse(bytes, size, 0, NULL);
    transfer_record(archive, record);
    json_decref(archive.object);
}
