/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how long a grant lasts after its holder has gone (docs/design/safety.md), for upstream's device, for
 * our device, and for a hostile device that asks for a huge lease.
 */
#include "common/base/array.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/logic/lease.h"
#include "tests/unit/support/unit.h"

#define NOW UINT64_C(5000000)

static const uint32_t heartbeats[] = {1, 1000, 1001, 3200, 8000, 119999, 120000};
#define HEARTBEATS ARRAY_COUNT(heartbeats)

static struct arbiter_settings settings;

static int prepare(void **state)
{
    (void)state;
    arbiter_settings_default(&settings);
    return 0;
}

GROUP_FIXTURE(prepare, NULL);

static struct member upstream(uint32_t heartbeat_ms, uint64_t heard_ms)
{
    return (struct member){
        .heartbeat_ms = heartbeat_ms, .heartbeat_ms_longest = heartbeat_ms, .heard_ms = heard_ms};
}

static struct member ours(uint32_t lease_ms, uint32_t hold_ms, uint64_t heard_ms)
{
    struct member member = upstream(8000, heard_ms);

    member.is_our_device = true;
    member.lease = (struct wire_lease){lease_ms, hold_ms};
    return member;
}

static uint64_t ends(const struct member *member, enum arbiter_disconnect how)
{
    return lease_expiry_ms(member, &settings, WIRE_ALGORITHM_FFSPLIT, how, NOW);
}

TEST(upstream_device_lease_is_two_and_a_quarter_heartbeats_plus_a_margin)
{
    struct member m;

    m = upstream(1000, NOW);
    assert_int_equal(lease_bound_ms(&m, &settings), 3250);
    m = upstream(8000, NOW);
    assert_int_equal(lease_bound_ms(&m, &settings), 19000);
    m = upstream(120000, NOW);
    assert_int_equal(lease_bound_ms(&m, &settings), 271000);
}

/* SET_OPTION can shorten the heartbeat, but that does not shorten a vote that was granted before. */
TEST(lease_is_based_on_the_longest_heartbeat_of_the_connection)
{
    struct member m = upstream(1000, NOW);

    m.heartbeat_ms_longest = 8000;
    assert_int_equal(lease_bound_ms(&m, &settings), 19000);
}

TEST(lease_of_our_device_is_its_announced_time_plus_a_margin)
{
    struct member m = ours(4000, 1000, NOW);

    assert_int_equal(lease_bound_ms(&m, &settings), 5100);
    m = ours(0, 0, NOW);
    assert_int_equal(lease_bound_ms(&m, &settings), 50);
}

/*
 * An upstream device keeps its vote for 2 heartbeats after its last answered echo (defect U1). If it is
 * killed, its vote lasts for 1.25 heartbeats after its last poll (defect U21). The arbiter must outwait both.
 */
TEST(grant_expires_later_than_an_upstream_device_can_keep_voting)
{
    for (size_t i = 0; i < HEARTBEATS; i++) {
        uint64_t h = heartbeats[i];

        for (uint64_t silent = 0; silent <= h * 3 / 2; silent += h / 16 + 1) {
            struct member m = upstream((uint32_t)h, NOW - silent);

            assert_true(ends(&m, ARBITER_GONE_DROPPED) > m.heard_ms + 2 * h);
            assert_true(ends(&m, ARBITER_GONE_EOF) > m.heard_ms + 2 * h);
            assert_true(ends(&m, ARBITER_GONE_EOF) > NOW + h * 5 / 4);
        }
    }
}

TEST(grant_expires_exactly_one_margin_after_the_last_possible_vote)
{
    struct member m;

    m = upstream(8000, NOW);
    assert_int_equal(ends(&m, ARBITER_GONE_EOF), NOW + 19000);
    assert_int_equal(ends(&m, ARBITER_GONE_DROPPED), NOW + 19000);
    m = upstream(8000, NOW - 8000); /* both bounds give the same time */
    assert_int_equal(ends(&m, ARBITER_GONE_EOF), NOW + 11000);
    m = upstream(8000, NOW - 12000); /* silent for 1.5 heartbeats */
    assert_int_equal(ends(&m, ARBITER_GONE_DROPPED), NOW + 7000);
    assert_int_equal(ends(&m, ARBITER_GONE_EOF), NOW + 11000);
    m = ours(4000, 1000, NOW - 1000);
    assert_int_equal(ends(&m, ARBITER_GONE_EOF), NOW + 4100);
    assert_int_equal(ends(&m, ARBITER_GONE_DROPPED), NOW + 4100);
}

