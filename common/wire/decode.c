/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decodes a message in two passes. The first validates each TLV and notes the position of the last one of
 * each type. The second extracts the values that this message type needs. Neither allocates memory.
 */
#include "common/wire/wire.h"

#include <assert.h>
#include <string.h>

#include "common/wire/tables.h"

/* The contents of one list of TLVs: the last value of each kind. Only values whose bit is in `present` are
 * set. */
struct values {
    uint64_t present;
    struct wire_bytes value[WIRE_SLOT_COUNT];
};

/* A cursor over a list of TLVs. */
struct tlv_cursor {
    const uint8_t *next;
    size_t left;
};

struct tlv {
    uint16_t type;
    struct wire_bytes value;
};

static uint32_t u32_at(const uint8_t *bytes)
{
    return (uint32_t)q_big_endian(bytes, 4);
}

/* Takes the next TLV from the cursor. Returns false if what is left is not a whole TLV. */
static bool next_tlv(struct tlv_cursor *cursor, struct tlv *out)
{
    size_t size;

    if (cursor->left < WIRE_TLV_HEADER_SIZE) {
        return false;
    }
    size = (size_t)q_big_endian(cursor->next + 2, 2);
    if (size > cursor->left - WIRE_TLV_HEADER_SIZE) {
        return false;
    }
    out->type = (uint16_t)q_big_endian(cursor->next, 2);
    out->value = (struct wire_bytes){cursor->next + WIRE_TLV_HEADER_SIZE, size};
    cursor->next += WIRE_TLV_HEADER_SIZE + size;
    cursor->left -= WIRE_TLV_HEADER_SIZE + size;
    return true;
}

static bool values_add(struct values *values, uint32_t slot, struct wire_bytes value)
{
    if (!wire_value_is_valid(slot, value.data, value.size)) {
        return false;
    }
    values->value[slot] = value;
    values->present |= WIRE_HAS(slot);
    return true;
}

static bool has(const struct values *values, uint32_t slot)
{
    return (values->present & WIRE_HAS(slot)) != 0;
}

/* Returns a TLV's value as a big-endian number, or 0 if the TLV is absent. */
static uint64_t number(const struct values *values, uint32_t slot)
{
    return has(values, slot) ? q_big_endian(values->value[slot].data, values->value[slot].size) : 0;
}

static uint32_t number32(const struct values *values, uint32_t slot)
{
    return (uint32_t)number(values, slot);
}

static struct wire_bytes view(const struct values *values, uint32_t slot)
{
    return has(values, slot) ? values->value[slot] : (struct wire_bytes){NULL, 0};
}

/* Returns the bytes of a value of fixed size. An absent value reads as zeros. */
static const uint8_t *fixed(const struct values *values, uint32_t slot)
{
    static const uint8_t zeros[64];

    assert(wire_tlv_rules[slot].size <= sizeof(zeros));
    return has(values, slot) ? values->value[slot].data : zeros;
}

static struct wire_ring_id ring_id(const struct values *values)
{
    const uint8_t *data = fixed(values, WIRE_TLV_RING_ID);

    return (struct wire_ring_id){u32_at(data), q_big_endian(data + 4, 8)};
}

static struct wire_lease lease(const struct values *values)
{
    const uint8_t *data = fixed(values, WIRE_SLOT_LEASE);

    return (struct wire_lease){u32_at(data), u32_at(data + 4)};
}

static struct wire_tie_breaker tie_breaker(const struct values *values)
{
    const uint8_t *data = fixed(values, WIRE_TLV_TIE_BREAKER);
    struct wire_tie_breaker result = {.mode = (enum wire_tie_breaker_mode)data[0]};

    if (result.mode == WIRE_TIE_BREAKER_NODE_ID) {
        result.node_id = u32_at(data + 1);
    }
    return result;
}

static bool belongs_in_node_info(uint32_t slot)
{
    return slot == WIRE_TLV_NODE_ID || slot == WIRE_TLV_DATA_CENTER_ID || slot == WIRE_TLV_NODE_STATE;
}

/*
 * Decodes the TLVs nested in one node info. Like upstream's arbiter, it skips all types but the node ID, the
 * data center ID and the state, without validating them.
 */
