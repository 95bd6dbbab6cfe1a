/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/data/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "certs/store/ca.h"
#include "certs/x509/chain.h"
#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "common/base/env_file.h"
#include "common/base/one_line.h"
#include "common/control/json.h"
#include "quorate/child.h"
#include "quorate/data/data.h"

#define FORMAT_KEY "quorate_backup"
#define FORMAT_VERSION 1
/* A member in which a child process reports backup.left_out. It never reaches a file. */
#define LEFT_OUT_KEY "left_out"
#define READ_SIZE 65536

void backup_fini(struct backup *backup)
{
    json_decref(backup->json);
    revocations_fini(&backup->revoked);
    certs_identity_fini(&backup->server);
    EVP_PKEY_free(backup->ca_key);
    *backup = (struct backup){0};
}

/* ---- decoding ---- */

json_t *backup_files(const struct backup *backup, enum area_id id)
{
    return json_object_get(json_object_get(backup->json, "files"), area_get(id)->section);
}

bool backup_decode_file(const json_t *file, struct q_buf *bytes)
{
    size_t size = json_string_length(file) / 2;
    uint8_t *room = q_buf_reserve(bytes, size + 1);

    if (!json_is_string(file) || room == NULL ||
        OPENSSL_hexstr2buf_ex(room, size + 1, NULL, json_string_value(file), '\0') != 1)
        return false;
    q_buf_commit(bytes, size);
    return true;
}

static enum q_err decode_files(struct backup *backup, enum area_id id, struct q_failure *why)
{
    const char *name;
    json_t *file;

    if (!json_is_object(backup_files(backup, id)))
        return q_fail(why, Q_ERR_INVALID, "The section \"%s\" is missing.", area_get(id)->section);
    json_object_foreach(backup_files(backup, id), name, file)
    {
        struct q_buf bytes = {0};
        bool is_valid = strchr(name, '/') == NULL && fnmatch(area_get(id)->copied, name, FNM_EXTMATCH) == 0 &&
                        backup_decode_file(file, &bytes);

        if (is_valid && strcmp(name, CERTS_REVOKED) == 0)
            is_valid = revocations_decode(q_buf_bytes(&bytes), bytes.size, &backup->revoked) == Q_OK;
        q_buf_fini(&bytes);
        if (!is_valid)
            return q_fail(why, Q_ERR_INVALID, "The arbiter's file \"%s\" is damaged.", name);
    }
    return Q_OK;
}

static enum q_err decode_records(struct backup *backup, struct q_failure *why)
{
    enum q_err err = Q_OK;

    env_file_get(q_json_string(backup->json, "options"), RESTORE_OPTIONS_VARIABLE, backup->options,
                 sizeof(backup->options));
    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++) {
        if (area_is_used(id, CERTS_PEM)) /* the NSS areas would repeat the same sections */
            err = decode_files(backup, id, why);
    }
    return err;
}

/*
 * Returns whether `key` belongs to `cert`. It makes a test signature, because comparing the public keys would
 * miss damage to the private key.
 */
static bool is_key_of(EVP_PKEY *key, const X509 *cert)
{
    X509 *copy = X509_dup(cert);
    bool fits =
        copy != NULL && X509_sign(copy, key, NULL) > 0 && X509_verify(copy, X509_get0_pubkey(cert)) == 1;

    X509_free(copy);
    return fits;
}

/* Decodes and checks the keys and certificates. Expired certificates pass, since the CA can renew them. */
static enum q_err decode_keys(struct backup *backup, struct q_failure *why)
{
    const json_t *keys = json_object_get(backup->json, "keys");
    const char *trusted = q_json_string(keys, "trusted"), *own = q_json_string(keys, "server");
    const char *ca_key = q_json_string(keys, "ca_key");
    struct certs_identity *server = &backup->server;
    enum q_err err = certs_decode_certificates("The CA", trusted, strlen(trusted), &server->ca_certs, why);