TEST(clean_shutdown_ends_the_grant_except_for_upstream_2nodelms)
{
    struct member m = upstream(8000, NOW);

    assert_int_equal(ends(&m, ARBITER_GONE_CLOSE_NOTIFY), 0);
    assert_int_equal(lease_expiry_ms(&m, &settings, WIRE_ALGORITHM_LMS, ARBITER_GONE_CLOSE_NOTIFY, NOW), 0);
    /* The upstream 2nodelms device keeps its vote when it leaves. */
    assert_int_equal(lease_expiry_ms(&m, &settings, WIRE_ALGORITHM_2NODELMS, ARBITER_GONE_CLOSE_NOTIFY, NOW),
                     NOW + 19000);
    m = ours(4000, 1000, NOW);
    assert_int_equal(lease_expiry_ms(&m, &settings, WIRE_ALGORITHM_2NODELMS, ARBITER_GONE_CLOSE_NOTIFY, NOW),
                     0);
}

/* An unknown node may run upstream's device, whose default heartbeat of 8 s is longer than that of ours. */
TEST(unknown_holder_is_assumed_to_have_the_upstream_default_heartbeat)
{
    struct member m = ours(2500, 200, NOW);

    m.heartbeat_ms = m.heartbeat_ms_longest = 2000;
    assert_int_equal(lease_unknown_bound_ms(&m, &settings), 19000);
    m.heartbeat_ms_longest = 12000;
    assert_int_equal(lease_unknown_bound_ms(&m, &settings), 28000);
    m = ours(30000, 0, NOW);
    assert_int_equal(lease_unknown_bound_ms(&m, &settings), lease_bound_ms(&m, &settings));
    m = upstream(1000, NOW); /* other nodes would have the same heartbeat */
    assert_int_equal(lease_unknown_bound_ms(&m, &settings), 3250);
}

TEST(short_device_timeout_does_not_shorten_the_wait_for_unrecorded_votes)
{
    struct member m = ours(2500, 200, NOW);

    m.state.device_timeout_ms = 5000;
    assert_int_equal(lease_unknown_bound_ms(&m, &settings), 19000);
}

TEST(grants_end_at_disconnect_in_upstream_timing_mode)
{
    struct member m = upstream(8000, NOW);

    settings.strict = false;
    assert_int_equal(ends(&m, ARBITER_GONE_EOF), 0);
    assert_int_equal(ends(&m, ARBITER_GONE_DROPPED), 0);
    settings.strict = true;
}

/* Settings allow intervals of up to 2^32 - 1 ms: the sum saturates instead of wrapping around. */
TEST(lease_arithmetic_saturates_instead_of_overflowing)
{
    struct member m = upstream(UINT32_MAX, NOW);

    assert_true(lease_bound_ms(&m, &settings) == UINT32_MAX);
    m = ours(UINT32_MAX, UINT32_MAX, NOW);
    assert_true(lease_bound_ms(&m, &settings) == UINT32_MAX);
    assert_true(ends(&m, ARBITER_GONE_EOF) == NOW + UINT32_MAX);
}

TEST(lease_within_the_limit_is_accepted_unchanged)
{
    struct wire_lease lease = lease_honoured((struct wire_lease){4000, 1000}, &settings);

    assert_int_equal(lease.lease_ms, 4000);
    assert_int_equal(lease.hold_ms, 1000);
    lease = lease_honoured((struct wire_lease){200000, 70000}, &settings); /* 2.25 x 120 s exactly */
    assert_int_equal(lease.lease_ms, 200000);
    assert_int_equal(lease.hold_ms, 70000);
}

/* Without the cap, one dead node with a lease of 49 days could keep its cluster waiting for that long. */
TEST(excessive_lease_is_capped_to_the_configured_limit)
{
    static const uint32_t values[] = {0,      1,          70000,          269999,    270000,
                                      270001, 0x7fffffff, UINT32_MAX - 1, UINT32_MAX};
    const size_t count = ARRAY_COUNT(values);

    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < count; j++) {
            struct wire_lease stated = {values[i], values[j]};
            struct wire_lease lease = lease_honoured(stated, &settings);

            assert_true((uint64_t)lease.lease_ms + lease.hold_ms <= 270000);
            assert_true(lease.lease_ms <= stated.lease_ms && lease.hold_ms <= stated.hold_ms);
            /*
             * If even the hold time has to be reduced, the lease must be 0, since the vote could not end in
             * time.
             */
            assert_true(lease.hold_ms == stated.hold_ms || lease.lease_ms == 0);
        }
}
