/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/form.h"

#include <errno.h>

#include "common/base/shell_word.h"

enum q_err store_exists(const struct certs_place *place, const struct store_owner *owner,
                        struct q_failure *why)
{
    errno = 0;
    if (certs_place_exists(place))
        return Q_OK;
    if (errno == EACCES)
        return certs_fail_errno(why, "Cannot look into", place->dir);
    return q_fail(why, Q_ERR_NOT_FOUND, "%s (there is none in %s).", owner->missing, place->dir);
}

enum q_err store_open(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why)
{
    struct certs_directory *directory = &store->directory;
    enum q_err err = access == CERTS_CREATE ? Q_OK : store_exists(place, owner, why);
    struct shell_word quoted;

    *store = (struct certs_store){.owner = owner, .directory = CERTS_DIRECTORY_CLOSED};
    store->form = place->form == CERTS_PEM ? &store_form_pem : &store_form_nss;
    if (err == Q_OK && store->form->prepare != NULL)
        err = store->form->prepare(place->dir, access, why);
    if (err == Q_OK)
        err = certs_directory_open(directory, place->dir, access, owner->reader_group, why);
    if (err != Q_OK || place->form == CERTS_PEM || !certs_directory_has(directory, "cert8.db") ||
        certs_directory_has(directory, "cert9.db"))
        return err;
    quoted = shell_word(place->dir);
    return q_fail(
        why, Q_ERR_BUSY,
        "%s holds a database of the old format (cert8.db). The daemon can use it as it is; to change it, "
        "convert it first: certutil -N -d sql:%s -f %s/pwdfile.txt -@ %s/pwdfile.txt",
        place->dir, quoted.text, quoted.text, quoted.text);
}

enum q_err store_load(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why)
{
    enum q_err err = store_open(store, place, owner, access, why);

    return err == Q_OK ? store->form->load(&store->directory, owner, &store->material, why) : err;
}

enum q_err store_save(struct certs_store *store, const struct store_material *m, struct q_failure *why)
{
    return store->form->save(&store->directory, store->owner, m, why);
}

enum q_err store_close(struct certs_store *store, enum q_err err)
{
    store_material_fini(&store->material);
    certs_directory_close(&store->directory);
    return err;
}

void store_material_fini(struct store_material *material)
{
    certs_identity_fini(&material->own);
    EVP_PKEY_free(material->ca_key);
    *material = (struct store_material){0};
}

STACK_OF(X509) * store_exported(const struct store_material *material)
{
    STACK_OF(X509) *list = sk_X509_dup(material->own.ca_certs);

    for (int i = 1; material->own.cert != NULL && i < sk_X509_num(list); i++) {
        if (certs_is_signed_by(material->own.cert, sk_X509_value(list, i)))
            sk_X509_unshift(list, sk_X509_delete(list, i)); /* cannot fail: the list does not grow */
    }
    return list;
}
