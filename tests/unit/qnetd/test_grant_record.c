/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests that a grant record decodes to what was encoded, and that a damaged record is rejected. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "qnetd/logic/grant_record.h"
#include "tests/unit/support/unit.h"

static uint32_t two_ids[] = {1, UINT32_MAX};
static struct grant_holder three_holders[] = {{1, 19000}, {2, 0}, {UINT32_MAX, UINT32_MAX}};

static struct wire_bytes bytes_of(const char *text)
{
    return (struct wire_bytes){(const uint8_t *)text, strlen(text)};
}

static struct grant_record sample(void)
{
    return (struct grant_record){
        .name = bytes_of("lab"), .active = {two_ids, 2}, .holders = three_holders, .holder_count = 3};
}

/* Decodes from a heap copy of the exact size, so that a sanitizer catches any overread. */
static enum q_err decode(struct grant_record *record, const uint8_t *bytes, size_t size)
{
    uint8_t *copy = malloc(size > 0 ? size : 1);
    enum q_err err;

    assert_non_null(copy);
    if (size > 0)
        memcpy(copy, bytes, size);
    err = grant_record_decode(record, copy, size);
    free(copy);
    return err;
}

static enum q_err decode_text(struct grant_record *record, const char *text)
{
    return decode(record, (const uint8_t *)text, strlen(text));
}

static void check_round_trip(const struct grant_record *record)
{
    struct grant_record back;
    struct q_buf buf;

    q_buf_init(&buf);
    grant_record_encode(&buf, record);
    assert_false(buf.failed);
    assert_true(buf.size <= GRANT_RECORD_SIZE_MAX);
    assert_int_equal(decode(&back, q_buf_bytes(&buf), buf.size), Q_OK);
    assert_int_equal(back.name.size, record->name.size);
    if (record->name.size > 0)
        assert_memory_equal(back.name.data, record->name.data, record->name.size);
    assert_true(cluster_identity_equal(&back.identity, &record->identity));
    assert_true(node_set_equal(&back.active, &record->active));
    assert_true(node_set_equal(&back.config, &record->config));
    assert_int_equal(back.holder_count, record->holder_count);
    for (uint32_t i = 0; i < back.holder_count; i++) {
        assert_true(back.holders[i].node_id == record->holders[i].node_id);
        assert_true(back.holders[i].lease_ms == record->holders[i].lease_ms);
    }
    grant_record_fini(&back);
    q_buf_fini(&buf);
}

TEST(record_survives_encoding_and_decoding)
{
    struct grant_record record = sample();
    uint8_t every_byte[256];

    check_round_trip(&record);
    memset(record.identity.bytes, 0xa5, sizeof(record.identity.bytes));
    check_round_trip(&record);
    record.holder_count = 0;
    check_round_trip(&record);
    record.active = (struct node_set){NULL, 0};
    check_round_trip(&record);
    record.name = (struct wire_bytes){NULL, 0};
    check_round_trip(&record);
    for (size_t i = 0; i < sizeof(every_byte); i++)
        every_byte[i] = (uint8_t)i;
    record.name = (struct wire_bytes){every_byte, sizeof(every_byte)};
    check_round_trip(&record);
}

TEST(largest_possible_record_can_be_decoded)
{
    static uint8_t name[32767];
    struct grant_record record = {.name = {name, sizeof(name)}};
    uint32_t *ids = malloc(GRANT_RECORD_HOLDERS_MAX * sizeof(*ids));
    struct grant_holder *holders = malloc(GRANT_RECORD_HOLDERS_MAX * sizeof(*holders));

    assert_non_null(ids);
    assert_non_null(holders);
    for (uint32_t i = 0; i < GRANT_RECORD_HOLDERS_MAX; i++) {
        ids[i] = UINT32_MAX - GRANT_RECORD_HOLDERS_MAX + 1 + i;
        holders[i] = (struct grant_holder){ids[i], UINT32_MAX};
    }
    record.active = (struct node_set){ids, GRANT_RECORD_HOLDERS_MAX};
    record.config = record.active;
    record.holders = holders;
    record.holder_count = GRANT_RECORD_HOLDERS_MAX;
    check_round_trip(&record);
    free(ids);
    free(holders);
}