static bool decode_node_info(struct wire_bytes bytes, struct wire_node_info *out)
{
    struct tlv_cursor cursor = {bytes.data, bytes.size};
    struct values values;
    struct tlv tlv;

    values.present = 0;
    while (cursor.left > 0) {
        uint32_t slot;

        if (!next_tlv(&cursor, &tlv)) {
            return false;
        }
        slot = wire_slot(tlv.type);
        if (belongs_in_node_info(slot) && !values_add(&values, slot, tlv.value)) {
            return false;
        }
    }
    out->node_id = number32(&values, WIRE_TLV_NODE_ID);
    out->data_center_id = number32(&values, WIRE_TLV_DATA_CENTER_ID);
    out->state = (enum wire_node_state)number32(&values, WIRE_TLV_NODE_STATE);
    return out->node_id != 0;
}

/*
 * Validates the TLVs of a message body, and collects them in `values`. Node infos are always validated, but
 * stored only if `list` is given. After an error, `values` holds the TLVs before the bad one.
 */
static bool decode_body(struct tlv_cursor cursor, struct values *values, struct wire_node_list *list)
{
    struct wire_node_info node;
    uint32_t node_count = 0;
    struct tlv tlv;

    values->present = 0;
    if (cursor.left == 0) {
        return false;
    }
    while (cursor.left > 0) {
        uint32_t slot;

        if (!next_tlv(&cursor, &tlv)) {
            return false;
        }
        slot = wire_slot(tlv.type);
        if (slot == WIRE_SLOT_NONE) {
            continue;
        }
        if (!values_add(values, slot, tlv.value)) {
            return false;
        }
        if (slot == WIRE_TLV_NODE_INFO) {
            if (!decode_node_info(tlv.value, &node) || node_count == WIRE_NODES_MAX) {
                return false;
            }
            if (list != NULL) {
                list->nodes[node_count] = node;
                list->node_count = node_count + 1;
            }
            node_count++;
        }
    }
    return true;
}

static struct wire_agreement agreement_at(const uint8_t *bytes)
{
    return (struct wire_agreement){q_big_endian(bytes, 8), u32_at(bytes + 8), u32_at(bytes + 12)};
}

static struct wire_device_state device_state(const struct values *values)
{
    const uint8_t *data = fixed(values, WIRE_SLOT_DEVICE_STATE);

    return (struct wire_device_state){.stored = agreement_at(data),
                                      .setting_s = u32_at(data + 16),
                                      .device_timeout_ms = u32_at(data + 20),
                                      .extended_s = u32_at(data + 24),
                                      .extended_number = q_big_endian(data + 28, 8),
                                      .claim = data[36] & WIRE_STATE_CLAIM_MASK,
                                      .promised = (data[36] & WIRE_STATE_PROMISED) != 0,
                                      .elected = (data[36] & WIRE_STATE_ELECTED) != 0,
                                      .forced = (data[36] & WIRE_STATE_FORCED) != 0,
                                      .stale_waits = (data[36] & WIRE_STATE_STALE_WAITS) != 0,
                                      .stale_is_default = (data[36] & WIRE_STATE_STALE_IS_DEFAULT) != 0,
                                      .promoted = (data[36] & WIRE_STATE_PROMOTED) != 0,
                                      .ring_change_ms = u32_at(data + 37),
                                      .heuristics_ms = u32_at(data + 41)};
}

static struct wire_extended extended(const struct values *values)
{
    const uint8_t *data = fixed(values, WIRE_SLOT_EXTENDED);

    return (struct wire_extended){u32_at(data), u32_at(data + 4), q_big_endian(data + 8, 8)};
}

static void fill_numbers(struct wire_numbers *out, struct wire_bytes value)
{
    out->count = (uint32_t)(value.size / 8);
    for (size_t i = 0; i < out->count; i++) {
        out->values[i] = q_big_endian(value.data + 8 * i, 8);
    }
}

static struct wire_weight weight(const struct values *values)
{
    uint64_t value = number(values, WIRE_SLOT_WEIGHT);
    bool is_known = (values->present & WIRE_HAS_WEIGHT) != 0 && value <= WIRE_WEIGHT_MAX;

    return (struct wire_weight){is_known, is_known ? value : 0};
}

