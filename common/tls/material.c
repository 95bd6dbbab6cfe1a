/* SPDX-License-Identifier: BSD-3-Clause */
/* Helpers for the NSS and PEM loaders: error messages, warnings, and details of certificates. */
#include "common/tls/credentials_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

/*
 * The longest chain that is built. No real chain is longer, and the limit stops a loop of cross-signed CAs.
 */
#define CHAIN_LENGTH_MAX 8

static X509 *issuer_of(X509 *cert, const STACK_OF(X509) * candidates)
{
    for (int i = 0; i < sk_X509_num(candidates); i++) {
        if (X509_check_issued(sk_X509_value(candidates, i), cert) == X509_V_OK)
            return sk_X509_value(candidates, i);
    }
    return NULL;
}

enum q_err tls_material_chain_from(struct tls_material *m, const STACK_OF(X509) * candidates)
{
    X509 *at = m->cert;

    while (sk_X509_num(m->chain) < CHAIN_LENGTH_MAX && X509_self_signed(at, 0) != 1) {
        at = issuer_of(at, candidates);
        if (at == NULL || X509_self_signed(at, 0) == 1)
            return Q_OK;
        if (sk_X509_push(m->chain, at) <= 0)
            return Q_ERR_NO_MEMORY;
        X509_up_ref(at);
    }
    return Q_OK;
}

void tls_warn(char **warning, const char *sentence)
{
    const char *before = *warning != NULL ? *warning : "";
    char *all;

    if (asprintf(&all, "%s%s%s", before, before[0] != '\0' ? " " : "", sentence) < 0)
        return;
    free(*warning);
    *warning = all;
}

void tls_material_warn_if_exposed(struct tls_material *m, const char *kind, const char *path)
{
    struct q_failure warning;
    struct stat st;

    if (stat(path, &st) != 0 || (st.st_mode & (S_IROTH | S_IWOTH)) == 0)
        return;
    (void)q_fail(&warning, Q_ERR_ACCESS,
                 "The %s %s can be %s by every user of this machine: run chmod o= on it.", kind, path,
                 (st.st_mode & S_IROTH) != 0 ? "read" : "written");
    tls_warn(&m->warning, warning.text);
}

void tls_explain(char **error, const char *format, ...)
{
    va_list args;

    if (*error != NULL)
        return;
    va_start(args, format);
    if (vasprintf(error, format, args) < 0)
        *error = NULL;
    va_end(args);
}

const char *tls_openssl_reason(void)
{
    unsigned long code = ERR_get_error();
    const char *reason = code == 0 ? NULL : ERR_reason_error_string(code);

    ERR_clear_error();
    return reason != NULL ? reason : "unknown reason";
}

/*
 * The format is that of RFC 2253, which escapes control characters and non-ASCII bytes, so it is safe to log.
 */
void tls_name_text(const X509_NAME *name, char *text, size_t size)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *data;
    long length = 0;

    text[0] = '\0';
    if (bio == NULL)
        return;
    if (X509_NAME_print_ex(bio, name, 0, XN_FLAG_RFC2253) >= 0)
        length = BIO_get_mem_data(bio, &data);
    if (length > 0)
        snprintf(text, size, "%.*s", (int)length, data);
    BIO_free(bio);
}
