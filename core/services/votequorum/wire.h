/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The four messages between votequorum services (service 5), starting at the exec header
 * (docs/spec/totem-wire.md sections 8.1 and 8.3). Pure; owns nothing.
 *
 * A sender writes in the byte order of its machine, and a receiver knows that order from the Totem header.
 * This code can read and write both byte orders. A message that is shorter than its layout, has a wrong size
 * in the header, an unknown operation or an unterminated name is refused as a whole. Bytes after the layout,
 * which newer releases may add, are ignored, as is the padding, which upstream nodes leave uninitialised.
 */
#ifndef QUORATE_CORE_SERVICES_VOTEQUORUM_WIRE_H
#define QUORATE_CORE_SERVICES_VOTEQUORUM_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/totem/octets.h"

#define VOTEQUORUM_NAME_SIZE 255 /* a device's name, including the terminator */
#define VOTEQUORUM_MESSAGE_SIZE_MAX 528

/* A node's flags. Newer releases have more, which are never set here. */
enum votequorum_node_flag {
    VOTEQUORUM_FLAG_QUORATE = 1,
    VOTEQUORUM_FLAG_LEAVING = 2, /* the node is shutting down cleanly, and no longer counts */
    VOTEQUORUM_FLAG_WAITING = 4, /* the node is waiting because of wait_for_all */
    VOTEQUORUM_FLAG_FIRST = 8,   /* the node has been alone ever since it started */
    VOTEQUORUM_FLAG_DEVICE_REGISTERED = 16,
    VOTEQUORUM_FLAG_DEVICE_ALIVE = 32,
    VOTEQUORUM_FLAG_DEVICE_CAST_VOTE = 64,
    VOTEQUORUM_FLAG_DEVICE_MASTER_WINS = 128
};

/* The values are the function numbers in the message header. */
enum votequorum_message_type {
    VOTEQUORUM_NODE_INFO = 0,
    VOTEQUORUM_ANNOUNCEMENT = 1,
    VOTEQUORUM_DEVICE_REGISTRATION = 2,
    VOTEQUORUM_DEVICE_RENAME = 3
};

/* What an announcement changes. The values are used on the wire. */
enum votequorum_announcement {
    VOTEQUORUM_ANNOUNCE_EXPECTED = 1, /* expected votes of the cluster */
    VOTEQUORUM_ANNOUNCE_VOTES = 2,    /* votes of one node */
    VOTEQUORUM_ANNOUNCE_CANCEL_WAIT = 3
};

struct votequorum_message {
    enum votequorum_message_type type;
    union {
        struct {
            uint32_t node_id; /* 0 means the quorum device; only `votes` matters then */
            uint32_t votes;
            uint32_t expected_votes;
            uint32_t flags; /* enum votequorum_node_flag, and perhaps bits we do not know */
        } node_info;
        struct {
            enum votequorum_announcement what;
            /* For ANNOUNCE_VOTES: the node whose votes change, or 0 for the device. Otherwise meaningless. */
            uint32_t node_id;
            uint32_t value;
        } announcement;
        struct {
            bool registers; /* false if the device unregisters */
            char name[VOTEQUORUM_NAME_SIZE];
        } registration;
        struct {
            char old_name[VOTEQUORUM_NAME_SIZE];
            char new_name[VOTEQUORUM_NAME_SIZE];
        } rename;
    } u;
};

/*
 * Encodes a message. Returns the number of bytes written to `bytes`, at most VOTEQUORUM_MESSAGE_SIZE_MAX.
 * Padding is zero. Names must be terminated and not empty.
 */
size_t votequorum_message_encode(const struct votequorum_message *message, enum totem_order order,
                                 uint8_t bytes[VOTEQUORUM_MESSAGE_SIZE_MAX]);

/* Decodes a message. Fails with Q_ERR_NOT_FOUND for an unknown type, or Q_ERR_INVALID if it is damaged. */
enum q_err votequorum_message_decode(const uint8_t *bytes, size_t size, enum totem_order order,
                                     struct votequorum_message *message);

#endif
