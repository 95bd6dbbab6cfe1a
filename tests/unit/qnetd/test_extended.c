/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the arbiter's side of keeping quorum during its own outage: the agreement, the extended lease, and
 * which node is served first afterwards. The nodes run Quorate's device, with a heartbeat of 2 s and an
 * ordinary lease of 2,777 ms including margins.
 */
#include <stdio.h>
#include <string.h>

#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define ACK WIRE_VOTE_ACK
#define NACK WIRE_VOTE_NACK
#define NO_VOTE WIRE_VOTE_UNDEFINED
#define ORDINARY_MS 2777
#define NEW_MS 2500
#define EXTENDED_MS 304000 /* 300 s with margins */

static struct driver d;

/* The simulated nodes, indexed by node ID. A node's connection slot is also its ID. */
static struct {
    struct wire_device_state state;
    bool is_connected;
    bool is_upstream;
    bool has_no_certificate;
    bool cannot_store;
    bool does_not_confirm;
    uint32_t confirmed_seq;
} nodes[5];
static const char *config;

static char disk[sizeof(d.saving)]; /* the arbiter's durable record */
static enum { DISK_WORKS, DISK_FAILS, DISK_HANGS } disk_state;
static uint64_t boots;

static void send_state(int node)
{
    static struct wire_message message = {
        .type = WIRE_SET_OPTION, .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS_DEVICE_STATE};

    message.u.set_option.state = nodes[node].state;
    driver_message(&d, node, &message);
}

static bool serve_node(int node)
{
    struct wire_agreement proposed = d.proposed[node];

    d.proposed[node].id = 0;
    if (!nodes[node].is_connected)
        return false;
    if (proposed.id != 0 && !nodes[node].cannot_store) {
        nodes[node].state.stored = proposed;
        send_state(node);
        return true;
    }
    if (nodes[node].does_not_confirm || nodes[node].confirmed_seq == d.vote_seq[node])
        return false;
    nodes[node].confirmed_seq = d.vote_seq[node];
    driver_confirm(&d, node);
    return true;
}

static bool serve_disk(void)
{
    struct arbiter_event event = {
        .type = ARBITER_EV_SAVED,
        .u.persisted = {d.save_cluster_id, d.save_generation,
                        disk_state == DISK_WORKS ? ARBITER_PERSIST_DONE : ARBITER_PERSIST_FAILED}};

    if (d.saving[0] == '\0' || disk_state == DISK_HANGS)
        return false;
    if (disk_state == DISK_WORKS)
        memcpy(disk, d.saving, sizeof(disk));
    d.saving[0] = '\0';
    driver_event(&d, &event);
    return true;
}

/* Lets the nodes and the disk answer the arbiter until no request is left. */
static void settle(void)
{
    while (serve_disk() || serve_node(1) || serve_node(2) || serve_node(3) || serve_node(4))
        continue;
}

/* Advances the time by `ms`, while the connected nodes send their echoes. */
static void pass(uint64_t ms)
{
    while (ms > 0) {
        uint64_t part = ms < 500 ? ms : 500;

        for (int node = 1; node <= 4; node++)
            if (nodes[node].is_connected)
                driver_echo(&d, node);
        driver_pass(&d, part);
        settle();
        ms -= part;
    }
}

static void report(int node, const char *members)
{
    bool is_whole = strcmp(members, config) == 0;

    driver_membership(&d, node, members, (uint32_t)(members[0] - '0'), is_whole ? 8 : 12,
                      WIRE_HEURISTICS_UNDEFINED);
    settle();
}

