/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/link/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "qdevice/helper.h"

void resolver_init(struct resolver *resolver, qb_loop_t *loop,
                   void (*on_answer)(void *context, const struct resolver_answer *answer), void *context)
{
    *resolver = (struct resolver){.loop = loop, .fd = -1, .on_answer = on_answer, .context = context};
}

/* Calls getaddrinfo() with these flags. This can block, unless they include AI_NUMERICHOST. */
static void look_up(const char *host, uint16_t port, int ip_version, int flags,
                    struct resolver_answer *answer)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *list = NULL;
    char service[8];
    int failure;

    if (ip_version == 4)
        hints.ai_family = AF_INET;
    else if (ip_version == 6)
        hints.ai_family = AF_INET6;
    snprintf(service, sizeof(service), "%u", port);
    failure = getaddrinfo(host, service, &hints, &list);
    if ((flags & AI_ADDRCONFIG) != 0 &&
        (failure == EAI_NONAME || failure == EAI_ADDRFAMILY || failure == EAI_NODATA)) {
        hints.ai_flags = 0; /* AI_ADDRCONFIG fails on a host that has only loopback addresses */
        failure = getaddrinfo(host, service, &hints, &list);
    }
    if (failure != 0)
        snprintf(answer->text, sizeof(answer->text), "%s",
                 failure == EAI_SYSTEM ? strerror(errno) : gai_strerror(failure));
    for (struct addrinfo *a = failure == 0 ? list : NULL; a != NULL && answer->count < RESOLVER_ADDRESSES_MAX;
         a = a->ai_next)
        if (a->ai_addrlen <= sizeof(answer->addresses[0]))
            memcpy(&answer->addresses[answer->count++], a->ai_addr, a->ai_addrlen);
    if (failure == 0)
        freeaddrinfo(list);
}

static void on_address(void *data)
{
    struct resolver *resolver = data;

    resolver->address_due = false;
    resolver->on_answer(resolver->context, &resolver->address);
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
    kill(resolver->pid, SIGKILL);
    waitpid(resolver->pid, NULL, 0);
    resolver->pid = 0;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
    struct resolver *resolver = data;
    static struct resolver_answer answer; /* static, because it is large */
    ssize_t size = read(fd, &answer, sizeof(answer));

    (void)revents;
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    resolver_cancel(resolver);
    if (size != (ssize_t)sizeof(answer)) {
        answer.count = 0;
        snprintf(answer.text, sizeof(answer.text), "the lookup failed");
    }
    resolver->on_answer(resolver->context, &answer);
    return 0;
}

enum q_err resolver_ask(struct resolver *resolver, const char *host, uint16_t port, int ip_version)
{
    resolver_cancel(resolver);
    resolver->address.count = 0;
    look_up(host, port, ip_version, AI_NUMERICHOST, &resolver->address);
    if (resolver->address.count > 0) {
        resolver->address_due = qb_loop_job_add(resolver->loop, QB_LOOP_HIGH, resolver, on_address) == 0;
        return resolver->address_due ? Q_OK : Q_ERR_IO;
    }
    resolver->pid = helper_fork(NULL, SOCK_NONBLOCK, &resolver->fd);
    if (resolver->pid == 0) {
        struct resolver_answer answer = {0};

        look_up(host, port, ip_version, AI_ADDRCONFIG, &answer);
        (void)!write(resolver->fd, &answer, sizeof(answer));
        _exit(0);
    }
    if (resolver->pid > 0 &&
        qb_loop_poll_add(resolver->loop, QB_LOOP_MED, resolver->fd, POLLIN, resolver, on_readable) == 0)
        return Q_OK;
    resolver_cancel(resolver);
    return Q_ERR_IO;
}
