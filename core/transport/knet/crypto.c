/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/knet/crypto.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <openssl/evp.h>
#include <qb/qbutil.h>

#include "common/log/log.h"
#include "core/transport/key_file.h"

#define FORGET_MS 5000

static const struct knet_handle_crypto_cfg no_crypto = {
    .crypto_model = "none", .crypto_cipher_type = "none", .crypto_hash_type = "none"};

static bool is_on(const struct core_config *config)
{
    return strcmp(config->crypto_cipher, "none") != 0 || strcmp(config->crypto_hash, "none") != 0;
}

/* ---- from the configuration to what libknet takes ---- */

static bool copy_name(char *out, size_t size, const char *name)
{
    return snprintf(out, size, "%s", name) < (int)size;
}

static enum q_err read_key(const struct core_config *config, struct knet_handle_crypto_cfg *out,
                           struct q_failure *why)
{
    size_t size;
    enum q_err err;

    if (config->key_text != NULL) {
        size = strlen(config->key_text) + 1;
        if (size < CORE_KEY_SIZE_MIN || size > CORE_KEY_SIZE_MAX)
            return q_fail(why, Q_ERR_INVALID, "totem.key has %zu bytes, it must have %d to %d", size,
                          CORE_KEY_SIZE_MIN, CORE_KEY_SIZE_MAX);
        memcpy(out->private_key, config->key_text, size);
    } else {
        err = key_file_read(config->key_file, out->private_key, &size, why);
        if (err != Q_OK)
            return err;
    }
    out->private_key_len = (unsigned)size;
    return Q_OK;
}

/* Builds libknet's crypto settings. They contain the secret key, so wipe *out even after a failure. */
static enum q_err read_settings(const struct core_config *config, struct knet_handle_crypto_cfg *out,
                                struct q_failure *why)
{
    memset(out, 0, sizeof(*out));
    if (!is_on(config)) {
        memcpy(out, &no_crypto, sizeof(*out));
        return Q_OK;
    }
    if (!copy_name(out->crypto_model, sizeof(out->crypto_model), config->crypto_model) ||
        !copy_name(out->crypto_cipher_type, sizeof(out->crypto_cipher_type), config->crypto_cipher) ||
        !copy_name(out->crypto_hash_type, sizeof(out->crypto_hash_type), config->crypto_hash))
        return q_fail(why, Q_ERR_INVALID, "a crypto setting has a name that is too long");
    return read_key(config, out, why);
}

/* Hashes the whole struct. That is repeatable, because read_settings() zeroes all unused bytes. */
static bool digest_of(const struct knet_handle_crypto_cfg *settings, uint8_t digest[KNET_CRYPTO_DIGEST_SIZE])
{
    return EVP_Digest(settings, sizeof(*settings), digest, NULL, EVP_sha256(), NULL) == 1;
}

/* ---- libknet ---- */

static enum q_err set_slot(struct knet_crypto *crypto, uint8_t slot, struct knet_handle_crypto_cfg *settings,
                           struct q_failure *why)
{
    int result = knet_handle_crypto_set_config(crypto->handle, settings, slot);

    if (result == 0)
        return Q_OK;
    return q_fail(why, Q_ERR_IO, "libknet cannot use crypto_model %s, crypto_cipher %s, crypto_hash %s: %s",
                  settings->crypto_model, settings->crypto_cipher_type, settings->crypto_hash_type,
                  result == -1 ? strerror(errno) : "its plug-in is missing or does not support them");
}

static bool allow_clear(struct knet_crypto *crypto, bool on)
{
    return knet_handle_crypto_rx_clear_traffic(crypto->handle, on ? KNET_CRYPTO_RX_ALLOW_CLEAR_TRAFFIC
                                                                  : KNET_CRYPTO_RX_DISALLOW_CLEAR_TRAFFIC) ==
           0;
}

/* Loads a key into the spare slot, so far only for decryption, and sets other_slot. */
static enum q_err load(struct knet_crypto *crypto, const struct core_config *config,
                       struct knet_handle_crypto_cfg *settings, struct q_failure *why)
{
    uint8_t slot = crypto->slot == 1 ? 2 : 1;
    /*
     * If encryption is being turned off, write the empty settings only to erase a key that was loaded but
     * never used.
     */
    bool has_unused = crypto->phase == KNET_CRYPTO_LOADED && crypto->other_slot != 0;
    enum q_err err = is_on(config) || has_unused ? set_slot(crypto, slot, settings, why) : Q_OK;

    if (err != Q_OK)
        return err;
    /* Always set whether clear traffic is accepted: an earlier load, now replaced, may have allowed it. */
    if (!allow_clear(crypto, !is_on(config) || crypto->slot == 0))
        return q_fail(why, Q_ERR_IO, "libknet cannot allow or refuse clear traffic: %s", strerror(errno));
    crypto->other_slot = is_on(config) ? slot : 0;
    crypto->phase = KNET_CRYPTO_LOADED;
    return Q_OK;
}

/* ---- the former key ---- */

