/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the arbiter's setting cert_nickname in its options. Each use names one server certificate in the NSS
 * database, the preferred one first. Pure.
 */
#ifndef QUORATE_CERTS_LOGIC_NICKNAMES_H
#define QUORATE_CERTS_LOGIC_NICKNAMES_H

#include <stdbool.h>
#include <stddef.h>

#define NICKNAMES_MAX 16
#define NICKNAME_SIZE 256
/* NSS allows this before any nickname, and needs it before one with a colon. We keep nicknames without it. */
#define NICKNAME_TOKEN "NSS Certificate DB:"

/* Different nicknames, in the order of the options. With a count of 0, the default applies. */
struct nicknames {
    size_t count;
    char names[NICKNAMES_MAX][NICKNAME_SIZE];
};

bool nicknames_have(const struct nicknames *list, const char *name);

/* Appends a nickname, unless it is on the list or the list is full. */
void nicknames_add(struct nicknames *list, const char *name);

/* Adds the nicknames in one word of the arbiter's command line, such as "-Scert_nickname=a,state_dir=/b". */
void nicknames_read_word(struct nicknames *list, const char *word);

/* Adds the nicknames in the value of COROSYNC_QNETD_OPTIONS, which it splits into words as systemd does. */
void nicknames_read_options(struct nicknames *list, const char *options);

#endif
