/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Explains which property of a well-formed certificate has made OpenSSL refuse it. OpenSSL's own texts, such
 * as "invalid CA certificate" or "ca md too weak", do not tell an administrator what is wrong. The daemons,
 * the tools and the doctor all use these texts, and docs/howto/migrate.md quotes them.
 */
#ifndef QUORATE_COMMON_TLS_FLAW_H
#define QUORATE_COMMON_TLS_FLAW_H

#include <openssl/x509.h>

/*
 * Explains the error `code` (X509_V_ERR_...) that OpenSSL has found in `cert`, in a constant clause such as
 * "its keyUsage lacks keyCertSign". For other errors, this is OpenSSL's text.
 */
const char *tls_flaw_text(int code, X509 *cert);

#endif
