/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of the qnet protocol as constant tables (docs/spec/qnet-protocol.md sections 3, 3.1 and 4). Only
 * the decoder, the encoder and the tests use them.
 *
 * Known TLV types are numbered without gaps, as "slots". Slots 0 to 23 are the standard types, and our
 * extensions follow. Slot s is bit 1 << s of wire_message.present.
 */
#ifndef QUORATE_COMMON_WIRE_TABLES_H
#define QUORATE_COMMON_WIRE_TABLES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/wire/wire.h"

#define WIRE_SLOT_LEASE 24
#define WIRE_SLOT_REASON 25
#define WIRE_SLOT_INSTANCE 26
#define WIRE_SLOT_GROUP 27
#define WIRE_SLOT_CAN_WAIT 28
#define WIRE_SLOT_DEVICE_STATE 29
#define WIRE_SLOT_AGREEMENT 30
#define WIRE_SLOT_EXTENDED 31
#define WIRE_SLOT_NODE_NAME 32
#define WIRE_SLOT_FIELDS 33
#define WIRE_SLOT_WEIGHT 34
#define WIRE_SLOT_WEIGHTS 35
#define WIRE_SLOT_ENDED 36
#define WIRE_SLOT_OFF 37
#define WIRE_SLOT_COUNT 38
#define WIRE_SLOT_NONE UINT32_MAX

#define WIRE_WEIGHTS_ENTRY_SIZE 12

/* The flags of DEVICE_STATE. */
#define WIRE_STATE_CLAIM_MASK 0x03u
#define WIRE_STATE_PROMISED 0x04u
#define WIRE_STATE_ELECTED 0x08u
#define WIRE_STATE_FORCED 0x10u
#define WIRE_STATE_STALE_WAITS 0x20u
#define WIRE_STATE_PROMOTED 0x40u
#define WIRE_STATE_STALE_IS_DEFAULT 0x80u

/* Which lengths a value may have. */
enum wire_length {
    WIRE_LENGTH_ANY,     /* 0..65535 */
    WIRE_LENGTH_EXACT,   /* exactly `size` */
    WIRE_LENGTH_PAIRS,   /* a multiple of 2, 0 included */
    WIRE_LENGTH_NUMBERS, /* a multiple of 8, for at most WIRE_NUMBERS_MAX numbers */
    WIRE_LENGTH_UP_TO,   /* at most `size` */
    WIRE_LENGTH_NESTED   /* a non-empty list of TLVs, checked by the decoder */
};

struct wire_tlv_rule {
    enum wire_length length;
    uint16_t size;
    /* If `ranged` is set, the first byte of the value must be from byte_min to byte_max. */
    bool ranged;
    uint8_t byte_min;
    uint8_t byte_max;
};

/* One row: a message of `type` must carry all TLVs of `mask`. */
struct wire_required {
    enum wire_type type;
    /* The list type (NODE_LIST) or error code (INIT_REPLY) to which the row is limited, or WIRE_ALWAYS. */
    int32_t when;
    uint64_t mask;
};
#define WIRE_ALWAYS (-1)

#define WIRE_ORDER_MAX 14 /* the longest row of wire_tlv_order, including its end mark */

extern const struct wire_tlv_rule wire_tlv_rules[WIRE_SLOT_COUNT];
/* The TLVs a message type may carry, in the upstream programs' order, ended by WIRE_SLOT_COUNT. */
extern const uint8_t wire_tlv_order[WIRE_TYPE_COUNT][WIRE_ORDER_MAX];
extern const struct wire_required wire_required[];
extern const size_t wire_required_count;

/* Returns the TLV type of a slot below WIRE_SLOT_COUNT. */
uint16_t wire_slot_tlv(uint32_t slot);

/* Returns the slot of a TLV type; WIRE_SLOT_NONE for a type we do not know. */
uint32_t wire_slot(uint16_t tlv);

/* Returns the `present` bits of all TLVs that a message type may carry. */
uint64_t wire_type_mask(enum wire_type type);

/*
 * Returns whether the encoder writes this TLV. Its bit in `present` decides, except that a NODE_LIST carries
 * HEURISTICS whenever that field is defined.
 */
bool wire_is_written(const struct wire_message *message, uint32_t slot);

/* Returns whether a value obeys its rule. For WIRE_LENGTH_NESTED, the nested TLVs are not checked. */
bool wire_value_is_valid(uint32_t slot, const uint8_t *data, size_t size);

#endif
