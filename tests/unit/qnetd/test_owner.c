/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how one of several arbiters acquires a cluster, keeps its record, and loses it (qnetd/logic/owner.h),
 * and how the arbiter's logic handles a cluster that it takes over while running.
 */
#include <stdio.h>
#include <string.h>

#include "qnetd/logic/owner.h"
#include "qnetd/logic/state.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define ME 1
#define OTHER 2
#define THIRD 3
#define CLUSTER_ID 7
#define FF WIRE_ALGORITHM_FFSPLIT
#define U WIRE_HEURISTICS_UNDEFINED

/* ---- the owner ---- */

static struct owner *owner;
static const char *cluster_name; /* the cluster that each event is about */
static uint64_t now_ms;
static char output[1024];
static uint64_t proven; /* the latest keep-alive that etcd has accepted */

static void print(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void print(const char *format, ...)
{
    size_t used = strlen(output);
    va_list arguments;

    va_start(arguments, format);
    snprintf(output + used, sizeof(output) - used, "%s", used > 0 ? "; " : "");
    used = strlen(output);
    vsnprintf(output + used, sizeof(output) - used, format, arguments);
    va_end(arguments);
}

static void print_action(const struct owner_action *a, const struct actions *list)
{
    int size = (int)a->record.size;
    const char *record = (const char *)actions_bytes(list, a->record);

    if (a->type == OWNER_ACT_WRITE || a->type == OWNER_ACT_ACQUIRE_DONE) {
        assert_int_equal(a->name.size, strlen(cluster_name));
        assert_memory_equal(actions_bytes(list, a->name), cluster_name, a->name.size);
    }
    switch (a->type) {
    case OWNER_ACT_KEEPALIVE:
        print("keep-alive@%u", (unsigned)a->made);
        break;
    case OWNER_ACT_WRITE:
        print("write@%u owner %u [%.*s]", (unsigned)a->revision, (unsigned)a->owner, size, record);
        assert_int_equal(a->made, 10);
        if (a->absent != 0)
            print("if %u is gone", (unsigned)a->absent);
        break;
    case OWNER_ACT_EVICT:
        print("evict %u@%u", (unsigned)a->absent, (unsigned)a->revision);
        break;
    case OWNER_ACT_PROVEN:
        proven = a->keepalive;
        break;
    case OWNER_ACT_ACQUIRE_DONE:
        print(a->owner == ME ? "ours [%.*s]" : "another's", size, record);
        break;
    case OWNER_ACT_PERSISTED:
        print("persisted %u", (unsigned)a->generation);
        assert_int_equal(a->cluster_id, CLUSTER_ID);
        break;
    case OWNER_ACT_END:
        print("end");
        break;
    }
}

static struct wire_bytes bytes(const char *text)
{
    return (struct wire_bytes){(const uint8_t *)text, strlen(text)};
}

static const char *step(struct owner_event event)
{
    struct actions list;

    output[0] = '\0';
    event.now_ms = now_ms;
    event.name = bytes(cluster_name);
    event.cluster_id = CLUSTER_ID;
    actions_init(&list, sizeof(struct owner_action));
    owner_step(owner, &event, &list);
    for (size_t i = 0; i < list.count; i++)
        print_action(actions_at(&list, i), &list);
    actions_fini(&list);
    return output;
}

/*
 * Completes a keep-alive at `revision`. `other` is the revision of the other arbiter's key, or 0 if it is
 * gone.
 */
static const char *keepalive_done(uint64_t revision, uint64_t other)
{
    struct owner_peer peers[] = {{ME, revision}, {OTHER, other}};

    return step((struct owner_event){.type = OWNER_EV_KEEPALIVE_DONE,
                                     .revision = revision,
                                     .peers = peers,
                                     .peer_count = other != 0 ? 2 : 1});
}

static const char *next_keepalive(uint64_t revision, uint64_t other)
{
    now_ms += OWNER_KEEPALIVE_MS;
    step((struct owner_event){.type = OWNER_EV_TIME});
    return keepalive_done(revision, other);
}

static const char *written(enum owner_answer answer, uint64_t revision, uint64_t by, const char *record)
{
    return step((struct owner_event){.type = OWNER_EV_WRITTEN,
                                     .answer = answer,
                                     .revision = revision,
                                     .owner = by,
                                     .record = bytes(record)});
}

static const char *persist(const char *record, uint64_t generation)
{
    return step(
        (struct owner_event){.type = OWNER_EV_PERSIST, .record = bytes(record), .generation = generation});
}

static int begin(void **state)
{
    (void)state;
    cluster_name = "C";
    now_ms = 1000;
    owner = owner_new(ME, now_ms);
    assert_int_equal(owner_deadline_ms(owner), now_ms);
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_TIME}), "keep-alive@0");
    assert_string_equal(keepalive_done(10, 9), "");
    return 0;
}

