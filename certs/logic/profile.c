/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/profile.h"

const struct certs_extension *certs_extensions(enum certs_kind kind, bool is_rsa)
{
    static const struct certs_extension extensions[][4] = {
        [CERTS_KIND_CA] = {{"basicConstraints", "critical,CA:TRUE,pathlen:0"},
                           {"keyUsage", "critical,keyCertSign,cRLSign"},
                           {NULL, NULL}},
        [CERTS_KIND_SERVER] = {{"basicConstraints", "critical,CA:FALSE"},
                               {"keyUsage", "critical,digitalSignature"},
                               {"extendedKeyUsage", "serverAuth"},
                               {NULL, NULL}},
        [CERTS_KIND_CLIENT] = {{"basicConstraints", "critical,CA:FALSE"},
                               {"keyUsage", "critical,digitalSignature"},
                               {"extendedKeyUsage", "clientAuth"},
                               {NULL, NULL}},
    };
    /* NSS, in upstream's device, refuses a server whose RSA key may only sign, whatever the cipher. */
    static const struct certs_extension rsa_server[] = {
        {"basicConstraints", "critical,CA:FALSE"},
        {"keyUsage", "critical,digitalSignature,keyEncipherment"},
        {"extendedKeyUsage", "serverAuth"},
        {NULL, NULL}};

    return kind == CERTS_KIND_SERVER && is_rsa ? rsa_server : extensions[kind];
}

bool certs_validity(int64_t now, int64_t lifetime_s, int64_t issuer_not_after, struct certs_validity *out)
{
    if (issuer_not_after <= now)
        return false;
    out->not_before = now - CERTS_CLOCK_TOLERANCE_S;
    out->not_after = now + (lifetime_s != 0 ? lifetime_s : CERTS_LIFETIME_DEFAULT_S);
    if (out->not_after > issuer_not_after)
        out->not_after = issuer_not_after;
    return true;
}
