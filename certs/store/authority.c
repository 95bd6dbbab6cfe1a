/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/authority.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/rand.h>

#include "certs/logic/name.h"
#include "certs/logic/serial.h"
#include "certs/store/authority_internal.h"
#include "certs/store/issued.h"
#include "certs/store/revoked.h"
#include "certs/x509/encode.h"
#include "common/os/clock.h"

const struct store_owner authority_owner = {
    .nickname = CERTS_NICK_SERVER,
    .file = CERTS_PEM_SERVER,
    .reader_group = "coroqnetd",
    .missing = "Certificate database doesn't exists. Use corosync-qnetd-certutil -i to create it",
    .trust = 'T',
    .signs = true};

/* The signing authority, or NULL. */
static X509 *authority_signing(const struct store_material *m)
{
    return sk_X509_num(m->own.authorities) > 0 ? sk_X509_value(m->own.authorities, 0) : NULL;
}

/* --- New certificates ------------------------------------------------------------------------------ */

/* former: the client's certificate that is being renewed, or NULL. */
static enum q_err draw_serial(int64_t made_ms, const X509 *former, uint64_t *serial, struct q_failure *why)
{
    uint64_t random, former_serial;

    if (RAND_bytes((unsigned char *)&random, sizeof(random)) != 1)
        return certs_fail_openssl(why, "A serial number cannot be drawn");
    if (former != NULL && ASN1_INTEGER_get_uint64(&former_serial, X509_get0_serialNumber(former)) == 1)
        *serial = certs_serial_renewed(former_serial, made_ms, random);
    else
        *serial = certs_serial_new(made_ms, random);
    return Q_OK;
}

/* For a new key. signer NULL: self-signed. */
static enum q_err new_certificate(struct certs_order *order, const struct certs_signer *signer,
                                  EVP_PKEY **key, X509 **cert, struct q_failure *why)
{
    enum q_err err = certs_key_new(order->kind, key, why);
    const struct certs_signer self = {.cert = NULL, .key = *key};

    order->now = time(NULL);
    order->public_key = *key;
    if (err == Q_OK)
        err = draw_serial(clock_wall_ms(), NULL, &order->serial, why);
    if (err == Q_OK)
        err = certs_issue(order, signer != NULL ? signer : &self, cert, why);
    if (err != Q_OK)
        EVP_PKEY_free(*key);
    return err;
}

enum q_err authority_new_signer(struct store_material *m, const struct certs_authority_params *params,
                                bool another, struct q_failure *why)
{
    struct certs_order order = {.kind = CERTS_KIND_AUTHORITY,
                                .common_name = CERTS_AUTHORITY_NAME,
                                .numbered = another,
                                .lifetime_s = params->lifetime_s};
    EVP_PKEY *key;
    X509 *cert;
    enum q_err err = new_certificate(&order, NULL, &key, &cert, why);

    if (err != Q_OK)
        return err;
    EVP_PKEY_free(m->authority_key);
    m->authority_key = key;
    if (m->own.authorities == NULL)
        m->own.authorities = sk_X509_new_null();
    if (m->own.authorities != NULL && sk_X509_unshift(m->own.authorities, cert) > 0)
        return Q_OK;
    X509_free(cert);
    return certs_fail_memory(why);
}

enum q_err authority_new_server(struct store_material *m, const struct certs_authority_params *params,
                                struct q_failure *why)
{
    const struct certs_signer signer = {.cert = authority_signing(m), .key = m->authority_key};
    struct certs_order order = {.kind = CERTS_KIND_SERVER,
                                .common_name = CERTS_SERVER_NAME,
                                .alternatives = params->alternatives,
                                .former = params->alternatives == NULL ? m->own.cert : NULL,
                                .lifetime_s = params->lifetime_s};
    EVP_PKEY *key;
    X509 *cert;
    enum q_err err = new_certificate(&order, &signer, &key, &cert, why);

    if (err != Q_OK)
        return err;
    X509_free(m->own.cert);
    EVP_PKEY_free(m->own.key);
    m->own.cert = cert;
    m->own.key = key;
    return Q_OK;
}

/* --- Making a store -------------------------------------------------------------------------------- */

/* A new authority would lock out every node with a certificate from the lost one. */
static enum q_err check_nothing_issued(const struct certs_folder *folder, struct q_failure *why)
{
    STACK_OF(X509) * issued;
    size_t count = 0; /* of unreadable ones first */
    enum q_err err = issued_all(folder, &issued, &count, why);

