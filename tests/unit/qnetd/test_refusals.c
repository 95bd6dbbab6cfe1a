/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the list of recently refused clients. It has one entry per address, which is removed when the client
 * is admitted. Entries are limited in age and number.
 */
#include <stdio.h>
#include <string.h>

#include "qnetd/server/refusals.h"
#include "tests/unit/support/unit.h"

static struct refusals refusals;

static void assert_state(uint64_t now_ms, unsigned expected, const char *host)
{
    unsigned count;
    const struct refusal *newest = refusals_newest(&refusals, now_ms, &count);

    assert_int_equal(count, expected);
    if (host == NULL)
        assert_null(newest);
    else
        assert_string_equal(newest->host, host);
}

TEST(refused_address_is_counted_once_regardless_of_port)
{
    memset(&refusals, 0, sizeof(refusals));
    assert_state(0, 0, NULL);
    refusals_add(&refusals, "10.0.0.1:4000", "unknown CA", 1000);
    refusals_add(&refusals, "10.0.0.1:4001", "unknown CA", 2000);
    assert_state(2000, 1, "10.0.0.1");
    refusals_add(&refusals, "10.0.0.10:4000", "unknown CA", 3000);
    refusals_add(&refusals, "[fe80::1]:4000", "unknown CA", 4000);
    assert_state(4000, 3, "[fe80::1]");
}

TEST(refusal_is_dropped_on_admission_or_after_a_timeout)
{
    memset(&refusals, 0, sizeof(refusals));
    refusals_add(&refusals, "10.0.0.1:4000", "unknown CA", 1000);
    refusals_add(&refusals, "10.0.0.10:4000", "unknown CA", 1000);
    refusals_forget(&refusals, "10.0.0.1:4002");
    assert_state(1000, 1, "10.0.0.10");
    assert_state(1000 + REFUSALS_KEPT_MS - 1, 1, "10.0.0.10");
    assert_state(1000 + REFUSALS_KEPT_MS, 0, NULL);
}

TEST(oldest_refusal_is_evicted_when_the_list_is_full)
{
    char peer[32];

    memset(&refusals, 0, sizeof(refusals));
    for (unsigned i = 0; i <= REFUSALS_MAX; i++) {
        snprintf(peer, sizeof(peer), "10.0.0.%u:1", i);
        refusals_add(&refusals, peer, "unknown CA", 1000 + i);
    }
    assert_state(2000, REFUSALS_MAX, "10.0.0.16");
    refusals_forget(&refusals, "10.0.0.0:1");
    assert_state(2000, REFUSALS_MAX, "10.0.0.16");
}
