/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/holders.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certs/enrol/daemon.h"
#include "certs/store/revoked.h"
#include "common/base/array.h"
#include "common/base/shell_word.h"

#define DAEMON_TIMEOUT_MS 5000

struct search {
    const struct holders_sources *sources;
    const struct invitation *wanted;
    struct name_users holders;
    struct enrolment_record *records;
    size_t capacity;
    bool is_on_record; /* a certificate was once issued for the cluster's name */
};

/*
 * Converts an invitation to a record. The address "::ffff:10.0.0.1:33390" becomes "10.0.0.1", as in the
 * arbiter's roster.
 */
static struct enrolment_record record_of(const struct invitation *one)
{
    struct enrolment_record record = {
        .node = one->node, .ring = &one->ring, .identity = one->identity, .invited_ms = one->created_ms};
    const char *from = one->used_from + (strncmp(one->used_from, "::ffff:", 7) == 0 ? 7 : 0);
    const char *port = strrchr(from, ':');

    snprintf(record.from, sizeof(record.from), "%.*s", port != NULL ? (int)(port - from) : 0, from);
    return record;
}

/* Adds a certificate to the search. Returns whether it is for the wanted name, and is not revoked. */
static bool note_certificate(struct search *s, X509 *cert)
{
    struct tls_peer_names *names;
    bool counts;

    if (cert == NULL || tls_peer_names_new(cert, &names, NULL) != Q_OK)
        return false;
    counts = names->count == 1 && strcmp(names->names[0], s->wanted->cluster) == 0;
    s->is_on_record |= counts;
    counts = counts && revoked_when(s->sources->revoked, names) == 0;
    if (counts && names->not_after > time(NULL) && certs_ca_trusts(s->sources->ca, cert) &&
        !cluster_identity_conflict(&names->cluster, &s->wanted->identity))
        s->holders.has_certificates = true;
    tls_peer_names_free(names);
    return counts;
}

static enum q_err note_invitations(struct search *s, const struct invitation *all, struct q_failure *why)
{
    for (const struct invitation *one = all; one != NULL; one = one->next) {
        if (!note_certificate(s, one->certificate) || one->code[0] == '\0')
            continue;
        if (!ARRAY_HAS_ROOM(s->records, s->holders.record_count, s->capacity))
            return certs_fail_memory(why);
        s->records[s->holders.record_count++] = record_of(one);
    }
    s->holders.records = s->records;
    return Q_OK;
}

/*
 * Asks the running arbiter which devices use the cluster's name. If it does not answer, the check relies on
 * the issued certificates alone.
 */
static void note_devices(struct search *s)
{
    const struct daemon_request request = {s->sources->socket, "roster", s->wanted->cluster,
                                           DAEMON_TIMEOUT_MS};
    const char *identity;
    json_t *roster, *node;
    size_t index;

    if (request.socket == NULL || daemon_ask_json(&request, &roster, NULL) != Q_OK)
        return;
    identity = q_json_string(roster, "identity");
    (void)cluster_identity_parse(identity, strlen(identity), &s->holders.served);
    json_array_foreach(json_object_get(roster, "nodes"), index, node)
    {
        s->holders.is_connected |= json_is_true(json_object_get(node, "connected"));
        enrollee_list_add(s->holders.seen_at, q_json_string(node, "address"));
    }
    /*
     * If devices have connected, assume that they have a certificate even if none is on record. Upstream's
     * procedure leaves only one copy on the arbiter, and people often move that to the node.
     */
    s->holders.has_certificates |= !s->is_on_record && s->holders.seen_at[0] != '\0';
    json_decref(roster);
}

static enum q_err check_enrollee(const struct search *s, const struct enrollee *enrollee,
                                 struct q_failure *why)
{
    const struct enrolment_record wanted = record_of(s->wanted);
    const char *name = s->wanted->cluster;
    struct cluster_identity identity;
    char text[CLUSTER_IDENTITY_TEXT_SIZE];
    enum enrollee_verdict verdict =
        enrollee_check(enrollee, &wanted, s->wanted->is_vouched, &s->holders, &identity);

    cluster_identity_text(&identity, text);
    if (verdict == ENROLLEE_OTHER_IDENTITY)
        return q_fail(why, Q_ERR_ACCESS,
                      "the code is for another cluster named \"%s\" than the one that this node's peers have "
                      "enrolled in. Invite this node again with --identity=%s",
                      name, text);
    if (verdict == ENROLLEE_NAME_TAKEN)
        return q_fail(why, Q_ERR_ACCESS,
                      "a cluster named \"%s\" already uses this arbiter, and this node does not seem to be "
                      "part of it. Two clusters with one name would take each other's vote, so rename this "
                      "one (totem.cluster_name), or use another arbiter. If the first cluster no longer "
                      "exists, run quorate %s %s on the arbiter, and invite again. If this node is part of "
                      "it, invite it again with --identity=%s",
                      name, s->is_on_record ? "revoke" : "forget", shell_operand(name).text, text);
    return Q_OK;
}

enum q_err holders_check(const struct holders_sources *sources, const struct invitation *invitation,
                         const struct enrollee *enrollee, struct q_failure *why)
{
    struct search s = {.sources = sources, .wanted = invitation};
    struct invitation *all = NULL;
    STACK_OF(X509) *issued = NULL;
    enum q_err err = certs_ca_issued_to(sources->ca, invitation->cluster, NULL, &issued, why);

    for (int i = 0; i < sk_X509_num(issued); i++)
        (void)note_certificate(&s, sk_X509_value(issued, i));
    if (err == Q_OK)
        err = invitations_read_of(sources->invitations, invitation->cluster, NULL, &all, why);
    if (err == Q_OK)
        err = note_invitations(&s, all, why);
    if (err == Q_OK) {
        note_devices(&s);
        err = check_enrollee(&s, enrollee, why);
    }
    free(s.records);
    invitations_free(all);
    sk_X509_pop_free(issued, X509_free);
    return err;
}
