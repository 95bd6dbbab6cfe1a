/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What all services of the core have in common: their numbers, which are also used on the wire and by the
 * synchronisation (docs/spec/corosync-ipc.md section 1.1, totem-wire.md section 8), and the events that they
 * take. Pure.
 *
 * Contract of the stack, which is the only caller:
 *  - A synchronisation is INIT (the membership is new), then PROCESS when it is this service's turn, answered
 *    by exactly one OUTBOX_SYNC_DONE at once or in a later step, then ACTIVATE; ABORT may come instead of any
 *    but INIT.
 *  - A message of MULTICAST comes back as DELIVERED, on every node in the same order.
 *  - CONNECT comes before the first REQUEST of a connection, GONE is its last event. Ids of connections are
 *    never 0 and never the same twice. A REQUEST has passed the rules of spec section 1.4: it may be
 *    executed, the ring has room for the largest message, its id is one of this service, and its size is at
 *    least a header's; the rest is for the service to check. Every request, valid or not, gets exactly one
 *    answer (except cpg 2, which gets none).
 *  - A guest is a client of an admitted user other than root. Guests may read and track keys and use process
 *    groups, but change nothing that a program of the cluster relies on (SECURITY.md).
 *  - Time is monotonic milliseconds and never goes back.
 */
#ifndef QUORATE_CORE_SERVICES_SERVICE_H
#define QUORATE_CORE_SERVICES_SERVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/node_set.h"
#include "core/totem/octets.h"
#include "core/totem/wire.h"

enum service_id {
    SERVICE_CMAP = 0,
    SERVICE_CFG = 1,
    SERVICE_CPG = 2,
    SERVICE_QUORUM = 3,
    SERVICE_VOTEQUORUM = 5,
    SERVICE_COUNT = 6, /* ID 4, upstream's load generator, is unused */
    /* The remaining IDs are not services. They only name the source of a log line. */
    SERVICE_TOTEM = 6,
    SERVICE_SYNC = 7,
    SERVICE_MAIN = 8
};

#define SERVICE_NEVER UINT64_MAX

enum service_event_type {
    SERVICE_EV_SYNC_INIT,
    SERVICE_EV_SYNC_PROCESS,
    SERVICE_EV_SYNC_ACTIVATE,
    SERVICE_EV_SYNC_ABORT,
    SERVICE_EV_DELIVERED,
    SERVICE_EV_CONNECT,
    SERVICE_EV_REQUEST,
    SERVICE_EV_GONE,
    SERVICE_EV_TIME
};

struct service_event {
    enum service_event_type type;
    uint64_t now_ms;
    union {
        struct {
            struct totem_ring_id ring_id;
            const struct node_set *members; /* includes this node */
            /* The members that were also in the previous membership. */
            const struct node_set *transitional;
        } init;
        struct {
            uint32_t sender;
            enum totem_order order; /* the sender's byte order */
            /* The message with its header. The bytes stay valid until the outbox is reset. */
            const uint8_t *bytes;
            size_t size;
        } delivered;
        struct {
            uint64_t conn;
            uint32_t pid;         /* for CONNECT: the client's PID, according to the kernel */
            const uint8_t *bytes; /* for REQUEST: the request with its header */
            size_t size;
            bool is_guest; /* for REQUEST: the client is not root */
            /* For REQUEST: whether the ring has room for a message. It can be false only for votequorum. */
            bool can_send;
        } client;
    } u;
};

/*
 * The size of the "exec header" of a message between nodes. It has service << 16 | function at offset 0, and
 * the message's size at offset 8, in the sender's byte order.
 */
#define SERVICE_MESSAGE_HEADER_SIZE 16

static inline uint32_t service_message_id(enum service_id service, uint32_t function)
{
    return (uint32_t)service << 16 | function;
}

static inline void service_header_put(uint8_t *bytes, uint32_t id, size_t size, enum totem_order order)
{
    totem_put_u32(bytes, id, order);
    totem_put_u32(bytes + 8, (uint32_t)size, order);
}

/*
 * Returns the size that the header states. Returns 0 if that exceeds the `arrived` bytes, or is below
 * `needed`.
 */
static inline size_t service_header_size(const uint8_t *bytes, size_t arrived, size_t needed,
                                         enum totem_order order)
{
    uint32_t size = totem_get_u32(bytes + 8, order);

    return size >= needed && size <= arrived ? size : 0;
}

#endif
