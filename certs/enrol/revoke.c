/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/revoke.h"

#include <stdio.h>
#include <string.h>

#include "certs/enrol/identities.h"
#include "certs/enrol/invite.h"
#include "certs/logic/serial.h"
#include "certs/store/revoked.h"

enum q_err revoke_check_identity(const char *text, struct q_failure *why)
{
    if (strcmp(text, IDENTITY_NONE) == 0 || strcmp(text, IDENTITY_ALL) == 0 ||
        (strlen(text) >= 4 && strspn(text, "0123456789abcdef-") == strlen(text)))
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "\"%s\" is not an identity: give at least four of its digits, as corosync-qnetd-certutil "
                  "--list shows them.",
                  text);
}

/* Sets the revocation's cluster identity. Fails if that is ambiguous: a guess could hit the wrong cluster. */
static enum q_err choose_identity(const struct revoke_params *params, const struct certs_directory *directory,
                                  const STACK_OF(X509) * issued, struct revocation *revocation,
                                  struct q_failure *why)
{
    struct identities identities;
    bool known = true;
    enum q_err err;

    revocation->narrow = params->identity != NULL && strcmp(params->identity, IDENTITY_ALL) != 0;
    if (params->identity != NULL && (!revocation->narrow || strcmp(params->identity, IDENTITY_NONE) == 0))
        return Q_OK;
    err = identities_read(directory, issued, &identities, why);
    if (err == Q_OK)
        err = identities_choose(&identities, params->cluster, params->identity, &revocation->identity, &known,
                                why);
    identities_fini(&identities);
    if (err == Q_OK && !known)
        fprintf(stderr,
                "Note: this arbiter knows no cluster \"%s\" with the identity %s; its certificates, if there "
                "are any, are still revoked.\n",
                params->cluster, params->identity);
    /* A cluster that was set up with upstream's procedure has no identity, which is not an error. */
    return err == Q_ERR_NOT_FOUND ? Q_OK : err;
}

/*
 * Counts the issued certificates that the revocation covers. Raises *until_ms to the latest of their issue
 * times, in case the clock was ahead when one was issued.
 */
static size_t count_covered(const struct revocation *revocation, const STACK_OF(X509) * issued,
                            int64_t *until_ms)
{
    size_t count = 0;

    for (int i = 0; i < sk_X509_num(issued); i++) {
        struct tls_peer_names *names;

        if (tls_peer_names_new(sk_X509_value(issued, i), &names, NULL) != Q_OK)
            continue;
        if (revoked_covers(revocation, names)) {
            int64_t made_ms = certs_serial_made_ms(names->serial);

            *until_ms = made_ms > *until_ms ? made_ms : *until_ms;
            count++;
        }
        tls_peer_names_free(names);
    }
    return count;
}

static enum q_err add_entry(const struct revoke_params *params, const struct revocation *revocation,
                            struct certs_ca *ca, struct q_failure *why)
{
    struct revocations list;
    struct q_buf text = {0};
    enum q_err err = revoked_read(params->place->dir, &list, why);

    if (err != Q_OK)
        return err;
    err = revocations_add(&list, revocation);
    if (err == Q_OK)
        revocations_encode(&list, &text);
    if (err == Q_ERR_LIMIT)
        q_fail(why, err,
               "There are more than %d revocations. If a cluster no longer exists, revoke the whole cluster: "
               "that replaces the entries for its nodes.",
               REVOCATIONS_MAX);
    else if (err != Q_OK || text.failed)
        err = certs_fail_memory(why);
    else
        err = certs_ca_write(ca, CERTS_REVOKED, q_buf_bytes(&text), text.size, why);
    q_buf_fini(&text);
    revocations_fini(&list);
    return err;
}

static enum q_err add_revocation(const struct revoke_params *params, struct arbiter_stores *stores,
                                 const STACK_OF(X509) * issued, size_t *count, struct q_failure *why)
{
    struct revocation revocation = {.until_ms = INT64_MAX};
    int64_t until_ms;
    enum q_err err = certs_ca_now_ms(stores->ca, &until_ms, why);

    snprintf(revocation.cluster, sizeof(revocation.cluster), "%s", params->cluster);
    snprintf(revocation.node, sizeof(revocation.node), "%s", params->node != NULL ? params->node : "");
    if (err == Q_OK)
        err = choose_identity(params, &stores->invitations, issued, &revocation, why);
    if (err != Q_OK)
        return err;
    *count = count_covered(&revocation, issued, &until_ms);
    err = invite_withdraw(stores, &revocation, why);
    revocation.until_ms = until_ms;
    return err == Q_OK ? add_entry(params, &revocation, stores->ca, why) : err;
}

enum q_err revoke_certificates(const struct revoke_params *params, size_t *count, struct q_failure *why)
{
    STACK_OF(X509) *issued = NULL;
    struct arbiter_stores stores;
    enum q_err err = arbiter_stores_open(params->place, params->cluster, &stores, why);

    if (err == Q_OK && !certs_ca_can_sign(stores.ca))
        err = certs_ca_check_trust(stores.ca, why);
    if (err == Q_OK && !certs_ca_can_sign(stores.ca))
        err = q_fail(why, Q_ERR_NOT_FOUND,
                     "The certificates of this arbiter come from an external CA, so they cannot be revoked "
                     "here. Import a new issuing CA on the arbiter, then its certificates on the remaining "
                     "nodes, and restart the arbiter.");
    if (err == Q_OK)
        err = certs_ca_issued_to(stores.ca, params->cluster, params->identity, &issued, why);
    if (err == Q_OK)
        err = add_revocation(params, &stores, issued, count, why);
    sk_X509_pop_free(issued, X509_free);
    arbiter_stores_close(&stores);
    return err;
}
