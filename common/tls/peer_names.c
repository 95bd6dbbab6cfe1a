/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/peer_names.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "common/base/printable.h"

#define NODE_SIZE 65 /* the limit of X.520, and a terminator */

/* One name that was found, as UTF-8; bytes is freed with OPENSSL_free. */
struct found {
    unsigned char *bytes;
    size_t length;
};

struct finder {
    struct found found[TLS_PEER_NAME_COUNT_MAX];
    size_t count;
    struct cluster_identity cluster;
    char node[NODE_SIZE]; /* empty if the certificate names no node */
    struct q_failure *why;
};

static enum q_err reject(struct finder *f, const char *reason)
{
    return q_fail(f->why, Q_ERR_INVALID, "the certificate has a name that %s", reason);
}

/*
 * Adds a name to the list. Names decide which cluster a peer may join, and are logged. So anything that two
 * programs could read differently is refused: NUL, other control characters, and non-ASCII bytes in
 * alternative names.
 */
static enum q_err add(struct finder *f, const ASN1_STRING *string)
{
    unsigned char *bytes = NULL;
    int length;

    if (f->count == TLS_PEER_NAME_COUNT_MAX)
        return reject(f, "is one too many");
    length = ASN1_STRING_to_UTF8(&bytes, string);
    if (length < 0)
        return reject(f, "is wrongly encoded");
    f->found[f->count].bytes = bytes;
    f->found[f->count].length = (size_t)length;
    f->count++;
    if (length == 0)
        return reject(f, "is empty");
    if (length > TLS_PEER_NAME_LENGTH_MAX)
        return reject(f, "is too long");
    for (int i = 0; i < length; i++) {
        if (bytes[i] == '\0')
            return reject(f, "contains a NUL byte");
        if (bytes[i] >= 0x80 && ASN1_STRING_type(string) == V_ASN1_IA5STRING)
            return reject(f, "is not ASCII");
    }
    return printable_is_plain(bytes, (size_t)length) ? Q_OK : reject(f, "contains a control character");
}

/* Takes the cluster identity from the first URI that holds one. An external CA may add other URIs. */
static void note_identity(struct finder *f, const ASN1_IA5STRING *uri)
{
    if (!cluster_identity_is_set(&f->cluster))
        (void)cluster_identity_parse_uri((const char *)ASN1_STRING_get0_data(uri),
                                         (size_t)ASN1_STRING_length(uri), &f->cluster);
}

/* Returns the last field of type `nid` in the name, or NULL. */
static const ASN1_STRING *last_of(const X509_NAME *name, int nid)
{
    int last = -1;

    for (int i = -1; (i = X509_NAME_get_index_by_NID(name, nid, i)) >= 0;)
        last = i;
    return last < 0 ? NULL : X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, last));
}

void tls_name_field(const X509_NAME *name, int nid, char *text, size_t size)
{
    const ASN1_STRING *string = last_of(name, nid);
    unsigned char *bytes = NULL;
    int length = string == NULL ? -1 : ASN1_STRING_to_UTF8(&bytes, string);

    text[0] = '\0';
    if (length > 0 && (size_t)length < size && printable_is_plain(bytes, (size_t)length)) {
        memcpy(text, bytes, (size_t)length);
        text[length] = '\0';
    }
    OPENSSL_free(bytes);
    ERR_clear_error();
}

static enum q_err find_alternative_names(struct finder *f, const X509 *cert)
{
    int critical = -1;
    GENERAL_NAMES *all = X509_get_ext_d2i(cert, NID_subject_alt_name, &critical, NULL);
    enum q_err err = Q_OK;

    /* Accept a missing extension, for which `critical` is -1. Refuse one that is repeated or malformed. */
    if (all == NULL)
        return critical == -1 ? Q_OK : reject(f, "cannot be read");
    for (int i = 0; err == Q_OK && i < sk_GENERAL_NAME_num(all); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(all, i);

        if (name->type == GEN_DNS)
            err = add(f, name->d.dNSName);
        else if (name->type == GEN_URI)
            note_identity(f, name->d.uniformResourceIdentifier);
        else if (name->type == GEN_DIRNAME)
            tls_name_field(name->d.directoryName, NID_commonName, f->node, sizeof(f->node));
    }
    GENERAL_NAMES_free(all);
    return err;
}

static enum q_err find_common_name(struct finder *f, const X509 *cert)
{
    const ASN1_STRING *name = last_of(X509_get_subject_name(cert), NID_commonName);

    return name == NULL ? Q_OK : add(f, name);
}

static char *put(char *to, const void *bytes, size_t length)
{
    memcpy(to, bytes, length);
    to[length] = '\0';
    return to + length + 1;
}

static struct tls_peer_names *pack(const struct finder *f, const X509 *cert)
{
    size_t size = sizeof(struct tls_peer_names) + f->count * sizeof(char *);
    struct tls_peer_names *names;
    char *to;

    size += strlen(f->node) + 1;
    for (size_t i = 0; i < f->count; i++)
        size += f->found[i].length + 1;
    names = malloc(size);
    if (names == NULL)
        return NULL;
    names->not_before = tls_time(X509_get0_notBefore(cert));
    names->not_after = tls_time(X509_get0_notAfter(cert));
    if (ASN1_INTEGER_get_uint64(&names->serial, X509_get0_serialNumber(cert)) != 1)
        names->serial = 0;
    names->cluster = f->cluster;
    names->count = f->count;
    to = (char *)&names->names[f->count];
    for (size_t i = 0; i < f->count; i++) {
        names->names[i] = to;
        to = put(to, f->found[i].bytes, f->found[i].length);
    }
    names->node = to;
    put(to, f->node, strlen(f->node));
    ERR_clear_error();
    return names;
}

time_t tls_time(const ASN1_TIME *time)
{
    struct tm tm;

    if (ASN1_TIME_to_tm(time, &tm) != 1)
        return 0;
    return timegm(&tm);
}

static bool is_valid_at(const X509 *cert, time_t now)
{
    return tls_time(X509_get0_notBefore(cert)) <= now && now <= tls_time(X509_get0_notAfter(cert));
}

bool tls_has_better_dates(const X509 *a, const X509 *b)
{
    time_t now = time(NULL);
    time_t a_start = tls_time(X509_get0_notBefore(a)), b_start = tls_time(X509_get0_notBefore(b));

    if (is_valid_at(a, now) != is_valid_at(b, now))
        return is_valid_at(a, now);
    if (a_start != b_start)
        return a_start > b_start;
    return tls_time(X509_get0_notAfter(a)) > tls_time(X509_get0_notAfter(b));
}

enum q_err tls_peer_names_new(const struct x509_st *cert, struct tls_peer_names **out, struct q_failure *why)
{
    struct finder f = {.why = why};
    enum q_err err;

    *out = NULL;
    err = find_alternative_names(&f, cert);
    if (err == Q_OK && f.count == 0)
        err = find_common_name(&f, cert);
    if (err == Q_OK) {
        *out = pack(&f, cert);
        if (*out == NULL)
            err = q_fail(why, Q_ERR_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < f.count; i++)
        OPENSSL_free(f.found[i].bytes);
    return err;
}

void tls_peer_names_free(struct tls_peer_names *names)
{
    free(names);
}