static void fill_weights(struct wire_weights *out, const struct values *values)
{
    struct wire_bytes bytes = view(values, WIRE_SLOT_WEIGHTS);

    out->count = (uint32_t)(bytes.size / WIRE_WEIGHTS_ENTRY_SIZE);
    for (uint32_t i = 0; i < out->count; i++) {
        const uint8_t *entry = bytes.data + i * WIRE_WEIGHTS_ENTRY_SIZE;
        uint64_t value = q_big_endian(entry + 4, 8);

        out->node_ids[i] = u32_at(entry);
        out->values[i] = value < WIRE_WEIGHT_MAX ? value : WIRE_WEIGHT_MAX;
    }
}

static void fill_init(struct wire_init *out, const struct values *values)
{
    out->node_id = number32(values, WIRE_TLV_NODE_ID);
    out->algorithm = number32(values, WIRE_TLV_DECISION_ALGORITHM);
    out->heartbeat_ms = number32(values, WIRE_TLV_HEARTBEAT_INTERVAL);
    out->tie_breaker = tie_breaker(values);
    out->ring_id = ring_id(values);
    out->lease = lease(values);
    out->instance = number(values, WIRE_SLOT_INSTANCE);
    out->state = device_state(values);
    out->node_name = view(values, WIRE_SLOT_NODE_NAME);
    out->supported_messages = view(values, WIRE_TLV_SUPPORTED_MESSAGES);
    out->supported_options = view(values, WIRE_TLV_SUPPORTED_OPTIONS);
}

static void fill_init_reply(struct wire_init_reply *out, const struct values *values)
{
    out->error = (enum wire_error)number32(values, WIRE_TLV_REPLY_ERROR_CODE);
    out->maximum_request_size = number32(values, WIRE_TLV_SERVER_MAXIMUM_REQUEST_SIZE);
    out->maximum_reply_size = number32(values, WIRE_TLV_SERVER_MAXIMUM_REPLY_SIZE);
    out->lease = lease(values);
    out->group = number(values, WIRE_SLOT_GROUP);
    out->supported_messages = view(values, WIRE_TLV_SUPPORTED_MESSAGES);
    out->supported_options = view(values, WIRE_TLV_SUPPORTED_OPTIONS);
    out->supported_algorithms = view(values, WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS);
}

static void fill_set_option(struct wire_set_option *out, const struct values *values)
{
    memset(out, 0, sizeof(*out)); /* clear() zeroes only the start of this large struct */
    out->heartbeat_ms = number32(values, WIRE_TLV_HEARTBEAT_INTERVAL);
    out->keep_active_partition = number(values, WIRE_TLV_KEEP_ACTIVE_PARTITION) != 0;
    fill_numbers(&out->off, view(values, WIRE_SLOT_OFF));
}

/* Fills in a NODE_LIST, except for its nodes, which decode_body() has already stored. */
static void fill_node_list(struct wire_node_list *out, const struct values *values)
{
    out->list_type = (enum wire_node_list_type)number32(values, WIRE_TLV_NODE_LIST_TYPE);
    out->ring_id = ring_id(values);
    out->config_version = number(values, WIRE_TLV_CONFIG_VERSION);
    out->weight = weight(values);
    out->quorate = number32(values, WIRE_TLV_QUORATE) != 0;
    out->heuristics = (enum wire_heuristics)number32(values, WIRE_TLV_HEURISTICS);
}

static void fill_vote(struct wire_vote_message *out, const struct values *values)
{
    out->vote = (enum wire_vote)number32(values, WIRE_TLV_VOTE);
    out->ring_id = ring_id(values);
    out->reason = view(values, WIRE_SLOT_REASON);
}

