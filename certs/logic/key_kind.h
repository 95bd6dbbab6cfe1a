/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which kind of key the options -k, -g and -q ask for. They are spelled as for NSS's certutil, and
 * their defaults come from a daemon's file of options. Pure.
 */
#ifndef QUORATE_CERTS_LOGIC_KEY_KIND_H
#define QUORATE_CERTS_LOGIC_KEY_KIND_H

#include <stdbool.h>

#include "common/base/err.h"

#define KEY_RSA_BITS_MIN 2048
#define KEY_RSA_BITS_MAX 8192

enum certs_key_type { KEY_UNSPECIFIED, KEY_RSA, KEY_EC, KEY_MLDSA };

/* A curve, or a parameter set of ML-DSA. */
struct key_set {
    enum certs_key_type type;
    const char *nss_name, *openssl_name;
    const char *aliases[2]; /* may be NULL */
};

/* A zeroed kind means that nobody has asked for one. */
struct key_kind {
    enum certs_key_type type;
    unsigned bits;             /* for RSA; otherwise 0 */
    const struct key_set *set; /* NULL for RSA */
};

/* The values of -k, -g and -q, or their defaults. A value that was not given is NULL. */
struct key_words {
    const char *type, *bits, *set;
};

bool key_words_are_given(const struct key_words *words);

/* Finds a set that the daemons accept by any of its names, in any case. Returns NULL if there is none. */
const struct key_set *key_set_find(const char *name);

/* Returns the type as -k spells it. */
const char *key_type_name(enum certs_key_type type);

/*
 * Combines the options with their defaults. The options decide the type if any is given, and a default that
 * is meant for another type is then ignored. Fails with Q_ERR_INVALID if the words contradict each other, or
 * ask for a key that the daemons would reject.
 */
enum q_err key_kind_choose(const struct key_words *given, const struct key_words *defaults,
                           struct key_kind *out, struct q_failure *why);

#endif
