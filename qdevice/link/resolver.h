/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks up names without blocking the daemon. A child process calls the resolver, and sends the addresses
 * back through a socket. An IP address needs no child process. A resolver runs one lookup at a time, so a new
 * lookup cancels the previous one (docs/spec/defects.md, device 9).
 */
#ifndef QUORATE_QDEVICE_LINK_RESOLVER_H
#define QUORATE_QDEVICE_LINK_RESOLVER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "qdevice/logic/agent/agent.h"

struct resolver {
    qb_loop_t *loop;
    uint64_t conn; /* the agent's number for the latest lookup */
    pid_t pid;     /* the lookup's process; 0 or -1 if there is none */
    int fd;
    /* The answer for a numeric host, which needs no lookup. It awaits delivery while address_due is set. */
    struct agent_lookup address;
    bool address_due;
    void (*on_answer)(void *context, uint64_t conn, const struct agent_lookup *answer);
    void *context;
};

void resolver_init(struct resolver *resolver, qb_loop_t *loop,
                   void (*on_answer)(void *context, uint64_t conn, const struct agent_lookup *answer),
                   void *context);

/*
 * Starts a lookup. ip_version is 4, 6, or 0 for both. The event loop calls on_answer later. On failure it
 * returns Q_ERR_IO, with errno set.
 */
enum q_err resolver_ask(struct resolver *resolver, uint64_t conn, const char *host, int ip_version);
void resolver_cancel(struct resolver *resolver);
/* Returns whether a lookup has been neither answered nor cancelled. */
bool resolver_is_busy(const struct resolver *resolver);

#endif