static int finish(void **state)
{
    (void)state;
    owner_free(owner);
    return 0;
}

FIXTURE(begin, finish);

/* Acquires a new cluster, whose record is written at revision 12. */
static void own(void)
{
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "write@0 owner 1 []");
    assert_string_equal(written(OWNER_DONE, 12, 0, ""), "ours []");
}

TEST(record_updates_are_written_to_etcd_one_at_a_time)
{
    own();
    assert_string_equal(persist("a", 1), "write@12 owner 1 [a]");
    assert_string_equal(persist("b", 2), ""); /* one at a time */
    assert_string_equal(next_keepalive(11, 9), "");
    assert_string_equal(written(OWNER_DONE, 13, 0, ""), "write@13 owner 1 [b]");
    assert_string_equal(written(OWNER_DONE, 14, 0, ""), "persisted 2");
}

TEST(record_is_written_only_for_a_cluster_that_this_arbiter_serves)
{
    assert_string_equal(persist("a", 1), "");
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    persist("b", 2);
    assert_string_equal(written(OWNER_DONE, 12, 0, ""), "ours []");
}

TEST(clusters_whose_names_begin_alike_have_separate_records)
{
    cluster_name = "C2";
    own();
    cluster_name = "C";
    assert_string_equal(persist("a", 1), "");
    own();
    assert_string_equal(persist("b", 2), "write@12 owner 1 [b]");
}

/* Each node that waits to join causes a request. */
TEST(cluster_is_acquired_only_once_however_often_it_is_requested)
{
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "");
    assert_string_equal(written(OWNER_DONE, 12, 0, ""), "ours []");
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "");
}

TEST(answer_to_no_pending_write_confirms_no_record)
{
    assert_string_equal(written(OWNER_DONE, 11, 0, ""), "");
    own();
    assert_string_equal(written(OWNER_DONE, 13, 0, ""), "");
}

/* Writes records that cost 1 KB each until one has to wait; returns how many went through. */
static unsigned flood(uint64_t *revision)
{
    char record[800] = "";
    unsigned count = 0;

    memset(record, 'x', sizeof(record) - 1);
    for (; count < 10000 && strstr(persist(record, count), "write") != NULL; count++)
        written(OWNER_DONE, ++*revision, 0, "");
    return count;
}

TEST(etcd_writes_are_rate_limited_per_cluster)
{
    uint64_t revision = 12;
    uint64_t forgotten_ms;

    own();
    assert_int_equal(flood(&revision), 500);
    assert_string_equal(persist("newest", 1000), "");
    assert_non_null(strstr(next_keepalive(++revision, 0), "owner 1 [newest]"));
    assert_string_equal(written(OWNER_DONE, ++revision, 0, ""), "persisted 1000");
    assert_in_range(flood(&revision), 4, 5);

    /* The rate limit still applies after the cluster's nodes have left and returned. */
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_FORGET}), "");
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "");
    assert_non_null(strstr(next_keepalive(++revision, 0), "owner 1 []"));
    assert_string_equal(written(OWNER_DONE, ++revision, 0, ""), "ours []");
    assert_in_range(flood(&revision), 4, 5);

    assert_string_equal(step((struct owner_event){.type = OWNER_EV_FORGET}), "");
    forgotten_ms = now_ms;
    while (strstr(next_keepalive(++revision, 0), "owner 0") == NULL)
        assert_true(now_ms - forgotten_ms < 10100);
    assert_true(now_ms - forgotten_ms >= 9900);
}

