/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Client IDs for tests. Each ID also encodes the client's service, and whether the client is a guest (not
 * root).
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_CLIENT_ID_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_CLIENT_ID_H

#include "core/stack/stack.h"

static inline uint64_t client_id(uint64_t serial, enum service_id service, bool is_guest)
{
    return (serial * SERVICE_COUNT + service) * 2 + is_guest;
}

static inline struct stack_event client_event(enum stack_event_type type, uint64_t conn)
{
    return (struct stack_event){.type = type,
                                .u.client = {.conn = conn,
                                             .service = (enum service_id)(conn / 2 % SERVICE_COUNT),
                                             .is_guest = (conn & 1) != 0}};
}

#endif
