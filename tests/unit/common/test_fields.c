/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/fields.h"
#include "tests/unit/support/unit.h"

static void only_whole_keys_and_values_match(void **state)
{
    const char *line = "revote=no vote=promised_earlier empty= 7 ids=12,3";

    (void)state;
    assert_true(fields_is(line, "vote", "promised_earlier"));
    assert_false(fields_is(line, "vote", "promised") || fields_is(line, "vote", "no"));
    assert_null(fields_find(line, "id"));
    assert_int_equal(fields_number(line, "empty"), 0);
    assert_true(fields_has_id(line, "ids", 3) && !fields_has_id(line, "ids", 1));
}

static void a_full_line_cuts_no_number(void **state)
{
    char line[FIELDS_SIZE] = "";
    const char *list;

    (void)state;
    for (uint32_t id = 10000; id < 11000; id++)
        fields_add_id(line, "nodes", id);
    assert_in_range(strlen(line), FIELDS_SIZE - 6, FIELDS_SIZE - 1);
    list = fields_find(line, "nodes");
    for (uint32_t id = 10000; list != NULL; id++)
        assert_int_equal(fields_next_id(&list), id);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_whole_keys_and_values_match),
        cmocka_unit_test(a_full_line_cuts_no_number),
    };

    cmocka_set_message_output(CM_OUTPUT_TAP);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
