/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/invitations.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "common/base/printable.h"
#include "common/control/json.h"

#define ENDING ".invitation"
#define FILE_SIZE (CODE_ID_SIZE + sizeof(ENDING))

void invitation_fini(struct invitation *invitation)
{
    X509_free(invitation->certificate);
    explicit_bzero(invitation, sizeof(*invitation));
}

struct revocation_subject invitation_subject(const struct invitation *one)
{
    return (struct revocation_subject){
        .cluster = one->cluster, .node = one->node, .identity = one->identity, .made_ms = one->created_ms};
}

static bool digest_ca(const struct certs_ca *ca, char text[INVITATION_CA_SIZE])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned size;

    return X509_pubkey_digest(certs_ca_certificate(ca), EVP_sha256(), digest, &size) == 1 &&
           OPENSSL_buf2hexstr_ex(text, INVITATION_CA_SIZE, NULL, digest, size, '\0') == 1;
}

enum q_err invitation_bind(struct invitation *invitation, const struct certs_ca *ca, struct q_failure *why)
{
    return digest_ca(ca, invitation->ca) ? Q_OK : certs_fail_openssl(why, "Cannot hash the CA's public key");
}

bool invitation_is_for_ca(const struct invitation *invitation, const struct certs_ca *ca)
{
    char digest[INVITATION_CA_SIZE];

    return digest_ca(ca, digest) && strcmp(digest, invitation->ca) == 0;
}

/* The directory is prepared under a temporary name, so that it never appears with the wrong owner. */
enum q_err invitations_make_parent(struct q_failure *why)
{
    const struct passwd *user = arbiter_data_dir() == NULL ? getpwnam(INVITATIONS_USER) : NULL;
    char early[CERTS_PATH_SIZE];

    if (access(INVITATIONS_PARENT, F_OK) == 0)
        return Q_OK;
    snprintf(early, sizeof(early), "%s.new", INVITATIONS_PARENT);
    if ((mkdir(early, 0750) != 0 && errno != EEXIST) ||
        (geteuid() == 0 && user != NULL && chown(early, user->pw_uid, user->pw_gid) != 0) ||
        rename(early, INVITATIONS_PARENT) != 0)
        return certs_fail_errno(why, "Cannot create the directory", INVITATIONS_PARENT);
    return Q_OK;
}

enum q_err invitations_open(struct certs_directory *directory, struct q_failure *why)
{
    enum q_err err = invitations_make_parent(why);

    return err == Q_OK ? certs_directory_open(directory, INVITATIONS_DIR, CERTS_CREATE, NULL, why) : err;
}

/* ---- one file ------------------------------------------------------------------------------------------ */

static const char *file_of(const char *id, char name[FILE_SIZE])
{
    snprintf(name, FILE_SIZE, "%s" ENDING, id);
    return name;
}

enum q_err invitation_write(struct certs_directory *directory, const struct invitation *one,
                            struct q_failure *why)
{
    char name[FILE_SIZE], identity[CLUSTER_IDENTITY_TEXT_SIZE];
    struct q_buf pem = {0}, text = {0};
    enum q_err err = one->certificate == NULL ? Q_OK : certs_encode_pem(one->certificate, &pem, why);
    json_t *json = json_object();

    q_buf_append_u8(&pem, 0);
    cluster_identity_text(&one->identity, identity);
    q_json_set_text(&json, "code", one->code);
    q_json_set_text(&json, "cluster", one->cluster);
    q_json_set_text(&json, "identity", identity);
    q_json_set_text(&json, "node", one->node);
    q_json_set_text(&json, "ca", one->ca);
    q_json_set_integer(&json, "created", one->created_ms);
    q_json_set_integer(&json, "expires", one->expires_s);
    q_json_set_integer(&json, "used", one->used_s);
    q_json_set_text(&json, "used_from", one->used_from);
    q_json_set_text(&json, "certificate", pem.failed ? NULL : (const char *)q_buf_bytes(&pem));
    q_json_set_bool(&json, "vouched", one->is_vouched);
    q_json_set_text(&json, "ring_addresses", one->ring.addresses);
    q_json_set_text(&json, "ring_key", one->ring.key);
    q_json_write(json, JSON_INDENT(2), &text);
    if (err == Q_OK && text.failed)
        err = certs_fail_memory(why);
    if (err == Q_OK)
        err = certs_directory_write(directory, file_of(one->id, name), q_buf_bytes(&text), text.size,
                                    CERTS_MODE_SECRET, why);
    q_buf_fini(&pem);
    q_buf_fini(&text);
    return err;
}