    if (err != Q_OK)
        return err;
    count += (size_t)sk_X509_num(issued);
    sk_X509_pop_free(issued, X509_free);
    if (count == 0)
        return Q_OK;
    return q_fail(
        why, Q_ERR_BUSY,
        "The certificates in %s are damaged: the authority that signed those on record is missing, or "
        "its key is. Restore the folder from a backup. To start over, which locks out all nodes, "
        "delete it first",
        folder->path);
}

static enum q_err complete(struct store_material *m, const struct certs_folder *folder,
                           const struct certs_authority_params *params, struct q_failure *why)
{
    bool signs = authority_signing(m) != NULL && m->authority_key != NULL;
    enum q_err err = Q_OK;

    if (authority_signing(m) != NULL && m->own.cert != NULL && m->own.key != NULL)
        return q_fail(
            why, Q_ERR_BUSY,
            "Certificate database (%s) already exists. Delete it to initialize new db, which locks out all "
            "nodes. To let a node join, go on with --invite",
            folder->path);
    if (!signs)
        err = check_nothing_issued(folder, why);
    if (err == Q_OK && !signs) {
        /* A key without certificate, or a server's certificate without issuer, is of no use. */
        store_material_fini(m);
        err = authority_new_signer(m, params, false, why);
    }
    return err == Q_OK ? authority_new_server(m, params, why) : err;
}

enum q_err certs_authority_create(const struct certs_place *place,
                                  const struct certs_authority_params *params, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_load(&store, place, &authority_owner, CERTS_CREATE, why);

    if (err == Q_OK)
        err = complete(&store.material, &store.folder, params, why);
    if (err == Q_OK)
        err = store_save(&store, &store.material, why);
    return store_close(&store, err);
}

/* --- Using a store --------------------------------------------------------------------------------- */

enum q_err certs_authority_open(const struct certs_place *place, enum certs_access access,
                                struct certs_authority **out, struct q_failure *why)
{
    struct certs_authority *a = calloc(1, sizeof(*a));
    enum q_err err;

    *out = NULL;
    if (a == NULL)
        return certs_fail_memory(why);
    a->access = access;
    err = store_load(&a->store, place, &authority_owner, access, why);
    if (err == Q_OK && authority_signing(&a->store.material) == NULL)
        err = q_fail(why, Q_ERR_NOT_FOUND,
                     "The certificates in %s are not complete: there is no authority. Run "
                     "corosync-qnetd-certutil -i to complete them.",
                     place->dir);
    if (err != Q_OK) {
        certs_authority_close(a);
        return err;
    }
    *out = a;
    return Q_OK;
}

void certs_authority_close(struct certs_authority *authority)
{
    if (authority != NULL)
        store_close(&authority->store, Q_OK);
    free(authority);
}

bool certs_authority_can_sign(const struct certs_authority *authority)
{
    return authority->store.material.authority_key != NULL;
}

X509 *certs_authority_certificate(const struct certs_authority *authority)
{
    return authority_signing(&authority->store.material);
}

const struct certs_identity *certs_authority_identity(const struct certs_authority *authority)
{
    return &authority->store.material.own;
}

bool certs_authority_trusts(const struct certs_authority *authority, X509 *cert)
{
    STACK_OF(X509) *trusted = authority->store.material.own.authorities;
    bool found = false;

    for (int i = 0; !found && i < sk_X509_num(trusted); i++)
        found = X509_verify(cert, X509_get0_pubkey(sk_X509_value(trusted, i))) == 1;
    ERR_clear_error();
    return found;
}

/* --- Issuing --------------------------------------------------------------------------------------- */

enum q_err certs_authority_now_ms(const struct certs_authority *a, int64_t *now_ms, struct q_failure *why)
{
    struct revocations revoked;
    enum q_err err = revoked_read(a->store.folder.path, &revoked, why);

    *now_ms = revocations_next_ms(&revoked, clock_wall_ms());
    revocations_fini(&revoked);
    if (err == Q_OK && *now_ms > CERTS_SERIAL_MS_MAX)
        return q_fail(why, Q_ERR_INVALID,
                      "The clock, or a time in %s/" CERTS_REVOKED ", is after the year 2248. Correct it.",
                      a->store.folder.path);
    return err;
}

enum q_err certs_authority_check_case(const struct certs_authority *a, const char *cluster_name,
                                      struct q_failure *why)
{
    return issued_check_case(&a->store.folder, cluster_name, why);
}

static enum q_err check_order(const struct certs_authority *a, const struct certs_order *order,
                              struct q_failure *why)
{
    const char *fault = certs_name_fault(order->common_name);

