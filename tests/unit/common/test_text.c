/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the search for a setting in a file such as a systemd unit. */
#include "common/base/text.h"
#include "tests/unit/support/unit.h"

static bool is_before_lrm(const char *unit)
{
    return text_has_setting(unit, "Before", "lrm");
}

TEST(setting_is_found_only_under_its_key_and_outside_comments)
{
    assert_true(is_before_lrm("[Unit]\n  Before=crm lrm"));
    assert_true(text_has_setting("[Service]\n  ExecStart=\n", "ExecStart", ""));
    assert_false(is_before_lrm("Before=crm\nAfter=lrm\n#Before=lrm\n"));
}

TEST(backslash_continues_a_setting)
{
    assert_true(is_before_lrm("Before=dlm \\\n  crm \\\n  lrm\n"));
    assert_true(is_before_lrm("Before=crm \\\n# a comment\n  lrm\n"));
    assert_false(is_before_lrm("Before=crm \\\n; lrm\n"));
    assert_false(is_before_lrm("Before=crm \\\n\nAfter=lrm\n"));
    assert_false(is_before_lrm("Description=a \\\nBefore=lrm\n"));
    assert_false(is_before_lrm("Before=crm \\"));
}