TEST(encoded_record_matches_the_documented_format)
{
    uint32_t ids[] = {1, 2, 3};
    struct grant_holder holders[] = {{1, 19000}};
    struct grant_record record = {.name = bytes_of("lab"),
                                  .active = {ids, 2},
                                  .config = {ids, 3},
                                  .holders = holders,
                                  .holder_count = 1};
    static const char body[] =
        "quorate-grants 1\ncluster 6c6162\nactive 1,2\nconfig 1,2,3\nholder 1 19000\nend ";
    struct q_buf buf;

    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    assert_int_equal(buf.size, strlen(body) + strlen("12345678\n"));
    assert_memory_equal(q_buf_bytes(&buf), body, strlen(body));
    q_buf_fini(&buf);
}

TEST(truncated_record_is_rejected)
{
    struct grant_record record = sample();
    struct grant_record back;
    struct q_buf buf;

    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    for (size_t size = 0; size < buf.size; size++)
        assert_int_equal(decode(&back, q_buf_bytes(&buf), size), Q_ERR_INVALID);
    q_buf_fini(&buf);
}

TEST(record_with_any_changed_byte_is_rejected)
{
    struct grant_record record = sample();
    struct grant_record back;
    struct q_buf buf;
    uint8_t *bytes;

    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    bytes = malloc(buf.size);
    assert_non_null(bytes);
    memcpy(bytes, q_buf_bytes(&buf), buf.size);
    for (size_t i = 0; i < buf.size; i++) {
        uint8_t right = bytes[i];

        for (int wrong = 0; wrong < 256; wrong++) {
            bytes[i] = (uint8_t)wrong;
            if (bytes[i] != right)
                assert_int_equal(grant_record_decode(&back, bytes, buf.size), Q_ERR_INVALID);
        }
        bytes[i] = right;
    }
    free(bytes);
    q_buf_fini(&buf);
}

TEST(record_with_a_missing_or_extra_byte_is_rejected)
{
    struct grant_record record = sample();
    struct grant_record back;
    struct q_buf buf;
    uint8_t *bytes;

    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    bytes = malloc(buf.size + 1);
    assert_non_null(bytes);
    for (size_t i = 0; i < buf.size; i++) { /* delete byte i */
        memcpy(bytes, q_buf_bytes(&buf), i);
        memcpy(bytes + i, q_buf_bytes(&buf) + i + 1, buf.size - i - 1);
        assert_int_equal(decode(&back, bytes, buf.size - 1), Q_ERR_INVALID);
    }
    for (size_t i = 0; i <= buf.size; i++) { /* insert a byte before byte i */
        memcpy(bytes, q_buf_bytes(&buf), i);
        bytes[i] = i % 2 == 0 ? '\n' : '0';
        memcpy(bytes + i + 1, q_buf_bytes(&buf) + i, buf.size - i);
        assert_int_equal(decode(&back, bytes, buf.size + 1), Q_ERR_INVALID);
    }
    free(bytes);
    q_buf_fini(&buf);
}

/* Decodes a record after appending the "end" line with the correct checksum. */
static enum q_err decode_closed(struct grant_record *record, const char *body)
{
    uint32_t crc = UINT32_MAX;
    char end[32];
    char *text = malloc(strlen(body) + sizeof(end));
    enum q_err err;

    assert_non_null(text);
    for (const char *at = body; *at != '\0'; at++) {
        crc ^= (uint8_t)*at;
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (0xedb88320u & (0u - (crc & 1)));
    }
    snprintf(end, sizeof(end), "end %08x\n", ~crc);
    err = decode_text(record, strcat(strcpy(text, body), end));
    free(text);
    return err;
}

