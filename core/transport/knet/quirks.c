/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/knet/quirks.h"

#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>

#include "common/log/log.h"
#include "common/os/clock.h"

#define TICK_MS 1000

/* ---- endless retries when the kernel refuses a packet ---- */

/*
 * Needed with libknet 1.25 and 1.31. Tests: core_unsendable_node, core_unsendable_probe.
 *
 * When the kernel has no room for a packet, libknet retries without limit and keeps its locks. That suits a
 * busy link, but one node that cannot be sent to at all stops all traffic and hangs the core. libknet has no
 * option for this, so the core wraps the two libc functions that libknet sends with. Once an address has
 * accepted nothing for SEND_TIMEOUT_MS, its refused packets are reported as sent, and are lost like any
 * others. Nothing else in the core sends to an IP address with these functions.
 */
#define SEND_TIMEOUT_MS 100
#define DROPS_QUIET_MS 60000

static atomic_uint dropped_count; /* packets dropped since the last log line */
static ssize_t (*libc_sendmsg)(int, const struct msghdr *, int);

__attribute__((constructor)) static void find_libc_sendmsg(void)
{
    *(void **)&libc_sendmsg = dlsym(RTLD_NEXT, "sendmsg");
}

/*
 * Returns a pointer to the time since which this thread's packets to the address have been refused. The time
 * is 0 if packets are accepted. Returns NULL if the address is not an IP address. Several addresses may share
 * a record; at worst, each packet then waits for SEND_TIMEOUT_MS.
 */
static uint64_t *refused_since_ms(const struct sockaddr *address)
{
    static _Thread_local uint64_t records[UINT8_MAX + 1];
    size_t size;
    uint8_t sum = 0;

    if (address == NULL || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
        return NULL;
    size = address->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    for (size_t i = 0; i < size; i++)
        sum += ((const uint8_t *)address)[i];
    return &records[sum];
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t sent = libc_sendmsg(fd, message, flags);
    uint64_t *since_ms = refused_since_ms(message->msg_name);
    size_t size = 0;

    if (since_ms != NULL && sent >= 0)
        *since_ms = 0;
    if (since_ms == NULL || sent >= 0 || (errno != ENOBUFS && errno != EAGAIN))
        return sent;
    if (*since_ms == 0)
        *since_ms = clock_monotonic_ms();
    if (clock_monotonic_ms() - *since_ms < SEND_TIMEOUT_MS)
        return sent;
    dropped_count++;
    for (size_t i = 0; i < message->msg_iovlen; i++)
        size += message->msg_iov[i].iov_len;
    return (ssize_t)size;
}

ssize_t sendto(int fd, const void *bytes, size_t size, int flags, const struct sockaddr *to,
               socklen_t to_size)
{
    struct iovec part = {(void *)(uintptr_t)bytes, size};
    const struct msghdr message = {
        .msg_name = (void *)(uintptr_t)to, .msg_namelen = to_size, .msg_iov = &part, .msg_iovlen = 1};

    return sendmsg(fd, &message, flags);
}

static void log_drops(struct knet_quirks *quirks)
{
    uint64_t left_out;

    if (dropped_count > 0 &&
        log_budget_take(&quirks->drops_budget, 1, DROPS_QUIET_MS, clock_monotonic_ms(), &left_out))
        log_line_for(
            LOGGING_TOTEM, LOG_WARNING,
            "knet: the kernel has no room for packets (%u dropped). Check whether the neighbour table is "
            "full, an interface is stalled, or its MTU is too large",
            atomic_exchange(&dropped_count, 0));
}

/* ---- a failed MTU measurement is repeated too late ---- */

/*
 * Seen with libknet 1.25; the change log up to 1.31 has no fix.
 *
 * libknet passes no datagrams to or from a node until it has measured the path MTU of a link to that node.
 * The first measurement can fail, for example if the link was only up for a moment. libknet then waits for
 * knet_pmtud_interval, 30 s by default. Meanwhile this node cannot hear a node that may hear it, and breaks
 * that node's ring again and again. So each tick looks for a node that has a working link but is not
 * reachable, and asks for another measurement: soon at first, then less and less often.
 */
#define FIRST_TICK 1 /* a successful measurement takes less than a second */
#define INTERVAL_TICKS_MAX 16

static bool is_connected(const struct knet_links *links, const struct knet_host *host)
{
    struct knet_link_status status;

    for (uint8_t link = 0; link < CORE_LINKS_MAX; link++)
        if (knet_links_status(links, host, link, &status) && status.connected != 0)
            return true;
    return false;
}

static bool is_reachable(knet_handle_t handle, const struct knet_host *host)
{
    struct knet_host_status status = {0};

    return knet_host_get_status(handle, (knet_node_id_t)host->node_id, &status) != 0 || status.reachable != 0;
}

/* Returns a host that has a connected link but is not reachable, or NULL. */
static const struct knet_host *find_unmeasured(const struct knet_links *links)
{
    for (size_t i = 0; i < links->host_count; i++) {
        const struct knet_host *host = &links->hosts[i];
        if (host->exists && !is_reachable(links->handle, host) && is_connected(links, host))
            return host;
    }
    return NULL;
}

static void check_hosts(struct knet_quirks *quirks)
{
    const struct knet_host *host = find_unmeasured(quirks->links);

    if (host == NULL) {
        quirks->ticks = 0;
        quirks->due_tick = FIRST_TICK + 1;
        return;
    }
    if (++quirks->ticks < quirks->due_tick)
        return;
    quirks->due_tick += quirks->ticks < INTERVAL_TICKS_MAX ? quirks->ticks : INTERVAL_TICKS_MAX;
    log_line_for(LOGGING_TOTEM, LOG_INFO,
                 "knet: node %u has a link, but libknet has not measured its MTU yet: asking it to try again",
                 host->node_id);
    if (knet_handle_pmtud_set(quirks->links->handle, quirks->mtu) != 0)
        log_line_for(LOGGING_TOTEM, LOG_WARNING, "knet: libknet cannot measure the MTU again: %s",
                     strerror(errno));
}

/* ---- the timer ---- */

static void on_tick(void *data)
{
    struct knet_quirks *quirks = data;

    log_drops(quirks);
    check_hosts(quirks);
    loop_timer_set(&quirks->timer, clock_monotonic_ms() + TICK_MS);
}

void knet_quirks_start(struct knet_quirks *quirks, qb_loop_t *loop, const struct knet_links *links,
                       uint32_t mtu)
{
    *quirks = (struct knet_quirks){.links = links, .mtu = mtu, .due_tick = FIRST_TICK + 1};
    if (loop_timer_open(&quirks->timer, loop, QB_LOOP_MED, on_tick, quirks) == Q_OK)
        loop_timer_set(&quirks->timer, clock_monotonic_ms() + TICK_MS);
}

void knet_quirks_stop(struct knet_quirks *quirks)
{
    loop_timer_close(&quirks->timer);
}
