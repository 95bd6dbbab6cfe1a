/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/peers.h"

#include <poll.h>
#include <string.h>
#include <sys/uio.h>

#include <corosync/cpg.h>

#include "common/os/clock.h"
#include "common/os/qb_listener.h"

/* The CPG group. Raise the number whenever struct rollout_report changes. */
#define GROUP "quorate-rollout-1"
#define AGAIN_MS 200

static struct {
    struct rollout *rollout; /* NULL while not connected */
    cpg_handle_t cpg;
    struct rollout_report sent;
    bool is_member;
    /* Our report must be sent again, because another node's command has just joined the group. */
    bool must_repeat;
    unsigned in_flight;
} group;

static void on_message(cpg_handle_t cpg, const struct cpg_name *name, uint32_t node_id, uint32_t pid,
                       void *message, size_t size)
{
    struct rollout_peer *peer = rollout_peer(group.rollout, node_id);
    struct rollout_report report;

    (void)cpg;
    (void)name;
    (void)pid;
    if (node_id == group.rollout->own_id && group.in_flight > 0)
        group.in_flight--;
    if (peer == NULL || size != sizeof(report))
        return;
    memcpy(&report, message, sizeof(report));
    report.command[sizeof(report.command) - 1] = report.failure[sizeof(report.failure) - 1] = '\0';
    rollout_hear(group.rollout, peer, &report);
}

static void on_members(cpg_handle_t cpg, const struct cpg_name *name, const struct cpg_address *members,
                       size_t member_count, const struct cpg_address *left, size_t left_count,
                       const struct cpg_address *joined, size_t joined_count)
{
    struct rollout_peer *peer;

    (void)cpg;
    (void)name;
    (void)joined;
    (void)joined_count;
    for (size_t i = 0; i < left_count; i++)
        if ((peer = rollout_peer(group.rollout, left[i].nodeid)) != NULL)
            peer->is_present = peer->has_reported = false;
    for (size_t i = 0; i < member_count; i++)
        if ((peer = rollout_peer(group.rollout, members[i].nodeid)) != NULL)
            peer->is_present = true;
    group.is_member = group.must_repeat = true;
}

enum q_err peers_join(struct rollout *rollout, struct q_failure *why)
{
    static cpg_callbacks_t callbacks = {on_message, on_members};
    static const struct cpg_name name = {sizeof(GROUP) - 1, GROUP};
    uint64_t until_ms = clock_monotonic_ms() + ROLLOUT_STEP_MS;
    cs_error_t error = CS_ERR_LIBRARY;

    if (qb_listener_check("cpg", NULL) == Q_OK && cpg_initialize(&group.cpg, &callbacks) == CS_OK) {
        group.rollout = rollout;
        while ((error = cpg_join(group.cpg, &name)) == CS_ERR_TRY_AGAIN && clock_monotonic_ms() < until_ms)
            poll(NULL, 0, AGAIN_MS);
    }
    if (error != CS_OK)
        return q_fail(why, Q_ERR_IO, "Cannot talk to the other nodes through corosync: %s.",
                      cs_strerror(error));
    return Q_OK;
}

void peers_leave(void)
{
    if (group.rollout != NULL)
        cpg_finalize(group.cpg);
    group.rollout = NULL;
}

static bool has_update(void)
{
    return group.must_repeat || memcmp(&group.sent, &group.rollout->own, sizeof(group.sent)) != 0;
}

/*
 * Sends our report if needed. Errors are ignored: if corosync is busy, the next call retries, and if it has
 * exited, cpg_dispatch() fails.
 */
static void send_update(void)
{
    struct iovec message = {&group.rollout->own, sizeof(group.rollout->own)};

    if (!group.is_member || !has_update() ||
        cpg_mcast_joined(group.cpg, CPG_TYPE_AGREED, &message, 1) != CS_OK)
        return;
    group.sent = group.rollout->own;
    group.must_repeat = false;
    group.in_flight++;
}

enum q_err peers_exchange(int timeout_ms, struct q_failure *why)
{
    struct pollfd readable = {.fd = -1, .events = POLLIN};
    cs_error_t error;

    send_update();
    (void)cpg_fd_get(group.cpg, &readable.fd);
    (void)poll(&readable, 1, timeout_ms);
    error = cpg_dispatch(group.cpg, CS_DISPATCH_ALL);
    if ((error != CS_OK && error != CS_ERR_TRY_AGAIN) || (readable.revents & POLLHUP) != 0)
        return q_fail(why, Q_ERR_IO, "corosync has stopped.");
    send_update();
    group.rollout->is_delivered = group.in_flight == 0 && !has_update();
    return Q_OK;
}