/* The checksums are correct here, but the contents are not allowed. */
TEST(invalid_content_is_rejected_despite_a_correct_checksum)
{
    static const char *const bodies[] = {
        "quorate-grants 2\ncluster 6c\nactive -\nconfig -\n", /* another version */
        "quorate-grants 1\ncluster 6C\nactive -\nconfig -\n", /* hex digits must be lower case */
        "quorate-grants 1\ncluster 6g\nactive -\nconfig -\n",
        "quorate-grants 1\ncluster 6\nactive -\nconfig -\n", /* half a byte */
        "quorate-grants 1\ncluster 6c\nactive -\n",          /* the configuration is missing */
        "quorate-grants 1\ncluster 6c\nactive -\nconfig 2,1\n",
        "quorate-grants 1\ncluster 6c\nactive \nconfig -\n", /* an empty list must be "-" */
        "quorate-grants 1\ncluster 6c\nactive 1,\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive 2,1\nconfig -\n", /* IDs must ascend, without duplicates */
        "quorate-grants 1\ncluster 6c\nactive 1,1\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive 01\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive 4294967296\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive 99999999999999999999\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 1\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 1 \n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 1 -1\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 1 4294967296\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 2 5\nholder 1 5\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nholder 1 5\nholder 1 6\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nextended 1 0\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nextended 1 30\nwithdrawal 0\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nsomething else\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nextended 2 30\nextended 1 30\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nnext 000000000000000g\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\ncurrent - - 5\n",
        /* A value is missing. */
        "quorate-grants 1\ncluster 6c\nidentity \nactive -\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nagreement 0000000000000001 30 -\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\ncurrent 1  5\n",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\ncurrent 1 -\n",
        /* A keyword is missing. */
        "quorate-grants 1\n6c\nactive -\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nidentity a5a5a5a5-a5a5-a5a5-a5a5-a5a5a5a5a5a5-\nconfig -\n",
        "quorate-grants 1\ncluster 6c\nactive --\n",
        /* The end of a line, or of the record, is missing. */
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nnext 0000000000000001",
        "quorate-grants 1\ncluster 6c\nactive -\nconfig -\nextended 1 30",
        "quorate-grants 1\ncluster 6c\n",
        "quorate-grants 1\n",
        "",
    };
    struct grant_record record;

    assert_int_equal(decode_closed(&record, "quorate-grants 1\ncluster 6c\nactive -\nconfig -\n"), Q_OK);
    grant_record_fini(&record);
    for (size_t i = 0; i < ARRAY_COUNT(bodies); i++)
        assert_int_equal(decode_closed(&record, bodies[i]), Q_ERR_INVALID);
}

TEST(oversized_record_is_rejected)
{
    struct grant_record record;
    uint8_t *bytes = calloc(1, GRANT_RECORD_SIZE_MAX + 1);

    assert_non_null(bytes);
    assert_int_equal(grant_record_decode(&record, bytes, GRANT_RECORD_SIZE_MAX + 1), Q_ERR_INVALID);
    free(bytes);
}

TEST(oversized_record_is_rejected_even_if_it_is_well_formed)
{
    static char body[GRANT_RECORD_SIZE_MAX + 64] = "quorate-grants 1\ncluster ";
    struct grant_record record;

    memset(body + strlen(body), 'a', GRANT_RECORD_SIZE_MAX);
    strcat(body, "\nactive -\nconfig -\n");
    assert_int_equal(decode_closed(&record, body), Q_ERR_INVALID);
}

TEST(record_with_too_many_holders_is_rejected)
{
    static char body[GRANT_RECORD_HOLDERS_MAX * 20];
    struct grant_record record;
    size_t used = (size_t)snprintf(body, sizeof(body), "quorate-grants 1\ncluster 6c\nactive -\nconfig -\n");

    for (uint32_t i = 1; i <= GRANT_RECORD_HOLDERS_MAX + 1; i++)
        used += (size_t)snprintf(body + used, sizeof(body) - used, "holder %u 1\n", i);
    assert_int_equal(decode_closed(&record, body), Q_ERR_INVALID);
}

/* Clients with disjoint node lists can make their union arbitrarily large. The record must stay readable. */
TEST(oversized_node_list_is_recorded_as_unknown)
{
    static uint32_t ids[GRANT_RECORD_HOLDERS_MAX + 1];
    struct grant_record record = sample();
    struct grant_record back;
    struct q_buf buf;

    for (uint32_t i = 0; i <= GRANT_RECORD_HOLDERS_MAX; i++)
        ids[i] = i + 1;
    record.config = (struct node_set){ids, GRANT_RECORD_HOLDERS_MAX + 1};
    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    assert_int_equal(decode(&back, q_buf_bytes(&buf), buf.size), Q_OK);
    assert_int_equal(back.config.count, 0);
    assert_true(node_set_equal(&back.active, &record.active));
    assert_int_equal(back.holder_count, record.holder_count);
    grant_record_fini(&back);
    q_buf_fini(&buf);
}

/* ---- file names ---- */

