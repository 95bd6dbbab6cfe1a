/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/reach.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/well_known.h"
#include "common/os/clock.h"
#include "common/os/tcp.h"
#include "common/base/one_line.h"

#define ADDRESSES_MAX 16
/* How long to wait after the last attempt has begun. */
#define CONNECT_MS 5000
/* How much longer to wait after a refusal. This ends before `quorate` abandons its test connection. */
#define CONNECT_AFTER_REFUSAL_MS 2000

/* The overlapping attempts at a host's addresses. */
struct race {
    const struct addrinfo *untried;       /* the rest of the addresses */
    struct pollfd sockets[ADDRESSES_MAX]; /* a socket is -1 once its attempt has ended */
    size_t count;
    size_t open_count;
    uint64_t began_ms;  /* when the newest attempt began */
    uint64_t failed_ms; /* when `error` was noted */
    int error;          /* the errno to report if all attempts fail */
};

static bool is_without_route(int error)
{
    return error == ENETUNREACH || error == EADDRNOTAVAIL || error == EAFNOSUPPORT;
}

/*
 * Notes a failure. A refusal is an answer from the host, so nothing replaces it. An address for which this
 * machine has no route says the least, so it replaces nothing.
 */
static void note_error(struct race *race, int error)
{
    if (race->error == ECONNREFUSED || (race->error != 0 && is_without_route(error)))
        return;
    race->error = error;
    race->failed_ms = clock_monotonic_ms();
}

static void start_attempt(struct race *race)
{
    struct pollfd *attempt = &race->sockets[race->count++];
    int error = tcp_connect(race->untried, &attempt->fd);

    attempt->events = POLLOUT;
    race->untried = race->count < ADDRESSES_MAX ? race->untried->ai_next : NULL;
    race->began_ms = clock_monotonic_ms();
    if (error == 0)
        race->open_count++;
    else
        note_error(race, error);
}

/* Returns when to start the next attempt or, if there is none, when to give up. */
static uint64_t deadline_ms(const struct race *race)
{
    if (race->untried == NULL && race->error == ECONNREFUSED)
        return MAX(race->began_ms, race->failed_ms) + CONNECT_AFTER_REFUSAL_MS;
    if (race->untried == NULL)
        return race->began_ms + CONNECT_MS;
    if (race->count == 0 || race->sockets[race->count - 1].fd < 0)
        return 0;
    return race->began_ms + CONNECTION_ATTEMPT_DELAY_MS;
}

/* Waits for attempts to end. Returns a socket that has connected, or -1. */
static int await_attempts(struct race *race, int timeout_ms)
{
    if (poll(race->sockets, race->count, timeout_ms) <= 0)
        return -1;
    for (struct pollfd *attempt = race->sockets; attempt < race->sockets + race->count; attempt++) {
        int fd = attempt->fd;
        int error;

        if (attempt->revents == 0)
            continue;
        attempt->fd = -1;
        race->open_count--;
        error = tcp_connect_error(fd);
        if (error == 0)
            return fd;
        note_error(race, error);
        close(fd);
    }
    return -1;
}

/* Sets *fd to the socket that connects first, and returns 0. Returns an errno if none does. */
static int connect_to_any(const struct addrinfo *addresses, int *fd)
{
    struct race race = {.untried = addresses};

    while (*fd < 0 && (race.untried != NULL || race.open_count > 0)) {
        uint64_t now_ms = clock_monotonic_ms();

        if (now_ms < deadline_ms(&race)) {
            *fd = await_attempts(&race, (int)(deadline_ms(&race) - now_ms));
        } else if (race.untried != NULL) {
            start_attempt(&race);
        } else {
            note_error(&race, ETIMEDOUT);
            break;
        }
    }
    for (size_t i = 0; i < race.count; i++) {
        if (race.sockets[i].fd >= 0)
            close(race.sockets[i].fd);
    }
    return *fd >= 0 ? 0 : race.error;
}

static const char *advice_for(int error)
{
    if (error == EHOSTUNREACH || is_without_route(error))
        return "The host is off, or the network to it is down.";
    if (error == ETIMEDOUT)
        return "The host may be off, a firewall may block the port, or the line may be slow or down.";
    return "Check that corosync-qnetd is running there, and that no firewall blocks the port.";
}

enum q_err certs_reach(const char *host, uint16_t port, int *fd, struct q_failure *why)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *found;
    char service[8];
    int error;

    *fd = -1;
    snprintf(service, sizeof(service), "%u", port);
    error = getaddrinfo(host, service, &hints, &found);
    if (error != 0)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The arbiter's name \"%s\" has no address: %s. Check its spelling, and DNS.", host,
                      error == EAI_SYSTEM ? strerror(errno) : gai_strerror(error));
    error = connect_to_any(found, fd);
    freeaddrinfo(found);
    if (*fd >= 0)
        return Q_OK;
    (void)q_fail(why, Q_ERR_CLOSED, "The arbiter cannot be reached at %s, port %u: %s. %s", host, port,
                 strerror(error), advice_for(error));
    errno = error;
    return Q_ERR_CLOSED;
}

enum q_err certs_check_host(const char *host, struct q_failure *why)
{
    struct odd_blank odd = one_line_find_odd_blank(host);
    char address[INET6_ADDRSTRLEN + 1];
    struct in6_addr parsed;

    if (odd.size > 0)
        return q_fail(why, Q_ERR_INVALID, "The host \"%s\" contains %s. Type it again by hand.", host,
                      odd.name);
    snprintf(address, sizeof(address), "%.*s", (int)strcspn(host, "%"), host);
    if (strchr(host, ':') == NULL || inet_pton(AF_INET6, address, &parsed) == 1)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "\"%s\" is not a host name or an IP address. Give only that, without brackets, and give a "
                  "port with --port.",
                  host);
}