/* After an unanswered or refused write, the arbiter cannot know which record etcd holds. */
TEST(unanswered_write_is_retried_until_it_is_confirmed)
{
    own();
    persist("a", 1);
    assert_string_equal(written(OWNER_UNANSWERED, 0, 0, ""), "write@12 owner 1 [a]");
    assert_string_equal(written(OWNER_REFUSED, 13, ME, "a"),
                        "write@13 owner 1 [a]"); /* the first write had succeeded */
    assert_string_equal(written(OWNER_DONE, 14, 0, ""), "persisted 1");
}

TEST(cluster_is_not_taken_from_a_live_arbiter)
{
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    assert_string_equal(written(OWNER_REFUSED, 5, OTHER, "x"), "keep-alive@10");
    /* The other arbiter's key has not changed yet. */
    assert_string_equal(keepalive_done(12, 9), "keep-alive@10");
    assert_string_equal(keepalive_done(13, 9), "keep-alive@10");
    assert_string_equal(keepalive_done(15, 14), "another's");
    /* The next node makes the arbiter ask again. */
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "write@0 owner 1 []");
}

/* The other arbiter may have registered after etcd had carried out that keep-alive. */
TEST(keepalive_sent_before_the_record_was_read_does_not_show_that_its_owner_is_gone)
{
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    step((struct owner_event){.type = OWNER_EV_URGENT});
    written(OWNER_REFUSED, 13, OTHER, "x");
    assert_string_equal(keepalive_done(11, 0), "keep-alive@10");
}

TEST(arbiter_that_took_the_cluster_first_counts_as_alive_only_after_its_next_keepalive)
{
    struct owner_peer peers[] = {{ME, 16}, {THIRD, 14}};
    struct owner_event done = {
        .type = OWNER_EV_KEEPALIVE_DONE, .revision = 16, .peers = peers, .peer_count = 2};

    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    written(OWNER_REFUSED, 5, OTHER, "x");
    keepalive_done(12, 9);
    assert_string_equal(keepalive_done(13, 0), "write@5 owner 1 [x]; if 2 is gone");
    written(OWNER_REFUSED, 15, THIRD, "x");
    assert_string_equal(step(done), "keep-alive@10");
}

TEST(dead_arbiter_is_evicted_and_its_cluster_taken_over)
{
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    written(OWNER_REFUSED, 5, OTHER, "x");
    /*
     * However fast the keep-alives follow each other, only one keep-alive per OWNER_KEEPALIVE_MS counts
     * towards an eviction.
     */
    for (uint64_t revision = 12; now_ms <= 1000 + 6 * OWNER_KEEPALIVE_MS; now_ms += OWNER_PACE_MS)
        assert_string_equal(keepalive_done(revision++, 9), "keep-alive@10");
    assert_string_equal(keepalive_done(98, 9), "evict 2@9; keep-alive@10");
    assert_string_equal(keepalive_done(100, 0), "write@5 owner 1 [x]; if 2 is gone");
    assert_string_equal(written(OWNER_DONE, 101, 0, ""), "ours [x]");
}

TEST(release_is_repeated_until_etcd_confirms_it)
{
    own();
    step((struct owner_event){.type = OWNER_EV_FORGET, .record = bytes("-")});
    assert_string_equal(written(OWNER_UNANSWERED, 0, 0, ""), "write@12 owner 0 [-]");
    assert_string_equal(written(OWNER_DONE, 13, 0, ""), "");
    /* Another arbiter may serve the cluster from now on, so the record has to be read again. */
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "write@0 owner 1 []");
}

/*
 * Nothing is acquired afterwards, because the allocator would reuse the released cluster's memory, and so
 * hide a dangling pointer. With such a pointer, finish() frees the cluster twice.
 */
TEST(released_cluster_is_forgotten)
{
    own();
    step((struct owner_event){.type = OWNER_EV_FORGET, .record = bytes("-")});
    assert_string_equal(written(OWNER_DONE, 13, 0, ""), "");
    assert_string_equal(persist("a", 1), "");
}