    if (err == Q_OK)
        err = certs_decode_certificates("The arbiter's certificate", own, strlen(own), &server->intermediates,
                                        why);
    if (err == Q_OK)
        err = certs_decode_key("The arbiter's key", own, strlen(own), &server->key, why);
    if (err == Q_OK && ca_key[0] != '\0')
        err = certs_decode_key("The CA's key", ca_key, strlen(ca_key), &backup->ca_key, why);
    if (err != Q_OK)
        return err;
    server->cert = sk_X509_shift(server->intermediates);
    if (!is_key_of(server->key, server->cert) ||
        (backup->ca_key != NULL && !is_key_of(backup->ca_key, sk_X509_value(server->ca_certs, 0))))
        return q_fail(why, Q_ERR_INVALID, "A private key does not match its certificate.");
    if (backup->ca_key == NULL && json_object_size(backup_files(backup, AREA_PEM_ISSUED)) > 0)
        return q_fail(why, Q_ERR_INVALID, "The CA has issued certificates, but its private key is missing.");
    err = chain_check_server(server, why);
    return err == Q_ERR_EXPIRED ? Q_OK : err;
}

static enum q_err decode(struct backup *backup, struct q_failure *why)
{
    json_int_t version = json_integer_value(json_object_get(backup->json, FORMAT_KEY));
    enum q_err err;

    if (version > FORMAT_VERSION)
        return q_fail(why, Q_ERR_INVALID, "It needs a newer version of quorate.");
    if (version != FORMAT_VERSION)
        return q_fail(why, Q_ERR_INVALID, "It is incomplete, or was not written by quorate backup.");
    err = decode_records(backup, why);
    return err == Q_OK ? decode_keys(backup, why) : err;
}

enum q_err backup_check_options(const struct backup *backup, struct q_failure *why)
{
    if (strstr(backup->options, "_dir=") == NULL && strstr(backup->options, "_file=") == NULL)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "The arbiter's options (%s) name files in other places, which this command does not cover.",
                  backup->options);
}

/* ---- reading the arbiter ---- */

static json_t *parse(const struct q_buf *text)
{
    return json_loadb((const char *)q_buf_bytes(text), text->size, 0, NULL);
}

/* Sets a member of backup_files(). Returns false if the name is not UTF-8, or without memory. */
static bool encode_file(json_t *files, const char *name, const struct q_buf *bytes)
{
    size_t size = 2 * bytes->size + 2;
    char *text = calloc(size, 1);
    bool is_done = text != NULL && !bytes->failed &&
                   OPENSSL_buf2hexstr_ex(text, size, NULL, q_buf_bytes(bytes), bytes->size, '\0') == 1 &&
                   json_object_set_new(files, name, json_string(text)) == 0;

    free(text);
    return is_done;
}

static enum q_err add_file(const struct certs_directory *directory, const char *name, void *files,
                           struct q_failure *why)
{
    struct q_buf bytes = {0};
    enum q_err err = certs_directory_read(directory, name, &bytes, why);

    if (err == Q_OK && !encode_file(files, name, &bytes))
        err =
            q_fail(why, Q_ERR_INVALID, "Cannot encode %s/%s. Its name must be UTF-8.", directory->path, name);
    q_buf_fini(&bytes);
    return err == Q_ERR_NOT_FOUND ? Q_OK : err; /* a running arbiter may forget a cluster at any time */
}

static enum q_err add_options(const struct certs_directory *directory, const char *name, void *json,
                              struct q_failure *why)
{
    struct q_buf text = {0};
    enum q_err err = certs_directory_read(directory, name, &text, why);

    if (err == Q_OK &&
        json_object_set_new(json, "options", json_string((const char *)q_buf_bytes(&text))) != 0)
        err = q_fail(why, Q_ERR_INVALID, "%s/%s is not UTF-8 text.", directory->path, name);
    q_buf_fini(&text);
    return err;
}

static enum q_err take_records(struct backup *backup, enum certs_form form, struct q_failure *why)
{
    char host[HOST_NAME_MAX + 1] = "";
    json_t *files = json_object();
    enum q_err err;

