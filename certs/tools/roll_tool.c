/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/roll_tool.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include <openssl/x509v3.h>

#include "certs/enrol/invitations.h"
#include "certs/enrol/invite.h"
#include "certs/store/daemon_options.h"
#include "certs/store/revoked.h"
#include "certs/store/roll_over.h"
#include "certs/tools/tool.h"

/* ---- renewal ------------------------------------------------------------------------------------------- */

/* Renews one certificate, and prints the result. *is_there says whether the store has that certificate. */
static enum q_err renew_one(const struct certs_place *place, const struct certs_ca_params *params,
                            const char *nickname, bool is_one_of_several, bool *is_there)
{
    struct nicknames only = {0};
    struct certs_ca *ca;
    struct q_failure why;
    enum q_err err;

    nicknames_add(&only, nickname);
    err = certs_ca_open_as(place, &only, CERTS_CHANGE, &ca, &why);
    *is_there = err != Q_OK || certs_ca_identity(ca)->cert != NULL;
    if (err == Q_OK)
        err = roll_over_renew(ca, params, &why);
    certs_ca_close(ca);
    if (is_one_of_several)
        fprintf(err == Q_OK ? stdout : stderr, "%s: ", nickname);
    if (err == Q_OK)
        puts("The arbiter has a new certificate and key. A running corosync-qnetd loads them within seconds");
    else
        fprintf(stderr, "%s\n", why.text);
    return err;
}

int roll_renew(const struct certs_place *place, const struct certs_ca_params *params, const char *nickname)
{
    struct nicknames list = {0};
    bool has_renewed = false, has_failed = false;

    if (nickname != NULL)
        nicknames_add(&list, nickname);
    else if (place->form == CERTS_NSS)
        daemon_options_nicknames(&list);
    if (list.count == 0)
        nicknames_add(&list, CERTS_NICK_SERVER);
    if (list.count > 1 && params->key.type != KEY_UNSPECIFIED)
        return tool_fail_text(
            TOOL_FAILED, "The arbiter uses several certificates, which need different kinds of key. Name "
                         "the one to change with -S.");
    for (size_t i = 0; i < list.count; i++) {
        bool is_there;

        if (renew_one(place, params, list.names[i], list.count > 1, &is_there) == Q_OK)
            has_renewed = true;
        else if (is_there) /* like the arbiter, pass over a nickname that leads nowhere */
            has_failed = true;
    }
    return has_renewed && !has_failed ? TOOL_OK : TOOL_FAILED;
}

/* ---- who has not renewed yet --------------------------------------------------------------------------- */

/* The certificates on record that the arbiter accepts now. */
struct record {
    const struct certs_ca *ca;
    struct revocations revoked;
    STACK_OF(X509) * current, *former; /* issued by the signing CA, and by CAs that are to go */
};

static void sort_one(struct record *record, X509 *cert)
{
    bool current = certs_is_signed_by(cert, certs_ca_certificate(record->ca));
    struct tls_peer_names *names;
    STACK_OF(X509) *list = current ? record->current : record->former;

    if (tls_time(X509_get0_notAfter(cert)) < time(NULL) ||
        (!current && !roll_over_locks_out(record->ca, cert)) ||
        tls_peer_names_new(cert, &names, NULL) != Q_OK)
        return;
    if (revoked_when(&record->revoked, names) == 0 && sk_X509_push(list, cert) > 0)
        X509_up_ref(cert);
    tls_peer_names_free(names);
}

/* Returns the encoded subjectAltName, or NULL if there is none. */
static const ASN1_OCTET_STRING *alternative_names(const X509 *cert)
{
    int index = X509_get_ext_by_NID(cert, NID_subject_alt_name, -1);

    return index >= 0 ? X509_EXTENSION_get_data(X509_get_ext(cert, index)) : NULL;
}

/*
 * Returns whether two certificates name the same node. A certificate without alternative names never matches,
 * because an unknown number of nodes share it.
 */
static bool same_node(const X509 *a, const X509 *b)
{
    const ASN1_OCTET_STRING *of_a = alternative_names(a);
    const ASN1_OCTET_STRING *of_b = alternative_names(b);

    return of_a != NULL && of_b != NULL &&
           X509_NAME_cmp(X509_get_subject_name(a), X509_get_subject_name(b)) == 0 &&
           ASN1_OCTET_STRING_cmp(of_a, of_b) == 0;
}

