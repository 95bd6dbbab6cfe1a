/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between cpg services: the bytes of service 2, starting at the exec header
 * (docs/spec/totem-wire.md section 8.4). Pure; owns nothing: decoded messages point into the bytes.
 *
 * Messages are written in this machine's byte order and read in the sender's. A message is refused if it is
 * shorter than its layout, contains a wrong size or length, or has a name longer than 128 bytes. Padding and
 * bytes after the layout are ignored.
 */
#ifndef QUORATE_CORE_SERVICES_CPG_WIRE_H
#define QUORATE_CORE_SERVICES_CPG_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/totem/octets.h"

#define CPG_NAME_MAX 128
/* The size of a name in a message: length, padding, bytes. */
#define CPG_NAME_SIZE 136

/* The values are the function numbers in the message header. */
enum cpg_message_type {
    CPG_JOIN = 0,
    CPG_LEAVE = 1,
    CPG_JOIN_LIST = 2, /* at a synchronisation: all members of the sender's node */
    CPG_MCAST = 3,
    CPG_OLD_DOWN_LIST = 4, /* from old releases, ignored */
    CPG_DOWN_LIST = 5,     /* at a synchronisation: nodes that the sender has lost */
    CPG_FRAGMENT = 6
};

enum cpg_reason {
    CPG_REASON_JOIN = 1,
    CPG_REASON_LEAVE = 2,
    CPG_REASON_NODE_DOWN = 3,
    CPG_REASON_NODE_UP = 4,
    CPG_REASON_PROCESS_DOWN = 5
};

/* A fragment's position in its message. The values are used on the wire. */
enum cpg_fragment { CPG_FRAGMENT_FIRST = 1, CPG_FRAGMENT_MIDDLE = 2, CPG_FRAGMENT_LAST = 3 };

struct cpg_name {
    const uint8_t *bytes;
    uint32_t size; /* 0 to CPG_NAME_MAX */
};

struct cpg_message {
    enum cpg_message_type type;
    enum totem_order order;
    struct cpg_name group; /* `group` and `pid` are set for JOIN, LEAVE, MCAST and FRAGMENT */
    uint32_t pid;
    enum cpg_reason reason; /* for JOIN and LEAVE */
    const uint8_t *entries; /* for JOIN_LIST; see cpg_message_entry() */
    size_t entry_count;
    const uint8_t *data; /* for MCAST and FRAGMENT: the payload */
    uint32_t data_size;
    uint32_t whole_size; /* for FRAGMENT: the size of the whole message */
    enum cpg_fragment fragment;
};

/* Decodes a message. Fails with Q_ERR_NOT_FOUND for an unknown type, or Q_ERR_INVALID if it is damaged. */
enum q_err cpg_message_decode(const uint8_t *bytes, size_t size, enum totem_order order,
                              struct cpg_message *message);

/* One entry of a JOIN_LIST; the decoder has checked all of them. */
struct cpg_entry {
    struct cpg_name group;
    uint32_t pid;
};
struct cpg_entry cpg_message_entry(const struct cpg_message *message, size_t index);

/* The sizes of outgoing messages without their payload. The cpg_put_*() functions need zeroed buffers. */
#define CPG_PROCESS_SIZE 168 /* the size of a JOIN or LEAVE */
#define CPG_JOIN_LIST_SIZE 24
#define CPG_ENTRY_SIZE 144
#define CPG_MCAST_SIZE 184
#define CPG_DOWN_LIST_SIZE 1568
#define CPG_FRAGMENT_SIZE 200

/* The sender of a MCAST or a FRAGMENT. */
struct cpg_source {
    struct cpg_name group;
    uint32_t node_id;
    uint32_t pid;
    uint64_t cookie; /* means something to the sender only */
};

void cpg_put_process(uint8_t bytes[CPG_PROCESS_SIZE], enum cpg_message_type type, struct cpg_name group,
                     uint32_t pid, enum cpg_reason reason);
void cpg_put_join_list(uint8_t bytes[CPG_JOIN_LIST_SIZE], size_t entry_count);
void cpg_put_entry(uint8_t bytes[CPG_ENTRY_SIZE], struct cpg_name group, uint32_t pid);
void cpg_put_down_list(uint8_t bytes[CPG_DOWN_LIST_SIZE], uint32_t old_count, const uint32_t *left,
                       uint32_t left_count);
void cpg_put_mcast(uint8_t bytes[CPG_MCAST_SIZE], const struct cpg_source *source, uint32_t size);
void cpg_put_fragment(uint8_t bytes[CPG_FRAGMENT_SIZE], const struct cpg_source *source,
                      enum cpg_fragment type, uint32_t whole_size, uint32_t size);

/* Reads a group's name from a field of CPG_NAME_SIZE bytes. Returns false if the name is too long. */
bool cpg_get_name(const uint8_t *bytes, enum totem_order order, struct cpg_name *name);
/* Writes a group's name into zeroed bytes, in this host's byte order. */
void cpg_put_name(uint8_t *bytes, struct cpg_name name);

#endif
