/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/place.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

const char *certs_path(const char *dir, const char *name, char path[CERTS_PATH_SIZE])
{
    snprintf(path, CERTS_PATH_SIZE, "%s/%s", dir, name);
    return path;
}

static bool has(const char *dir, const char *name)
{
    char path[CERTS_PATH_SIZE];
    struct stat st;

    return stat(certs_path(dir, name, path), &st) == 0 && S_ISREG(st.st_mode);
}

bool certs_place_exists(const struct certs_place *place)
{
    if (place->form == CERTS_PEM)
        return has(place->dir, CERTS_PEM_CA);
    return has(place->dir, "cert9.db") || has(place->dir, "cert8.db");
}

void certs_place_choose(bool pem, const char *nss_dir, const char *pem_dir, struct certs_place *place)
{
    struct certs_place nss_place = {.form = CERTS_NSS, .dir = nss_dir};
    struct certs_place pem_place = {.form = CERTS_PEM, .dir = pem_dir};

    if (!pem && !certs_place_exists(&nss_place))
        pem = certs_place_exists(&pem_place);
    *place = pem ? pem_place : nss_place;
}

void certs_place_source(enum tls_role role, const struct tls_source_nss *nss,
                        const struct tls_source_pem *pem, struct tls_credentials_source *source)
{
    bool is_node = role == TLS_ROLE_CLIENT;
    static char arbiter_own[CERTS_PATH_SIZE], arbiter_ca[CERTS_PATH_SIZE];
    const char *own = is_node ? CERTS_NODE_PEM "/" CERTS_PEM_NODE
                              : certs_path(CERTS_ARBITER_PEM, CERTS_PEM_SERVER, arbiter_own);
    const char *ca =
        is_node ? CERTS_NODE_PEM "/" CERTS_PEM_CA : certs_path(CERTS_ARBITER_PEM, CERTS_PEM_CA, arbiter_ca);
    struct certs_place place;
    const char *usual_nss = is_node ? CERTS_NODE_NSS : CERTS_ARBITER_NSS;

    certs_place_choose(false, nss->dir, is_node ? CERTS_NODE_PEM : CERTS_ARBITER_PEM, &place);
    source->kind = TLS_SOURCE_PEM;
    if (pem->cert_file != NULL) {
        source->pem = *pem;
    } else if (place.form == CERTS_PEM && strcmp(nss->dir, usual_nss) == 0) {
        source->pem = (struct tls_source_pem){.cert_file = own, .key_file = own, .ca_file = ca};
    } else {
        source->kind = TLS_SOURCE_NSS;
        source->nss = *nss;
    }
}
