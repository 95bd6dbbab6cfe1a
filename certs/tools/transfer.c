/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/transfer.h"

#include <stdio.h>
#include <string.h>

#include "certs/tools/tool.h"

int transfer_read(const struct transfer_files *files, struct certs_identity *out)
{
    int status;

    *out = (struct certs_identity){0};
    if (files->cert == NULL || files->key == NULL || files->ca == NULL)
        return tool_fail_text(TOOL_ARGUMENT, "Name all three files: --cert FILE --key FILE --ca FILE.");
    status = tool_decode_file(files->cert, &out->intermediates, NULL);
    out->cert = sk_X509_shift(out->intermediates);
    if (status == TOOL_OK)
        status = tool_decode_file(files->key, NULL, &out->key);
    if (status == TOOL_OK)
        status = tool_decode_file(files->ca, &out->ca_certs, NULL);
    if (status == TOOL_OK && EVP_PKEY_eq(out->key, X509_get0_pubkey(out->cert)) != 1)
        status = tool_fail_text(
            TOOL_CONTENT,
            "The key in %s does not belong to the first certificate in %s (field subjectPublicKey): this "
            "host's certificate must come first, and both must be from the same request.",
            files->key, files->cert);
    if (status != TOOL_OK)
        certs_identity_fini(out);
    return status;
}

int transfer_places(const char *to_form, const char *nss_dir, const char *pem_dir, struct certs_place *from,
                    struct certs_place *to)
{
    const struct certs_place nss = {CERTS_NSS, nss_dir}, pem = {CERTS_PEM, pem_dir};

    if (strcmp(to_form, "pem") != 0 && strcmp(to_form, "nss") != 0)
        return tool_fail_text(TOOL_ARGUMENT,
                              "\"%s\" is not a certificate format: use --convert pem or --convert nss.",
                              to_form);
    *to = strcmp(to_form, "pem") == 0 ? pem : nss;
    *from = to->form == CERTS_PEM ? nss : pem;
    if (!certs_place_exists(from))
        return tool_fail_text(TOOL_FAILED, "There is nothing to convert in %s.", from->dir);
    if (certs_place_exists(to))
        return tool_fail_text(TOOL_FAILED, "There are certificates in %s already. Move them away first.",
                              to->dir);
    return TOOL_OK;
}

void transfer_done(const char *daemon, const struct certs_place *from, const struct certs_place *to)
{
    printf("Copied the certificates from %s to %s\n", from->dir, to->dir);
    if (to->form == CERTS_PEM)
        printf("%s uses the database as long as it exists. To switch to the PEM files, move %s away and "
               "restart it\n",
               daemon, from->dir);
    else
        printf("%s uses the database from its next start\n", daemon);
}