static bool copy(char *to, size_t size, const char *text)
{
    return snprintf(to, size, "%s", text) < (int)size;
}

static bool decode(const json_t *json, struct invitation *out)
{
    const char *code, *cluster, *identity, *node, *from, *pem;
    json_int_t created, expires, used;
    STACK_OF(X509) *certificates = NULL;

    if (json_unpack((json_t *)(uintptr_t)json, "{s:s, s:s, s:s, s:s, s:I, s:I, s:I, s:s, s:s}", "code", &code,
                    "cluster", &cluster, "identity", &identity, "node", &node, "created", &created, "expires",
                    &expires, "used", &used, "used_from", &from, "certificate", &pem) != 0 ||
        !copy(out->code, sizeof(out->code), code) || !copy(out->cluster, sizeof(out->cluster), cluster) ||
        !copy(out->node, sizeof(out->node), node) || !copy(out->used_from, sizeof(out->used_from), from) ||
        !printable_is_plain(from, strlen(from)) || certs_name_problem(cluster) != NULL ||
        (node[0] != '\0' && certs_node_name_problem(node) != NULL))
        return false;
    (void)cluster_identity_parse(identity, strlen(identity), &out->identity);
    (void)copy(out->ca, sizeof(out->ca), q_json_string(json, "ca"));
    (void)copy(out->ring.addresses, sizeof(out->ring.addresses), q_json_string(json, "ring_addresses"));
    (void)copy(out->ring.key, sizeof(out->ring.key), q_json_string(json, "ring_key"));
    out->is_vouched = json_is_true(json_object_get(json, "vouched"));
    out->created_ms = created;
    out->expires_s = expires;
    out->used_s = used;
    if (used != 0 && certs_decode_certificates("it", pem, strlen(pem), &certificates, NULL) == Q_OK)
        out->certificate = sk_X509_shift(certificates);
    sk_X509_pop_free(certificates, X509_free);
    return (out->certificate != NULL) == (used != 0);
}

/* Decodes the text of an invitation's file. Returns false if it is damaged. */
static bool parse(const struct q_buf *text, const char *id, struct invitation *out)
{
    json_t *json = json_loadb((const char *)q_buf_bytes(text), text->size, 0, NULL);
    bool is_valid;

    *out = (struct invitation){.used_s = 0};
    copy(out->id, sizeof(out->id), id);
    is_valid = decode(json, out);
    if (!is_valid)
        invitation_fini(out);
    json_decref(json);
    return is_valid;
}

enum q_err invitation_read(const struct certs_directory *directory, const char *id, struct invitation *out,
                           struct q_failure *why)
{
    char name[FILE_SIZE];
    struct q_buf text = {0};
    enum q_err err = certs_directory_read(directory, file_of(id, name), &text, why);

    *out = (struct invitation){.used_s = 0};
    if (err == Q_OK && !parse(&text, id, out))
        err =
            q_fail(why, Q_ERR_INVALID, "The invitation %s/%s is damaged: remove it.", directory->path, name);
    certs_buf_clean(&text);
    return err;
}

enum q_err invitation_remove(struct certs_directory *directory, const struct invitation *invitation,
                             struct q_failure *why)
{
    char name[FILE_SIZE];

    return certs_directory_remove(directory, file_of(invitation->id, name), why);
}

/* ---- sifting ---- */

