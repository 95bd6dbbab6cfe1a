/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/cause.h"
#include "common/os/event_log.h"
#include "tests/unit/support/unit.h"

TEST(lookup_matches_only_whole_keys_and_values)
{
    const char *line = "revote=no vote=promised_earlier empty= 7 ids=12,3";

    assert_true(fields_is(line, "vote", "promised_earlier"));
    assert_false(fields_is(line, "vote", "promised") || fields_is(line, "vote", "no"));
    assert_null(fields_find(line, "id"));
    assert_int_equal(fields_number(line, "empty"), 0);
    assert_true(fields_has_id(line, "ids", 3) && !fields_has_id(line, "ids", 1));
}

TEST(adding_ids_to_a_full_line_never_truncates_an_id)
{
    char line[FIELDS_SIZE] = "";
    const char *list;

    for (uint32_t id = 10000; id < 11000; id++)
        fields_add_id(line, "nodes", id);
    assert_in_range(strlen(line), FIELDS_SIZE - 6, FIELDS_SIZE - 1);
    list = fields_find(line, "nodes");
    for (uint32_t id = 10000; list != NULL; id++)
        assert_int_equal(fields_next_id(&list), id);
}

TEST(every_cause_name_parses_to_its_code)
{
    for (int code = 1; code < VOTE_OTHER; code++)
        assert_int_equal(cause_read(fields_of("vote=%s", cause_vote_names[code]).line).vote, code);
    for (int code = 1; code < WAIT_OTHER; code++)
        assert_int_equal(cause_read(fields_of("wait=%s", cause_wait_names[code]).line).wait, code);
    for (int code = 1; code < RULE_OTHER; code++)
        assert_int_equal(cause_read(fields_of("rule=%s", cause_rule_names[code]).line).rule, code);
    for (int code = 1; code < DECIDED_OTHER; code++)
        assert_int_equal(cause_read(fields_of("decided=%s", cause_decided_names[code]).line).decided, code);
    assert_int_equal(cause_read(EVENT_LOG_DEVICE_STOPPED).vote, VOTE_STOPPED);
    assert_int_equal(cause_read(EVENT_LOG_GRANTED).vote, VOTE_GRANTED);
    assert_int_equal(cause_read(EVENT_LOG_FORCED).vote, VOTE_FORCED);
}

TEST(unknown_cause_name_is_distinguished_from_a_missing_one)
{
    const struct cause cause = cause_read("vote=undecided wait=full_moon");

    assert_int_equal(cause.wait, WAIT_OTHER);
    assert_int_equal(cause.rule, RULE_NONE);
}
