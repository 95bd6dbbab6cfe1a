/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Code shared by the two certificate tools: choosing the store, reading input files, and the messages and
 * exit statuses of upstream's scripts, which cluster managers parse (certificates.md 3 and 4). Progress goes
 * to standard output, and errors to standard error.
 */
#ifndef QUORATE_CERTS_TOOL_H
#define QUORATE_CERTS_TOOL_H

#include <stdbool.h>
#include <stddef.h>

#include "certs/failure.h"
#include "certs/logic/key_kind.h"
#include "certs/x509/decode.h"
#include "common/base/buf.h"
#include "common/os/options.h"

/* Exit statuses. All but TOOL_CONTENT are those of upstream's scripts, or of the NSS tools that they run. */
#define TOOL_OK 0
#define TOOL_FAILED 1   /* a system error, a missing or existing store, or an unknown option */
#define TOOL_ARGUMENT 2 /* a file cannot be opened, or a name is missing or invalid */
#define TOOL_CONTENT 3  /* a file has the wrong contents */
#define TOOL_NOT_PKCS12 18
#define TOOL_NOT_CA 255

/* Options --cert, --key, --ca. */
struct transfer_files {
    const char *cert; /* own certificate first, then intermediates */
    const char *key;
    const char *ca;
};

/* Keys of the long options that both tools share. Each tool's own keys begin at COMMON_END. */
enum { COMMON_LIST = OPTION_LONG, COMMON_IMPORT, COMMON_CONVERT, COMMON_END };

struct certutil_options {
    int operation; /* the key of the option that selected the operation, or 0 */
    bool pem;
    bool json;
    const char *form; /* the argument of --convert */
    struct transfer_files files;
    struct key_words key;
};

/* The part of --help about the options in `key`. */
#define TOOL_KEY_HELP                                                                                        \
    "  -k TYPE    rsa, ec, or (only with --pem) mldsa\n"                                                     \
    "  -g BITS    the size for rsa: 2048 to 8192\n"                                                          \
    "  -q SET     for ec: nistp256, nistp384 or nistp521;\n"                                                 \
    "             for mldsa: ML-DSA-44, ML-DSA-65 or ML-DSA-87\n"

/*
 * Sets up a certificate tool: makes new files private, makes stdout line-buffered, and parses the shared
 * options and the tool's `own`. Call it once, at the start of main(). It exits after a usage error, which
 * includes operands for any operation but -Q.
 */
void tool_init(struct certutil_options *call, const struct option_row *own, int argc, char **argv);

/* Prints the error message, and returns `status`, so that callers can write "return tool_fail(...)". */
int tool_fail(const struct q_failure *why, int status);
int tool_fail_text(int status, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints "LABEL stored in PATH", the line from which front ends take the path. */
void tool_stored(const char *label, const char *path);

/* Reads the file of -c, up to CERTS_FILE_SIZE_MAX bytes, or prints why not. The caller frees *bytes. */
bool tool_read_file(const char *path, struct q_buf *bytes);

/* Reads and decodes a file's certificates or, if `certs` is NULL, its key. Returns the exit status. */
int tool_decode_file(const char *path, STACK_OF(X509) * *certs, EVP_PKEY **key);

/* Returns whether the argument of -n is present and a valid cluster name. If not, it prints why. */
bool tool_check_name(const char *name);

#endif
