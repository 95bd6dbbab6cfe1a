/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the place of form_nss.c in the static executable: NSS cannot be linked statically. */
#include "certs/store/form.h"

static enum q_err refuse(const char *dir, enum certs_access access, struct q_failure *why)
{
    (void)access;
    return q_fail(why, Q_ERR_INVALID,
                  "The static build cannot use the NSS database %s. Use PEM files (--pem).", dir);
}

const struct store_form store_form_nss = {.prepare = refuse};