static void check_file_name(const char *name)
{
    assert_true(strlen(name) < GRANT_RECORD_FILE_NAME_SIZE);
    assert_true(strlen(name) > strlen(".grants"));
    assert_string_equal(name + strlen(name) - strlen(".grants"), ".grants");
    assert_int_equal(strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"),
                     strlen(name));
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Tries every name of one or two bytes, to show that the escaping is unambiguous. */
TEST(distinct_short_cluster_names_get_distinct_file_names)
{
    const size_t count = 256 + 256 * 256;
    char(*names)[GRANT_RECORD_FILE_NAME_SIZE] = calloc(count, GRANT_RECORD_FILE_NAME_SIZE);
    uint8_t bytes[2];
    size_t used = 0;

    assert_non_null(names);
    for (int a = 0; a < 256; a++) {
        bytes[0] = (uint8_t)a;
        grant_record_file_name((struct wire_bytes){bytes, 1}, names[used]);
        check_file_name(names[used++]);
        for (int b = 0; b < 256; b++) {
            bytes[1] = (uint8_t)b;
            grant_record_file_name((struct wire_bytes){bytes, 2}, names[used]);
            check_file_name(names[used++]);
        }
    }
    assert_int_equal(used, count);
    qsort(names, count, GRANT_RECORD_FILE_NAME_SIZE, compare_names);
    for (size_t i = 1; i < count; i++)
        assert_string_not_equal(names[i - 1], names[i]);
    free(names);
}

TEST(file_name_escapes_only_unsafe_characters)
{
    char name[GRANT_RECORD_FILE_NAME_SIZE];

    grant_record_file_name(bytes_of("Lab-1"), name);
    assert_string_equal(name, "Lab-1.grants");
    grant_record_file_name(bytes_of("../a b"), name);
    assert_string_equal(name, "_2e_2e_2fa_20b.grants");
}

/*
 * Names above a length limit are hashed. Names that differ only in their last byte must get distinct file
 * names, both below and above that limit.
 */
TEST(distinct_long_cluster_names_get_distinct_file_names)
{
    static uint8_t bytes[4096];
    char one[GRANT_RECORD_FILE_NAME_SIZE];
    char other[GRANT_RECORD_FILE_NAME_SIZE];

    for (int kind = 0; kind < 2; kind++) {
        memset(bytes, kind == 0 ? 'x' : ' ', sizeof(bytes));
        for (size_t size = 1; size < sizeof(bytes); size += size < 200 ? 1 : 97) {
            grant_record_file_name((struct wire_bytes){bytes, size}, one);
            check_file_name(one);
            grant_record_file_name((struct wire_bytes){bytes, size + 1}, other);
            assert_string_not_equal(one, other);
            bytes[size - 1] = 'y';
            grant_record_file_name((struct wire_bytes){bytes, size}, other);
            assert_string_not_equal(one, other);
            bytes[size - 1] = bytes[size];
        }
    }
}

/* "_.grants" is not a hidden file, and is unique, because in other names two hex digits follow each "_". */
TEST(empty_cluster_name_gets_a_valid_file_name)
{
    char name[GRANT_RECORD_FILE_NAME_SIZE];

    grant_record_file_name((struct wire_bytes){NULL, 0}, name);
    assert_string_equal(name, "_.grants");
}

TEST(agreement_and_extended_leases_survive_encoding_and_decoding)
{
    uint32_t nodes[] = {1, 2};
    struct extended_holder extended[] = {{1, 300, 7, {nodes, 2}, 10460},
                                         {.node_id = 2, .seconds = WIRE_FOREVER_S}};
    const struct grant_record written = {.name = {(const uint8_t *)"C", 1},
                                         .agreement = {UINT64_C(0x8c01d2e3f4a5b6c7),
                                                       9,
                                                       300,
                                                       5807,
                                                       {nodes, 2},
                                                       5,
                                                       true,
                                                       {{nodes, 1}, 28, 1000, {nodes + 1, 1}}},
                                         .extended = extended,
                                         .extended_count = 2};
    static const char lines[] =
        "\nagreement 8c01d2e3f4a5b6c7 300 5807 1,2\nnext 0000000000000009\nreplaced 0000000000000005\n"
        "stale_node wait\ncurrent 1 2 1000 000000000000001c\n"
        "extended 1 300 0000000000000007 1,2\nwithdrawal 10460\nextended 2 4294967295\nend ";
    struct q_buf first = {0}, second = {0};
    struct grant_record read;

    grant_record_encode(&first, &written);
    assert_non_null(memmem(q_buf_bytes(&first), first.size, lines, strlen(lines)));
    for (size_t size = 0; size < first.size; size++)
        assert_int_equal(grant_record_decode(&read, q_buf_bytes(&first), size), Q_ERR_INVALID);
    assert_int_equal(grant_record_decode(&read, q_buf_bytes(&first), first.size), Q_OK);
    grant_record_encode(&second, &read);
    assert_int_equal(second.size, first.size);
    assert_memory_equal(q_buf_bytes(&second), q_buf_bytes(&first), first.size);
    grant_record_fini(&read);
    q_buf_fini(&first);
    q_buf_fini(&second);
}
