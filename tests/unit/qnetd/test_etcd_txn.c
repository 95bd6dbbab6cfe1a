/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests that etcd transactions have all the conditions that owner.h demands, and that a malformed response
 * counts as no answer.
 */
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "common/base/array.h"
#include "qnetd/etcd/txn.h"
#include "tests/unit/support/unit.h"

#define HEADER "'header':{'revision':'7'},"
#define BATCH(txn) "{" HEADER "'succeeded':true,'responses':[{'response_txn':{" txn "}}]}"
#define READ(range) BATCH("'responses':[{'response_range':{" range "}}]")

/* Parses JSON in which ' stands for ", and <text> for a string that is encoded in base64. */
static json_t *json(const char *text)
{
    unsigned char plain[1024], *to = plain;
    json_t *value;

    for (; *text != '\0'; text++) {
        *to++ = strchr("'<>", *text) != NULL ? '"' : (unsigned char)*text;
        if (*text == '<') {
            int length = (int)strcspn(text + 1, ">");

            to += EVP_EncodeBlock(to, (const unsigned char *)text + 1, length);
            text += length;
        }
    }
    value = json_loadb((char *)plain, (size_t)(to - plain), 0, NULL);
    assert_non_null(value);
    return value;
}

static void assert_conditions(json_t *txn, const char *text)
{
    json_t *wanted = json(text);

    if (!json_equal(json_object_get(txn, "compare"), wanted))
        fail_msg("%s", json_dumps(txn, 0));
    json_decref(wanted);
    json_decref(txn);
}

TEST(transactions_carry_the_expected_compare_conditions)
{
    struct owner_action write = {.made = 3, .revision = 5, .owner = 1, .absent = 2};
    struct actions list;

    actions_init(&list, sizeof(write));
    write.name = actions_put(&list, "C", 1);
    assert_conditions(etcd_txn_write("p", 1, &write, &list),
                      "[{'key':<p/arbiters/0000000000000001>,'target':'CREATE','create_revision':'3'},"
                      "{'key':<p/clusters/C>,'target':'MOD','mod_revision':'5'},"
                      "{'key':<p/arbiters/0000000000000002>,'target':'CREATE','create_revision':'0'}]");
    assert_conditions(etcd_txn_keepalive("p", 1, 3, "x"),
                      "[{'key':<p/arbiters/0000000000000001>,'target':'CREATE','create_revision':'3'}]");
    assert_conditions(etcd_txn_evict("p", 2, 9),
                      "[{'key':<p/arbiters/0000000000000002>,'target':'MOD','mod_revision':'9'}]");
    actions_fini(&list);
}

TEST(write_responses_are_parsed_and_malformed_ones_count_as_unanswered)
{
    static const struct {
        const char *text;
        enum owner_answer answer;
        uint64_t revision, owner, record_size;
    } cases[] = {
        {BATCH("'succeeded':true"), OWNER_DONE, 7, 0, 0},
        {READ(""), OWNER_REFUSED, 0, 0, 0},
        {READ("'kvs':[{'mod_revision':'4','value':<owner 00000000000000ff\n>}]"), OWNER_REFUSED, 4, 255, 0},
        {READ("'kvs':[{'mod_revision':'4','value':<owner 00000000000000ff\nab>}]"), OWNER_REFUSED, 4, 255, 2},
        {READ("'kvs':[{'mod_revision':'4','value':<owner 00000000000000fx\n>}]"), .answer = OWNER_UNANSWERED},
        {READ("'kvs':[{'value':<owner 00000000000000ff\n>}]"), .answer = OWNER_UNANSWERED},
        {READ("'kvs':[{'mod_revision':'4'}]"), .answer = OWNER_UNANSWERED},
        {BATCH(""), .answer = OWNER_UNANSWERED},
        {"{" HEADER "'succeeded':true}", .answer = OWNER_UNANSWERED},
    };
    struct q_buf value = {0};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        json_t *answer = json(cases[i].text);
        struct owner_event event = etcd_txn_written(answer, 0, &value);

        json_decref(answer);
        assert_int_equal(event.answer, cases[i].answer);
        if (event.answer == OWNER_UNANSWERED)
            continue;
        assert_int_equal(event.revision, cases[i].revision);
        assert_int_equal(event.owner, cases[i].owner);
        assert_int_equal(event.record.size, cases[i].record_size);
    }
    q_buf_fini(&value);
}

static void assert_group(const char *txn, uint64_t wanted)
{
    json_t *answer = json_pack("{s:[{}, {}, {s:o}]}", "responses", "response_txn", json(txn));

    assert_int_equal(etcd_txn_group(answer, 5), wanted);
    json_decref(answer);
}

TEST(group_id_is_parsed_from_the_etcd_response)
{
    assert_group("{'succeeded':true}", 5);
    assert_group("{'responses':[{'response_range':{'kvs':[{'value':<00000000000000ff>}]}}]}", 255);
    assert_group("{'responses':[{'response_range':{'kvs':[{'value':<ff>}]}}]}", 0);
    assert_group("{}", 0);
}