static void introduce(int node)
{
    d.instance = nodes[node].is_upstream ? 0 : (uint64_t)node;
    d.heartbeat_ms = nodes[node].is_upstream ? 8000 : 2000;
    d.state = nodes[node].is_upstream ? NULL : &nodes[node].state;
    d.vote[node] = NO_VOTE;
    d.vote_seq[node] = nodes[node].confirmed_seq = 0;
    driver_connect(&d, node);
    driver_preinit(&d, node, "C");
    if (!nodes[node].has_no_certificate) {
        driver_message(
            &d, node,
            &(struct wire_message){.type = WIRE_STARTTLS, .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)});
        driver_tls(&d, node, "C");
    }
    assert_non_null(
        strstr(driver_init_message(&d, node, (uint32_t)node, WIRE_ALGORITHM_FFSPLIT), "INIT_REPLY 0"));
    nodes[node].is_connected = true;
}

static void join(int node, const char *members)
{
    introduce(node);
    driver_keep_active(&d, node, true);
    driver_config(&d, node, config);
    report(node, members);
}

static void leave(int node, enum arbiter_disconnect how)
{
    nodes[node].is_connected = false;
    driver_disconnect(&d, node, how);
    settle();
}

/* Reboots the arbiter with this durable record, or without one if the text is "". */
static void boot(const char *record_text)
{
    struct arbiter_settings settings;
    struct grant_record record;
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};

    driver_fini(&d);
    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_SUPPORTED;
    settings.seed = ++boots;
    driver_init_with(&d, &settings, false);
    for (int node = 1; node <= 4; node++)
        nodes[node].is_connected = false;
    if (record_text[0] == '\0')
        return;
    assert_int_equal(grant_record_decode(&record, (const uint8_t *)record_text, strlen(record_text)), Q_OK);
    driver_event(&d, &event);
    grant_record_fini(&record);
}

static int set_up(void **state)
{
    (void)state;
    memset(nodes, 0, sizeof(nodes));
    for (int node = 1; node <= 4; node++)
        nodes[node].state = (struct wire_device_state){.setting_s = 300, .device_timeout_ms = 10000};
    config = "1,2";
    disk[0] = '\0';
    disk_state = DISK_WORKS;
    driver_init(&d);
    boot("");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    driver_fini(&d);
    return 0;
}

FIXTURE(set_up, tear_down);

static void together(void)
{
    join(1, "1,2");
    join(2, "1,2");
    assert_int_equal(d.vote[1], ACK);
    assert_int_equal(d.vote[2], ACK);
}

/* Shuts node 1 down. Returns the length of the extended lease that node 2 then gets, in seconds. */
static uint32_t leave_2_alone(void)
{
    leave(1, ARBITER_GONE_CLOSE_NOTIFY);
    report(2, "2");
    pass(20000);
    assert_int_equal(d.vote[2], ACK);
    return d.extended[2].seconds;
}

static void expect_vote_after(int node, uint64_t ms)
{
    pass(ms - 1);
    assert_int_not_equal(d.vote[node], ACK);
    pass(1);
    assert_int_equal(d.vote[node], ACK);
}

static void expect_refusal(int node, uint32_t because_of)
{
    assert_int_equal(d.vote[node], NACK);
    assert_int_equal(d.extended[node].node_id, because_of);
}

/* ---- the agreement ---- */

TEST(status_omits_a_cluster_whose_nodes_have_shut_down_but_still_finds_its_agreement)
{
    const struct wire_bytes name = {(const uint8_t *)"C", 1}, unknown = {(const uint8_t *)"D", 1};

    assert_null(arbiter_first_cluster(d.arbiter));
    together();
    assert_ptr_equal(arbiter_first_cluster(d.arbiter), driver_cluster(&d));
    assert_null(arbiter_next_cluster(driver_cluster(&d)));
    leave(1, ARBITER_GONE_CLOSE_NOTIFY);
    leave(2, ARBITER_GONE_CLOSE_NOTIFY);
    assert_null(arbiter_first_cluster(d.arbiter));
    assert_non_null(arbiter_find_agreement(d.arbiter, name));
    assert_int_equal(arbiter_find_agreement(d.arbiter, name)->seconds, 300);
    assert_null(arbiter_find_agreement(d.arbiter, unknown));
}

