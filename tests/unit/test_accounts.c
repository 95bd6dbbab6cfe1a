/* SPDX-License-Identifier: BSD-3-Clause */
/* Which clusters count as costly. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "qnetd/logic/accounts.h"

static void a_burst_and_then_a_twentieth_are_free(void **state)
{
    static struct accounts accounts;
    uint64_t now_ms = 1000;

    (void)state;
    accounts_charge(&accounts, 7, 25, now_ms);
    while (now_ms < 60000) {
        now_ms += 20;
        accounts_charge(&accounts, 7, 1, now_ms);
        assert_false(accounts_is_costly(&accounts, 7, now_ms));
    }
    accounts_charge(&accounts, 7, 1, now_ms);
    assert_true(accounts_is_costly(&accounts, 7, now_ms));
}

static void a_flood_is_forgotten_within_seconds(void **state)
{
    static struct accounts accounts;

    (void)state;
    accounts_charge(&accounts, 7, 3600000, 1000);
    assert_true(accounts_is_costly(&accounts, 7, 5499));
    assert_false(accounts_is_costly(&accounts, 7, 5500));
}

static void nobody_pays_for_another(void **state)
{
    static struct accounts accounts;

    (void)state;
    accounts_charge(&accounts, 0, 1000, 1000);
    assert_false(accounts_is_costly(&accounts, 0, 1000));
    accounts_charge(&accounts, 7, 1000, 1000);
    assert_false(accounts_is_costly(&accounts, 7 + ACCOUNTS_SIZE, 1000));
    accounts_charge(&accounts, 7 + ACCOUNTS_SIZE, 1, 1000);
    assert_false(accounts_is_costly(&accounts, 7 + ACCOUNTS_SIZE, 1000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_burst_and_then_a_twentieth_are_free),
        cmocka_unit_test(a_flood_is_forgotten_within_seconds),
        cmocka_unit_test(nobody_pays_for_another),
    };

    return cmocka_run_group_tests_name("accounts", tests, NULL, NULL);
}
