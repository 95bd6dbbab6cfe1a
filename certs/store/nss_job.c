/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/nss_job.h"

#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "certs/x509/encode.h"
#include "common/file.h"
#include "common/tls/nss_objects.h"

#define ANSWER_SIZE_MAX ((size_t)256 << 20)

struct order {
    struct certs_folder folder;
    enum nss_db_access access;
    nss_job *job;
    const void *input;
};

static enum q_err run(const struct order *order, struct store_material *out, struct q_failure *why)
{
    const char *dir = order->folder.path;
    enum q_err err = Q_OK;
    struct nss_db *db;
    char stage[32];

    if (order->access == NSS_DB_CHANGE) {
        snprintf(stage, sizeof(stage), "/proc/self/fd/%d", order->folder.stage);
        dir = stage;
        for (size_t i = 0; err == Q_OK && i < NSS_DB_FILE_COUNT; i++)
            err = certs_folder_stage_copy(&order->folder, nss_db_files[i], why);
    }
    if (err == Q_OK)
        err = nss_db_open(dir, order->access, &db, why);
    return err == Q_OK ? nss_db_close(db, order->job(db, order->input, out, why), why) : err;
}

/* ---- the child's answer: parts, each a header and its bytes -------------------------------------------- */

enum part_kind {
    PART_CERT, /* these five in DER */
    PART_AUTHORITY,
    PART_INTERMEDIATE,
    PART_KEY,
    PART_AUTHORITY_KEY,
    PART_RESULT, /* struct result; the last part */
    PART_FILE    /* and above: the index in nss_db_files is added */
};

struct part {
    size_t kind, size;
};

struct result {
    enum q_err err;
    struct q_failure why;
};

/* ---- in the child, which exits without freeing anything ------------------------------------------------ */

static void put(FILE *to, size_t kind, const void *bytes, size_t size)
{
    fwrite(&(struct part){kind, size}, sizeof(struct part), 1, to);
    fwrite(bytes, 1, size, to);
}

/* Puts a certificate or a key, or nothing if both are NULL. */
static void put_der(FILE *to, enum part_kind kind, const X509 *cert, const EVP_PKEY *key)
{
    unsigned char *der = NULL;
    int size = cert != NULL ? i2d_X509(cert, &der) : key != NULL ? i2d_PrivateKey(key, &der) : 0;

    if (size < 0)
        _exit(EXIT_FAILURE);
    if (size > 0)
        put(to, kind, der, (size_t)size);
}

static enum q_err read_for_parent(const struct order *order, FILE *to, struct q_failure *why)
{
    struct store_material m = {0};
    enum q_err err = run(order, &m, why);

    put_der(to, PART_CERT, m.own.cert, NULL);
    for (int i = 0; i < sk_X509_num(m.own.authorities); i++)
        put_der(to, PART_AUTHORITY, sk_X509_value(m.own.authorities, i), NULL);
    for (int i = 0; i < sk_X509_num(m.own.intermediates); i++)
        put_der(to, PART_INTERMEDIATE, sk_X509_value(m.own.intermediates, i), NULL);
    put_der(to, PART_KEY, NULL, m.own.key);
    put_der(to, PART_AUTHORITY_KEY, NULL, m.authority_key);
    return err;
}

/* ".new" belongs to root, so the copy is made in a directory of the child's own. */
static enum q_err change_for_parent(struct order *order, FILE *to, struct q_failure *why)
{
    char path[] = "/dev/shm/quorate-certs-XXXXXX";
    enum q_err err;

    if (mkdtemp(path) == NULL || (order->folder.stage = open(path, O_RDONLY | O_DIRECTORY)) < 0)
        return certs_fail_errno(why, "Cannot create the directory", path);
    err = run(order, NULL, why);
    for (size_t i = 0; i < NSS_DB_FILE_COUNT; i++) {
        struct q_buf file = {0};

        if (err == Q_OK &&
            !file_read(openat(order->folder.stage, nss_db_files[i], O_RDONLY), SIZE_MAX, &file))
            err = certs_fail_errno(why, "Cannot read the copy of the database in", path);
        unlinkat(order->folder.stage, nss_db_files[i], 0);
        put(to, PART_FILE + i, q_buf_bytes(&file), file.size);
    }
    rmdir(path);
    return err;
}

/* Leaves root's rights and terminal behind, and all descriptors but these two, which become 3 and 4. */
static bool become(const struct nss_user *user, int first, int second)
{
    first = fcntl(first, F_DUPFD, 5);
    second = fcntl(second, F_DUPFD, 5);
    if (dup2(first, 3) != 3 || dup2(second, 4) != 4)
        return false;
    closefrom(5);
    for (int fd = 0; fd < 3; fd++) {
        close(fd);
        if (open("/dev/null", O_RDWR) != fd)
            return false;
    }
    return setsid() >= 0 && clearenv() == 0 && setgroups(0, NULL) == 0 && setgid(user->gid) == 0 &&
           setuid(user->uid) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
}