TEST(shorter_lease_setting_is_agreed_and_persisted_once)
{
    uint32_t saves;

    nodes[2].state.setting_s = 40;
    together();
    assert_int_equal(nodes[1].state.stored.seconds, 40);
    assert_int_equal(nodes[1].state.stored.id, nodes[2].state.stored.id);
    assert_non_null(strstr(disk, " 40 2777 1,2\n"));
    saves = d.save_count;
    pass(60000);
    leave(1, ARBITER_GONE_EOF);
    join(1, "1,2");
    assert_int_equal(d.save_count, saves);
    boot(disk);
    together();
    assert_int_equal(d.save_count, 2); /* a restarted arbiter renews the agreement's ID */
    assert_int_equal(leave_2_alone(), 40);
}

/* A node that still brings the earlier ID has an old disk, or has been with another arbiter. */
TEST(renewal_with_all_nodes_present_leaves_no_earlier_id_valid)
{
    uint64_t earlier_id;

    together();
    earlier_id = driver_cluster(&d)->agreement.id;
    boot(disk);
    together();
    assert_int_not_equal(driver_cluster(&d)->agreement.id, earlier_id);
    assert_int_equal(driver_cluster(&d)->agreement.replaced_id, 0);
}

TEST(no_extended_lease_is_agreed_with_an_upstream_device)
{
    nodes[1].is_upstream = true;
    together();
    assert_int_equal(nodes[2].state.stored.id, 0);
    assert_int_equal(leave_2_alone(), 0);
}

TEST(switching_to_the_upstream_device_ends_the_lease_agreement)
{
    together();
    leave(1, ARBITER_GONE_CLOSE_NOTIFY);
    nodes[1].is_upstream = true;
    disk_state = DISK_HANGS;
    join(1, "1,2");
    assert_int_equal(d.vote[1], NO_VOTE); /* its longer lease is not on the disk yet */
    assert_non_null(strstr(d.saving, " 0 19000 1,2\n"));
    expect_vote_after(1, 1000); /* a hung disk only delays the vote */
    disk_state = DISK_WORKS;
    assert_int_equal(leave_2_alone(), 0);
}

TEST(no_extended_lease_is_agreed_without_client_certificates)
{
    nodes[1].has_no_certificate = true;
    together();
    assert_int_equal(leave_2_alone(), 0);
}

TEST(no_extended_lease_is_proposed_while_the_disk_fails)
{
    disk_state = DISK_FAILS;
    together();
    pass(30000);
    assert_int_equal(nodes[1].state.stored.id, 0);
    disk_state = DISK_WORKS;
    pass(10000);
    assert_int_equal(leave_2_alone(), 300);
}

TEST(extended_lease_requires_both_nodes_to_store_the_agreement)
{
    nodes[1].cannot_store = true;
    together();
    assert_int_not_equal(nodes[2].state.stored.id, 0);
    assert_int_equal(leave_2_alone(), 0);
}

TEST(shorter_lease_is_stored_only_after_all_nodes_drop_the_old_agreement)
{
    uint64_t old_id;

    together();
    old_id = nodes[1].state.stored.id;
    nodes[2].cannot_store = true;
    nodes[1].state.setting_s = 20;
    send_state(1);
    settle();
    assert_int_not_equal(nodes[1].state.stored.id, old_id);
    assert_int_equal(nodes[1].state.stored.seconds, 300);
    nodes[2].cannot_store = false;
    leave(2, ARBITER_GONE_EOF);
    join(2, "1,2");
    assert_int_equal(nodes[1].state.stored.seconds, 20);
    assert_int_equal(nodes[2].state.stored.seconds, 20);
}

TEST(node_list_change_ends_the_extended_lease)
{
    together();
    assert_int_equal(leave_2_alone(), 300);
    driver_config(&d, 2, "2,3");
    settle();
    assert_int_equal(d.extended[2].seconds, 0);
    driver_config(&d, 2, "1,2");
    pass(20000);
    assert_int_equal(d.extended[2].seconds, 0);
    assert_null(strstr(disk, "extended"));
}

