/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/flaw.h"

#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

static const char *why_not_a_ca(X509 *cert)
{
    uint32_t flags = X509_get_extension_flags(cert);

    if ((flags & EXFLAG_INVALID) != 0)
        return "it has a malformed extension";
    if ((flags & EXFLAG_BCONS) != 0 && (flags & EXFLAG_CA) == 0)
        return "its basicConstraints say CA:FALSE";
    if ((X509_get_key_usage(cert) & KU_KEY_CERT_SIGN) == 0)
        return "its keyUsage lacks keyCertSign";
    if ((flags & (EXFLAG_XKUSAGE | EXFLAG_NSCERT)) != 0)
        return "it has extendedKeyUsage or nsCertType, but no basicConstraints";
    return "it has no basicConstraints, and is not a self-signed root";
}

const char *tls_flaw_text(int code, X509 *cert)
{
    switch (code) {
    case X509_V_ERR_INVALID_CA:
    case X509_V_ERR_KEYUSAGE_NO_CERTSIGN:
        return why_not_a_ca(cert);
    case X509_V_ERR_INVALID_PURPOSE:
        if (X509_check_ca(cert) == 1)
            return "its extendedKeyUsage lacks serverAuth or clientAuth";
        return "its extendedKeyUsage, keyUsage or nsCertType does not allow this use";
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
        return "its key is too short";
    case X509_V_ERR_CA_MD_TOO_WEAK:
        return "it is signed with a weak hash, such as SHA-1";
    case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
        return "it has an unknown critical extension";
    default:
        return X509_verify_cert_error_string(code);
    }
}
