/* SPDX-License-Identifier: BSD-3-Clause */
/* What --check says about a systemd unit: if it is stopped, or would not start at the next boot, that is a
 * problem with a remedy. */
#include <string.h>

#include <jansson.h>

#include "certs/tools/check_host.h"
#include "tests/unit/support/unit.h"

static void assert_said(const char *shown, const char *level, const char *words)
{
    struct check check;
    json_t *first;

    check_begin(&check, true);
    check_unit_state(&check, "corosync-qnetd", shown);
    first = json_array_get(check.array, 0);
    if (level == NULL) {
        assert_null(first);
    } else {
        assert_string_equal(json_string_value(json_object_get(first, "level")), level);
        assert_non_null(strstr(json_string_value(json_object_get(first, "text")), words));
    }
    assert_int_equal(check.problems, level != NULL && strcmp(level, "problem") == 0);
    json_decref(check.array);
}

static void a_unit_that_stays(void **state)
{
    (void)state;
    assert_said("LoadState=loaded\nActiveState=active\nUnitFileState=enabled\n", "good", "started at boot");
    assert_said("LoadState=loaded\nActiveState=reloading\nUnitFileState=enabled\n", "good",
                "started at boot");
}

static void a_unit_that_is_gone_after_a_reboot(void **state)
{
    (void)state;
    assert_said("LoadState=loaded\nActiveState=active\nUnitFileState=disabled\n", "problem",
                "run systemctl enable corosync-qnetd.");
}

static void a_unit_that_does_not_run(void **state)
{
    (void)state;
    assert_said("LoadState=loaded\nActiveState=inactive\nUnitFileState=disabled\n", "problem",
                "systemctl enable --now corosync-qnetd");
    assert_said("LoadState=loaded\nActiveState=failed\nUnitFileState=enabled\n", "problem",
                "journalctl -u corosync-qnetd");
    assert_said("LoadState=loaded\nActiveState=activating\nUnitFileState=enabled\n", "problem",
                "is not running");
    assert_said("LoadState=masked\nActiveState=inactive\nUnitFileState=masked\n", "problem",
                "and is not started at boot");
}

static void where_there_is_no_unit_nothing_is_said(void **state)
{
    (void)state;
    assert_said("LoadState=not-found\nActiveState=inactive\nUnitFileState=\n", NULL, NULL);
    assert_said("", NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_unit_that_stays),
        cmocka_unit_test(a_unit_that_is_gone_after_a_reboot),
        cmocka_unit_test(a_unit_that_does_not_run),
        cmocka_unit_test(where_there_is_no_unit_nothing_is_said),
    };

    return cmocka_run_group_tests_name("check_unit", tests, NULL, NULL);
}
