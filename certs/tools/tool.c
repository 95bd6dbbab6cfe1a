/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/tool.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/logic/name.h"
#include "certs/x509/encode.h"
#include "common/os/file.h"

void tool_init(struct certutil_options *call, const struct option_row *own, int argc, char **argv)
{
    const struct option_program program = {program_invocation_short_name, .usage_status = TOOL_FAILED,
                                           .like_script = true};
    const struct option_row rows[] = {
        {'h', "help", .select = &call->operation},
        {'k', .text = &call->key.type},
        {'g', .text = &call->key.bits},
        {'q', .text = &call->key.set},
        {0, "pem", .flag = &call->pem},
        {COMMON_LIST, "list", .select = &call->operation},
        {COMMON_IMPORT, "import", .select = &call->operation},
        {COMMON_CONVERT, "convert", .select = &call->operation, .text = &call->form},
        {0, "format", .json = &call->json},
        {0, "cert", .text = &call->files.cert},
        {0, "key", .text = &call->files.key},
        {0, "ca", .text = &call->files.ca},
        {.more = own},
    };

    umask(S_IRWXG | S_IRWXO);
    setvbuf(stdout, NULL, _IOLBF, 0);
    options_read(&program, rows, argc, argv);
    if (call->operation != 'Q' && optind < argc)
        exit(tool_fail_text(TOOL_FAILED, "Unexpected argument: %s", argv[optind]));
}

int tool_fail(const struct q_failure *why, int status)
{
    fprintf(stderr, "%s\n", why->text);
    return status;
}

int tool_fail_text(int status, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    return status;
}

void tool_stored(const char *label, const char *path)
{
    printf("%s stored in %s\n", label, path);
}

bool tool_read_file(const char *path, struct q_buf *bytes)
{
    struct q_failure why;
    struct stat st;

    if (path == NULL || path[0] == '\0') {
        fputs("Name the file with option -c.\n", stderr);
        return false;
    }
    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
        fprintf(stderr, "Cannot find a regular file at %s. Check the path.\n", path);
        return false;
    }
    if (st.st_size > (off_t)CERTS_FILE_SIZE_MAX)
        errno = EFBIG;
    else if (file_read_path(path, bytes))
        return true;
    (void)certs_fail_errno(&why, "Cannot read", path);
    q_buf_fini(bytes);
    fprintf(stderr, "%s\n", why.text);
    return false;
}

int tool_decode_file(const char *path, STACK_OF(X509) * *certs, EVP_PKEY **key)
{
    struct q_failure why;
    enum q_err err;
    struct q_buf bytes = {0};

    if (!tool_read_file(path, &bytes))
        return TOOL_ARGUMENT;
    err = certs != NULL ? certs_decode_certificates(path, q_buf_bytes(&bytes), bytes.size, certs, &why)
                        : certs_decode_key(path, q_buf_bytes(&bytes), bytes.size, key, &why);
    if (err == Q_OK && certs != NULL &&
        (err = certs_check_nothing_skipped(path, q_buf_bytes(&bytes), bytes.size, &why)) != Q_OK) {
        sk_X509_pop_free(*certs, X509_free);
        *certs = NULL;
    }
    certs_buf_clean(&bytes);
    return err == Q_OK ? TOOL_OK : tool_fail(&why, TOOL_CONTENT);
}

bool tool_check_name(const char *name)
{
    const char *problem;

    if (name == NULL || name[0] == '\0') {
        fputs("Name the cluster with option -n.\n", stderr);
        return false;
    }
    problem = certs_name_problem(name);
    if (problem != NULL)
        fprintf(stderr,
                "The cluster name %s. Use the value of totem.cluster_name in corosync.conf. If this is that "
                "value, rename the cluster first.\n",
                problem);
    return problem == NULL;
}
