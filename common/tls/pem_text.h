/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prepares PEM for OpenSSL as people save it: indented, copied from a mail or a web page, or joined with cat.
 * OpenSSL takes a block whose first line is not exact for a comment. It would silently read only some of the
 * CAs in a bundle. No I/O.
 */
#ifndef QUORATE_COMMON_TLS_PEM_TEXT_H
#define QUORATE_COMMON_TLS_PEM_TEXT_H

#include <stddef.h>

#include <openssl/bio.h>

/* For messages about a block that cannot be read. */
#define PEM_TEXT_ADVICE                                                                                      \
    "Save it as ASCII or UTF-8 text, with -----BEGIN CERTIFICATE----- or the like on a line of its own."

/*
 * Returns a BIO with a copy of the text, without the blanks around its lines and without empty lines. Freeing
 * the BIO wipes that copy. Returns NULL if memory has run out.
 */
BIO *pem_text_open(const void *bytes, size_t size);

/*
 * Returns the number of the first line that seems to belong to a certificate, but is outside any block that
 * pem_text_open() makes readable. Returns 0 if there is none. Lines that begin with '#' are comments.
 */
size_t pem_text_stray_line(const void *bytes, size_t size);

#endif