/*
 * Used invitations are kept for good, so there may be thousands, and decoding one takes far longer than
 * reading it. These functions tell from a file's text that it is of no interest. If in doubt, they let it be
 * decoded.
 */

/* Returns whether the name may be one of the strings in a JSON text. */
static bool may_name(const char *text, const char *cluster)
{
    size_t length = strlen(cluster);

    if (strstr(text, "\\u") != NULL || strpbrk(cluster, "\"\\") != NULL)
        return true;
    for (const char *at = text; (at = strchr(at, '"')) != NULL;) {
        if (strncasecmp(++at, cluster, length) == 0 && at[length] == '"')
            return true;
    }
    return false;
}

/* Returns whether the text is that of a redeemed code, whose certificate the CA has on record. */
static bool is_settled(const char *text, const struct certs_ca *ca)
{
    static const char begin[] = "\"certificate\": \"-----BEGIN CERTIFICATE-----\\n", code[] = "\"code\": \"";
    const char *pem = strstr(text, begin), *member = strstr(text, code);
    ASN1_INTEGER *serial;
    bool is_recorded;

    if (pem == NULL || member == NULL || member[strlen(code)] == '"')
        return false;
    serial = certs_peek_serial(pem + strlen(begin));
    is_recorded = serial != NULL && certs_ca_has_number(ca, serial);
    ASN1_INTEGER_free(serial);
    return is_recorded;
}

/* ---- lists ---- */

enum q_err invitations_read_of(const struct certs_directory *directory, const char *cluster,
                               const struct certs_ca *ca, struct invitation **list, struct q_failure *why)
{
    struct q_buf file = {0};
    DIR *dir;
    enum q_err err = certs_directory_list(directory, ".", &dir, why);

    *list = NULL;
    for (const char *name; (name = certs_directory_next(dir, "*" ENDING)) != NULL;) {
        struct invitation *one;
        char id[CODE_ID_SIZE];
        const char *text;

        copy(id, sizeof(id), name);
        q_buf_reset(&file);
        if (strcmp(name + strlen(id), ENDING) != 0 ||
            certs_directory_read(directory, name, &file, NULL) != Q_OK)
            continue;
        text = (const char *)q_buf_bytes(&file);
        if (cluster != NULL && !may_name(text, cluster) && (ca == NULL || is_settled(text, ca)))
            continue;
        one = malloc(sizeof(*one));
        if (one == NULL) {
            err = certs_fail_memory(why);
        } else if (parse(&file, id, one)) {
            one->next = *list;
            *list = one;
        } else {
            free(one);
        }
    }
    certs_buf_clean(&file);
    if (err != Q_OK) {
        invitations_free(*list);
        *list = NULL;
    }
    return err;
}

enum q_err invitations_read(const struct certs_directory *directory, struct invitation **list,
                            struct q_failure *why)
{
    return invitations_read_of(directory, NULL, NULL, list, why);
}

struct invitation *invitations_readable(const char *cluster)
{
    struct invitation *list = NULL;
    struct certs_directory directory;

    if (certs_directory_open(&directory, INVITATIONS_DIR, CERTS_READ, NULL, NULL) == Q_OK)
        (void)invitations_read_of(&directory, cluster, NULL, &list, NULL);
    certs_directory_close(&directory);
    return list;
}

void invitations_free(struct invitation *list)
{
    while (list != NULL) {
        struct invitation *next = list->next;

        invitation_fini(list);
        free(list);
        list = next;
    }
}

enum q_err invitations_issued(const struct certs_ca *ca, STACK_OF(X509) * *out, size_t *unreadable,
                              struct q_failure *why)
{
    enum q_err err = certs_ca_issued(ca, out, unreadable, why);
    struct invitation *list = err == Q_OK ? invitations_readable(NULL) : NULL;

    for (struct invitation *one = list; one != NULL; one = one->next) {
        if (one->certificate != NULL && !certs_ca_has_record(ca, one->certificate) &&
            sk_X509_push(*out, one->certificate) > 0)
            one->certificate = NULL;
    }
    invitations_free(list);
    return err;
}
