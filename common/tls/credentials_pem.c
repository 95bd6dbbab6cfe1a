/* SPDX-License-Identifier: BSD-3-Clause */
/* Credentials from PEM files: certificate chain, private key, trusted CAs. */
#include "common/tls/credentials_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "common/os/file.h"
#include "common/tls/pem_text.h"
#include "common/tls/vetting.h"

#define FILE_SIZE_MAX ((size_t)64 << 20)

/* Reads a whole file. `kind` describes the file in error messages. */
static enum q_err read_file(const char *path, const char *kind, struct q_buf *text, struct q_failure *why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;

    if (fd < 0) {
        int reason = errno;

        if (reason == ENOENT || reason == ENOTDIR)
            return q_fail(why, Q_ERR_NOT_FOUND,
                          "The %s file %s does not exist: correct the setting or put the file there.", kind,
                          path);
        if (reason == EACCES || reason == EPERM)
            return q_fail(why, Q_ERR_ACCESS,
                          "The %s file %s cannot be read: %s. Give the daemon's user access to the file and "
                          "its directories.",
                          kind, path, strerror(reason));
        return q_fail(why, Q_ERR_IO, "The %s file %s cannot be opened: %s.", kind, path, strerror(reason));
    }
    if (fstat(fd, &st) == 0 && !S_ISREG(st.st_mode) && !S_ISFIFO(st.st_mode)) {
        close(fd);
        return q_fail(why, Q_ERR_INVALID, "The %s file %s is not a file: correct the setting.", kind, path);
    }
    if (!file_read(fd, FILE_SIZE_MAX, text))
        return q_fail(why, Q_ERR_IO, "The %s file %s cannot be read: %s.", kind, path, strerror(errno));
    return Q_OK;
}

/*
 * Returns whether OpenSSL's last error only means that the file has no more PEM blocks. If so, it clears the
 * error queue.
 */
static bool no_more_blocks(void)
{
    unsigned long code = ERR_peek_last_error();

    if (ERR_GET_LIB(code) != ERR_LIB_PEM || ERR_GET_REASON(code) != PEM_R_NO_START_LINE)
        return false;
    ERR_clear_error();
    return true;
}

/* Overwrites and frees the text of a file, which may hold a key. */
static void wipe(struct q_buf *text)
{
    if (text->data != NULL)
        OPENSSL_cleanse(text->data, text->size);
    q_buf_fini(text);
}

/* Appends every certificate in `bio` to `list`, and frees `bio`. That may be NULL, for lack of memory. */
static enum q_err decode_certificates(BIO *bio, const char *path, const char *kind, STACK_OF(X509) * list,
                                      struct q_failure *why)
{
    X509 *cert;

    if (bio == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while reading %s.", path);
    while ((cert = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL) {
        const char *problem = tls_vetting_certificate(cert, &(int){0});

        if (problem != NULL || sk_X509_push(list, cert) <= 0) {
            X509_free(cert);
            BIO_free(bio);
            if (problem != NULL)
                return q_fail(why, Q_ERR_INVALID, "Certificate %d in the %s file %s is refused: %s.",
                              sk_X509_num(list) + 1, kind, path, problem);
            return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while reading %s.", path);
        }
    }
    BIO_free(bio);
    if (!no_more_blocks())
        return q_fail(why, Q_ERR_INVALID,
                      "The %s file %s is damaged (certificate %d: %s): replace it with a valid copy.", kind,
                      path, sk_X509_num(list) + 1, tls_openssl_reason());
    if (sk_X509_num(list) == 0)
        return q_fail(why, Q_ERR_INVALID,
                      "The %s file %s holds no certificate in PEM form. " PEM_TEXT_ADVICE
                      " If it is in DER form, convert it "
                      "with: openssl x509 -inform DER -in FILE -out FILE.pem",
                      kind, path);
    return Q_OK;
}

/*
 * Reads every certificate in the file into the empty `list`. A block that OpenSSL by itself passes over, such
 * as an indented one, never keeps the daemon from starting. If that block is of no use, there is a warning.
 */
static enum q_err read_certificates(const char *path, const char *kind, STACK_OF(X509) * list,
                                    struct tls_material *m, struct q_failure *why)
{
    struct q_failure problem;
    struct q_buf text = {0};
    enum q_err err = read_file(path, kind, &text, why);
    const uint8_t *bytes = q_buf_bytes(&text);
    size_t stray_line = pem_text_stray_line(bytes, text.size);

    if (err != Q_OK) {
        wipe(&text);
        return err;
    }
    err = decode_certificates(pem_text_open(bytes, text.size), path, kind, list, &problem);
    if (err != Q_OK) {
        while (sk_X509_num(list) > 0)
            X509_free(sk_X509_pop(list));
        if (decode_certificates(BIO_new_mem_buf(bytes, (int)text.size), path, kind, list, NULL) == Q_OK) {
            tls_warn(&m->warning, problem.text);
            err = Q_OK;
        }
    }
    wipe(&text);
    if (err != Q_OK)
        return q_fail(why, err, "%s", problem.text);
    if (stray_line != 0) {
        (void)q_fail(&problem, Q_ERR_INVALID,
                     "The certificate at line %zu of the %s file %s is skipped. " PEM_TEXT_ADVICE, stray_line,
                     kind, path);
        tls_warn(&m->warning, problem.text);
    }
    return Q_OK;
}

static int refuse_password(char *buf, int size, int writing, void *asked)
{
    (void)buf;
    (void)size;
    (void)writing;
    *(bool *)asked = true;
    return -1;
}

static enum q_err read_key(const char *path, EVP_PKEY **key, struct q_failure *why)
{
    bool encrypted = false;
    struct q_buf text = {0};
    enum q_err err = read_file(path, "private key", &text, why);
    BIO *bio = err == Q_OK ? pem_text_open(q_buf_bytes(&text), text.size) : NULL;

    wipe(&text);
    if (err != Q_OK)
        return err;
    if (bio == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while reading %s.", path);
    *key = PEM_read_bio_PrivateKey(bio, NULL, refuse_password, &encrypted);
    BIO_free(bio);
    if (*key != NULL)
        return Q_OK;
    if (encrypted)
        return q_fail(why, Q_ERR_INVALID,
                      "The private key file %s is encrypted: store it without passphrase (openssl pkey "
                      "-in FILE -out FILE.new) and protect it by its file mode.",
                      path);
    return q_fail(
        why, Q_ERR_INVALID,
        "The private key file %s holds no usable private key in PEM form (%s): replace it with a valid copy.",
        path, tls_openssl_reason());
}

enum q_err tls_material_from_pem(const struct tls_source_pem *src, struct tls_material *m,
                                 struct q_failure *why)
{
    enum q_err err;

    if (asprintf(&m->source, "PEM file %s", src->cert_file) < 0) {
        m->source = NULL;
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    }
    err = read_certificates(src->cert_file, "certificate", m->chain, m, why);
    if (err != Q_OK)
        return err;
    m->cert = sk_X509_shift(m->chain);
    err = read_key(src->key_file, &m->key, why);
    if (err != Q_OK)
        return err;
    err = read_certificates(src->ca_file, "CA", m->trusted, m, why);
    if (err != Q_OK)
        return err;
    if (X509_check_private_key(m->cert, m->key) != 1)
        return q_fail(why, Q_ERR_INVALID,
                      "The private key file %s does not belong to the first certificate of %s: this host's "
                      "certificate must come first, and both must be from the same request.",
                      src->key_file, src->cert_file);
    tls_material_warn_if_exposed(m, "private key file", src->key_file);
    return Q_OK;
}
