/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/data/lineage.h"

#include "certs/store/issued.h"
#include "certs/x509/decode.h"

/* The files that show a store's CAs without NSS. */
#define CA_FILES                                                                                             \
    "@(" CERTS_EXPORTED_CA "|" CERTS_EXPORTED_NAMED_CA("*") "|" CERTS_PEM_CA "|" CERTS_PEM_CA_KEY ")"

static bool is_any_signed_by(const STACK_OF(X509) * certs, const STACK_OF(X509) * cas)
{
    for (int i = 0; i < sk_X509_num(certs); i++) {
        for (int k = 0; k < sk_X509_num(cas); k++) {
            if (certs_is_signed_by(sk_X509_value(certs, i), sk_X509_value(cas, k)))
                return true;
        }
    }
    return false;
}

/* Adds the certificates of a file to a list. A damaged file adds none. */
static enum q_err add_certificates(const struct certs_directory *directory, const char *name, void *list,
                                   struct q_failure *why)
{
    STACK_OF(X509) *more = NULL;

    (void)why;
    if (certs_directory_read_pem(directory, name, &more, NULL, NULL) == Q_OK && more != NULL)
        (void)X509_add_certs(list, more, X509_ADD_FLAG_UP_REF);
    sk_X509_pop_free(more, X509_free);
    return Q_OK;
}

/* Returns whether one of the CAs has signed a certificate among the backup's files of this area. */
static bool has_signed_in_backup(const STACK_OF(X509) * cas, const struct backup *backup, enum area_id id)
{
    bool has_signed = false;
    const char *name;
    json_t *file;

    json_object_foreach(backup_files(backup, id), name, file)
    {
        STACK_OF(X509) *certs = NULL;
        struct q_buf bytes = {0};

        if (!has_signed && backup_decode_file(file, &bytes) &&
            certs_decode_certificates(name, q_buf_bytes(&bytes), bytes.size, &certs, NULL) == Q_OK)
            has_signed = is_any_signed_by(certs, cas);
        sk_X509_pop_free(certs, X509_free);
        q_buf_fini(&bytes);
    }
    return has_signed;
}

enum lineage lineage_compare(const struct backup *backup, enum area_id store)
{
    STACK_OF(X509) *cas = sk_X509_new_null(), *issued = NULL;
    struct certs_directory directory;
    enum lineage lineage = LINEAGE_OTHER;

    (void)area_visit(area_get(store)->path, CA_FILES, add_certificates, cas, NULL);
    if (certs_directory_open(&directory, area_get(store)->path, CERTS_READ, NULL, NULL) == Q_OK)
        (void)issued_all(&directory, &issued, NULL, NULL);
    certs_directory_close(&directory);
    if (certs_count_on_list(cas, backup->server.ca_certs) > 0 ||
        is_any_signed_by(issued, backup->server.ca_certs) || has_signed_in_backup(cas, backup, AREA_PEM) ||
        has_signed_in_backup(cas, backup, AREA_PEM_ISSUED))
        lineage = LINEAGE_SAME;
    else if (sk_X509_num(cas) < 1 && sk_X509_num(issued) < 1)
        lineage = LINEAGE_UNKNOWN;
    sk_X509_pop_free(cas, X509_free);
    sk_X509_pop_free(issued, X509_free);
    return lineage;
}
