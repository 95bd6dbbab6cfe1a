/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/key_kind.h"

#include <strings.h>

#include "common/base/array.h"
#include "common/base/text.h"

#define RSA_BITS_DEFAULT 2048
#define SETS_ADVICE                                                                                          \
    "For ec, use nistp256, nistp384 or nistp521. For mldsa, use ML-DSA-44, ML-DSA-65 or ML-DSA-87."

static const char *const type_names[] = {[KEY_RSA] = "rsa", [KEY_EC] = "ec", [KEY_MLDSA] = "mldsa", NULL};

static const struct key_set sets[] = {
    {KEY_EC, "nistp256", "P-256", {"secp256r1", "prime256v1"}},
    {KEY_EC, "nistp384", "P-384", {"secp384r1"}},
    {KEY_EC, "nistp521", "P-521", {"secp521r1"}},
    {KEY_MLDSA, "ML-DSA-44", "ML-DSA-44", {NULL}},
    {KEY_MLDSA, "ML-DSA-65", "ML-DSA-65", {NULL}},
    {KEY_MLDSA, "ML-DSA-87", "ML-DSA-87", {NULL}},
};

bool key_words_are_given(const struct key_words *words)
{
    return words->type != NULL || words->bits != NULL || words->set != NULL;
}

const struct key_set *key_set_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(sets); i++) {
        const char *names[] = {sets[i].nss_name, sets[i].openssl_name, sets[i].aliases[0],
                               sets[i].aliases[1]};

        for (size_t k = 0; k < ARRAY_COUNT(names) && names[k] != NULL; k++) {
            if (strcasecmp(name, names[k]) == 0)
                return &sets[i];
        }
    }
    return NULL;
}

const char *key_type_name(enum certs_key_type type)
{
    return type_names[type];
}

static enum q_err read_set(const char *name, const struct key_set **set, struct q_failure *why)
{
    *set = key_set_find(name);
    if (*set != NULL)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID, "The daemons accept no curve or parameter set \"%s\". " SETS_ADVICE,
                  name);
}

/* Finds the type that the words name or imply. At least one of them must be given. */
static enum q_err read_type(const struct key_words *words, enum certs_key_type *type, struct q_failure *why)
{
    const struct key_set *set;
    int index;

    if (words->type != NULL) {
        if (!text_parse_choice(words->type, type_names + KEY_RSA, &index))
            return q_fail(why, Q_ERR_INVALID,
                          "The daemons accept no key of type \"%s\". Use rsa, ec or mldsa.", words->type);
        *type = (enum certs_key_type)(KEY_RSA + index);
    } else if (words->bits != NULL && words->set != NULL) {
        return q_fail(why, Q_ERR_INVALID,
                      "A size is for RSA keys, and \"%s\" is not. Give only one of them, or name the type.",
                      words->set);
    } else if (words->bits != NULL) {
        *type = KEY_RSA;
    } else if (read_set(words->set, &set, why) == Q_OK) {
        *type = set->type;
    } else {
        return Q_ERR_INVALID;
    }
    return Q_OK;
}

static enum q_err choose_bits(const struct key_words *given, const struct key_words *defaults,
                              struct key_kind *kind, struct q_failure *why)
{
    const char *text = given->bits != NULL ? given->bits : defaults->bits;
    uint64_t bits = RSA_BITS_DEFAULT;

    if (given->set != NULL)
        return q_fail(why, Q_ERR_INVALID, "An RSA key has no curve or parameter set. Give its size with -g.");
    if (text != NULL &&
        (!text_parse_number(text, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX, &bits) || bits % 8 != 0))
        return q_fail(why, Q_ERR_INVALID,
                      "The daemons accept no RSA key of \"%s\" bits. Use a multiple of 8 from %d to %d.",
                      text, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX);
    kind->bits = (unsigned)bits;
    return Q_OK;
}

static enum q_err choose_set(const struct key_words *given, const struct key_words *defaults,
                             struct key_kind *kind, struct q_failure *why)
{
    const char *name = given->set != NULL ? given->set : defaults->set;
    const struct key_set *usual = key_set_find(kind->type == KEY_EC ? "P-256" : "ML-DSA-65");

    /* Like certutil, ignore -g beside -q. Without -q, "-k ec -g 384" must not yield a key of 256 bits. */
    if (given->bits != NULL && given->set == NULL)
        return q_fail(why, Q_ERR_INVALID, "Only RSA keys take a size. Give -q instead of -g. " SETS_ADVICE);
    kind->set = usual;
    if (name != NULL && read_set(name, &kind->set, why) != Q_OK)
        return Q_ERR_INVALID;
    if (kind->set->type == kind->type)
        return Q_OK;
    if (given->type == NULL || given->set != NULL)
        return q_fail(why, Q_ERR_INVALID, "\"%s\" is not for keys of type %s. " SETS_ADVICE, name,
                      key_type_name(kind->type));
    kind->set = usual; /* -k has overridden the type that the default was meant for */
    return Q_OK;
}

enum q_err key_kind_choose(const struct key_words *given, const struct key_words *defaults,
                           struct key_kind *out, struct q_failure *why)
{
    const struct key_words *deciding = key_words_are_given(given) ? given : defaults;

    *out = (struct key_kind){0};
    if (!key_words_are_given(deciding))
        return Q_OK;
    if (read_type(deciding, &out->type, why) != Q_OK)
        return Q_ERR_INVALID;
    return (out->type == KEY_RSA ? choose_bits : choose_set)(given, defaults, out, why);
}
