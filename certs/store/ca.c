/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/ca.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

#include <openssl/rand.h>

#include "certs/logic/name.h"
#include "certs/logic/serial.h"
#include "certs/store/ca_internal.h"
#include "certs/store/issued.h"
#include "certs/store/revoked.h"
#include "certs/x509/encode.h"
#include "common/os/clock.h"

enum q_err ca_draw_serial(int64_t made_ms, const X509 *former, uint64_t *serial, struct q_failure *why)
{
    uint64_t random, former_serial;

    if (RAND_bytes((unsigned char *)&random, sizeof(random)) != 1)
        return certs_fail_openssl(why, "Cannot generate a serial number");
    if (former != NULL && ASN1_INTEGER_get_uint64(&former_serial, X509_get0_serialNumber(former)) == 1)
        *serial = certs_serial_renewed(former_serial, made_ms, random);
    else
        *serial = certs_serial_new(made_ms, random);
    return Q_OK;
}

/* --- Using a store --------------------------------------------------------------------------------- */

bool certs_ca_can_sign(const struct certs_ca *ca)
{
    return ca->store.material.ca_key != NULL;
}

const EVP_PKEY *certs_ca_key(const struct certs_ca *ca)
{
    return ca->store.material.ca_key;
}

X509 *certs_ca_certificate(const struct certs_ca *ca)
{
    return sk_X509_value(ca->store.material.own.ca_certs, 0);
}

const struct certs_identity *certs_ca_identity(const struct certs_ca *ca)
{
    return &ca->store.material.own;
}

bool certs_ca_trusts(const struct certs_ca *ca, X509 *cert)
{
    STACK_OF(X509) *trusted = ca->store.material.own.ca_certs;
    bool found = false;

    for (int i = 0; !found && i < sk_X509_num(trusted); i++)
        found = certs_is_signed_by(cert, sk_X509_value(trusted, i));
    return found;
}

/* --- Issuing --------------------------------------------------------------------------------------- */

enum q_err certs_ca_now_ms(const struct certs_ca *a, int64_t *now_ms, struct q_failure *why)
{
    struct revocations revoked;
    enum q_err err = revoked_read(a->store.directory.path, &revoked, why);

    *now_ms = revocations_next_ms(&revoked, clock_wall_ms());
    revocations_fini(&revoked);
    if (err == Q_OK && *now_ms > CERTS_SERIAL_MS_MAX)
        return q_fail(why, Q_ERR_INVALID,
                      "The clock, or a time in %s/" CERTS_REVOKED ", is after the year 2248. Correct it.",
                      a->store.directory.path);
    return err;
}

enum q_err certs_ca_check_case(const struct certs_ca *a, const char *cluster_name, struct q_failure *why)
{
    const struct store_entry *signer = entries_find(&a->store.entries, certs_ca_certificate(a));

    if (signer != NULL && entry_has_common_name(signer, cluster_name))
        return q_fail(why, Q_ERR_INVALID, "The cluster name is the name of the CA itself.");
    return issued_check_case(&a->store.directory, cluster_name, why);
}

static enum q_err check_order(const struct certs_ca *a, const struct certs_order *order,
                              struct q_failure *why)
{
    const char *problem = certs_name_problem(order->common_name);

    if (problem != NULL)
        return q_fail(why, Q_ERR_INVALID, "The cluster name %s.", problem);
    if (order->node_name != NULL && (problem = certs_node_name_problem(order->node_name)) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The node name %s.", problem);
    if (order->lifetime_s != 0 &&
        (order->lifetime_s < CERTS_LIFETIME_MIN_S || order->lifetime_s > CERTS_LIFETIME_MAX_S))
        return q_fail(why, Q_ERR_INVALID, "A certificate cannot be valid for %lld seconds.",
                      (long long)order->lifetime_s);
    if (a->store.material.ca_key == NULL && ca_check_signer_trust(&a->store, why) != Q_OK)
        return Q_ERR_UNTRUSTED;
    if (a->store.material.ca_key == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The CA's private key is not in %s, because this arbiter uses an external CA. Have "
                      "that CA sign the request; see " Q_DOCDIR "/howto/certificates.md.",
                      a->store.directory.path);
    return certs_ca_check_case(a, order->common_name, why);
}

enum q_err certs_ca_issue(struct certs_ca *a, const struct certs_order *client, X509 **out,
                          struct q_failure *why)
{
    const struct certs_signer signer = {.cert = certs_ca_certificate(a), .key = a->store.material.ca_key};
    struct certs_order order = *client;
    int64_t made_ms = 0;
    enum q_err err = check_order(a, client, why);