/* ---- the extended lease ---- */

TEST(survivor_gets_extended_lease_10_s_after_peer_crashes_but_at_once_if_it_shuts_down)
{
    together();
    leave(1, ARBITER_GONE_EOF);
    report(2, "2");
    pass(9999);
    assert_int_equal(d.vote[2], ACK);
    assert_int_equal(d.extended[2].seconds, 0);
    pass(1);
    assert_int_equal(d.extended[2].seconds, 300);
    report(2, "1,2");
    join(1, "1,2");
    assert_int_equal(d.extended[2].seconds, 0);
    assert_null(strstr(disk, "extended"));
    leave(1, ARBITER_GONE_CLOSE_NOTIFY);
    report(2, "2");
    assert_int_equal(d.extended[2].seconds, 300);
}

TEST(extended_lease_is_persisted_before_it_is_offered)
{
    together();
    disk_state = DISK_HANGS;
    assert_int_equal(leave_2_alone(), 0);
    disk_state = DISK_FAILS;
    pass(5000);
    assert_int_equal(d.extended[2].seconds, 0);
    disk_state = DISK_WORKS;
    pass(10000);
    assert_int_equal(d.extended[2].seconds, 300);
    assert_non_null(strstr(disk, "extended 2 300 "));
}

TEST(answer_to_an_earlier_write_does_not_release_the_extended_lease)
{
    struct arbiter_event earlier = {.type = ARBITER_EV_SAVED, .u.persisted.result = ARBITER_PERSIST_DONE};

    together();
    earlier.u.persisted.cluster_id = d.save_cluster_id;
    earlier.u.persisted.generation = d.save_generation;
    disk_state = DISK_HANGS;
    leave_2_alone();
    assert_string_equal(driver_event(&d, &earlier), "");
}

TEST(extended_lease_that_was_never_offered_does_not_delay_the_other_node)
{
    together();
    disk_state = DISK_FAILS;
    leave_2_alone();
    leave(2, ARBITER_GONE_EOF);
    join(1, "1");
    pass(ORDINARY_MS);
    assert_int_equal(d.vote[1], ACK);
}

TEST(other_node_is_refused_until_the_extended_lease_expires)
{
    together();
    leave_2_alone();
    driver_echo(&d, 2);
    leave(2, ARBITER_GONE_EOF);
    join(1, "1");
    expect_refusal(1, 2);
    assert_int_equal(d.extended[1].seconds, EXTENDED_MS / 1000 + 1);
    expect_vote_after(1, EXTENDED_MS);
}

TEST(clean_shutdown_of_the_holder_ends_the_extended_lease)
{
    together();
    leave_2_alone();
    leave(2, ARBITER_GONE_CLOSE_NOTIFY);
    assert_null(driver_cluster(&d));
    assert_null(strstr(disk, "extended"));
    join(1, "1");
    expect_vote_after(1, NEW_MS);
}

TEST(extended_lease_stays_in_force_until_its_revocation_is_confirmed)
{
    uint32_t offer_seq;

    together();
    leave_2_alone();
    offer_seq = d.vote_seq[2];
    nodes[2].does_not_confirm = true;
    join(1, "1");
    assert_int_equal(d.extended[2].seconds, 0);
    d.vote_seq[2] = offer_seq;
    driver_confirm(&d, 2);
    leave(2, ARBITER_GONE_EOF);
    pass(60000);
    expect_refusal(1, 2);
}

/* ---- after a reboot ---- */

TEST(extended_lease_is_still_honoured_after_an_arbiter_reboot)
{
    together();
    leave_2_alone();
    boot(disk);
    join(1, "1");
    expect_refusal(1, 2);
    expect_vote_after(1, EXTENDED_MS);
}