    (void)gethostname(host, sizeof(host) - 1);
    backup->json = json_object();
    q_json_set_integer(&backup->json, FORMAT_KEY, FORMAT_VERSION);
    q_json_set_text(&backup->json, "host", host);
    q_json_set_integer(&backup->json, "time", time(NULL));
    /* A data directory always uses PEM, so there the form says nothing about what the administrator wants. */
    q_json_set_bool(&backup->json, "wants_pem", form == CERTS_PEM && arbiter_data_dir() == NULL);
    q_json_set_text(&backup->json, "options", RESTORE_OPTIONS_VARIABLE "=\"\"\n");
    q_json_set(&backup->json, "files", files);
    if (backup->json == NULL)
        return certs_fail_memory(why);
    err = area_visit(area_get(AREA_OPTIONS)->path, AREA_OPTIONS_FILE, add_options, backup->json, why);
    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++) {
        const struct area *area = area_get(id);

        if (!area_is_used(id, form))
            continue;
        json_object_set_new(files, area->section, json_object());
        err = area_visit(area->path, area->copied, add_file, backup_files(backup, id), why);
    }
    return err == Q_OK ? decode_records(backup, why) : err;
}

static enum q_err encode_keys(const struct certs_ca *ca, struct q_buf *out, struct q_failure *why)
{
    const struct certs_identity *own = certs_ca_identity(ca);
    const EVP_PKEY *key = certs_ca_key(ca);
    char left_out[CERTS_MORE_SIZE];
    json_t *keys;
    struct q_buf trusted = {0}, ca_key = {0}, server = {0};
    enum q_err err;

    if (own->cert == NULL || own->key == NULL)
        return q_fail(why, Q_ERR_INVALID, "The arbiter's own certificate or its key is missing.");
    err = certs_encode_pem_list(own->ca_certs, &trusted, why);
    if (err == Q_OK && key != NULL)
        err = certs_encode_pem_key(key, &ca_key, why);
    if (err == Q_OK)
        err = certs_encode_pem(own->cert, &server, why);
    if (err == Q_OK)
        err = certs_encode_pem_list(own->intermediates, &server, why);
    if (err == Q_OK)
        err = certs_encode_pem_key(own->key, &server, why);
    keys = json_pack("{s:s%, s:s%, s:s%}", "trusted", q_buf_bytes(&trusted), trusted.size, "ca_key",
                     q_buf_bytes(&ca_key), ca_key.size, "server", q_buf_bytes(&server), server.size);
    if (certs_ca_has_more(ca, left_out))
        q_json_set_text(&keys, LEFT_OUT_KEY, left_out);
    q_json_write(keys, 0, out);
    q_buf_fini(&trusted);
    certs_buf_clean(&ca_key);
    certs_buf_clean(&server);
    return err;
}

struct key_source {
    struct certs_place place;
    const struct nicknames *nicknames;
};

static enum q_err read_keys(const void *context, struct q_buf *out, struct q_failure *why)
{
    const struct key_source *source = context;
    struct certs_ca *ca;
    enum q_err err = certs_ca_open_as(&source->place, source->nicknames, CERTS_READ, &ca, why);

    if (err == Q_ERR_NOT_FOUND)
        return q_fail(why, err, "There is no arbiter's CA in %s.", arbiter_path(ARBITER_PATH_CERTIFICATES));
    if (err == Q_OK)
        err = certs_ca_check_own(ca, why);
    if (err == Q_OK)
        err = certs_ca_check_trust(ca, why);
    if (err == Q_OK)
        err = encode_keys(ca, out, why);
    certs_ca_close(ca);
    return err;
}

/* Moves a child's report of what is left out from its answer into the backup. */
static void take_left_out(struct backup *backup, json_t *answer)
{
    snprintf(backup->left_out, sizeof(backup->left_out), "%s", q_json_string(answer, LEFT_OUT_KEY));
    json_object_del(answer, LEFT_OUT_KEY);
}

enum q_err backup_take(struct backup *backup, const struct nicknames *nicknames, struct q_failure *why)
{
    struct certs_place place;
    struct q_buf keys = {0};
    enum q_err err;

