/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/issued.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <openssl/err.h>

#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "certs/x509/identity.h"
#include "certs/logic/name.h"
#include "common/base/array.h"
#include "common/tls/peer_names.h"

#define ISSUED "issued"
#define ENDING ".crt"
#define FILE_SIZE 64

/* Builds the file's name from the serial number. Fails if that exceeds 64 bits, which ours never do. */
static bool file_of(const ASN1_INTEGER *number, char name[FILE_SIZE])
{
    uint64_t serial;

    if (ASN1_INTEGER_get_uint64(&serial, number) != 1)
        return false;
    snprintf(name, FILE_SIZE, ISSUED "/%" PRIu64 ENDING, serial);
    return true;
}

bool issued_has_number(const struct certs_directory *directory, const ASN1_INTEGER *number)
{
    char name[FILE_SIZE];

    return !file_of(number, name) || certs_directory_has(directory, name);
}

enum q_err issued_add(struct certs_directory *directory, X509 *cert, struct q_failure *why)
{
    char name[FILE_SIZE];
    struct q_buf der = {0};
    enum q_err err = certs_directory_make_sub(directory, ISSUED, why);

    if (err != Q_OK)
        return err;
    if (!file_of(X509_get0_serialNumber(cert), name))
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

/* --- Sifting ----------------------------------------------------------------------------------------- */

/*
 * OpenSSL needs far longer to decode a certificate than we need to read its file. So a search for one cluster
 * first looks at the bytes, and decodes only those files in which the cluster's name or identity occurs.
 */

/* The string types that can hold a name. The ASCII types have the same bytes as UTF-8. */
static const unsigned long string_types[] = {B_ASN1_UTF8STRING, B_ASN1_T61STRING, B_ASN1_BMPSTRING};

struct sieve {
    ASN1_STRING *names[ARRAY_COUNT(string_types)]; /* NULL if the name cannot be written in that type */
    const char *identity;                          /* may be NULL */
};

/* Returns whether DER has this string, in any case. The byte before a string is the last of its length. */
static bool has_string(const struct q_buf *der, const ASN1_STRING *string)
{
    const uint8_t *wanted = ASN1_STRING_get0_data(string), *at = q_buf_bytes(der), *end = at + der->size;
    int length = ASN1_STRING_length(string);

    while ((at = memchr(at, length & 0xff, (size_t)(end - at))) != NULL && end - ++at >= length) {
        int same = 0;

        while (same < length && tolower(at[same]) == tolower(wanted[same]))
            same++;
        if (same == length)
            return true;
    }
    return false;
}

static bool passes(const struct sieve *sieve, const struct q_buf *file)
{
    const uint8_t *bytes = q_buf_bytes(file);
    /* A certificate in DER is a sequence whose length takes two bytes. Anything else may be PEM. */
    bool is_der = file->size > 2 && bytes[0] == (V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE) && bytes[1] == 0x82;

    if (sieve == NULL || !is_der)
        return true;
    for (size_t i = 0; i < ARRAY_COUNT(sieve->names); i++) {
        if (sieve->names[i] != NULL && has_string(file, sieve->names[i]))
            return true;
    }
    return sieve->identity != NULL &&
           memmem(bytes, file->size, sieve->identity, strlen(sieve->identity)) != NULL;
}

/* --- Lists ------------------------------------------------------------------------------------------- */

struct search {
    const struct certs_directory *directory;
    const struct sieve *sieve; /* NULL to find all certificates */
    STACK_OF(X509) * found;
    size_t unreadable;
    struct q_buf file;
};

static enum q_err collect_file(struct search *search, const char *path, struct q_failure *why)
{
    STACK_OF(X509) *list = NULL;
    enum q_err err;

