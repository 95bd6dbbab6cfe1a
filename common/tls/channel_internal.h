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
 * Creates the BIO through which OpenSSL uses the channel's socket, or returns NULL if memory runs out. The
 * channel must outlive the BIO.
 *
 * Unlike OpenSSL's socket BIO, it never raises SIGPIPE. It records in the channel whether the socket would
 * block, has ended or has failed. It also checks that the first byte after STARTTLS begins a TLS handshake.
 */
BIO *tls_bio_new(struct tls_channel *ch);

#endif
