/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * In etcd's JSON, bytes are base64 and 64-bit numbers are strings. Fields that are false, 0 or empty are
 * omitted.
 */
#include "qnetd/etcd/txn.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "common/base/text.h"
#include "common/control/json.h"

#define ID_DIGITS 16
#define OWNER_WORD "owner "
#define OWNER_LINE_SIZE (strlen(OWNER_WORD) + ID_DIGITS + 1)

/* ---- requests ------------------------------------------------------------------------------------------ */

/* Concatenates two texts and `size` bytes, and returns them as a JSON string in base64. */
static json_t *encode(const char *first, const char *second, const void *bytes, size_t size)
{
    struct q_buf plain = {0};
    unsigned char *text;
    json_t *string = NULL;

    text_append(&plain, "%s%s", first, second);
    q_buf_append(&plain, bytes, size);
    text = malloc(plain.size / 3 * 4 + 5);
    if (text != NULL && !plain.failed) {
        EVP_EncodeBlock(text, q_buf_bytes(&plain), (int)plain.size);
        string = json_string_nocheck((char *)text);
    }
    free(text);
    q_buf_fini(&plain);
    return string;
}

static json_t *arbiter_key(const char *prefix, uint64_t id)
{
    char digits[ID_DIGITS + 1];

    snprintf(digits, sizeof(digits), "%016" PRIx64, id);
    return encode(prefix, "/arbiters/", digits, ID_DIGITS);
}

/* Builds the condition that a key was created at this revision. A missing key's revisions compare as 0. */
static json_t *created_at(json_t *key, uint64_t revision)
{
    json_t *object = json_object();

    q_json_set(&object, "key", key);
    q_json_set_text(&object, "target", "CREATE");
    q_json_set(&object, "create_revision", json_sprintf("%" PRIu64, revision));
    return object;
}

static json_t *modified_at(json_t *key, uint64_t revision)
{
    json_t *object = json_object();

    q_json_set(&object, "key", key);
    q_json_set_text(&object, "target", "MOD");
    q_json_set(&object, "mod_revision", json_sprintf("%" PRIu64, revision));
    return object;
}

static json_t *put(json_t *key, json_t *value)
{
    return json_pack("{s:{s:o, s:o}}", "request_put", "key", key, "value", value);
}

static json_t *get(json_t *key)
{
    return json_pack("{s:{s:o}}", "request_range", "key", key);
}

static json_t *delete_key(json_t *key)
{
    return json_pack("{s:{s:o}}", "request_delete_range", "key", key);
}

/* Returns an array with this one item. */
static json_t *list_of(json_t *item)
{
    return json_pack("[o]", item);
}

/* Builds the operation that reads the group's ID, or sets it to this arbiter's ID if there is none yet. */
static json_t *join_group(const char *prefix, uint64_t id)
{
    json_t *key = encode(prefix, "/group", "", 0);
    json_t *txn = json_object();
    char digits[ID_DIGITS + 1];

    snprintf(digits, sizeof(digits), "%016" PRIx64, id);
    q_json_set(&txn, "compare", list_of(created_at(json_incref(key), 0)));
    q_json_set(&txn, "success", list_of(put(json_incref(key), encode(digits, "", "", 0))));
    q_json_set(&txn, "failure", list_of(get(key)));
    return json_pack("{s:o}", "request_txn", txn);
}

json_t *etcd_txn_keepalive(const char *prefix, uint64_t id, uint64_t made, const char *value)
{
    /* The range ends at "/arbiters0" because '0' follows '/' in ASCII, so it covers all of "/arbiters/". */
    json_t *read_all =
        json_pack("{s:{s:o, s:o}}", "request_range", "key", encode(prefix, "/arbiters/", "", 0), "range_end",
                  encode(prefix, "/arbiters0", "", 0));
    json_t *operations =
        json_pack("[o, o]", put(arbiter_key(prefix, id), encode(value, "", "", 0)), read_all);
    json_t *object = json_object();

    if (made == 0)
        q_json_append(&operations, join_group(prefix, id));
    q_json_set(&object, "compare", list_of(created_at(arbiter_key(prefix, id), made)));
    q_json_set(&object, "success", operations);
    return object;
}

json_t *etcd_txn_write(const char *prefix, uint64_t id, const struct owner_action *action,
                       const struct actions *list)
{
    json_t *key = encode(prefix, "/clusters/", actions_bytes(list, action->name), action->name.size), *value;
    json_t *conditions = json_pack("[o, o]", created_at(arbiter_key(prefix, id), action->made),
                                   modified_at(json_incref(key), action->revision));
    char owner[ID_DIGITS + 2];
    json_t *object = json_object();

    if (action->absent != 0)
        q_json_append(&conditions, created_at(arbiter_key(prefix, action->absent), 0));
    snprintf(owner, sizeof(owner), "%016" PRIx64 "\n", action->owner);
    value = encode(OWNER_WORD, owner, actions_bytes(list, action->record), action->record.size);
    q_json_set(&object, "compare", conditions);
    q_json_set(&object, "success", list_of(put(json_incref(key), value)));
    q_json_set(&object, "failure", list_of(get(key)));
    return object;
}

json_t *etcd_txn_read(const char *prefix, struct wire_bytes name)
{
    json_t *key = encode(prefix, "/clusters/", name.data, name.size);
    json_t *object = json_object();

    q_json_set(&object, "compare", list_of(modified_at(json_incref(key), INT64_MAX)));
    q_json_set(&object, "failure", list_of(get(key)));
    return object;
}