    if (fault != NULL)
        return q_fail(why, Q_ERR_INVALID, "The cluster name %s.", fault);
    if (order->node_name != NULL && (fault = certs_node_name_fault(order->node_name)) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The name of the node %s.", fault);
    if (order->lifetime_s != 0 &&
        (order->lifetime_s < CERTS_LIFETIME_MIN_S || order->lifetime_s > CERTS_LIFETIME_MAX_S))
        return q_fail(why, Q_ERR_INVALID, "A certificate cannot be valid for %lld seconds.",
                      (long long)order->lifetime_s);
    if (a->store.material.authority_key == NULL)
        return q_fail(
            why, Q_ERR_NOT_FOUND,
            "The private key of the certificate authority is not in %s: it signs elsewhere. Have the request "
            "signed there, as docs/certificates.md says under \"Someone else's authority\".",
            a->store.folder.path);
    return certs_authority_check_case(a, order->common_name, why);
}

enum q_err certs_authority_issue(struct certs_authority *a, const struct certs_order *client, X509 **out,
                                 struct q_failure *why)
{
    const struct certs_signer signer = {.cert = authority_signing(&a->store.material),
                                        .key = a->store.material.authority_key};
    struct certs_order order = *client;
    int64_t made_ms = 0;
    enum q_err err = check_order(a, client, why);

    *out = NULL;
    order.kind = CERTS_KIND_CLIENT;
    order.now = time(NULL);
    if (err == Q_OK)
        err = certs_authority_now_ms(a, &made_ms, why);
    /* A node's renewals share the time in their numbers, so a number may come up again. */
    while (err == Q_OK && (*out == NULL || certs_authority_has_record(a, *out))) {
        X509_free(*out);
        *out = NULL;
        err = draw_serial(made_ms, client->former, &order.serial, why);
        if (err == Q_OK)
            err = certs_issue(&order, &signer, out, why);
    }
    if (err == Q_OK && a->access == CERTS_CHANGE)
        err = certs_authority_record(a, *out, why);
    if (err != Q_OK) {
        X509_free(*out);
        *out = NULL;
    }
    return err;
}

enum q_err certs_authority_record(struct certs_authority *a, X509 *cert, struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return certs_authority_has_record(a, cert) ? Q_OK : issued_add(&a->store.folder, cert, why);
}

bool certs_authority_has_record(const struct certs_authority *a, const X509 *cert)
{
    return issued_has_number(&a->store.folder, cert);
}

enum q_err certs_authority_write(struct certs_authority *a, const char *name, const void *bytes, size_t size,
                                 struct q_failure *why)
{
    assert(a->access == CERTS_CHANGE);
    return certs_folder_write(&a->store.folder, name, bytes, size, CERTS_MODE_SHARED, why);
}

/* Nodes may use the certificate in the file for years, so it must be on record. */
static enum q_err keep_exported(struct certs_authority *a, const char *name, struct q_failure *why)
{
    X509 *cert = issued_read(&a->store.folder, name);
    enum q_err err =
        cert != NULL && certs_authority_trusts(a, cert) ? certs_authority_record(a, cert, why) : Q_OK;

    X509_free(cert);
    return err;
}

enum q_err certs_authority_export(struct certs_authority *a, const char *cluster_name, X509 *cert,
                                  char path[CERTS_PATH_SIZE], struct q_failure *why)
{
    bool pem = a->store.form == &store_form_pem;
    struct q_buf bytes = {0};
    char name[CERTS_CLUSTER_NAME_LENGTH_MAX + sizeof("cluster-.pem")];
    enum q_err err;

    assert(a->access == CERTS_CHANGE && certs_name_fault(cluster_name) == NULL);
    snprintf(name, sizeof(name), "cluster-%s%s", cluster_name, pem ? ".pem" : ".crt");
    certs_path(a->store.folder.path, name, path);
    err = keep_exported(a, name, why);
    if (err == Q_OK)
        err = pem ? certs_encode_pem(cert, &bytes, why) : certs_encode_der(cert, &bytes, why);
    if (err == Q_OK)
        err = certs_folder_write(&a->store.folder, name, q_buf_bytes(&bytes), bytes.size, CERTS_MODE_SHARED,
                                 why);
    q_buf_fini(&bytes);
    return err;
}

enum q_err certs_authority_issued(const struct certs_authority *a, STACK_OF(X509) * *out, size_t *unreadable,
                                  struct q_failure *why)
{
    return issued_all(&a->store.folder, out, unreadable, why);
}
