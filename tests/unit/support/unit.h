/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What every unit test includes: cmocka, and macros that define a test case and register it.
 *
 *     FIXTURE(set_up, tear_down);
 *
 *     TEST(append_beyond_the_limit_fails)
 *     {
 *         struct q_buf *buf = *state;
 *         ...
 *     }
 *
 * unit.c supplies main(). It runs all cases in the order of their definition, or only the case that is named
 * on the command line. A case's name says what is done and what must follow.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_UNIT_H
#define QUORATE_TESTS_UNIT_SUPPORT_UNIT_H

/* cmocka.h needs these headers, but does not include them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

/* cmocka 2 deprecates assert_in_range(), but Debian 12 lacks its successors. */
#define CMOCKA_DISABLE_DEPRECATION_WARNINGS
#include <cmocka.h>

/* The functions that run before and after a test. Either may be NULL. */
struct unit_fixture {
    CMFixtureFunction set_up;
    CMFixtureFunction tear_down;
};

/* FIXTURE() and GROUP_FIXTURE() override the empty defaults in unit.c. */
extern struct unit_fixture unit_case_fixture, unit_group_fixture;

/* Adds a case to the program. `line` is the line of its definition, by which the cases are ordered. */
void unit_register(const char *name, CMUnitTestFunction run, struct unit_fixture fixture, int line);

/* Names the functions that run before and after each TEST() of the file. */
#define FIXTURE(set_up, tear_down) struct unit_fixture unit_case_fixture = {set_up, tear_down}

/* Names the functions that run once, before the first case and after the last. */
#define GROUP_FIXTURE(set_up, tear_down) struct unit_fixture unit_group_fixture = {set_up, tear_down}

/* Defines a case. In its body, `*state` is the pointer that the fixture has stored there. */
#define TEST(name) TEST_WITH(name, unit_case_fixture.set_up, unit_case_fixture.tear_down)

/* Defines a case that has its own fixture in place of the file's FIXTURE(). */
#define TEST_WITH(name, set_up, tear_down)                                                                   \
    static void name(void **state);                                                                          \
    __attribute__((constructor)) static void register_##name(void)                                           \
    {                                                                                                        \
        unit_register(#name, name, (struct unit_fixture){set_up, tear_down}, __LINE__);                      \
    }                                                                                                        \
    static void name([[maybe_unused]] void **state)

/* Skips the case, and says what the machine lacks. Use a plain skip() if it lacks only privileges. */
#define skip_for_lack_of(what) (print_message("# this machine lacks %s\n", what), skip())

#endif