    *out = NULL;
    order.kind = CERTS_KIND_CLIENT;
    order.now = time(NULL);
    if (err == Q_OK)
        err = certs_ca_now_ms(a, &made_ms, why);
    /* All renewals of a certificate have the same timestamp in their serials, so retry on a collision. */
    while (err == Q_OK && (*out == NULL || certs_ca_has_record(a, *out))) {
        X509_free(*out);
        *out = NULL;
        err = ca_draw_serial(made_ms, client->former, &order.serial, why);
        if (err == Q_OK)
            err = certs_issue(&order, &signer, out, why);
    }
    if (err == Q_OK && a->access == CERTS_CHANGE)
        err = certs_ca_record(a, *out, why);
    if (err != Q_OK) {
        X509_free(*out);
        *out = NULL;
    }
    return err;
}

enum q_err certs_ca_record(struct certs_ca *a, X509 *cert, struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return certs_ca_has_record(a, cert) ? Q_OK : issued_add(&a->store.directory, cert, why);
}

bool certs_ca_has_record(const struct certs_ca *a, const X509 *cert)
{
    return certs_ca_has_number(a, X509_get0_serialNumber(cert));
}

bool certs_ca_has_number(const struct certs_ca *a, const ASN1_INTEGER *serial)
{
    return issued_has_number(&a->store.directory, serial);
}

enum q_err certs_ca_write(struct certs_ca *a, const char *name, const void *bytes, size_t size,
                          struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return certs_directory_write(&a->store.directory, name, bytes, size, CERTS_MODE_SHARED, why);
}

/*
 * Saves the certificate from an exported file to issued/, before that file is overwritten. Nodes may go on
 * using the old certificate for years.
 */
static enum q_err keep_exported(struct certs_ca *a, const char *name, struct q_failure *why)
{
    X509 *cert = issued_read(&a->store.directory, name);
    enum q_err err = cert != NULL && certs_ca_trusts(a, cert) ? certs_ca_record(a, cert, why) : Q_OK;

    X509_free(cert);
    return err;
}

enum q_err certs_ca_export(struct certs_ca *a, const char *cluster_name, X509 *cert,
                           char path[CERTS_PATH_SIZE], struct q_failure *why)
{
    bool pem = a->store.form == &store_form_pem;
    struct q_buf bytes = {0};
    char name[CERTS_CLUSTER_NAME_LENGTH_MAX + sizeof("cluster-.pem")];
    enum q_err err;

    assert(a->access == CERTS_CHANGE && certs_name_problem(cluster_name) == NULL);
    snprintf(name, sizeof(name), "cluster-%s%s", cluster_name, pem ? ".pem" : ".crt");
    certs_path(a->store.directory.path, name, path);
    err = keep_exported(a, name, why);
    if (err == Q_OK)
        err = pem ? certs_encode_pem(cert, &bytes, why) : certs_encode_der(cert, &bytes, why);
    if (err == Q_OK)
        err = certs_directory_write(&a->store.directory, name, q_buf_bytes(&bytes), bytes.size,
                                    CERTS_MODE_SHARED, why);
    q_buf_fini(&bytes);
    return err;
}

enum q_err certs_ca_issued(const struct certs_ca *a, STACK_OF(X509) * *out, size_t *unreadable,
                           struct q_failure *why)
{
    return issued_all(&a->store.directory, out, unreadable, why);
}

enum q_err certs_ca_issued_to(const struct certs_ca *a, const char *cluster_name, const char *identity,
                              STACK_OF(X509) * *out, struct q_failure *why)
{
    return issued_to(&a->store.directory, cluster_name, identity, out, why);
}
