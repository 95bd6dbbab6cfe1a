/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/core/ring_barrier.h"

#include <poll.h>
#include <stdbool.h>
#include <stdio.h>

#include <corosync/cpg.h>

#include "common/os/qb_listener.h"

#define POLL_MS 20
#define JOIN_ATTEMPTS (1000 / POLL_MS)

static void on_members(cpg_handle_t cpg, const struct cpg_name *group, const struct cpg_address *members,
                       size_t member_count, const struct cpg_address *left, size_t left_count,
                       const struct cpg_address *joined, size_t joined_count)
{
    void *has_joined;

    (void)group, (void)members, (void)member_count, (void)left, (void)left_count, (void)joined;
    if (joined_count > 0 && cpg_context_get(cpg, &has_joined) == CS_OK)
        *(bool *)has_joined = true;
}

static cs_error_t join_and_wait(cpg_handle_t cpg, votequorum_handle_t votequorum)
{
    struct pollfd events = {.events = POLLIN};
    bool has_joined = false, has_asked = false;
    cs_error_t result = cpg_fd_get(cpg, &events.fd);

    cpg_context_set(cpg, &has_joined);
    for (int attempts = 1; result == CS_OK && !has_joined; attempts++) {
        struct votequorum_info info;
        struct cpg_name group;

        /*
         * Stop waiting as soon as the device counts as registered, since a new ring would wait for its vote.
         */
        result = votequorum_getinfo(votequorum, 0, &info);
        if (result != CS_OK || (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0)
            break;
        if (!has_asked) {
            group.length = (uint32_t)snprintf(group.value, sizeof(group.value), "qdevice-%u", info.node_id);
            result = cpg_join(cpg, &group);
            has_asked = result == CS_OK;
            if (result == CS_ERR_TRY_AGAIN && attempts < JOIN_ATTEMPTS)
                result = CS_OK;
        }
        if (result == CS_OK && poll(&events, 1, POLL_MS) > 0)
            result = cpg_dispatch(cpg, CS_DISPATCH_ALL);
    }
    return result;
}

cs_error_t ring_barrier_wait(votequorum_handle_t votequorum)
{
    cpg_callbacks_t callbacks = {.cpg_confchg_fn = on_members};
    cpg_handle_t cpg;
    cs_error_t result = cpg_initialize(&cpg, &callbacks);

    if (result != CS_OK)
        return result;
    result =
        qb_connections_check("cpg", NULL, NULL) == Q_OK ? join_and_wait(cpg, votequorum) : CS_ERR_LIBRARY;
    cpg_finalize(cpg);
    return result;
}
