/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The collector of `quorate serve`. When the HTTP process (http/main.c) asks, it queries the daemons on this
 * host, and sends finished responses. It runs as root, so it reads nothing from the network, and a request is
 * a single byte, whose value it ignores.
 */
#ifndef QUORATE_QUORATE_COMMANDS_SERVE_H
#define QUORATE_QUORATE_COMMANDS_SERVE_H

#include <stdbool.h>
#include <stdint.h>

#define SERVE_LISTEN "127.0.0.1:5480"
#define SERVE_USER "quorate"

struct serve_options {
    const char *listen; /* ADDRESS:PORT, an IPv6 address in brackets */
    const char *user;   /* the user of the HTTP process */
    bool is_public;     /* other hosts may connect */
};

/* Until the HTTP process ends; returns the exit status. `timeout_ms`: how long a daemon has to answer. */
int serve_run(const struct serve_options *options, uint64_t timeout_ms);

#endif