/* Erases the key in other_slot. From now on, this node accepts only the key that it sends with. */
static void erase_other(struct knet_crypto *crypto)
{
    struct knet_handle_crypto_cfg none = no_crypto;
    struct q_failure why;

    if (crypto->other_slot != 0 && set_slot(crypto, crypto->other_slot, &none, &why) != Q_OK)
        log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: the unused key cannot be discarded: %s", why.text);
    if (!allow_clear(crypto, crypto->slot == 0))
        log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: clear traffic cannot be %s: %s",
                     crypto->slot == 0 ? "allowed" : "refused", strerror(errno));
    crypto->phase = KNET_CRYPTO_IDLE;
}

static void forget_former(void *data)
{
    struct knet_crypto *crypto = data;

    erase_other(crypto);
    log_line_for(LOGGING_TOTEM, LOG_INFO, "knet: the previous key and cipher are discarded");
}

/* ---- the phases ---- */

enum q_err knet_crypto_load(struct knet_crypto *crypto, const struct core_config *next, struct q_failure *why)
{
    struct knet_handle_crypto_cfg settings;
    uint8_t digest[KNET_CRYPTO_DIGEST_SIZE];
    enum q_err err = read_settings(next, &settings, why);

    if (err == Q_OK && !digest_of(&settings, digest))
        err = q_fail(why, Q_ERR_IO, "the key cannot be hashed");
    if (err == Q_OK && memcmp(digest, crypto->digest, sizeof(digest)) == 0) {
        if (crypto->phase == KNET_CRYPTO_LOADED) {
            erase_other(crypto);
            log_line_for(LOGGING_TOTEM, LOG_INFO, "knet: the change of key or cipher is cancelled");
        }
    } else if (err == Q_OK && (crypto->phase != KNET_CRYPTO_LOADED ||
                               memcmp(digest, crypto->next_digest, sizeof(digest)) != 0)) {
        /* Discard the former key now, because the new key needs its slot. */
        loop_timer_set(&crypto->timer, LOOP_TIMER_NEVER);
        if (crypto->phase == KNET_CRYPTO_USED)
            forget_former(crypto);
        err = load(crypto, next, &settings, why);
        if (err == Q_OK) {
            memcpy(crypto->next_digest, digest, sizeof(digest));
            log_line_for(LOGGING_TOTEM, LOG_INFO,
                         "knet: a new key or cipher is loaded: model %s, cipher %s, hash %s",
                         settings.crypto_model, settings.crypto_cipher_type, settings.crypto_hash_type);
        }
    }
    explicit_bzero(&settings, sizeof(settings));
    return err;
}

void knet_crypto_use(struct knet_crypto *crypto)
{
    uint8_t former = crypto->slot;

    if (crypto->phase != KNET_CRYPTO_LOADED)
        return;
    if (knet_handle_crypto_use_config(crypto->handle, crypto->other_slot) != 0) {
        log_line_for(LOGGING_TOTEM, LOG_ERR, "knet: the new key cannot be used, keeping the old one: %s",
                     strerror(errno));
        return;
    }
    crypto->slot = crypto->other_slot;
    crypto->other_slot = former;
    memcpy(crypto->digest, crypto->next_digest, sizeof(crypto->digest));
    crypto->phase = KNET_CRYPTO_USED;
    log_line_for(LOGGING_TOTEM, LOG_INFO, "knet: the new key and cipher are used for sending");
}

void knet_crypto_forget(struct knet_crypto *crypto)
{
    if (crypto->phase == KNET_CRYPTO_USED && !loop_timer_is_set(&crypto->timer))
        loop_timer_set_in_ms(&crypto->timer, FORGET_MS);
}

void knet_crypto_fini(struct knet_crypto *crypto)
{
    loop_timer_close(&crypto->timer);
}

enum q_err knet_crypto_init(struct knet_crypto *crypto, knet_handle_t handle, qb_loop_t *loop,
                            const struct core_config *config, struct q_failure *why)
{
    struct knet_handle_crypto_cfg settings;
    enum q_err err = read_settings(config, &settings, why);

    *crypto = (struct knet_crypto){.handle = handle};
    if (err == Q_OK && loop_timer_open(&crypto->timer, loop, QB_LOOP_MED, forget_former, crypto) != Q_OK)
        err = q_fail(why, Q_ERR_IO, "cannot create a timer: %s", strerror(errno));
    if (err == Q_OK && !digest_of(&settings, crypto->digest))
        err = q_fail(why, Q_ERR_IO, "the key cannot be hashed");
    if (err == Q_OK)
        err = load(crypto, config, &settings, why);
    explicit_bzero(&settings, sizeof(settings));
    if (err != Q_OK)
        return err;
    if (crypto->other_slot != 0 && knet_handle_crypto_use_config(handle, crypto->other_slot) != 0)
        return q_fail(why, Q_ERR_IO, "libknet cannot use the key: %s", strerror(errno));
    crypto->slot = crypto->other_slot;
    if (crypto->slot != 0 && !allow_clear(crypto, false))
        return q_fail(why, Q_ERR_IO, "libknet cannot refuse clear traffic: %s", strerror(errno));
    crypto->phase = KNET_CRYPTO_IDLE;
    return Q_OK;
}
