/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/invite.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/rand.h>

#include "certs/enrol/identities.h"
#include "certs/enrol/invitations.h"
#include "certs/store/revoked.h"
#include "common/base/array.h"
#include "common/base/shell_word.h"

/*
 * Unused invitations are kept this long after they expire, so that an expired code can be told from an
 * unknown one. Used invitations are kept for good, because they show which cluster has the name (holders.h).
 */
#define REMEMBERED_S ((int64_t)30 * 86400)

enum q_err invite_parse_time(const char *text, int64_t *seconds)
{
    static const struct {
        const char *unit;
        int64_t seconds;
    } units[] = {{"", 1}, {"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}};
    char *end;
    long long number;

    if (text[0] < '0' || text[0] > '9')
        return Q_ERR_INVALID;
    number = strtoll(text, &end, 10);
    for (size_t i = 0; i < ARRAY_COUNT(units); i++) {
        if (strcmp(end, units[i].unit) != 0)
            continue;
        if (number < 1 || number > INVITE_VALID_MAX_S / units[i].seconds)
            return Q_ERR_INVALID;
        *seconds = number * units[i].seconds;
        return Q_OK;
    }
    return Q_ERR_INVALID;
}

/* ---- earlier invitations ------------------------------------------------------------------------------- */

/* Records new certificates, removes the files that are no longer needed, and keeps the cluster's others. */
static enum q_err settle(struct arbiter_stores *stores, const char *cluster, struct q_failure *why)
{
    struct certs_directory *directory = &stores->invitations;
    int64_t now_s = time(NULL);
    struct invitation *rest;
    enum q_err err = invitations_read_of(directory, cluster, stores->ca, &rest, why);

    while (err == Q_OK && rest != NULL) {
        struct invitation *one = rest;
        bool is_over = one->code[0] == '\0' || (one->used_s == 0 && one->expires_s < now_s - REMEMBERED_S);

        rest = one->next;
        one->next = NULL;
        if (one->certificate != NULL)
            err = certs_ca_record(stores->ca, one->certificate, why);
        if (err == Q_OK && is_over)
            err = invitation_remove(directory, one, why);
        if (!is_over && cluster != NULL && certs_name_same(one->cluster, cluster)) {
            one->next = stores->of_cluster;
            stores->of_cluster = one;
        } else {
            invitations_free(one);
        }
    }
    invitations_free(rest);
    return err;
}

enum q_err arbiter_stores_open(const struct certs_place *place, const char *cluster,
                               struct arbiter_stores *stores, struct q_failure *why)
{
    enum q_err err;

    *stores = (struct arbiter_stores){.invitations = CERTS_DIRECTORY_CLOSED};
    (void)invitations_make_parent(NULL); /* invitations_open reports a failure */
    err = certs_ca_open(place, CERTS_CHANGE, &stores->ca, why);
    if (err == Q_OK)
        err = invitations_open(&stores->invitations, why);
    return err == Q_OK ? settle(stores, cluster, why) : err;
}

void arbiter_stores_close(struct arbiter_stores *stores)
{
    invitations_free(stores->of_cluster);
    certs_directory_close(&stores->invitations);
    certs_ca_close(stores->ca);
}

enum q_err invite_withdraw(struct arbiter_stores *stores, const struct revocation *revocation,
                           struct q_failure *why)
{
    const char *node = revocation->node;
    unsigned unnamed = 0;
    enum q_err err = Q_OK;

    for (const struct invitation *one = stores->of_cluster; err == Q_OK && one != NULL; one = one->next) {
        /*
         * Withdraw codes that name no node too. The revoked node may have one, and could rejoin under any
         * name.
         */
        bool names_none = node[0] != '\0' && one->node[0] == '\0';
        struct revocation_subject subject = invitation_subject(one);

        if (names_none)
            subject.node = node;
        if (one->used_s != 0 || !revocation_covers(revocation, &subject))
            continue;
        unnamed += names_none;
        err = invitation_remove(&stores->invitations, one, why);
    }
    if (unnamed > 0)
        fprintf(stderr,
                "Note: the node \"%s\" could have joined again with a code that names no node, so all such "
                "codes of the cluster \"%s\" were withdrawn (%u). If other nodes need a code, run: "
                "quorate invite %s\n",
                node, revocation->cluster, unnamed, shell_operand(revocation->cluster).text);
    return err;
}

/* ---- new invitations ---- */

/*
 * Rejects a cluster name that differs only in case from the name in an open invitation. Upstream's arbiter
 * would confuse the two.
 */
static enum q_err check_spelling(const struct invite_params *params, const struct arbiter_stores *stores,
                                 struct q_failure *why)
{
    int64_t now_s = time(NULL);
    enum q_err err = Q_OK;

    for (const struct invitation *one = stores->of_cluster; err == Q_OK && one != NULL; one = one->next) {
        bool is_open = one->used_s == 0 && one->expires_s > now_s && invitation_is_for_ca(one, stores->ca);

        if (is_open && strcmp(one->cluster, params->cluster) != 0)
            err =
                q_fail(why, Q_ERR_INVALID,
                       "There are codes for the cluster \"%s\", whose name differs from \"%s\" only in case. "
                       "Use that spelling, or withdraw them first: quorate revoke %s",
                       one->cluster, params->cluster, shell_operand(one->cluster).text);
    }
    return err;
}

/* Generates a random cluster identity, in the form of a version 4 UUID. */
static enum q_err draw_identity(struct cluster_identity *identity, struct q_failure *why)
{
    if (RAND_bytes(identity->bytes, sizeof(identity->bytes)) != 1)
        return certs_fail_openssl(why, "Cannot generate an identity");
    identity->bytes[6] = (uint8_t)((identity->bytes[6] & 0x0f) | 0x40);
    identity->bytes[8] = (uint8_t)((identity->bytes[8] & 0x3f) | 0x80);
    return Q_OK;
}

/* A summary of the unrevoked certificates for the requested cluster name. */
struct name_use {
    bool is_used;
    bool has_several;                 /* the certificates have different cluster identities */
    struct cluster_identity identity; /* any one of the certificates' identities */
};

static enum q_err find_use(const struct invite_params *params, const STACK_OF(X509) * issued,
                           struct name_use *use, struct q_failure *why)
{
    struct revocations revoked;
    struct tls_peer_names *names;
    enum q_err err = revoked_read(params->place->dir, &revoked, why);

    for (int i = 0; i < sk_X509_num(issued); i++) {
        if (tls_peer_names_new(sk_X509_value(issued, i), &names, NULL) != Q_OK)
            continue;
        if (names->count == 1 && strcmp(names->names[0], params->cluster) == 0 &&
            revoked_when(&revoked, names) == 0) {
            use->is_used = true;
            use->has_several |= cluster_identity_conflict(&use->identity, &names->cluster);
            if (cluster_identity_is_set(&names->cluster))
                use->identity = names->cluster;
        }
        tls_peer_names_free(names);
    }
    revocations_fini(&revoked);
    return err;
}

static void note_unknown_identity(const struct invite_params *params)
{
    const struct shell_word cluster = shell_operand(params->cluster);

    fprintf(
        stderr,
        "Note: this arbiter did not know a cluster \"%s\" with the identity %s, and accepts it because you "
        "gave it in full. If the nodes' certificates have a different identity, withdraw this code: ",
        params->cluster, params->identity);
    if (params->cluster[0] == '-') /* no option can follow the "--" before such a name */
        fprintf(stderr, "quorate revoke --identity %s %s\n", params->identity, cluster.text);
    else
        fprintf(stderr, "quorate revoke %s --identity %s\n", cluster.text, params->identity);
}

/*
 * Finds or creates the identity of the requested cluster. A new identity is written to disk before any
 * certificate carries it. Identities that are revoked, or were never used, do not make the name ambiguous.
 */
static enum q_err choose_identity(struct arbiter_stores *stores, const struct invite_params *params,
                                  struct cluster_identity *identity, struct q_failure *why)
{
    const char *wanted = params->identity;
    char in_use[CLUSTER_IDENTITY_TEXT_SIZE];
    struct identities identities = {0};
    struct name_use use = {0};
    STACK_OF(X509) * issued;
    bool known = false;
    enum q_err err = certs_ca_issued_to(stores->ca, params->cluster, params->identity, &issued, why);

    if (err == Q_OK)
        err = identities_read(&stores->invitations, issued, &identities, why);
    if (err == Q_OK)
        err = find_use(params, issued, &use, why);
    sk_X509_pop_free(issued, X509_free);
    if (wanted == NULL && use.is_used)
        fprintf(stderr, "Note: this arbiter already knows a cluster named \"%s\".\n%s\n", params->cluster,
                params->another
                    ? "It serves one of them at a time: while one is connected, the other gets no vote."
                    : "These codes work only for that cluster. A different one needs another name.");
    cluster_identity_text(&use.identity, in_use);
    if (wanted == NULL && in_use[0] != '\0' && !use.has_several)
        wanted = in_use;
    if (err == Q_OK)
        err = params->another
                  ? Q_ERR_NOT_FOUND
                  : identities_choose(&identities, params->cluster, wanted, identity, &known, why);
    identities_fini(&identities);
    if (err == Q_OK && !known)
        note_unknown_identity(params);
    if (err == Q_ERR_NOT_FOUND)
        err = draw_identity(identity, why);
    return err == Q_OK && !known ? identities_add(&stores->invitations, params->cluster, identity, why) : err;
}

/*
 * Creates, stores and shows one node's invitation. `one` is a template with the fields that all invitations
 * share.
 */
static enum q_err invite_one(const struct invite_params *params, struct certs_directory *directory,
                             struct invitation one, const char *node, struct q_failure *why)
{
    enum q_err err;

    if (!code_new(one.code))
        return certs_fail_openssl(why, "Cannot generate a code");
    code_id(one.code, one.id);
    snprintf(one.node, sizeof(one.node), "%s", node);
    err = invitation_write(directory, &one, why);
    if (err == Q_OK)
        params->show(params->context, &one);
    invitation_fini(&one);
    return err;
}

enum q_err invite_nodes(const struct invite_params *params, struct q_failure *why)
{
    struct invitation one = {.expires_s = time(NULL) + params->valid_s,
                             .is_vouched = params->identity != NULL};
    struct arbiter_stores stores;
    enum q_err err = arbiter_stores_open(params->place, params->cluster, &stores, why);

    assert(params->valid_s >= 1 && params->valid_s <= INVITE_VALID_MAX_S);
    snprintf(one.cluster, sizeof(one.cluster), "%s", params->cluster);
    if (err == Q_OK)
        err = certs_ca_check_trust(stores.ca, why);
    if (err == Q_OK && !certs_ca_can_sign(stores.ca))
        err = q_fail(why, Q_ERR_INVALID,
                     "The arbiter cannot enrol nodes, because its certificate comes from an external CA. Get "
                     "the nodes' certificates from that CA.");
    if (err == Q_OK)
        err = certs_ca_check_case(stores.ca, params->cluster, why);
    if (err == Q_OK)
        err = check_spelling(params, &stores, why);
    if (err == Q_OK)
        err = choose_identity(&stores, params, &one.identity, why);
    if (err == Q_OK)
        err = certs_ca_now_ms(stores.ca, &one.created_ms, why);
    if (err == Q_OK)
        err = invitation_bind(&one, stores.ca, why);
    if (err == Q_OK && params->node_count == 0)
        err = invite_one(params, &stores.invitations, one, "", why);
    for (size_t i = 0; err == Q_OK && i < params->node_count; i++)
        err = invite_one(params, &stores.invitations, one, params->nodes[i], why);
    arbiter_stores_close(&stores);
    return err;
}