TEST(cluster_can_be_reacquired_while_its_release_is_in_flight)
{
    own();
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_FORGET, .record = bytes("-")}),
                        "write@12 owner 0 [-]");
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_ACQUIRE}), "");
    assert_string_equal(written(OWNER_UNANSWERED, 0, 0, ""), "write@12 owner 1 [-]");
    assert_string_equal(written(OWNER_REFUSED, 15, 0, "-"), "write@15 owner 1 [-]");
    assert_string_equal(written(OWNER_DONE, 17, 0, ""), "ours [-]");
}

/* Releases the cluster with the record "new", and wants it back, while the write of "old" is unanswered. */
static void reacquire_behind_an_unanswered_write(void)
{
    own();
    step((struct owner_event){.type = OWNER_EV_PERSIST, .record = bytes("old")});
    step((struct owner_event){.type = OWNER_EV_FORGET, .record = bytes("new")});
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    assert_string_equal(written(OWNER_UNANSWERED, 0, 0, ""), "write@12 owner 1 [new]");
}

TEST(unwritten_record_outlasts_our_own_earlier_write)
{
    reacquire_behind_an_unanswered_write();
    assert_string_equal(written(OWNER_REFUSED, 15, ME, "old"), "write@15 owner 1 [new]");
    assert_string_equal(written(OWNER_DONE, 17, 0, ""), "ours [new]");
}

TEST(unwritten_record_yields_if_another_arbiter_may_have_served_the_cluster)
{
    reacquire_behind_an_unanswered_write();
    assert_string_equal(written(OWNER_REFUSED, 15, 0, "other"), "write@15 owner 1 [other]");
}

TEST(new_acquisition_takes_a_stored_record_that_names_this_arbiter)
{
    step((struct owner_event){.type = OWNER_EV_ACQUIRE});
    assert_string_equal(written(OWNER_REFUSED, 15, ME, "stored"), "write@15 owner 1 [stored]");
}

TEST(keepalive_proves_ownership_only_up_to_the_time_it_was_sent)
{
    uint64_t first = owner_next_keepalive(owner);
    uint64_t second;

    assert_string_equal(step((struct owner_event){.type = OWNER_EV_URGENT}), "keep-alive@10");
    second = owner_next_keepalive(owner);
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_URGENT}), ""); /* one at a time */
    assert_string_equal(keepalive_done(11, 9), "keep-alive@10");
    assert_true(proven >= first && proven < second);
    assert_string_equal(keepalive_done(12, 9), "");
    assert_true(proven >= second);
}

TEST(arbiter_stops_when_etcd_refuses_its_keepalive)
{
    now_ms += OWNER_KEEPALIVE_MS;
    step((struct owner_event){.type = OWNER_EV_TIME});
    assert_string_equal(
        step((struct owner_event){.type = OWNER_EV_KEEPALIVE_DONE, .answer = OWNER_UNANSWERED}), "");
    now_ms += OWNER_KEEPALIVE_MS;
    step((struct owner_event){.type = OWNER_EV_TIME});
    assert_string_equal(step((struct owner_event){.type = OWNER_EV_KEEPALIVE_DONE, .answer = OWNER_REFUSED}),
                        "end");
}

/* This happens if etcd is restored from an old backup. */
TEST(arbiter_stops_when_the_etcd_revision_goes_backwards)
{
    assert_string_equal(next_keepalive(9, 0), "end");
}

TEST(arbiter_stops_when_another_arbiter_has_taken_its_cluster)
{
    own();
    persist("a", 1);
    now_ms += OWNER_KEEPALIVE_MS; /* not even a keep-alive that is due may follow */
    assert_string_equal(written(OWNER_REFUSED, 20, OTHER, "x"), "end");
}

TEST(arbiter_stops_when_a_refused_write_shows_that_it_was_evicted)
{
    own();
    persist("a", 1);
    assert_string_equal(written(OWNER_REFUSED, 12, ME, ""), "end");
}

/* ---- the arbiter ---- */

static struct driver d;

static int begin_arbiter(void **state)
{
    struct arbiter_settings settings;

    (void)state;
    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_SUPPORTED;
    settings.shared = true;
    driver_init_with(&d, &settings, false);
    driver_connect(&d, 1);
    driver_preinit(&d, 1, "C");
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "0<ACQUIRE");
    return 0;
}