static _Noreturn void run_as(const struct nss_user *user, struct order order, int answer_fd)
{
    struct result result = {0};
    FILE *to = become(user, order.folder.fd, answer_fd) ? fdopen(4, "w") : NULL;

    if (to == NULL)
        _exit(EXIT_FAILURE);
    order.folder.fd = 3;
    /* Otherwise the database would seem to be missing, and be replaced. */
    if (access(order.folder.path, X_OK) != 0)
        result.err = q_fail(&result.why, Q_ERR_IO, "User %u cannot open the certificate database %s.",
                            (unsigned)user->uid, order.folder.path);
    else if (order.access == NSS_DB_READ)
        result.err = read_for_parent(&order, to, &result.why);
    else
        result.err = change_for_parent(&order, to, &result.why);
    if (!ferror(to))
        put(to, PART_RESULT, &result, sizeof(result));
    _exit(fflush(to) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* ---- in the parent ------------------------------------------------------------------------------------- */

static bool push(STACK_OF(X509) * list, X509 *cert)
{
    if (cert != NULL && sk_X509_push(list, cert) > 0)
        return true;
    X509_free(cert);
    return false;
}

/* False: the part is not what a child sends for this order, or cannot be stored. */
static bool take_part(const struct order *order, struct part part, const uint8_t *bytes,
                      struct store_material *m)
{
    EVP_PKEY **key;

    if (order->access == NSS_DB_CHANGE)
        return part.kind - PART_FILE < NSS_DB_FILE_COUNT &&
               file_write(order->folder.stage, nss_db_files[part.kind - PART_FILE], bytes, part.size);
    if (part.kind == PART_CERT)
        return m->own.cert == NULL && (m->own.cert = d2i_X509(NULL, &bytes, (long)part.size)) != NULL;
    if (part.kind == PART_AUTHORITY || part.kind == PART_INTERMEDIATE)
        return push(part.kind == PART_AUTHORITY ? m->own.authorities : m->own.intermediates,
                    d2i_X509(NULL, &bytes, (long)part.size));
    key = part.kind == PART_KEY ? &m->own.key : &m->authority_key;
    return *key == NULL && (*key = d2i_AutoPrivateKey(NULL, &bytes, (long)part.size)) != NULL;
}

/* False: the answer is damaged or incomplete. */
static bool take_answer(const struct order *order, const uint8_t *next, size_t left, struct store_material *m,
                        struct result *result)
{
    for (struct part part; left >= sizeof(part); next += part.size, left -= part.size) {
        memcpy(&part, next, sizeof(part));
        next += sizeof(part);
        left -= sizeof(part);
        if (part.size > left)
            return false;
        if (part.kind == PART_RESULT && part.size == sizeof(*result)) {
            memcpy(result, next, sizeof(*result));
            result->why.text[sizeof(result->why.text) - 1] = '\0';
            return true;
        }
        if (!take_part(order, part, next, m))
            return false;
    }
    return false;
}

static enum q_err delegate(const struct nss_user *user, const struct order *order, struct store_material *out,
                           struct q_failure *why)
{
    struct q_buf answer = {0};
    struct result result;
    bool answered;
    pid_t child;
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return certs_fail_errno(why, "Cannot create a pipe to work on", order->folder.path);
    child = fork();
    if (child == 0)
        run_as(user, *order, ends[1]);
    close(ends[1]);
    if (out != NULL) {
        out->own.authorities = sk_X509_new_null();
        out->own.intermediates = sk_X509_new_null();
    }
    answered = file_read(ends[0], ANSWER_SIZE_MAX, &answer) &&
               take_answer(order, q_buf_bytes(&answer), answer.size, out, &result);
    certs_buf_clean(&answer);
    if (child > 0 && kill(child, SIGKILL) == 0)
        waitpid(child, NULL, 0);
    if (!answered)
        return q_fail(why, Q_ERR_IO,
                      "The process that opens the certificate database %s as user %u has failed. Either the "
                      "database is damaged, or memory or disk space has run out.",
                      order->folder.path, (unsigned)user->uid);
    if (result.err == Q_OK)
        return Q_OK;
    return q_fail(why, result.err, "%s%s", result.why.text,
                  result.err == Q_ERR_IO && order->access == NSS_DB_READ ? NSS_USER_HINT : "");
}

enum q_err nss_job_read(const struct certs_folder *folder, nss_job *job, const void *input,
                        struct store_material *out, struct q_failure *why)
{
    const struct order order = {*folder, NSS_DB_READ, job, input};
    struct nss_user user;

    return nss_find_user(folder->path, &user) ? delegate(&user, &order, out, why) : run(&order, out, why);
}

enum q_err nss_job_change(const struct certs_folder *folder, nss_job *job, const void *input,
                          struct q_failure *why)
{
    const struct order order = {*folder, NSS_DB_CHANGE, job, input};
    struct nss_user user;

    return nss_find_user(folder->path, &user) ? delegate(&user, &order, NULL, why) : run(&order, NULL, why);
}