TEST(grant_record_that_is_read_after_the_durable_record_keeps_the_agreement)
{
    together();
    boot(disk);
    driver_restore(&d, "1,2", ORDINARY_MS);
    join(1, "1");
    expect_vote_after(1, ORDINARY_MS);
}

TEST(lost_or_outdated_record_makes_a_lone_node_wait_one_extended_lease)
{
    char old[sizeof(disk)];

    together();
    memcpy(old, disk, sizeof(old));
    boot("");
    together(); /* as with a replacement arbiter */
    for (int with_old = 0; with_old < 2; with_old++) {
        boot(with_old ? old : "");
        join(1, "1");
        expect_refusal(1, 2);
        assert_non_null(strstr(disk, "extended 2 300\n"));
        expect_vote_after(1, EXTENDED_MS);
        pass(20000);
        assert_int_equal(d.extended[1].seconds, 0);
        leave(1, ARBITER_GONE_CLOSE_NOTIFY);
        join(1, "1");
        assert_int_equal(d.vote[1], ACK);
    }
}

TEST(lone_node_with_an_unknown_lease_agreement_must_wait)
{
    together();
    leave(1, ARBITER_GONE_CLOSE_NOTIFY);
    leave(2, ARBITER_GONE_CLOSE_NOTIFY);
    nodes[1].state.stored.id ^= 2; /* as if agreed with another arbiter meanwhile */
    join(1, "1");
    expect_refusal(1, 2);
}

TEST(waiting_node_is_notified_when_its_wait_gets_longer)
{
    together();
    boot("");
    join(1, "1");
    expect_refusal(1, 2);
    nodes[1].state.stored = (struct wire_agreement){7, WIRE_FOREVER_S, 0}; /* a slow write has finished */
    send_state(1);
    assert_int_equal(d.extended[1].seconds, WIRE_FOREVER_S);
}

TEST(node_without_a_lease_agreement_waits_only_for_the_ordinary_lease)
{
    join(1, "1");
    expect_vote_after(1, 19000);
}

TEST(extended_lease_holder_gets_the_vote_at_once_after_an_arbiter_reboot)
{
    together();
    leave_2_alone();
    nodes[2].state.extended_s = 300;
    nodes[2].state.extended_number = d.extended[2].number;
    for (int with_disk = 1; with_disk >= 0; with_disk--) {
        boot(with_disk ? disk : "");
        join(2, "2");
        assert_int_equal(d.vote[2], ACK);
        assert_int_equal(d.extended[2].seconds, 300);
    }
    boot("");
    join(1, "1");
    pass(60000);
    join(2, "2");
    assert_int_equal(d.vote[2], ACK); /* although the tie-breaker prefers node 1 */
}

/* With several arbiters, the claim in an INIT may be older than the other node's lease. */
TEST(node_claiming_the_vote_overrides_its_peers_lease_only_after_reporting_its_ring)
{
    together();
    leave_2_alone();
    boot(disk);
    nodes[1].state.claim = WIRE_CLAIM_SOLE_HOLDER;
    introduce(1);
    leave(1, ARBITER_GONE_EOF);
    nodes[1].state.claim = WIRE_CLAIM_NONE;
    join(1, "1");
    expect_refusal(1, 2);
    leave(1, ARBITER_GONE_EOF);
    nodes[1].state.claim = WIRE_CLAIM_SOLE_HOLDER;
    join(1, "1");
    pass(1);
    assert_int_equal(d.vote[1], ACK);
}

TEST(rebooted_arbiter_waits_only_the_ordinary_lease_if_no_extended_lease_is_recorded)
{
    together();
    boot(disk);
    join(2, "2");
    expect_vote_after(2, ORDINARY_MS);
}

TEST(grace_period_grows_with_the_reported_device_timeout)
{
    nodes[1].state.device_timeout_ms = 30000;
    join(1, "1");
    expect_vote_after(1, 24000 * 9 / 4 + 1000);
}

/* ---- confirm-off, and promises ---- */

