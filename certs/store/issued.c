/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/issued.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "certs/x509/encode.h"
#include "certs/x509/identity.h"
#include "certs/logic/name.h"
#include "common/tls/peer_names.h"

#define ISSUED "issued"
#define ENDING ".crt"
#define FILE_SIZE 64

/* Builds the file's name from the serial number. Fails if that exceeds 64 bits, which ours never do. */
static bool file_of(const X509 *cert, char name[FILE_SIZE])
{
    uint64_t serial;

    if (ASN1_INTEGER_get_uint64(&serial, X509_get0_serialNumber(cert)) != 1)
        return false;
    snprintf(name, FILE_SIZE, ISSUED "/%" PRIu64 ENDING, serial);
    return true;
}

bool issued_has_number(const struct certs_directory *directory, const X509 *cert)
{
    char name[FILE_SIZE];

    return !file_of(cert, name) || certs_directory_has(directory, name);
}

enum q_err issued_add(struct certs_directory *directory, X509 *cert, struct q_failure *why)
{
    char name[FILE_SIZE];
    struct q_buf der = {0};
    enum q_err err = certs_directory_make_sub(directory, ISSUED, why);

    if (err != Q_OK)
        return err;
    if (!file_of(cert, name))
        return q_fail(why, Q_ERR_INVALID,
                      "The certificate has a serial number that this arbiter did not issue.");
    err = certs_encode_der(cert, &der, why);
    if (err == Q_OK)
        err = certs_directory_write(directory, name, q_buf_bytes(&der), der.size, CERTS_MODE_SHARED, why);
    q_buf_fini(&der);
    return err;
}

X509 *issued_read(const struct certs_directory *directory, const char *path)
{
    STACK_OF(X509) *list = NULL;
    X509 *cert = NULL;

    if (certs_directory_read_pem(directory, path, &list, NULL, NULL) == Q_OK)
        cert = sk_X509_shift(list);
    sk_X509_pop_free(list, X509_free);
    return cert;
}

/* --- All certificates -------------------------------------------------------------------------------- */

/* Adds the certificates in the files of `sub` that match the pattern, and counts unreadable ones. */
static enum q_err collect(const struct certs_directory *directory, const char *sub, const char *pattern,
                          STACK_OF(X509) * found, size_t *unreadable, struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];
    DIR *dir;
    enum q_err err = certs_directory_list(directory, sub, &dir, why);

    for (const char *name; (name = certs_directory_next(dir, pattern)) != NULL;) {
        X509 *cert = issued_read(directory, certs_path(sub, name, path));

        if (cert == NULL)
            ++*unreadable;
        else if (X509_add_cert(found, cert, X509_ADD_FLAG_UP_REF) != 1)
            err = certs_fail_memory(why);
        X509_free(cert);
    }
    return err;
}

/* Orders certificates by their start of validity. Serial numbers alone would not order renewals. */
static int by_age(const X509 *const *a, const X509 *const *b)
{
    int order = ASN1_TIME_compare(X509_get0_notBefore(*a), X509_get0_notBefore(*b));

    return order != 0 ? order : ASN1_INTEGER_cmp(X509_get0_serialNumber(*a), X509_get0_serialNumber(*b));
}

enum q_err issued_all(const struct certs_directory *directory, STACK_OF(X509) * *out, size_t *unreadable,
                      struct q_failure *why)
{
    STACK_OF(X509) *found = sk_X509_new(by_age);
    size_t damaged = 0;
    enum q_err err = found != NULL ? Q_OK : certs_fail_memory(why);

    if (err == Q_OK)
        err = collect(directory, ISSUED, "*([0-9])" ENDING, found, &damaged, why);
    if (err == Q_OK)
        err = collect(directory, ".", "cluster-*" ENDING, found, &damaged, why);
    sk_X509_sort(found);
    /* Remove duplicates: a cluster's newest certificate is both in issued/ and in cluster-NAME.crt. */
    for (int i = sk_X509_num(found) - 1; i > 0; i--) {
        if (certs_same(sk_X509_value(found, i - 1), sk_X509_value(found, i)))
            X509_free(sk_X509_delete(found, i));
    }
    if (unreadable != NULL)
        *unreadable = damaged;
    *out = err == Q_OK ? found : NULL;
    if (err != Q_OK)
        sk_X509_pop_free(found, X509_free);
    return err;
}

/* --- Names ------------------------------------------------------------------------------------------- */

enum q_err issued_check_case(const struct certs_directory *directory, const char *cluster_name,
                             struct q_failure *why)
{
    STACK_OF(X509) * issued;
    char name[512];
    enum q_err err = issued_all(directory, &issued, NULL, why);

    for (int i = 0; err == Q_OK && i < sk_X509_num(issued); i++) {
        tls_name_field(X509_get_subject_name(sk_X509_value(issued, i)), NID_commonName, name, sizeof(name));
        if (certs_name_same(name, cluster_name) && strcmp(name, cluster_name) != 0)
            err = q_fail(why, Q_ERR_INVALID,
                         "There is a certificate for the cluster \"%s\", whose name differs from \"%s\" only "
                         "in case. Upstream's arbiter ignores case, so each could pose as the other. Use "
                         "that spelling if you mean that cluster; otherwise choose another name.",
                         name, cluster_name);
    }
    sk_X509_pop_free(issued, X509_free);
    return err;
}