/* Prints the nodes that have no certificate from the new CA to standard error, and returns their number. */
static size_t tell_waiting(const struct record *record)
{
    size_t count = 0;

    for (int i = 0; i < sk_X509_num(record->former); i++) {
        X509 *cert = sk_X509_value(record->former, i);
        struct tls_peer_names *names;
        bool renewed = false;

        for (int k = 0; k < sk_X509_num(record->current) && !renewed; k++)
            renewed = same_node(cert, sk_X509_value(record->current, k));
        if (renewed || tls_peer_names_new(cert, &names, NULL) != Q_OK)
            continue;
        count++;
        fprintf(stderr, "%-24s ", names->count > 0 ? names->names[0] : "-");
        fprintf(stderr, "%s\n",
                names->node[0] != '\0' ? names->node : "(all nodes that share this certificate)");
        tls_peer_names_free(names);
    }
    return count;
}

static enum q_err count_waiting(const struct certs_ca *ca, const struct certs_place *place, size_t *count,
                                struct q_failure *why)
{
    struct record record = {.ca = ca, .current = sk_X509_new_null(), .former = sk_X509_new_null()};
    STACK_OF(X509) *issued = NULL;
    enum q_err err = record.current == NULL || record.former == NULL
                         ? certs_fail_memory(why)
                         : revoked_read(place->dir, &record.revoked, why);

    if (err == Q_OK)
        err = invitations_issued(ca, &issued, NULL, why);
    for (int i = 0; i < sk_X509_num(issued); i++)
        sort_one(&record, sk_X509_value(issued, i));
    sk_X509_pop_free(issued, X509_free);
    *count = err == Q_OK ? tell_waiting(&record) : 0;
    revocations_fini(&record.revoked);
    sk_X509_pop_free(record.current, X509_free);
    sk_X509_pop_free(record.former, X509_free);
    return err;
}

/* ---- steps --------------------------------------------------------------------------------------------- */

/*
 * Prints the nodes that would be locked out if the rollover finished now. If there are any, it fails with
 * Q_ERR_BUSY, unless `force` is set.
 */
static enum q_err check_ready(const struct certs_ca *ca, const struct certs_place *place, bool force,
                              struct q_failure *why)
{
    size_t count = 0;
    enum q_err err = count_waiting(ca, place, &count, why);

    if (err == Q_OK && count > 0 && !force)
        err = q_fail(why, Q_ERR_BUSY,
                     "These nodes have no certificate from the current CA yet and would be locked out, so "
                     "nothing was changed. Run --renew on them. If a node no longer exists, run quorate "
                     "revoke CLUSTER NODE. To continue anyway, add --force.");
    return err;
}

/* Prints the CAs that a finished rollover has left in place. If there are any, it fails with Q_ERR_BUSY. */
static enum q_err check_no_other_ca(const struct certs_ca *ca, struct q_failure *why)
{
    struct q_failure advice;
    size_t count = 0;

    for (; roll_over_other_ca(ca, count, &advice); count++)
        fprintf(stderr, "%s\n", advice.text);
    if (count == 0)
        return Q_OK;
    return q_fail(why, Q_ERR_BUSY,
                  "The arbiter has a certificate from its current CA, but still trusts the CAs above. If you "
                  "remove one, run --roll-over finish again, which also takes it out of the exported file.");
}

int roll_run(const struct certs_place *place, const struct certs_ca_params *params, const char *step,
             bool force)
{
    bool begins = strcmp(step, "begin") == 0;
    const char *done = "The arbiter now accepts only certificates from its current CA";
    struct arbiter_stores stores;
    struct q_failure why;
    enum q_err err;

    if (!begins && strcmp(step, "finish") != 0)
        return tool_fail_text(TOOL_ARGUMENT,
                              "\"%s\" is not a step: use --roll-over begin or --roll-over finish.", step);
    err = arbiter_stores_open(place, NULL, &stores, &why);
    if (err == Q_OK)
        err = roll_over_check(stores.ca, &why);
    if (err == Q_OK && begins) {
        err = roll_over_begin(stores.ca, params, &why);
        done = "A new CA was added; a running corosync-qnetd loads it within seconds. Now run on each node: "
               "corosync-qdevice-net-certutil --renew (for upstream tools see " Q_DOCDIR
               "/howto/certificates.md). Then run --roll-over finish here.";
    } else if (err == Q_OK) {
        err = check_ready(stores.ca, place, force, &why);
        if (err == Q_OK)
            err = roll_over_finish(stores.ca, params, &why);
        if (err == Q_OK)
            err = check_no_other_ca(stores.ca, &why);
    }
    if (err == Q_OK)
        puts(done);
    arbiter_stores_close(&stores);
    return err == Q_OK ? TOOL_OK : tool_fail(&why, TOOL_FAILED);
}
