/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/roll_over.h"

#include <assert.h>
#include <string.h>

#include "certs/logic/name.h"
#include "certs/store/ca_internal.h"
#include "common/tls/peer_names.h"

bool roll_over_has_begun(const struct certs_ca *a)
{
    X509 *own = a->store.material.own.cert;

    return a->store.material.ca_key != NULL && own != NULL &&
           !certs_is_signed_by(own, certs_ca_certificate(a));
}

static enum q_err save(struct certs_ca *a, struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return store_save(&a->store, &a->store.material, why);
}

/*
 * Checks that the store has the CA's key and the arbiter's certificate. The issuer of that certificate shows
 * which step of a rollover is next.
 */
static enum q_err check_own(const struct certs_ca *a, struct q_failure *why)
{
    if (a->store.material.ca_key == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The arbiter's certificate in %s comes from an external CA. Get a new one from that "
                      "CA, and install it with --import.",
                      a->store.directory.path);
    if (a->store.material.own.cert == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND, "The certificates in %s are not complete: run -i first.",
                      a->store.directory.path);
    return Q_OK;
}

enum q_err roll_over_renew(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err == Q_OK && roll_over_has_begun(a))
        err =
            q_fail(why, Q_ERR_BUSY,
                   "A CA rollover is in progress. --roll-over finish also renews the arbiter's certificate.");
    if (err == Q_OK)
        err = ca_new_server(&a->store.material, params, why);
    return err == Q_OK ? save(a, why) : err;
}

/* Creates the new CA, with a name unlike all former ones, since NSS tells CAs apart only by their names. */
enum q_err roll_over_begin(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err == Q_OK && !roll_over_has_begun(a))
        err = ca_new_signer(&a->store.material, params, true, why);
    return err == Q_OK ? save(a, why) : err;
}

/*
 * Removes the former CAs from the list. Those are the CAs named CERTS_CA_NAME, and the issuer of the
 * arbiter's certificate `own`, which may have been made by hand under any name. The signing CA stays, and so
 * does any unrelated CA.
 */
static void drop_former(STACK_OF(X509) * ca_certs, X509 *own)
{
    char name[sizeof(CERTS_CA_NAME)];

    for (int i = sk_X509_num(ca_certs) - 1; i > 0; i--) {
        tls_name_field(X509_get_subject_name(sk_X509_value(ca_certs, i)), NID_commonName, name, sizeof(name));
        if (strcmp(name, CERTS_CA_NAME) == 0 || certs_is_signed_by(own, sk_X509_value(ca_certs, i)))
            X509_free(sk_X509_delete(ca_certs, i));
    }
}

enum q_err roll_over_finish(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err != Q_OK)
        return err;
    drop_former(a->store.material.own.ca_certs, a->store.material.own.cert);
    if (roll_over_has_begun(a))
        err = ca_new_server(&a->store.material, params, why);
    return err == Q_OK ? save(a, why) : err;
}