json_t *etcd_txn_evict(const char *prefix, uint64_t id, uint64_t revision)
{
    json_t *conditions = json_array();
    json_t *object = json_object();

    if (revision != 0)
        q_json_append(&conditions, modified_at(arbiter_key(prefix, id), revision));
    q_json_set(&object, "compare", conditions);
    q_json_set(&object, "success", list_of(delete_key(arbiter_key(prefix, id))));
    return object;
}

json_t *etcd_txn_batch(json_t *const *txns, size_t count)
{
    json_t *operations = json_array();

    for (size_t i = 0; i < count; i++)
        q_json_append(&operations, json_pack("{s:o}", "request_txn", txns[i]));
    return json_pack("{s:o}", "success", operations);
}

/* ---- answers ------------------------------------------------------------------------------------------- */

static bool decode(const json_t *object, const char *field, struct q_buf *out)
{
    const char *text = json_string_value(json_object_get(object, field));
    size_t length = text != NULL ? strlen(text) : 0;
    uint8_t *room;
    int size;

    q_buf_reset(out);
    if (length < 4 || length > INT32_MAX || (room = q_buf_reserve(out, length)) == NULL)
        return false;
    size = EVP_DecodeBlock(room, (const unsigned char *)text, (int)length);
    if (size < 3)
        return false;
    q_buf_commit(out, (size_t)size - (text[length - 1] == '=') - (text[length - 2] == '='));
    return true;
}

static bool read_revision(const json_t *object, const char *field, uint64_t *revision)
{
    const char *text = json_string_value(json_object_get(object, field));

    return text != NULL && text_parse_number(text, 1, INT64_MAX, revision);
}

static bool read_id(const uint8_t *bytes, uint64_t *id)
{
    char digits[ID_DIGITS + 1] = "";

    memcpy(digits, bytes, ID_DIGITS);
    *id = strtoull(digits, NULL, 16);
    return strspn(digits, "0123456789abcdef") == ID_DIGITS;
}

static const json_t *response(const json_t *txn, size_t index, const char *kind)
{
    return json_object_get(json_array_get(json_object_get(txn, "responses"), index), kind);
}

static const json_t *arbiters_of(const json_t *answer)
{
    return json_object_get(response(answer, 1, "response_range"), "kvs");
}

struct owner_event etcd_txn_keepalive_done(const json_t *answer,
                                           struct owner_peer peers[ETCD_TXN_ARBITERS_MAX])
{
    struct owner_event event = {.type = OWNER_EV_KEEPALIVE_DONE, .answer = OWNER_UNANSWERED, .peers = peers};
    size_t count = json_array_size(arbiters_of(answer));
    bool readable = count > 0 && count <= ETCD_TXN_ARBITERS_MAX;
    struct q_buf key = {0};

    if (!read_revision(json_object_get(answer, "header"), "revision", &event.revision))
        return event;
    for (size_t i = 0; i < count && readable; i++) {
        const json_t *pair = json_array_get(arbiters_of(answer), i);

        readable = decode(pair, "key", &key) && read_revision(pair, "mod_revision", &peers[i].revision);
        /* If a key does not end in an arbiter's ID, use the ID 0. An error here would stop all arbiters. */
        if (key.size < ID_DIGITS || !read_id(q_buf_bytes(&key) + key.size - ID_DIGITS, &peers[i].id))
            peers[i].id = 0;
    }
    q_buf_fini(&key);
    if (!json_is_true(json_object_get(answer, "succeeded"))) {
        event.answer = OWNER_REFUSED;
    } else if (readable) {
        event.answer = OWNER_DONE;
        event.peer_count = count;
    }
    return event;
}

bool etcd_txn_peer_value(const json_t *answer, size_t index, struct q_buf *value)
{
    return decode(json_array_get(arbiters_of(answer), index), "value", value);
}

uint64_t etcd_txn_group(const json_t *answer, uint64_t id)
{
    const json_t *txn = response(answer, 2, "response_txn");
    const json_t *pair = json_array_get(json_object_get(response(txn, 0, "response_range"), "kvs"), 0);
    struct q_buf value = {0};

    if (json_is_true(json_object_get(txn, "succeeded")))
        return id;
    if (!decode(pair, "value", &value) || value.size != ID_DIGITS || !read_id(q_buf_bytes(&value), &id))
        id = 0;
    q_buf_fini(&value);
    return id;
}

static bool read_cluster(const json_t *pair, struct q_buf *value, struct owner_event *event)
{
    if (!read_revision(pair, "mod_revision", &event->revision) || !decode(pair, "value", value) ||
        value->size < OWNER_LINE_SIZE || memcmp(q_buf_bytes(value), OWNER_WORD, strlen(OWNER_WORD)) != 0)
        return false;
    event->record = (struct wire_bytes){q_buf_bytes(value) + OWNER_LINE_SIZE, value->size - OWNER_LINE_SIZE};
    return read_id(q_buf_bytes(value) + strlen(OWNER_WORD), &event->owner);
}

struct owner_event etcd_txn_written(const json_t *answer, size_t index, struct q_buf *value)
{
    struct owner_event event = {.type = OWNER_EV_WRITTEN, .answer = OWNER_UNANSWERED};
    const json_t *txn = response(answer, index, "response_txn");
    const json_t *range = response(txn, 0, "response_range");
    const json_t *pair = json_array_get(json_object_get(range, "kvs"), 0);

    if (json_is_true(json_object_get(txn, "succeeded"))) {
        if (read_revision(json_object_get(answer, "header"), "revision", &event.revision))
            event.answer = OWNER_DONE;
    } else if (json_is_object(range) && (pair == NULL || read_cluster(pair, value, &event))) {
        event.answer = OWNER_REFUSED;
    }
    return event;
}