TEST(confirm_off_ends_the_extended_lease_of_an_absent_node)
{
    const struct wire_bytes name = {(const uint8_t *)"C", 1};
    struct arbiter_event event = {.type = ARBITER_EV_NODE_OFF, .u.node_off = {name, 2}};

    nodes[1].state.setting_s = nodes[2].state.setting_s = WIRE_FOREVER_S;
    together();
    assert_int_equal(leave_2_alone(), WIRE_FOREVER_S);
    assert_int_equal(arbiter_check_node_off(d.arbiter, name, 3), ARBITER_NODE_OFF_NO_GRANT);
    assert_int_equal(arbiter_check_node_off(d.arbiter, name, 2), ARBITER_NODE_OFF_CONNECTED);
    leave(2, ARBITER_GONE_EOF);
    driver_pass(&d, UINT64_C(1) << 40);
    join(1, "1,2");
    assert_int_equal(arbiter_check_node_off(d.arbiter, name, 2), ARBITER_NODE_OFF_IN_RING);
    driver_event(&d, &event);
    report(1, "1");
    expect_refusal(1, 2);
    driver_event(&d, &event);
    settle();
    assert_int_equal(d.vote[1], ACK);
    assert_null(strstr(disk, "extended 2"));
}

TEST(node_that_promised_not_to_vote_never_gets_the_vote)
{
    nodes[1].state.promised = true;
    together();
    report(1, "1");
    report(2, "2");
    assert_int_equal(d.vote[2], ACK);
    leave(2, ARBITER_GONE_CLOSE_NOTIFY);
    pass(60000);
    assert_int_equal(d.vote[1], NACK);
}

/* ---- which node is served first after an outage ---- */

TEST(last_holder_wins_if_it_reconnects_shortly_after_the_other_node)
{
    boot("");
    nodes[1].has_no_certificate = nodes[2].has_no_certificate = true; /* so that the cluster is forgotten */
    together();
    leave(1, ARBITER_GONE_EOF);
    leave(2, ARBITER_GONE_EOF);
    pass(20000);
    join(1, "1");
    pass(NEW_MS - 500);
    nodes[2].state.claim = WIRE_CLAIM_LAST_HOLDER;
    join(2, "2");
    pass(20000);
    assert_int_equal(d.vote[2], ACK);
    assert_int_equal(d.vote[1], NACK);
}

TEST(vote_does_not_move_to_a_loser_that_has_also_gone_silent)
{
    together();
    report(2, "2");
    report(1, "1");
    assert_int_equal(d.vote[2], NACK);
    pass(5000);
    driver_echo(&d, 1);
    driver_pass(&d, 400);
    driver_echo(&d, 2);
    /* The arbiter's network is down, and node 1's lease ends first. */
    driver_pass(&d, ORDINARY_MS - 300);
    assert_int_equal(driver_grant(&d, 1), GRANT_NONE);
    assert_int_equal(d.vote[2], NACK);
    nodes[1].is_connected = false;
    expect_vote_after(2, NEW_MS); /* the network is back, but node 1 is not */
}

TEST(separately_reconnecting_nodes_get_time_to_merge_before_a_decision)
{
    together();
    leave(1, ARBITER_GONE_EOF);
    leave(2, ARBITER_GONE_EOF);
    pass(8000);
    join(1, "1");
    join(2, "2");
    expect_vote_after(1, NEW_MS);
}

/* An upstream device sleeps for up to 4.5 s before it reconnects. That must not decide the vote. */
TEST(reconnect_order_of_upstream_devices_does_not_decide_the_vote)
{
    boot("");
    nodes[1].is_upstream = nodes[2].is_upstream = true;
    join(2, "2");
    pass(5000);
    join(1, "1");
    pass(20000);
    assert_int_equal(d.vote[1], ACK);
    assert_int_equal(d.vote[2], NACK);
}

/* ---- two failures in a row ---- */

