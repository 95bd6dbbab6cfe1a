/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements --check of both certificate tools. Each finding comes with a remedy. Text is printed as findings
 * are made, and JSON at the end. The checks change nothing.
 */
#ifndef QUORATE_CERTS_CHECK_H
#define QUORATE_CERTS_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include <openssl/x509.h>

#include "certs/store/place.h"

struct json_t;

enum check_level { CHECK_GOOD, CHECK_WARNING, CHECK_PROBLEM };

struct check {
    struct json_t *array; /* NULL: text */
    int64_t now;
    unsigned problems;
};

/* The other kind of machine. */
struct check_other {
    const char *nss_dir, *pem_dir; /* where its certificates are */
    const char *what, *tool;       /* "a node", and the tool that checks one */
};

void check_begin(struct check *check, bool json);

/* `what` is the thing that was looked at, one or two words; the text one or more sentences. */
void check_find(struct check *check, enum check_level level, const char *what, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Returns the exit status: TOOL_OK without problems. */
int check_end(struct check *check);

/* There are no certificates to check: tells the reason, or, if this is the other kind of machine, what to run
 * instead. */
void check_no_store(struct check *check, const char *reason, const struct check_other *other);

/* Checks for both sides. Files of the store that others can read or write; `secrets` ends with NULL. */
void check_permissions(struct check *check, const char *dir, const char *const *secrets);
/* Whether the certificate has ended, or will soon. */
void check_dates(struct check *check, const char *what, X509 *cert);

/* By how much another host's clock is ahead of ours (negative: behind); more than a minute is worth a
 * warning. */
void check_clock_offset(struct check *check, int64_t ahead_ms);

struct check_node_params {
    const char *host;         /* NULL: of corosync.conf */
    uint16_t port;            /* 0: of corosync.conf, else the default */
    const char *cluster_name; /* NULL: of corosync.conf */
    const char *conf_path;
};

void check_node(struct check *check, const struct certs_place *place, const struct check_node_params *params);
void check_arbiter_store(struct check *check, const struct certs_place *place, uint16_t port);

#endif
