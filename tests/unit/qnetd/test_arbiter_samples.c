/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests that the files which a released arbiter has written still load (tests/samples). */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "certs/enrol/identities.h"
#include "certs/enrol/invitations.h"
#include "common/os/file.h"
#include "qnetd/server/decision_file.h"
#include "qnetd/state/roster.h"
#include "qnetd/state/state_marker.h"
#include "tests/unit/support/unit.h"

#define DIRECTORY SAMPLES "/0.1.0"

static void expect_identity(const struct cluster_identity *identity)
{
    char text[CLUSTER_IDENTITY_TEXT_SIZE];

    cluster_identity_text(identity, text);
    assert_string_equal(text, "3f2a9c04-5b6d-4e7f-8a9b-0c1d2e3f4a5b");
}

static void expect_nodes(const struct node_set *set, uint32_t first, uint32_t last)
{
    assert_int_equal(set->count, last - first + 1);
    for (uint32_t i = 0; i < set->count; i++)
        assert_int_equal(set->ids[i], first + i);
}

static void expect_record(void *count, struct arbiter_event *event)
{
    const struct grant_record *record = event->u.record;
    const struct agreement *agreement = &record->agreement;
    char name[GRANT_RECORD_FILE_NAME_SIZE];

    grant_record_file_name(record->name, name);
    assert_string_equal(name, "alpha.grants");
    expect_identity(&record->identity);
    expect_nodes(&record->active, 1, 2);
    expect_nodes(&record->config, 1, 4);
    assert_true(record->incomplete);
    assert_int_equal(record->holder_count, 1);
    assert_int_equal(record->holders[0].node_id, 1);
    assert_int_equal(record->holders[0].lease_ms, 19000);

    assert_int_equal(agreement->id, 0x8c01d2e3f4a5b6c7);
    assert_int_equal(agreement->seconds, 300);
    assert_int_equal(agreement->lease_ms, 5807);
    expect_nodes(&agreement->nodes, 1, 4);
    assert_int_equal(agreement->next_id, 0x9d12e3f4a5b6c7d8);
    assert_int_equal(agreement->replaced_id, 0x7bf0c1d2e3f4a5b6);
    assert_true(agreement->stale_waits);
    expect_nodes(&agreement->freshness.current, 1, 2);
    expect_nodes(&agreement->freshness.displaced, 3, 3);
    assert_int_equal(agreement->freshness.since_s, 1798600000);
    assert_int_equal(agreement->freshness.ring_seq, 0x1c);

    assert_int_equal(record->extended_count, 1);
    assert_int_equal(record->extended[0].node_id, 2);
    assert_int_equal(record->extended[0].seconds, 240);
    assert_int_equal(record->extended[0].number, 0xae23f4a5b6c7d8e9);
    expect_nodes(&record->extended[0].half, 1, 2);
    assert_int_equal(record->extended[0].withdrawal_ms, 10460);
    *(int *)count += 1;
}

TEST(grant_record_loads)
{
    int count = 0;

    durable_dir_restore(
        &(struct durable_dir){.path = DIRECTORY, .on_event = expect_record, .context = &count});
    assert_int_equal(count, 1);
}

TEST(marker_loads)
{
    struct state_marker marker;
    struct q_buf text = {0};

    assert_true(file_read_path(DIRECTORY "/marker", &text));
    assert_true(state_marker_decode((const char *)q_buf_bytes(&text), text.size, &marker));
    assert_string_equal(marker.boot_id, "3f2a9c04-5b6d-4e7f-8a9b-0c1d2e3f4a5b");
    assert_true(marker.trusted && marker.clean && marker.lock.exists && marker.directory.exists);
    assert_int_equal(marker.unknown_since_ms, 5000);
    assert_int_equal(marker.alive_ms, 90000);
    assert_int_equal(marker.lock.device, 21);
    assert_int_equal(marker.lock.inode, 22);
    assert_int_equal(marker.lock.modified_ns, 23);
    assert_int_equal(marker.lock.pid, 24);
    assert_int_equal(marker.directory.inode, 32);
    q_buf_fini(&text);
}

