/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/link/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "qdevice/helper.h"

void resolver_init(struct resolver *resolver, qb_loop_t *loop,
                   void (*on_answer)(void *context, uint64_t conn, const struct agent_lookup *answer),
                   void *context)
{
    *resolver = (struct resolver){.loop = loop, .fd = -1, .on_answer = on_answer, .context = context};
}

/* Calls getaddrinfo() with these flags. This can block, unless they include AI_NUMERICHOST. */
static void look_up(const char *host, int ip_version, int flags, struct agent_lookup *answer)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *list = NULL;
    int failure;

    if (ip_version == 4)
        hints.ai_family = AF_INET;
    else if (ip_version == 6)
        hints.ai_family = AF_INET6;
    failure = getaddrinfo(host, NULL, &hints, &list);
    if ((flags & AI_ADDRCONFIG) != 0 &&
        (failure == EAI_NONAME || failure == EAI_ADDRFAMILY || failure == EAI_NODATA)) {
        hints.ai_flags = 0; /* AI_ADDRCONFIG fails on a host that has only loopback addresses */
        failure = getaddrinfo(host, NULL, &hints, &list);
    }
    if (failure != 0) {
        snprintf(answer->text, sizeof(answer->text), "%s",
                 failure == EAI_SYSTEM ? strerror(errno) : gai_strerror(failure));
        return;
    }
    for (struct addrinfo *a = list; a != NULL && answer->count < AGENT_ADDRESSES_MAX; a = a->ai_next) {
        struct agent_address *address = &answer->addresses[answer->count];

        if (getnameinfo(a->ai_addr, a->ai_addrlen, address->text, sizeof(address->text), NULL, 0,
                        NI_NUMERICHOST) == 0)
            answer->count++;
    }
    freeaddrinfo(list);
}

static void on_address(void *data)
{
    struct resolver *resolver = data;

    resolver->address_due = false;
    resolver->on_answer(resolver->context, resolver->conn, &resolver->address);
}

bool resolver_is_busy(const struct resolver *resolver)
{
    return resolver->address_due || resolver->pid > 0;
}

void resolver_cancel(struct resolver *resolver)
{
    if (resolver->address_due)
        qb_loop_job_del(resolver->loop, QB_LOOP_HIGH, resolver, on_address);
    resolver->address_due = false;
    if (resolver->pid <= 0)
        return;
    qb_loop_poll_del(resolver->loop, resolver->fd);
    close(resolver->fd);
    resolver->fd = -1;
    helper_kill(resolver->pid);
    resolver->pid = 0;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
    struct resolver *resolver = data;
    static struct agent_lookup answer; /* static, because it is large */
    ssize_t size = read(fd, &answer, sizeof(answer));

    (void)revents;
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    resolver_cancel(resolver);
    if (size != (ssize_t)sizeof(answer)) {
        answer.count = 0;
        snprintf(answer.text, sizeof(answer.text), "the lookup failed");
    }
    resolver->on_answer(resolver->context, resolver->conn, &answer);
    return 0;
}

enum q_err resolver_ask(struct resolver *resolver, uint64_t conn, const char *host, int ip_version)
{
    resolver_cancel(resolver);
    resolver->conn = conn;
    resolver->address.count = 0;
    look_up(host, ip_version, AI_NUMERICHOST, &resolver->address);
    if (resolver->address.count > 0) {
        resolver->address_due = qb_loop_job_add(resolver->loop, QB_LOOP_HIGH, resolver, on_address) == 0;
        return resolver->address_due ? Q_OK : Q_ERR_IO;
    }
    resolver->pid = helper_fork(NULL, SOCK_NONBLOCK, &resolver->fd);
    if (resolver->pid == 0) {
        struct agent_lookup answer = {0};

        look_up(host, ip_version, AI_ADDRCONFIG, &answer);
        (void)!write(resolver->fd, &answer, sizeof(answer));
        _exit(0);
    }
    if (resolver->pid > 0 &&
        qb_loop_poll_add(resolver->loop, QB_LOOP_MED, resolver->fd, POLLIN, resolver, on_readable) == 0)
        return Q_OK;
    resolver_cancel(resolver);
    return Q_ERR_IO;
}
