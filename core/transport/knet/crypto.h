/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys of a knet handle and how they change while it runs (docs/spec/totem-wire.md section 11.3,
 * totem-protocol.md section 15.5): a new key is first accepted, then used, and finally the previous one is
 * discarded. Embedded in the transport. Only libknet holds the keys; this module keeps just their digests.
 *
 *     IDLE ──load──► LOADED ──use──► USED ──forget, and some seconds──► IDLE
 *
 * When this node has switched keys, a busy node may still be sending with the previous key. We therefore
 * accept that key for a few more seconds.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_CRYPTO_H
#define QUORATE_CORE_TRANSPORT_KNET_CRYPTO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <libknet.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/os/loop_timer.h"
#include "core/config/core_config.h"

#define KNET_CRYPTO_DIGEST_SIZE 32

enum knet_crypto_phase { KNET_CRYPTO_IDLE, KNET_CRYPTO_LOADED, KNET_CRYPTO_USED };

struct knet_crypto {
    knet_handle_t handle;
    enum knet_crypto_phase phase;
    struct loop_timer timer; /* in USED: discards the former key when it fires */
    /* Libknet's key slot for sending: 1 or 2, or 0 for no encryption. */
    uint8_t slot;
    /* The slot of the next key (LOADED), or of the former key (USED). */
    uint8_t other_slot;
    uint8_t digest[KNET_CRYPTO_DIGEST_SIZE]; /* a hash of the settings in `slot` */
    /* While LOADED: a hash of the settings in `other_slot`. */
    uint8_t next_digest[KNET_CRYPTO_DIGEST_SIZE];
};

/* Loads the configured key, and uses it at once. On Q_ERR_INVALID or Q_ERR_IO, `why` says what is wrong. */
enum q_err knet_crypto_init(struct knet_crypto *crypto, knet_handle_t handle, qb_loop_t *loop,
                            const struct core_config *config, struct q_failure *why);
void knet_crypto_fini(struct knet_crypto *crypto);

/*
 * Loads the key of `next` for receiving, if it is new. If `next` has the key that is already in use, this
 * discards any other key that was loaded but not used yet.
 */
enum q_err knet_crypto_load(struct knet_crypto *crypto, const struct core_config *next,
                            struct q_failure *why);
void knet_crypto_use(struct knet_crypto *crypto);
void knet_crypto_forget(struct knet_crypto *crypto);

#endif
