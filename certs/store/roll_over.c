/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/roll_over.h"

#include <assert.h>
#include <string.h>

#include <openssl/err.h>

#include "certs/store/authority_internal.h"
#include "certs/logic/name.h"

bool roll_over_has_begun(const struct certs_authority *a)
{
    X509 *own = a->store.material.own.cert;
    bool begun = a->store.material.authority_key != NULL && own != NULL &&
                 X509_verify(own, X509_get0_pubkey(certs_authority_certificate(a))) != 1;

    ERR_clear_error();
    return begun;
}

static enum q_err save(struct certs_authority *a, struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return store_save(&a->store, &a->store.material, why);
}

/* The issuer of the arbiter's certificate shows which step is next, so that certificate must exist. */
static enum q_err check_own(const struct certs_authority *a, struct q_failure *why)
{
    if (a->store.material.authority_key == NULL)
        return q_fail(
            why, Q_ERR_NOT_FOUND,
            "The arbiter's certificate in %s is not from an authority of its own: have a new one made where "
            "the present one comes from, and take it with --import.",
            a->store.folder.path);
    if (a->store.material.own.cert == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND, "The certificates in %s are not complete: run -i first.",
                      a->store.folder.path);
    return Q_OK;
}

enum q_err roll_over_renew(struct certs_authority *a, const struct certs_authority_params *params,
                           struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err == Q_OK && roll_over_has_begun(a))
        err = q_fail(
            why, Q_ERR_BUSY,
            "The authority is being changed: --roll-over finish makes a new certificate of the arbiter too.");
    if (err == Q_OK)
        err = authority_new_server(&a->store.material, params, why);
    return err == Q_OK ? save(a, why) : err;
}

/* Its name differs from all former ones, since NSS tells authorities apart by their names alone. */
enum q_err roll_over_begin(struct certs_authority *a, const struct certs_authority_params *params,
                           struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err == Q_OK && !roll_over_has_begun(a))
        err = authority_new_signer(&a->store.material, params, true, why);
    return err == Q_OK ? save(a, why) : err;
}

/* All former ones of our making; somebody else's that was put beside them stays. */
static void drop_former(STACK_OF(X509) * authorities)
{
    char name[sizeof(CERTS_AUTHORITY_NAME)];

    for (int i = sk_X509_num(authorities) - 1; i > 0; i--) {
        certs_name_field(X509_get_subject_name(sk_X509_value(authorities, i)), NID_commonName, name,
                         sizeof(name));
        if (strcmp(name, CERTS_AUTHORITY_NAME) == 0)
            X509_free(sk_X509_delete(authorities, i));
    }
}

enum q_err roll_over_finish(struct certs_authority *a, const struct certs_authority_params *params,
                            struct q_failure *why)
{
    enum q_err err = check_own(a, why);

    if (err == Q_OK && roll_over_has_begun(a))
        err = authority_new_server(&a->store.material, params, why);
    if (err != Q_OK)
        return err;
    drop_former(a->store.material.own.authorities);
    return save(a, why);
}
