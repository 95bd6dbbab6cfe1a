/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/key.h"

#include <string.h>
#include <sys/param.h>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/ssl.h>

#include "common/base/array.h"

#define NAME_SIZE 64

int certs_security_level(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    int level = context != NULL ? SSL_CTX_get_security_level(context) : 0;

    SSL_CTX_free(context);
    return level;
}

/* --- Existing keys --------------------------------------------------------------------------------- */

/* Gets the name of the key's curve. Explicit parameters have none, since the daemons reject them. */
static bool get_curve(const EVP_PKEY *key, char name[NAME_SIZE])
{
    return EVP_PKEY_get_utf8_string_param(key, OSSL_PKEY_PARAM_EC_ENCODING, name, NAME_SIZE, NULL) == 1 &&
           strcmp(name, OSSL_PKEY_EC_ENCODING_GROUP) == 0 &&
           EVP_PKEY_get_group_name(key, name, NAME_SIZE, NULL) == 1;
}

struct key_kind certs_key_kind(const EVP_PKEY *key)
{
    const struct key_set *set = NULL;
    char curve[NAME_SIZE];

    if (key == NULL)
        return (struct key_kind){0};
    if (EVP_PKEY_is_a(key, "RSA"))
        return (struct key_kind){.type = KEY_RSA, .bits = (unsigned)EVP_PKEY_get_bits(key)};
    if (EVP_PKEY_is_a(key, "EC"))
        set = get_curve(key, curve) ? key_set_find(curve) : NULL;
    else if (EVP_PKEY_get0_type_name(key) != NULL)
        set = key_set_find(EVP_PKEY_get0_type_name(key));
    return (struct key_kind){.type = set != NULL ? set->type : KEY_UNSPECIFIED, .set = set};
}

bool certs_key_fits(const EVP_PKEY *key, const struct key_kind *asked)
{
    struct key_kind kind = certs_key_kind(key);

    return asked->type == KEY_UNSPECIFIED || (kind.bits == asked->bits && kind.set == asked->set);
}

static bool odd_exponent(const EVP_PKEY *key)
{
    BIGNUM *exponent = NULL;
    bool good = EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &exponent) == 1 && BN_is_odd(exponent) &&
                !BN_is_one(exponent);

    BN_free(exponent);
    return good;
}

enum q_err certs_key_check(const EVP_PKEY *key, struct q_failure *why)
{
    struct key_kind kind = certs_key_kind(key);

    if (kind.type == KEY_UNSPECIFIED)
        return q_fail(why, Q_ERR_INVALID,
                      "This kind of key cannot be used here: make an RSA key of 2048 bits or more, or one on "
                      "the named curve P-256, P-384 or P-521.");
    if (kind.type != KEY_RSA)
        return Q_OK;
    if (kind.bits < KEY_RSA_BITS_MIN || kind.bits > KEY_RSA_BITS_MAX)
        return q_fail(why, Q_ERR_INVALID,
                      "The key has %u bits; RSA keys of %d to %d bits are accepted. Make a new request.",
                      kind.bits, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX);
    if (!odd_exponent(key))
        return q_fail(why, Q_ERR_INVALID, "The exponent of the RSA key is not valid. Make a new request.");
    return Q_OK;
}

/* --- New keys -------------------------------------------------------------------------------------- */

static EVP_PKEY *generate(const struct key_kind *kind)
{
    if (kind->set == NULL)
        return EVP_RSA_gen(kind->bits);
    if (kind->type == KEY_EC)
        return EVP_EC_gen(kind->set->openssl_name);
    return EVP_PKEY_Q_keygen(NULL, NULL, kind->set->openssl_name);
}

/*
 * Returns the strength of such a key in bits, or 0 if OpenSSL cannot make one. Only an RSA key would take
 * too long to generate just for this.
 */
static int strength_of(const struct key_kind *kind)
{
    EVP_PKEY *sample;
    int strength;

    if (kind->type == KEY_RSA)
        return BN_security_bits((int)kind->bits, -1);
    sample = generate(kind);
    strength = sample != NULL ? EVP_PKEY_get_security_bits(sample) : 0;
    EVP_PKEY_free(sample);
    ERR_clear_error();
    return strength;
}

enum q_err certs_key_check_kind(const struct key_kind *kind, struct q_failure *why)
{
    /* The strength that each level demands; see SSL_CTX_set_security_level(3). */
    static const int demanded[] = {0, 80, 112, 128, 192, 256};
    int level, strength;

    if (kind->type == KEY_UNSPECIFIED)
        return Q_OK;
    strength = strength_of(kind);
    if (strength == 0)
        return q_fail(why, Q_ERR_INVALID, "This host's OpenSSL, version %s, cannot make keys of type %s.%s",
                      OpenSSL_version(OPENSSL_VERSION_STRING), key_type_name(kind->type),
                      kind->type == KEY_MLDSA ? " ML-DSA needs 3.5 or later, as in Debian 13." : "");
    level = certs_security_level();
    if (strength < demanded[MIN((size_t)level, ARRAY_COUNT(demanded) - 1)])
        return q_fail(why, Q_ERR_INVALID,
                      "The daemons would reject such a key, because this host's OpenSSL is set to security "
                      "level %d. Choose a stronger key.",
                      level);
    return Q_OK;
}

static struct key_kind choose_kind(enum certs_kind use, const struct key_kind *asked, const X509 *former)
{
    const EVP_PKEY *old = former != NULL ? X509_get0_pubkey(former) : NULL;
    const struct key_kind kept = certs_key_kind(old);

    if (asked != NULL && asked->type != KEY_UNSPECIFIED)
        return *asked;
    if (certs_key_check(old, NULL) == Q_OK && certs_key_check_kind(&kept, NULL) == Q_OK)
        return kept;
    if (use == CERTS_KIND_SERVER)
        return (struct key_kind){.type = KEY_EC, .set = key_set_find("P-256")};
    return (struct key_kind){.type = KEY_RSA, .bits = KEY_RSA_BITS_MIN};
}

enum q_err certs_key_new(enum certs_kind use, const struct key_kind *asked, const X509 *former,
                         EVP_PKEY **out, struct q_failure *why)
{
    const struct key_kind kind = choose_kind(use, asked, former);

    *out = generate(&kind);
    return *out != NULL ? Q_OK : certs_fail_openssl(why, "Cannot generate a key");
}
