/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/data/areas.h"

#include <errno.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/os/kept_text.h"

#define STORE_RECORDS "@(" CERTS_REVOKED "|" CERTS_UPSTREAM_COUNT "|cluster-*.crt|cluster-*.pem)"
#define NAMED_CAS CERTS_EXPORTED_NAMED_CA("*")
#define PEM_FILES "@(" CERTS_PEM_CA "|" CERTS_PEM_CA_KEY "|" CERTS_PEM_SERVER "|" NAMED_CAS ")"
#define NSS_FILES                                                                                            \
    "@(cert[89].db|key[34].db|secmod.db|pkcs11.txt|pwdfile.txt|" CERTS_EXPORTED_CA "|" NAMED_CAS ")"
#define ISSUED "+([0-9]).crt"

/*
 * Returns the directory of the options file. The unit reads both /etc/sysconfig and /etc/default, and the
 * latter takes precedence.
 */
static const char *options_directory(void)
{
    if (arbiter_data_dir() != NULL)
        return kept_text("%s/options", arbiter_data_dir());
    if (access(Q_SYSCONFDIR "/default/" AREA_OPTIONS_FILE, F_OK) != 0 &&
        access(Q_SYSCONFDIR "/sysconfig/" AREA_OPTIONS_FILE, F_OK) == 0)
        return Q_SYSCONFDIR "/sysconfig";
    return Q_SYSCONFDIR "/default";
}

const struct area *area_get(enum area_id id)
{
    static struct area areas[AREA_COUNT] = {
        [AREA_PEM] = {NULL, "store", STORE_RECORDS, PEM_FILES},
        [AREA_PEM_ISSUED] = {NULL, "issued", ISSUED, ""},
        [AREA_NSS] = {NULL, "store", STORE_RECORDS, NSS_FILES},
        [AREA_NSS_ISSUED] = {NULL, "issued", ISSUED, ""},
        [AREA_DURABLE] = {NULL, "clusters", "seen-*.grants", ""},
        [AREA_INVITATIONS] = {NULL, "invitations", "*.@(invitation|cluster)", ""},
        [AREA_OPTIONS] = {NULL, "options", "", AREA_OPTIONS_FILE},
    };

    if (areas[id].path == NULL) {
        areas[AREA_PEM].path = CERTS_ARBITER_PEM;
        areas[AREA_PEM_ISSUED].path = kept_text("%s/issued", CERTS_ARBITER_PEM);
        areas[AREA_NSS].path = CERTS_ARBITER_NSS;
        areas[AREA_NSS_ISSUED].path = kept_text("%s/issued", CERTS_ARBITER_NSS);
        areas[AREA_DURABLE].path = arbiter_path(ARBITER_PATH_DURABLE);
        areas[AREA_INVITATIONS].path = arbiter_path(ARBITER_PATH_INVITATIONS);
        areas[AREA_OPTIONS].path = options_directory();
    }
    return &areas[id];
}

enum area_id area_of_store(enum certs_form form)
{
    return form == CERTS_PEM ? AREA_PEM : AREA_NSS;
}

bool area_is_used(enum area_id id, enum certs_form form)
{
    return form == CERTS_PEM ? id != AREA_NSS && id != AREA_NSS_ISSUED
                             : id != AREA_PEM && id != AREA_PEM_ISSUED;
}

enum q_err area_visit(const char *path, const char *pattern, area_visitor *visit, void *context,
                      struct q_failure *why)
{
    struct certs_directory directory;
    enum q_err err;
    DIR *listing;

    if (access(path, F_OK) != 0 && errno == ENOENT)
        return Q_OK;
    err = certs_directory_open(&directory, path, CERTS_READ, NULL, why);
    if (err != Q_OK)
        return err;
    err = certs_directory_list(&directory, ".", &listing, why);
    for (const char *name; (name = certs_directory_next(listing, pattern)) != NULL;) {
        if (err == Q_OK)
            err = visit(&directory, name, context, why);
    }
    certs_directory_close(&directory);
    return err;
}

enum q_err areas_lock(struct q_failure *why)
{
    /* The certificate tools take the locks in the same order. */
    static const enum arbiter_path parents[] = {ARBITER_PATH_CERTIFICATES, ARBITER_PATH_DURABLE};
    static struct certs_directory locks[] = {CERTS_DIRECTORY_CLOSED, CERTS_DIRECTORY_CLOSED};

    for (size_t i = 0; i < ARRAY_COUNT(parents); i++) {
        enum q_err err =
            locks[i].lock < 0 ? certs_directory_lock(&locks[i], arbiter_path(parents[i]), why) : Q_OK;

        if (err != Q_OK && err != Q_ERR_NOT_FOUND)
            return err;
    }
    return Q_OK;
}
