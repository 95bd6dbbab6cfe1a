/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks up names without blocking the daemon. A child process calls the resolver, and sends the addresses
 * back through a socket. An IP address needs no child process. There is one lookup at a time, so a new lookup
 * cancels the previous one (docs/spec/defects.md, device 9).
 */
#ifndef QUORATE_QDEVICE_LINK_RESOLVER_H
#define QUORATE_QDEVICE_LINK_RESOLVER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

#include <qb/qbloop.h>

#include "common/base/err.h"

#define RESOLVER_ADDRESSES_MAX 16
#define RESOLVER_TEXT_SIZE 128

struct resolver_answer {
    uint32_t count; /* 0 if the lookup has failed; `text` then says why */
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX];
    char text[RESOLVER_TEXT_SIZE];
};

struct resolver {
    qb_loop_t *loop;
    pid_t pid; /* the lookup's process; 0 or -1 if there is none */
    int fd;
    /* The answer for a numeric host, which needs no lookup. It awaits delivery while address_due is set. */
    struct resolver_answer address;
    bool address_due;
    void (*on_answer)(void *context, const struct resolver_answer *answer);
    void *context;
};

void resolver_init(struct resolver *resolver, qb_loop_t *loop,
                   void (*on_answer)(void *context, const struct resolver_answer *answer), void *context);

/*
 * Starts a lookup. ip_version is 4, 6, or 0 for both. The event loop calls on_answer later. On failure it
 * returns Q_ERR_IO, with errno set.
 */
enum q_err resolver_ask(struct resolver *resolver, const char *host, uint16_t port, int ip_version);
void resolver_cancel(struct resolver *resolver);

#endif