static void send_number(int node, uint64_t field, uint64_t value)
{
    static struct wire_message message = {.type = WIRE_SET_OPTION};

    message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | field;
    message.u.set_option.ended = message.u.set_option.off = (struct wire_numbers){1, {value}};
    driver_message(&d, node, &message);
    settle();
}

TEST(extended_lease_ends_only_when_its_number_is_reported_as_ended)
{
    uint64_t number;

    together();
    leave_2_alone();
    number = d.extended[2].number;
    boot(disk);
    join(1, "1,2");
    pass(10000);
    report(1, "1");
    send_number(1, WIRE_HAS_ENDED, number + 1);
    expect_refusal(1, 2);
    send_number(1, WIRE_HAS_ENDED, number);
    assert_int_equal(d.vote[1], ACK);
}

TEST(unfinished_agreement_renewal_gives_no_extended_lease_and_no_extra_wait)
{
    together();
    nodes[1].cannot_store = true;
    for (int run = 0; run < 3; run++) {
        boot(disk);
        together();
        assert_int_equal(leave_2_alone(), 0);
        boot(disk);
        join(1 + run % 2, run % 2 == 0 ? "1" : "2");
        expect_vote_after(1 + run % 2, ORDINARY_MS);
    }
}

TEST(lone_node_waits_for_a_possible_extended_lease_even_without_certificates)
{
    together();
    nodes[1].has_no_certificate = nodes[2].has_no_certificate = true;
    boot("");
    join(1, "1");
    expect_refusal(1, 2);
    join(2, "2");
    assert_int_equal(nodes[1].state.stored.seconds, 0);
}

/* A node without the agreement would not wait for an extended lease, if the arbiter lost its disk again. */
TEST(no_extended_lease_is_offered_if_the_absent_node_never_agreed)
{
    nodes[2].cannot_store = true;
    together();
    boot("");
    join(1, "1");
    send_number(1, WIRE_HAS_OFF, 2);
    expect_vote_after(1, NEW_MS);
    pass(20000);
    assert_int_equal(d.extended[1].seconds, 0);
}

/* Gives nodes 3 and 4 of a four-node cluster extended leases, and then drops their connections. */
static void lose_second_site(void)
{
    config = "1,2,3,4";
    for (int node = 1; node <= 4; node++)
        join(node, config);
    for (int node = 1; node <= 2; node++) {
        leave(node, ARBITER_GONE_CLOSE_NOTIFY);
        report(node + 2, "3,4");
    }
    for (int node = 3; node <= 4; node++) {
        assert_int_equal(d.extended[node].seconds, 300);
        leave(node, ARBITER_GONE_EOF);
    }
    pass(10000);
}

TEST(each_extended_lease_holder_must_be_confirmed_off_separately)
{
    lose_second_site();
    join(1, "1,2");
    pass(NEW_MS);
    send_number(1, WIRE_HAS_OFF, 3);
    expect_refusal(1, 4);
    send_number(1, WIRE_HAS_OFF, 4);
    assert_int_equal(d.vote[1], ACK);
}

TEST(waiting_partition_does_not_displace_a_returning_lease_holder)
{
    lose_second_site();
    join(1, "1,2");
    join(2, "1,2");
    join(3, "3,4");
    pass(20000);
    assert_int_equal(d.vote[3], ACK);
}

TEST(confirm_off_does_not_cover_a_later_agreement_with_another_arbiter)
{
    together();
    leave_2_alone();
    send_number(2, WIRE_HAS_OFF, 1);
    leave(2, ARBITER_GONE_EOF);
    nodes[2].state.stored.id ^= 2;
    join(2, "2");
    expect_refusal(2, 1);
}

TEST(reconnect_without_a_membership_report_does_not_extend_a_grant)
{
    together();
    leave(1, ARBITER_GONE_EOF);
    d.vote[2] = NO_VOTE;
    report(2, "2");
    pass(2000);
    introduce(1);
    leave(1, ARBITER_GONE_EOF);
    expect_vote_after(2, ORDINARY_MS - 2000);
}