static int finish_arbiter(void **state)
{
    (void)state;
    driver_fini(&d);
    return 0;
}

static const char *report(int slot)
{
    driver_config(&d, slot, "1,2");
    return driver_membership(&d, slot, slot == 1 ? "1" : "2", (uint32_t)slot, 8, U);
}

TEST_WITH(client_is_disconnected_if_another_arbiter_owns_its_cluster, begin_arbiter, finish_arbiter)
{
    assert_string_equal(driver_acquired_without(&d, false), "1<CLOSE");
    assert_null(driver_cluster(&d));
}

TEST_WITH(client_that_does_not_wait_for_the_answer_to_init_is_disconnected, begin_arbiter, finish_arbiter)
{
    assert_string_equal(driver_echo(&d, 1), "1<CLOSE");
}

/* Connects the node with the ID `slot` to the cluster `name`. Returns the answer to its INIT. */
static const char *apply(int slot, const char *name)
{
    driver_connect(&d, slot);
    driver_preinit(&d, slot, name);
    return driver_init_message(&d, slot, (uint32_t)slot, FF);
}

/* The device keeps its vote across a change of arbiter only if both name the same group. */
TEST_WITH(answer_to_a_held_init_has_its_number_and_tells_only_our_device_the_group, begin_arbiter,
          finish_arbiter)
{
    struct arbiter_event acquired = {.type = ARBITER_EV_ACQUIRE_DONE,
                                     .u.acquire_done = {.name = bytes("C"), .ours = true, .group = 77}};

    assert_string_equal(driver_event(&d, &acquired), "1<INIT_REPLY 0");
    assert_int_equal(d.message.seq, 7);
    assert_false(d.message.present & WIRE_HAS_GROUP);
    d.instance = 1;
    assert_string_equal(apply(2, "C"), "2<INIT_REPLY 0");
    assert_int_equal(d.message.u.init_reply.group, 77);
}

TEST_WITH(waiting_nodes_join_in_the_order_in_which_they_connected, begin_arbiter, finish_arbiter)
{
    driver_connect(&d, 2);
    driver_preinit(&d, 2, "C");
    driver_pass(&d, 1);
    apply(3, "C");
    driver_init_message(&d, 2, 2, FF);
    assert_string_equal(driver_acquired_without(&d, true), "1<INIT_REPLY 0; 2<INIT_REPLY 0; 3<INIT_REPLY 0");
}

/* Makes the device of node 1 wait on two connections, in slots 2 and 3. */
static void apply_twice(const struct arbiter_settings *settings)
{
    driver_init_with(&d, settings, false);
    d.instance = 77;
    for (int slot = 2; slot <= 3; slot++) {
        driver_connect(&d, slot);
        driver_preinit(&d, slot, "C");
        assert_string_equal(driver_init_message(&d, slot, 1, FF), "0<ACQUIRE");
    }
}

TEST_WITH(cluster_is_acquired_once_more_if_a_waiting_node_has_reconnected, begin_arbiter, finish_arbiter)
{
    struct arbiter_settings settings = d.settings;

    apply_twice(&settings);
    apply(4, "C");
    assert_string_equal(driver_acquired_without(&d, true), "2<INIT_REPLY 0; 2<CLOSE; 0<ACQUIRE");
    assert_string_equal(driver_acquired_without(&d, true), "3<INIT_REPLY 0; 4<INIT_REPLY 0");
}

TEST_WITH(connection_that_is_already_being_closed_is_not_replaced, begin_arbiter, finish_arbiter)
{
    struct arbiter_settings settings = d.settings;

    settings.maximum_reply_size = 32; /* enough for PREINIT_REPLY, but not for INIT_REPLY */
    apply_twice(&settings);
    assert_string_equal(driver_acquired_without(&d, true), "2<CLOSE; 3<CLOSE");
    assert_int_equal(arbiter_client_count(d.arbiter), 0);
}

static uint64_t bucket_of(const char *name)
{
    return cluster_name_hash(bytes(name)) % APPLICANT_BUCKETS;
}

