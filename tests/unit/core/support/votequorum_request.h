/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds requests as libvotequorum does (docs/spec/corosync-ipc.md section 4), with garbage as padding. */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_VOTEQUORUM_REQUEST_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_VOTEQUORUM_REQUEST_H

#include <string.h>

#include "core/services/ipc_wire.h"
#include "core/services/votequorum/votequorum.h"

#define VQ_REQUEST_SIZE_MAX 528
#define VQ_NAME_SIZE 255

struct vq_request {
    enum votequorum_request_type type;
    uint32_t node_id; /* for GET_INFO (0 is this node) and SET_VOTES (0 is the device) */
    uint32_t votes;   /* for SET_EXPECTED and SET_VOTES */
    uint32_t flags;   /* for TRACK_START: enum votequorum_track */
    uint64_t context; /* for TRACK_START */
    /* The device's name, or its old name for RENAME. A name that is too long is sent without a terminator. */
    const char *name;
    const char *new_name;         /* for RENAME */
    bool value;                   /* for POLL: the device casts its vote */
    uint32_t allow;               /* for MASTER_WINS */
    struct totem_ring_id ring_id; /* for POLL */
};

static inline void vq_put_name(uint8_t *bytes, const char *name)
{
    size_t size = strlen(name) + 1;

    memcpy(bytes, name, size < VQ_NAME_SIZE ? size : VQ_NAME_SIZE);
}

/* Encodes the request, and returns its size. */
static inline size_t vq_request_encode(const struct vq_request *request, uint8_t bytes[VQ_REQUEST_SIZE_MAX])
{
    static const size_t sizes[] = {24, 24, 24, 32, 16, 272, 272, 528, 296, 280};

    memset(bytes, 0xa5, VQ_REQUEST_SIZE_MAX);
    ipc_put_u32(bytes, 0, request->type);
    ipc_put_u32(bytes, 8, (uint32_t)sizes[request->type]);
    if (request->type >= VOTEQUORUM_REGISTER)
        vq_put_name(bytes + 16, request->name);
    switch (request->type) {
    case VOTEQUORUM_GET_INFO:
        ipc_put_u32(bytes, 16, request->node_id);
        break;
    case VOTEQUORUM_SET_EXPECTED:
        ipc_put_u32(bytes, 16, request->votes);
        break;
    case VOTEQUORUM_SET_VOTES:
        ipc_put_u32(bytes, 16, request->votes);
        ipc_put_u32(bytes, 20, request->node_id);
        break;
    case VOTEQUORUM_TRACK_START:
        ipc_put_u64(bytes, 16, request->context);
        ipc_put_u32(bytes, 24, request->flags);
        break;
    case VOTEQUORUM_RENAME:
        vq_put_name(bytes + 271, request->new_name);
        break;
    case VOTEQUORUM_POLL:
        ipc_put_u32(bytes, 272, request->value ? 5 : 0);
        ipc_put_u32(bytes, 280, request->ring_id.rep);
        ipc_put_u64(bytes, 288, request->ring_id.seq);
        break;
    case VOTEQUORUM_MASTER_WINS:
        ipc_put_u32(bytes, 272, request->allow);
        break;
    case VOTEQUORUM_TRACK_STOP:
    case VOTEQUORUM_REGISTER:
    case VOTEQUORUM_UNREGISTER:
        break;
    }
    return sizes[request->type];
}

#endif