    certs_place_choose(false, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &place);
    /*
     * If no complete store exists, read the PEM directory anyway. It may have lost its CA, but still hold
     * revocations.
     */
    if (!certs_place_exists(&place) && access(CERTS_ARBITER_PEM, F_OK) == 0)
        place = (struct certs_place){CERTS_PEM, CERTS_ARBITER_PEM};
    backup->form = place.form;
    err = take_records(backup, place.form, why);
    if (err == Q_OK)
        err = child_call(read_keys, &(struct key_source){place, nicknames}, &keys, why);
    if (err == Q_OK) {
        json_object_set_new(backup->json, "keys", parse(&keys));
        take_left_out(backup, json_object_get(backup->json, "keys"));
        err = decode_keys(backup, why);
    }
    certs_buf_clean(&keys);
    return err;
}

enum q_err backup_add_revocations(struct backup *backup, const struct revocations *more,
                                  struct q_failure *why)
{
    enum q_err err = revocations_merge(&backup->revoked, more);
    struct q_buf text = {0};

    if (more->count == 0)
        return Q_OK;
    revocations_encode(&backup->revoked, &text);
    if (err == Q_ERR_LIMIT || text.size > CERTS_FILE_SIZE_MAX)
        err = q_fail(why, Q_ERR_LIMIT,
                     "This host and the backup together have too many revocations. If a cluster no longer "
                     "exists, revoke the whole cluster: that replaces the entries for its nodes.");
    else if (err != Q_OK || !encode_file(backup_files(backup, AREA_PEM), CERTS_REVOKED, &text))
        err = certs_fail_memory(why);
    q_buf_fini(&text);
    return err;
}

/* ---- the file ---- */

/* Reads the stream to its end, but stops as soon as its JSON would need too much memory. */
static enum q_err read_text(FILE *stream, struct q_buf *text, struct q_failure *why)
{
    uint64_t cost = 0;

    while (!feof(stream)) {
        char *room = (char *)q_buf_reserve(text, READ_SIZE);
        size_t size = room != NULL ? fread(room, 1, READ_SIZE, stream) : 0;

        if (room == NULL || ferror(stream))
            return q_fail(why, Q_ERR_IO, "It cannot be read: %s.", strerror(errno));
        q_buf_commit(text, size);
        cost += q_json_cost(room, size);
        if (cost > CONTROL_JSON_BUDGET)
            return q_fail(why, Q_ERR_LIMIT, "It would need more than the limit of %zu MiB of memory.",
                          CONTROL_JSON_BUDGET >> 20);
        if (memchr(room, '\0', size) != NULL)
            break; /* this is no JSON, and the parser will say where it begins to differ */
    }
    return Q_OK;
}

static enum q_err parse_file(const struct q_buf *text, struct backup *backup, struct q_failure *why)
{
    const char *bytes = (const char *)q_buf_bytes(text);
    size_t bom = strlen(ONE_LINE_BOM);
    size_t start = text->size >= bom && memcmp(bytes, ONE_LINE_BOM, bom) == 0 ? bom : 0;
    json_error_t error;

    if (text->size == start)
        return q_fail(why, Q_ERR_INVALID, "It is empty.");
    backup->json = json_loadb(bytes + start, text->size - start, 0, &error);
    if (backup->json != NULL)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "In line %d, column %d: %s. The file must be UTF-8, and hold all that quorate backup wrote "
                  "and nothing else.",
                  error.line, error.column > 0 ? error.column : 1, error.text);
}

enum q_err backup_load(const char *file, struct backup *backup, struct q_failure *why)
{
    FILE *stream = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
    const char *name = stream == stdin ? "The input" : file;
    struct q_buf text = {0};
    struct q_failure reason;
    enum q_err err;

    if (stream == NULL)
        return certs_fail_errno(why, "Cannot open", file);
    err = read_text(stream, &text, &reason);
    if (stream != stdin)
        fclose(stream);
    if (err == Q_OK)
        err = parse_file(&text, backup, &reason);
    certs_buf_clean(&text);
    if (err != Q_OK || decode(backup, &reason) != Q_OK)
        return q_fail(why, Q_ERR_INVALID, "%s is not a backup that can be restored. %s", name, reason.text);
    return Q_OK;
}

