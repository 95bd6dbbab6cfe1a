/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the place of credentials_nss.c in the static executable: NSS cannot be linked statically. */
#include "common/tls/credentials_internal.h"

enum q_err tls_material_from_nss(const struct tls_source_nss *src, enum tls_role role, struct tls_material *m,
                                 struct q_failure *why)
{
    (void)role;
    (void)m;
    return q_fail(why, Q_ERR_INVALID, "The static build needs PEM files: it cannot use the NSS database %s",
                  src->dir);
}
