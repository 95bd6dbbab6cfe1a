/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Helpers for the tests of the wire codec. They build valid or invalid messages TLV by TLV, and decode them.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_WIRE_HELP_H
#define QUORATE_TESTS_UNIT_SUPPORT_WIRE_HELP_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/wire/tables.h"
#include "common/wire/wire.h"
#include "tests/unit/support/unit.h"

static struct wire_message decoded; /* too large for the stack */

static inline void append_hex(struct q_buf *buf, const char *hex)
{
    for (size_t i = 0; hex[i] != '\0'; i += 2) {
        char digits[3] = {hex[i], hex[i + 1], '\0'};
        q_buf_append_u8(buf, (uint8_t)strtoul(digits, NULL, 16));
    }
}

/* Empties the buffer and writes a message header. message_end() fills in the length. */
static inline void message_begin(struct q_buf *buf, uint16_t type)
{
    q_buf_reset(buf);
    q_buf_append_u16(buf, type);
    q_buf_append_u32(buf, 0);
}

static inline void message_end(struct q_buf *buf)
{
    q_buf_put_u32(buf, 2, (uint32_t)(buf->size - WIRE_HEADER_SIZE));
}

static inline void append_tlv(struct q_buf *buf, uint16_t type, const void *value, size_t size)
{
    q_buf_append_u16(buf, type);
    q_buf_append_u16(buf, (uint16_t)size);
    q_buf_append(buf, value, size);
}

static inline void append_tlv_u32(struct q_buf *buf, uint16_t type, uint32_t value)
{
    q_buf_append_u16(buf, type);
    q_buf_append_u16(buf, 4);
    q_buf_append_u32(buf, value);
}

static inline void append_tlv_u8(struct q_buf *buf, uint16_t type, uint8_t value)
{
    append_tlv(buf, type, &value, 1);
}

/* Appends the TLV for this slot, with a value that passes the slot's rule. */
static inline void append_valid_tlv(struct q_buf *buf, uint32_t slot)
{
    static const uint8_t node_info[] = {0, WIRE_TLV_NODE_ID, 0, 4, 0, 0, 0, 7};
    const struct wire_tlv_rule *rule = &wire_tlv_rules[slot];
    uint8_t value[64] = {0};

    if (slot == WIRE_TLV_NODE_INFO) {
        append_tlv(buf, WIRE_TLV_NODE_INFO, node_info, sizeof(node_info));
        return;
    }
    value[0] = rule->byte_min;
    append_tlv(buf, wire_slot_tlv(slot), value, rule->length == WIRE_LENGTH_EXACT ? rule->size : 8);
}

/* Decodes into `decoded` from a heap copy of the exact size, so that a sanitizer catches any overread. */
static inline bool decode(const struct q_buf *buf)
{
    uint8_t *bytes = malloc(buf->size);
    bool ok;

    memcpy(bytes, q_buf_bytes(buf), buf->size);
    memset(&decoded, 0xa5, sizeof(decoded));
    ok = wire_decode(bytes, buf->size, &decoded);
    free(bytes);
    return ok;
}

#endif