/* Writes the backup and syncs it. EINVAL from fsync() is ignored, because the stream may be a pipe. */
static enum q_err write_to(const struct backup *backup, FILE *stream, const char *name, struct q_failure *why)
{
    if (json_dumpf(backup->json, stream, JSON_INDENT(1)) != 0 || fputc('\n', stream) == EOF ||
        fflush(stream) != 0 || (fsync(fileno(stream)) != 0 && errno != EINVAL))
        return certs_fail_errno(why, "Cannot write", name);
    return Q_OK;
}

enum q_err backup_save(const struct backup *backup, const char *file, struct q_failure *why)
{
    char partial[CERTS_PATH_SIZE];
    struct backup copy = {0};
    struct stat st;
    enum q_err err;
    FILE *stream;
    int fd;

    if (lstat(file, &st) == 0)
        return q_fail(why, Q_ERR_BUSY, "%s exists. Choose another name.", file);
    snprintf(partial, sizeof(partial), "%s.partial-XXXXXX", file);
    fd = mkostemp(partial, O_CLOEXEC);
    if (fd < 0 || (stream = fdopen(fd, "w")) == NULL)
        return certs_fail_errno(why, "Cannot create", file);
    err = write_to(backup, stream, file, why);
    if (err == Q_OK)
        err = backup_load(partial, &copy, why);
    if (err == Q_OK && !json_equal(copy.json, backup->json))
        err = q_fail(why, Q_ERR_IO, "%s did not read back as it was written. Check the disk.", file);
    if (err == Q_OK && (rename(partial, file) != 0 || fsync(fd) != 0))
        err = certs_fail_errno(why, "Cannot write", file);
    if (err != Q_OK)
        unlink(partial);
    fclose(stream);
    backup_fini(&copy);
    return err;
}

/* ---- the command ---- */

/*
 * Takes the backup as the owner of the data directory. This runs in a child, because the parent may need root
 * to write the output file.
 */
static enum q_err take_as_owner(const void *context, struct q_buf *out, struct q_failure *why)
{
    struct backup backup = {0};
    enum q_err err = data_become_owner(why);

    (void)context;
    if (err == Q_OK)
        err = areas_lock(why);
    if (err == Q_OK)
        err = backup_take(&backup, NULL, why);
    /* This error overrides an earlier one, because such options may be the reason why no CA was found. */
    if (backup_check_options(&backup, why) != Q_OK)
        err = Q_ERR_INVALID;
    if (err == Q_OK)
        q_json_set_text(&backup.json, LEFT_OUT_KEY, backup.left_out);
    if (err == Q_OK)
        q_json_write(json_incref(backup.json), 0, out);
    backup_fini(&backup);
    return err;
}

/* Says what a backup that has been written holds. `file` is NULL for standard output. */
static enum q_err report(const struct backup *backup, const char *file, struct q_failure *why)
{
    if (backup->left_out[0] != '\0')
        return q_fail(
            why, Q_ERR_LIMIT,
            "The backup was written, but it lacks %s. It has room for only one CA's key and one "
            "server certificate. To save the others, also copy the directory %s. Keep both secret, on "
            "another machine.",
            backup->left_out, CERTS_ARBITER_NSS);
    if (backup->ca_key == NULL)
        fputs("The CA's private key is not on this arbiter, so it is not in the backup.\n", stderr);
    if (file != NULL)
        printf("%s has the arbiter's keys, certificates and settings. Keep it secret, on another machine.\n",
               file);
    return Q_OK;
}

enum q_err backup_run(const char *file, struct q_failure *why)
{
    bool is_stdout = strcmp(file, "-") == 0;
    struct backup backup = {0};
    struct q_buf text = {0};
    struct q_failure reason;
    enum q_err err = child_call(take_as_owner, NULL, &text, &reason);

    if (err == Q_OK) {
        backup.json = parse(&text);
        take_left_out(&backup, backup.json);
        err = decode(&backup, &reason);
    }
    if (err == Q_OK)
        err = is_stdout ? write_to(&backup, stdout, "the backup", &reason)
                        : backup_save(&backup, file, &reason);
    if (err == Q_OK)
        err = report(&backup, is_stdout ? NULL : file, why);
    else
        (void)q_fail(why, err, "No backup was made. %s", reason.text);
    certs_buf_clean(&text);
    backup_fini(&backup);
    return err;
}