static void fill(struct wire_message *out, const struct values *values)
{
    out->present = values->present & wire_type_mask(out->type);
    out->seq = number32(values, WIRE_TLV_MSG_SEQ_NUMBER);
    switch (out->type) {
    case WIRE_PREINIT:
        out->u.preinit.cluster_name = view(values, WIRE_TLV_CLUSTER_NAME);
        break;
    case WIRE_PREINIT_REPLY:
        out->u.preinit_reply.tls_supported =
            (enum wire_tls_supported)number32(values, WIRE_TLV_TLS_SUPPORTED);
        out->u.preinit_reply.tls_client_cert_required =
            (uint8_t)number(values, WIRE_TLV_TLS_CLIENT_CERT_REQUIRED);
        break;
    case WIRE_INIT:
        fill_init(&out->u.init, values);
        break;
    case WIRE_INIT_REPLY:
        fill_init_reply(&out->u.init_reply, values);
        break;
    case WIRE_SERVER_ERROR:
        out->u.server_error.error = number32(values, WIRE_TLV_REPLY_ERROR_CODE);
        break;
    case WIRE_SET_OPTION:
        fill_set_option(&out->u.set_option, values);
        out->u.set_option.state = device_state(values);
        out->u.set_option.weight = weight(values);
        fill_numbers(&out->u.set_option.ended, view(values, WIRE_SLOT_ENDED));
        break;
    case WIRE_SET_OPTION_REPLY:
        fill_set_option(&out->u.set_option, values);
        out->u.set_option.agreement = agreement_at(fixed(values, WIRE_SLOT_AGREEMENT));
        out->u.set_option.extended = extended(values);
        fill_weights(&out->u.set_option.weights, values);
        break;
    case WIRE_NODE_LIST:
        fill_node_list(&out->u.node_list, values);
        break;
    case WIRE_NODE_LIST_REPLY:
        fill_vote(&out->u.vote, values);
        out->u.vote.list_type = (enum wire_node_list_type)number32(values, WIRE_TLV_NODE_LIST_TYPE);
        break;
    case WIRE_ASK_FOR_VOTE_REPLY:
        fill_vote(&out->u.vote, values);
        break;
    case WIRE_VOTE_INFO:
        fill_vote(&out->u.vote, values);
        out->u.vote.extended = extended(values);
        break;
    case WIRE_HEURISTICS_CHANGE:
        out->u.heuristics_change.heuristics = (enum wire_heuristics)number32(values, WIRE_TLV_HEURISTICS);
        break;
    case WIRE_HEURISTICS_CHANGE_REPLY:
        fill_vote(&out->u.vote, values);
        out->u.vote.heuristics = (enum wire_heuristics)number32(values, WIRE_TLV_HEURISTICS);
        break;
    case WIRE_STARTTLS:
    case WIRE_ECHO_REQUEST:
    case WIRE_ECHO_REPLY:
    case WIRE_ASK_FOR_VOTE:
    case WIRE_VOTE_INFO_REPLY:
        break;
    }
}

/*
 * Zeroes the start of the message. The large arrays are skipped, because clearing 33 KB would take longer
 * than decoding an echo.
 */
static void clear(struct wire_message *out)
{
    enum { FIELDS_SIZE = 160 };

    _Static_assert(sizeof(struct wire_init) <= FIELDS_SIZE, "INIT is not cleared");
    _Static_assert(sizeof(struct wire_init_reply) <= FIELDS_SIZE, "INIT_REPLY is not cleared");
    _Static_assert(sizeof(struct wire_vote_message) <= FIELDS_SIZE, "votes are not cleared");
    _Static_assert(offsetof(struct wire_set_option, weights.node_ids) <= FIELDS_SIZE,
                   "SET_OPTION is not cleared");
    _Static_assert(offsetof(struct wire_node_list, nodes) <= FIELDS_SIZE, "NODE_LIST is not cleared");
    _Static_assert(sizeof(out->u) >= FIELDS_SIZE, "the union is too small");
    out->present = 0;
    out->seq = 0;
    out->fields = (struct wire_bytes){0};
    memset(&out->u, 0, FIELDS_SIZE);
}

bool wire_decode(const uint8_t *bytes, size_t size, struct wire_message *out)
{
    struct values values;
    struct tlv_cursor body;
    uint64_t type;
    struct wire_node_list *list = NULL;

    clear(out);
    if (size < WIRE_HEADER_SIZE) {
        out->type = WIRE_PREINIT;
        return false;
    }
    type = q_big_endian(bytes, 2);
    out->type = (enum wire_type)type;
    if (!wire_type_is_known((uint32_t)type) || q_big_endian(bytes + 2, 4) != size - WIRE_HEADER_SIZE) {
        return false;
    }
    body = (struct tlv_cursor){bytes + WIRE_HEADER_SIZE, size - WIRE_HEADER_SIZE};
    if (type == WIRE_NODE_LIST) {
        list = &out->u.node_list;
    }
    if (!decode_body(body, &values, list)) {
        out->present = values.present & WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
        out->seq = number32(&values, WIRE_TLV_MSG_SEQ_NUMBER);
        return false;
    }
    fill(out, &values);
    if ((out->present & WIRE_HAS_FIELDS) != 0)
        out->fields = view(&values, WIRE_SLOT_FIELDS);
    return true;
}
