/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/capacity.h"

#include "certs/x509/key.h"

enum q_err certs_form_check_key(enum certs_form form, enum certs_key_type type, struct q_failure *why)
{
    if (form == CERTS_PEM || type != KEY_MLDSA)
        return Q_OK;
    return q_fail(
        why, Q_ERR_INVALID,
        "An NSS database cannot hold an ML-DSA key or CA, because the supported versions of NSS have no "
        "such keys. ML-DSA works only with PEM files (--pem), and OpenSSL 3.5 or later.");
}

enum q_err certs_form_check(enum certs_form form, const struct certs_identity *identity,
                            struct q_failure *why)
{
    enum q_err err = certs_form_check_key(form, certs_key_kind(identity->key).type, why);

    for (int i = 0; err == Q_OK && i < sk_X509_num(identity->ca_certs); i++) {
        const EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(identity->ca_certs, i));

        err = certs_form_check_key(form, certs_key_kind(key).type, why);
    }
    return err;
}
