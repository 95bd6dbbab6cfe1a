/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The functions of channel_bio.c, which connects OpenSSL to a channel's socket. Only channel.c includes this
 * header.
 */
#ifndef QUORATE_COMMON_TLS_CHANNEL_INTERNAL_H
#define QUORATE_COMMON_TLS_CHANNEL_INTERNAL_H

#include <openssl/bio.h>

#include "common/tls/channel.h"

/*
 * Creates the BIO that OpenSSL reads from and writes to in place of ch's socket. It sends without SIGPIPE,
 * notes on the channel why the socket gave nothing (would block, end, error), and looks at the first byte
 * after STARTTLS. ch outlives it. NULL: no memory.
 */
BIO *tls_bio_new(struct tls_channel *ch);

#endif