TEST(roster_loads)
{
    /* The roster is static and never closed, because closing may write to the directory. */
    static struct durable_dir durable = {.path = DIRECTORY};
    static struct roster roster;
    const struct roster_cluster *cluster;
    const struct roster_node *gone;

    roster_init(&roster, &durable, false);
    roster_restore(&roster);
    cluster = roster_find(&roster, (struct wire_bytes){(const uint8_t *)"alpha", 5});
    assert_non_null(cluster);
    assert_true(cluster->is_verified);
    assert_false(cluster->nodes->is_saved_as_gone);
    gone = cluster->nodes->next;
    assert_non_null(gone);
    assert_int_equal(gone->id, 2);
    assert_string_equal(gone->name, "n2");
    assert_string_equal(gone->address, "10.0.0.2");
    assert_int_equal(gone->certificate_expires_s, 1900000000);
    assert_int_equal(gone->last_seen_s, 1798600000);
    assert_true(gone->is_before_restart && gone->was_stopped);
}

/* Opens the samples without certs_directory_open(), which would depend on who owns the source tree. */
static struct certs_directory open_samples(void)
{
    return (struct certs_directory){.path = DIRECTORY, .fd = open(DIRECTORY, O_RDONLY | O_CLOEXEC)};
}

TEST(invitation_is_found_by_its_code_and_loads)
{
    struct certs_directory directory = open_samples();
    struct invitation invitation;
    char id[CODE_ID_SIZE];

    code_id("7Q3KD-9MX4T-0VN8R-3HCWE", id);
    assert_int_equal(invitation_read(&directory, id, &invitation, NULL), Q_OK);
    assert_string_equal(invitation.code, "7Q3KD-9MX4T-0VN8R-3HCWE");
    assert_string_equal(invitation.cluster, "alpha");
    expect_identity(&invitation.identity);
    assert_string_equal(invitation.node, "n1");
    assert_string_equal(invitation.ca, "5A5A5A5A0123456789ABCDEF0123456789ABCDEF0123456789ABCDEFA5A5A5A5");
    assert_int_equal(invitation.created_ms, 1798600000000);
    assert_int_equal(invitation.expires_s, 1798603600);
    assert_int_equal(invitation.used_s, 1798600060);
    assert_string_equal(invitation.used_from, "::ffff:10.0.0.1:33390");
    assert_int_equal(ASN1_INTEGER_get(X509_get0_serialNumber(invitation.certificate)), 4711);
    assert_true(invitation.is_vouched);
    assert_string_equal(invitation.ring.addresses, "10.0.0.1/10.0.0.2/");
    assert_string_equal(invitation.ring.key, "0123456789abcdef");
    invitation_fini(&invitation);
    close(directory.fd);
}

TEST(cluster_identity_loads)
{
    struct certs_directory directory = open_samples();
    struct identities identities;

    assert_int_equal(identities_read(&directory, NULL, &identities, NULL), Q_OK);
    assert_int_equal(identities.count, 1);
    assert_string_equal(identities.items[0].name, "alpha");
    expect_identity(&identities.items[0].identity);
    identities_fini(&identities);
    close(directory.fd);
}

TEST(revocations_load)
{
    struct revocations list;
    struct q_buf text = {0};

    assert_true(file_read_path(DIRECTORY "/" CERTS_REVOKED, &text));
    assert_int_equal(revocations_decode(q_buf_bytes(&text), text.size, &list), Q_OK);
    assert_int_equal(list.count, 3);
    assert_int_equal(list.items[0].until_ms, 1798500000000);
    expect_identity(&list.items[0].identity);
    assert_string_equal(list.items[0].node, "n3");
    assert_string_equal(list.items[0].cluster, "alpha");
    assert_false(list.items[1].narrow);
    assert_true(list.items[2].narrow);
    revocations_fini(&list);
    q_buf_fini(&text);
}

TEST(saved_decisions_load)
{
    static struct decision_file file;
    struct decisions none = {.earlier = &file.earlier};
    const struct decision *first, *second;

    decision_file_open(&file, SAMPLES "/0.2.0");
    assert_int_equal(file.earlier.newest_seq, 2);
    first = decisions_first_earlier(&none);
    assert_int_equal(first->wall_ms, 1790000000000);
    assert_string_equal(first->cause, "rule=lowest_id nodes=2 winners=1 losers=2");
    second = decisions_after(&file.earlier, first->seq);
    assert_memory_equal(second->cluster_name.data, "K\xc3\xb6ln \"DB\"", second->cluster_name.size);
    assert_string_equal(second->text, "node 2 has shut down");
    decision_file_close(&file, &none);
}