    q_buf_reset(&search->file);
    err = certs_directory_read(search->directory, path, &search->file, NULL);
    if (err == Q_OK && !passes(search->sieve, &search->file))
        return Q_OK;
    if (err == Q_OK)
        err = certs_decode_certificates(path, q_buf_bytes(&search->file), search->file.size, &list, NULL);
    if (err != Q_OK) {
        search->unreadable++;
        return Q_OK;
    }
    if (X509_add_cert(search->found, sk_X509_value(list, 0), X509_ADD_FLAG_UP_REF) != 1)
        err = certs_fail_memory(why);
    sk_X509_pop_free(list, X509_free);
    return err;
}

/* Adds the certificates in the files of `sub` that match the pattern. Those in issued/ must be numbered. */
static enum q_err collect(struct search *search, const char *sub, const char *pattern, struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];
    DIR *dir;
    enum q_err err = certs_directory_list(search->directory, sub, &dir, why);

    for (const char *name; (name = certs_directory_next(dir, pattern)) != NULL;) {
        /* The pattern could say this too, but would take longer to match than the file takes to read. */
        bool is_meant = strcmp(sub, ISSUED) != 0 || strcmp(name + strspn(name, "0123456789"), ENDING) == 0;

        if (err == Q_OK && is_meant)
            err = collect_file(search, certs_path(sub, name, path), why);
    }
    return err;
}

/* Orders certificates by their start of validity. Serial numbers alone would not order renewals. */
static int by_age(const X509 *const *a, const X509 *const *b)
{
    int order = ASN1_TIME_compare(X509_get0_notBefore(*a), X509_get0_notBefore(*b));

    return order != 0 ? order : ASN1_INTEGER_cmp(X509_get0_serialNumber(*a), X509_get0_serialNumber(*b));
}

static enum q_err list_certificates(const struct certs_directory *directory, const struct sieve *sieve,
                                    STACK_OF(X509) * *out, size_t *unreadable, struct q_failure *why)
{
    STACK_OF(X509) *found = sk_X509_new(by_age);
    struct search search = {.directory = directory, .sieve = sieve, .found = found};
    enum q_err err = found != NULL ? Q_OK : certs_fail_memory(why);

    if (err == Q_OK)
        err = collect(&search, ISSUED, "*" ENDING, why);
    if (err == Q_OK)
        err = collect(&search, ".", "cluster-*" ENDING, why);
    q_buf_fini(&search.file);
    sk_X509_sort(found);
    /* Remove duplicates: a cluster's newest certificate is both in issued/ and in cluster-NAME.crt. */
    for (int i = sk_X509_num(found) - 1; i > 0; i--) {
        if (certs_same(sk_X509_value(found, i - 1), sk_X509_value(found, i)))
            X509_free(sk_X509_delete(found, i));
    }
    if (unreadable != NULL)
        *unreadable = search.unreadable;
    *out = err == Q_OK ? found : NULL;
    if (err != Q_OK)
        sk_X509_pop_free(found, X509_free);
    return err;
}

enum q_err issued_all(const struct certs_directory *directory, STACK_OF(X509) * *out, size_t *unreadable,
                      struct q_failure *why)
{
    return list_certificates(directory, NULL, out, unreadable, why);
}

enum q_err issued_to(const struct certs_directory *directory, const char *cluster_name, const char *identity,
                     STACK_OF(X509) * *out, struct q_failure *why)
{
    struct sieve sieve = {.identity = identity};
    enum q_err err;

    for (size_t i = 0; i < ARRAY_COUNT(string_types); i++)
        (void)ASN1_mbstring_copy(&sieve.names[i], (const unsigned char *)cluster_name, -1, MBSTRING_UTF8,
                                 string_types[i]);
    ERR_clear_error();
    err = list_certificates(directory, sieve.names[0] != NULL ? &sieve : NULL, out, NULL, why);
    for (size_t i = 0; i < ARRAY_COUNT(string_types); i++)
        ASN1_STRING_free(sieve.names[i]);
    return err;
}

/* --- Names ------------------------------------------------------------------------------------------- */

enum q_err issued_check_case(const struct certs_directory *directory, const char *cluster_name,
                             struct q_failure *why)
{
    STACK_OF(X509) * issued;
    char name[512];
    enum q_err err = issued_to(directory, cluster_name, NULL, &issued, why);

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