TEST_WITH(clusters_whose_names_share_a_hash_bucket_wait_separately, begin_arbiter, finish_arbiter)
{
    struct arbiter_settings settings = d.settings;
    char name[16] = "100000";
    struct arbiter_event refusal = {.type = ARBITER_EV_ACQUIRE_DONE, .u.acquire_done.name = bytes("999999")};

    for (unsigned number = 100000; bucket_of(name) != bucket_of("999999"); number++)
        snprintf(name, sizeof(name), "%u", number);
    settings.nodes_per_cluster_max = 1;
    driver_init_with(&d, &settings, false);
    assert_string_equal(apply(2, name), "0<ACQUIRE");
    assert_string_equal(apply(3, "999999"), "0<ACQUIRE");
    assert_string_equal(driver_event(&d, &refusal), "3<CLOSE");
}

/* The record says that node 2 holds the vote for 5 s, so node 1 gets it only after that time. */
TEST_WITH(arbiter_that_takes_over_a_cluster_waits_for_recorded_grants_to_expire, begin_arbiter,
          finish_arbiter)
{
    assert_string_equal(driver_acquired(&d, "2", 5000), "1<INIT_REPLY 0");
    assert_null(strstr(report(1), "ACK 1.8"));
    assert_null(strstr(driver_pass(&d, 4999), "ACK 1.8"));
    assert_non_null(strstr(driver_pass(&d, 1), "ACK 1.8"));
    assert_null(strstr(d.record, "incomplete"));
}

/* Without a record, any node may hold a vote, and the next arbiter that takes over must know that too. */
TEST_WITH(cluster_without_a_record_waits_and_is_recorded_as_incomplete, begin_arbiter, finish_arbiter)
{
    assert_string_equal(driver_acquired_without(&d, true), "1<INIT_REPLY 0");
    assert_null(strstr(report(1), "ACK 1.8"));
    assert_null(strstr(driver_pass(&d, 7000), "ACK 1.8"));
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    assert_int_equal(d.forget_count, 1);
    assert_non_null(strstr(d.record, "incomplete"));
}

TEST_WITH(released_cluster_keeps_its_active_partition_if_it_has_an_agreement, begin_arbiter, finish_arbiter)
{
    uint32_t node_id = 2;
    struct grant_record record = {.name = bytes("C"), .active = {&node_id, 1}, .agreement.id = 7};
    struct arbiter_event acquired = {.type = ARBITER_EV_ACQUIRE_DONE,
                                     .u.acquire_done = {record.name, true, &record, 0}};

    driver_event(&d, &acquired);
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    assert_int_equal(d.forget_count, 1);
    assert_non_null(strstr(d.record, "active 2\n"));
}

/* Both nodes report one ring, so both get the vote at once, although the record is still incomplete. */
TEST_WITH(incomplete_flag_is_cleared_after_the_grace_period, begin_arbiter, finish_arbiter)
{
    driver_acquired_without(&d, true);
    driver_join(&d, 2, 2, FF, "1,2");
    driver_config(&d, 1, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    assert_non_null(strstr(driver_membership(&d, 2, "1,2", 1, 8, U), "ACK 1.8"));
    assert_non_null(strstr(d.record, "incomplete"));
    for (int i = 0; i < 3; i++) {
        driver_pass(&d, 7000);
        driver_echo(&d, 1);
        driver_echo(&d, 2);
    }
    assert_non_null(strstr(d.record, "holder 2"));
    assert_null(strstr(d.record, "incomplete"));
}

/* The node disconnects before etcd has answered. */
TEST_WITH(acquired_cluster_is_released_if_its_client_has_already_left, begin_arbiter, finish_arbiter)
{
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_string_equal(driver_acquired_without(&d, true), "");
    assert_int_equal(d.forget_count, 1);
    assert_null(driver_cluster(&d));
}

/* Each keep-alive is a write to etcd, and any node can trigger an urgent one. */
TEST(urgent_keepalives_are_rate_limited)
{
    unsigned count = 0;

    for (int i = 0; i < 10000; i++, now_ms++)
        if (strstr(step((struct owner_event){.type = OWNER_EV_URGENT}), "keep-alive") != NULL)
            keepalive_done(11 + count++, 0);
    assert_in_range(count, 400, 420);
    assert_true(owner_deadline_ms(owner) <= now_ms + 2 * OWNER_PACE_MS);
}
