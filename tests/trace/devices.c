/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/trace/devices.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/trace/words.h"

#define DEFAULT_RING_SEQ 4

static struct wire_message message; /* too large for the stack */

/* Starts `message` as the connection's next request, with a new sequence number. */
static void begin_message(struct world_conn *conn, enum wire_type type)
{
    memset(&message, 0, sizeof(message));
    message.type = type;
    message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    message.seq = ++conn->seq;
}

static bool do_connect(const struct act *act)
{
    world_connect(act->world, act->conn);
    return true;
}

static bool do_preinit(const struct act *act)
{
    const char *name = act->word_count > 0 ? act->words[0] : act->conn->cluster->name;

    begin_message(act->conn, WIRE_PREINIT);
    message.present |= WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
    message.u.preinit.cluster_name = (struct wire_bytes){(const uint8_t *)name, strlen(name)};
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_starttls(const struct act *act)
{
    begin_message(act->conn, WIRE_STARTTLS);
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_tls(const struct act *act)
{
    world_tls(act->world, act->conn, (const char *const *)act->words, act->word_count);
    return true;
}

static bool leave_out(const char *name, uint64_t *present)
{
    static const struct {
        const char *name;
        uint32_t tlv;
    } tlvs[] = {
        {"node", WIRE_TLV_NODE_ID},           {"ring", WIRE_TLV_RING_ID},
        {"H", WIRE_TLV_HEARTBEAT_INTERVAL},   {"tie", WIRE_TLV_TIE_BREAKER},
        {"alg", WIRE_TLV_DECISION_ALGORITHM}, {"seq", WIRE_TLV_MSG_SEQ_NUMBER},
        {"type", WIRE_TLV_NODE_LIST_TYPE},    {"quorate", WIRE_TLV_QUORATE},
        {"heuristics", WIRE_TLV_HEURISTICS},  {"name", WIRE_TLV_CLUSTER_NAME},
    };

    for (size_t i = 0; i < ARRAY_COUNT(tlvs); i++) {
        if (strcmp(name, tlvs[i].name) == 0) {
            *present &= ~WIRE_HAS(tlvs[i].tlv);
            return true;
        }
    }
    return false;
}

/* Besides the two settings, a device without the setting can say "replicas" or "unknown". */
static void set_stale_node(struct wire_device_state *state, const char *value)
{
    state->stale_waits = strcmp(value, "wait") == 0 || strcmp(value, "replicas") == 0;
    state->stale_is_default = strcmp(value, "unknown") == 0 || strcmp(value, "replicas") == 0;
}

static bool read_state_word(const char *word, struct wire_device_state *state)
{
    if (strcmp(word, "claim=last") == 0)
        state->claim = WIRE_CLAIM_LAST_HOLDER;
    else if (strcmp(word, "claim=sole") == 0)
        state->claim = WIRE_CLAIM_SOLE_HOLDER;
    else if (strcmp(word, "promised") == 0)
        state->promised = true;
    else if (strcmp(word, "elected") == 0)
        state->elected = true;
    else if (strcmp(word, "forced") == 0)
        state->forced = true;
    else if (strcmp(word, "promoted") == 0 || strcmp(word, "demoted") == 0)
        state->promoted = strcmp(word, "promoted") == 0;
    else if (value_of(word, "stale_node") != NULL)
        set_stale_node(state, value_of(word, "stale_node"));
    else if (strcmp(word, "reinstalled") == 0)
        state->stored = (struct wire_agreement){0};
    else
        return sscanf(word, "without_arbiter=%" SCNu32, &state->setting_s) == 1 ||
               sscanf(word, "ring_change=%" SCNu32, &state->ring_change_ms) == 1 ||
               sscanf(word, "heuristics=%" SCNu32, &state->heuristics_ms) == 1;
    return true;
}

/* Gives an INIT the defaults of Quorate's device, except for a shorter extended lease. */
static void be_ours(struct wire_init *init, uint64_t *present)
{
    *present |= WIRE_HAS_OUR_INIT;
    init->heartbeat_ms = 4000;
    init->lease = (struct wire_lease){5500, 200};
    init->state = (struct wire_device_state){.setting_s = 30, .device_timeout_ms = 10000};
}

bool read_init_word(const char *word, struct wire_init *init, uint64_t *present)
{
    const char *value;

    if ((value = value_of(word, "node")) != NULL) {
        init->node_id = (uint32_t)strtoul(value, NULL, 10);
    } else if ((value = value_of(word, "H")) != NULL) {
        init->heartbeat_ms = (uint32_t)strtoul(value, NULL, 10);
    } else if ((value = value_of(word, "tie")) != NULL) {
        return read_tie_breaker(value, &init->tie_breaker);
    } else if ((value = value_of(word, "alg")) != NULL) {
        return read_algorithm(value, &init->algorithm);
    } else if ((value = value_of(word, "ring")) != NULL) {
        return read_ring(value, &init->ring_id);
    } else if ((value = value_of(word, "lease")) != NULL) {
        *present |= WIRE_HAS_OUR_INIT;
        return sscanf(value, "%" SCNu32 "/%" SCNu32, &init->lease.lease_ms, &init->lease.hold_ms) == 2;
    } else if ((value = value_of(word, "instance")) != NULL) {
        init->instance = strtoull(value, NULL, 16);
    } else if ((value = value_of(word, "without")) != NULL) {
        return leave_out(value, present);
    } else if (strcmp(word, "ours") == 0) {
        be_ours(init, present);
    } else if (strcmp(word, "upstream") == 0) {
        *present &= ~WIRE_HAS_OUR_INIT;
        init->heartbeat_ms = 8000;
    } else {
        return read_state_word(word, &init->state);
    }
    return true;
}

static bool do_init(const struct act *act)
{
    static const uint32_t standard =
        WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) | WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) |
        WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) |
        WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) | WIRE_HAS(WIRE_TLV_RING_ID);

    begin_message(act->conn, WIRE_INIT);
    message.present |= standard | act->conn->cluster->present;
    message.u.init = act->conn->cluster->init;
    message.u.init.node_id = act->conn->node_id;
    message.u.init.ring_id = (struct wire_ring_id){act->conn->node_id, DEFAULT_RING_SEQ};
    message.u.init.instance = act->conn->id; /* another process, unless the line names an instance */
    message.u.init.state.stored = act->conn->state.stored;
    for (unsigned i = 0; i < act->word_count; i++) {
        if (strcmp(act->words[i], "leased") == 0) {
            message.u.init.state.extended_s = act->conn->lease.seconds;
            message.u.init.state.extended_number = act->conn->lease.number;
        } else if (!read_init_word(act->words[i], &message.u.init, &message.present)) {
            return false;
        }
    }
    act->conn->state = message.u.init.state;
    act->conn->is_ours = wire_is_our_init(&message);
    world_send(act->world, act->conn, &message);
    return true;
}

/* Connects, sends PREINIT, and starts TLS if it is required. The answers are not recorded as outputs. */
static bool introduce(const struct act *act)
{
    const char *name = act->conn->cluster->name;
    bool quiet = act->world->quiet;

    act->world->quiet = true;
    do_connect(act);
    do_preinit(&(struct act){.world = act->world, .conn = act->conn});
    if (act->world->settings.tls == WIRE_TLS_REQUIRED) {
        do_starttls(act);
        world_tls(act->world, act->conn, &name, 1);
    }
    act->world->quiet = quiet;
    return act->conn->id != 0;
}

/* The verb `joins` runs all steps up to INIT, which must succeed. The answers are not recorded as outputs. */
bool do_joins(const struct act *act)
{
    bool quiet = act->world->quiet;
    bool understood;

    act->world->quiet = true;
    understood = introduce(act) && do_init(act);
    act->world->quiet = quiet;
    return understood && act->conn->ready;
}

/* The verb `tries` is like `joins`, but the arbiter must refuse the INIT, and its answer is an output. */
static bool do_tries(const struct act *act)
{
    const bool understood = introduce(act) && do_init(act), is_refused = !act->conn->ready;

    world_gone(act->world, act->conn, ARBITER_GONE_EOF);
    return understood && is_refused;
}

static bool send_list(const struct act *act, enum wire_node_list_type type, const char **rest)
{
    begin_message(act->conn, WIRE_NODE_LIST);
    message.present |= WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE);
    message.u.node_list.list_type = type;
    return read_nodes(act->verb_rest, &message.u.node_list, rest);
}

bool do_config(const struct act *act)
{
    const char *rest;

    if (!send_list(act, WIRE_LIST_INITIAL_CONFIG, &rest)) {
        return false;
    }
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_changed(const struct act *act)
{
    const char *rest;

    if (!send_list(act, WIRE_LIST_CHANGED_CONFIG, &rest)) {
        return false;
    }
    world_send(act->world, act->conn, &message);
    return true;
}

bool do_membership(const struct act *act)
{
    struct wire_node_list *list = &message.u.node_list;
    const char *rest;

    if (!send_list(act, WIRE_LIST_MEMBERSHIP, &rest)) {
        return false;
    }
    if (*rest == '@') {
        message.present |= WIRE_HAS(WIRE_TLV_RING_ID);
        if (!read_ring(rest + 1, &list->ring_id)) {
            return false;
        }
    }
    for (size_t i = 0; i < (size_t)act->word_count; i++) {
        const char *weight = value_of(act->words[i], "weight");

        if (weight != NULL) {
            message.present |= WIRE_HAS_WEIGHT;
            list->weight = (struct wire_weight){true, strtoull(weight, NULL, 10)};
        } else if (!read_heuristics(act->words[i], &list->heuristics)) {
            return false;
        }
    }
    world_send(act->world, act->conn, &message);
    return true;
}

/*
 * The verb `arrives` joins, sends keep-active-partition and the node list, and then reports the given ring.
 */
static bool do_arrives(const struct act *act)
{
    const char *at = strchr(act->verb_rest, '@');
    char ring[48], on[] = "on", *words[SCRIPT_WORDS_MAX] = {ring};
    struct act part = {act->world, act->conn, words, act->word_count + 1, act->conn->cluster->nodes};
    bool good;

    snprintf(ring, sizeof(ring), "ring=%s", at != NULL ? at + 1 : "");
    memcpy(words + 1, act->words, act->word_count * sizeof(*words));
    good = do_joins(&part);
    words[0] = on;
    part.word_count = 1;
    act->world->quiet = true;
    good = good && do_kap(&part) && do_config(&part);
    act->world->quiet = false;
    part.word_count = 0;
    part.verb_rest = act->verb_rest;
    return good && do_membership(&part);
}

static bool do_quorum(const struct act *act)
{
    const char *rest;

    if (!send_list(act, WIRE_LIST_QUORUM, &rest)) {
        return false;
    }
    message.present |= WIRE_HAS(WIRE_TLV_QUORATE);
    message.u.node_list.quorate = act->word_count == 0 || strcmp(act->words[0], "inquorate") != 0;
    if (act->word_count > 0 && strcmp(act->words[0], "without=quorate") == 0) {
        leave_out("quorate", &message.present);
    }
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_heuristics(const struct act *act)
{
    begin_message(act->conn, WIRE_HEURISTICS_CHANGE);
    message.present |= WIRE_HAS(WIRE_TLV_HEURISTICS);
    if (act->word_count != 1 || !read_heuristics(act->words[0], &message.u.heuristics_change.heuristics)) {
        return false;
    }
    world_send(act->world, act->conn, &message);
    return true;
}

bool do_kap(const struct act *act)
{
    begin_message(act->conn, WIRE_SET_OPTION);
    message.present |= WIRE_HAS(WIRE_TLV_KEEP_ACTIVE_PARTITION);
    message.u.set_option.keep_active_partition = act->word_count == 1 && strcmp(act->words[0], "on") == 0;
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_heartbeat(const struct act *act)
{
    begin_message(act->conn, WIRE_SET_OPTION);
    message.present |= WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL);
    message.u.set_option.heartbeat_ms = act->word_count == 1 ? (uint32_t)strtoul(act->words[0], NULL, 10) : 0;
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_ask(const struct act *act)
{
    begin_message(act->conn, WIRE_ASK_FOR_VOTE);
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_echo(const struct act *act)
{
    begin_message(act->conn, WIRE_ECHO_REQUEST);
    world_send(act->world, act->conn, &message);
    return true;
}

bool do_confirm(const struct act *act)
{
    begin_message(act->conn, WIRE_VOTE_INFO_REPLY);
    message.seq = act->word_count > 0 ? (uint32_t)strtoul(act->words[0], NULL, 10) : act->conn->vote_seq;
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_hex(const struct act *act)
{
    uint8_t bytes[1024];
    size_t size = 0;

    for (unsigned i = 0; i < act->word_count; i++) {
        for (const char *c = act->words[i]; c[0] != '\0' && c[1] != '\0' && size < sizeof(bytes); c += 2) {
            char digits[3] = {c[0], c[1], '\0'};
            bytes[size++] = (uint8_t)strtoul(digits, NULL, 16);
        }
    }
    world_send_bytes(act->world, act->conn, bytes, size);
    return size > 0;
}

static bool do_skipped(const struct act *act)
{
    world_skipped(act->world, act->conn,
                  (enum wire_error)(act->word_count > 0 ? strtoul(act->words[0], NULL, 10) : 0));
    return true;
}

static bool do_eof(const struct act *act)
{
    world_gone(act->world, act->conn, ARBITER_GONE_EOF);
    return true;
}

static bool do_shutdown(const struct act *act)
{
    world_gone(act->world, act->conn, ARBITER_GONE_CLOSE_NOTIFY);
    return true;
}

static bool do_unsendable(const struct act *act)
{
    world_gone(act->world, act->conn, ARBITER_GONE_DROPPED);
    return true;
}

static bool do_silent(const struct act *act)
{
    act->conn->silent = true;
    return true;
}

/* ---- our device ---- */

static bool do_state(const struct act *act)
{
    if (act->word_count != 1 || !read_state_word(act->words[0], &act->conn->state))
        return false;
    world_send_state(act->world, act->conn);
    return true;
}

static bool send_number(const struct act *act, uint64_t field, uint64_t number)
{
    begin_message(act->conn, WIRE_SET_OPTION);
    message.present |= field;
    message.u.set_option.ended = message.u.set_option.off = (struct wire_numbers){1, {number}};
    world_send(act->world, act->conn, &message);
    return true;
}

static bool do_ended(const struct act *act)
{
    return act->word_count == 1 &&
           send_number(act, WIRE_HAS_ENDED, world_conn(act->world, act->words[0])->lease.number);
}

static bool do_confirm_off(const struct act *act)
{
    return act->word_count == 1 && send_number(act, WIRE_HAS_OFF, strtoul(act->words[0], NULL, 10));
}

static bool do_host(const struct act *act)
{
    begin_message(act->conn, WIRE_SET_OPTION);
    wire_set_fields(&message, act->word_count == 1 ? act->words[0] : "local=0");
    world_send(act->world, act->conn, &message);
    return act->word_count <= 1;
}

static bool do_disk(const struct act *act)
{
    const char *state = act->word_count == 1 ? act->words[0] : "";

    act->conn->disk_hangs = strcmp(state, "hangs") == 0;
    world_finish_writes(act->world);
    return act->conn->disk_hangs || strcmp(state, "works") == 0;
}

static bool do_identity(const struct act *act)
{
    if (act->word_count != 1)
        return false;
    memset(&act->conn->identity, act->words[0][0], sizeof(act->conn->identity));
    return true;
}

static bool do_slow(const struct act *act)
{
    act->conn->confirms_late = true;
    return true;
}

/* The verb `told TEXT` asserts that the latest reason or fields that the device received contain TEXT. */
static bool do_told(const struct act *act)
{
    char text[VERDICT_REASON_SIZE] = "";

    for (unsigned i = 0; i < act->word_count; i++) {
        size_t used = strlen(text);

        snprintf(text + used, sizeof(text) - used, "%s%s", i > 0 ? " " : "", act->words[i]);
    }
    if (act->word_count > 0 &&
        (strstr(act->conn->told, text) != NULL || strstr(act->conn->cause, text) != NULL)) {
        return true;
    }
    printf("# it was told: %s (%s)\n", act->conn->told, act->conn->cause);
    return false;
}

static const struct {
    const char *name;
    bool (*run)(const struct act *act);
} verbs[] = {
    {"connect", do_connect},   {"preinit", do_preinit},
    {"starttls", do_starttls}, {"tls", do_tls},
    {"init", do_init},         {"joins", do_joins},
    {"tries", do_tries},       {"config", do_config},
    {"changed", do_changed},   {"M", do_membership},
    {"Q", do_quorum},          {"heuristics", do_heuristics},
    {"kap", do_kap},           {"H", do_heartbeat},
    {"ask", do_ask},           {"echo", do_echo},
    {"confirm", do_confirm},   {"hex", do_hex},
    {"skipped", do_skipped},   {"eof", do_eof},
    {"shutdown", do_shutdown}, {"unsendable", do_unsendable},
    {"silent", do_silent},     {"told", do_told},
    {"arrives", do_arrives},   {"state", do_state},
    {"ended", do_ended},       {"confirm-off", do_confirm_off},
    {"host", do_host},         {"disk", do_disk},
    {"slow", do_slow},         {"identity", do_identity},
};

bool run_device(struct world *world, struct script_line *line)
{
    char label[WORLD_LABEL_SIZE];
    struct act act = {.world = world, .words = line->words + 2, .word_count = line->word_count - 2};
    size_t size;

    if (line->word_count < 2 || strlen(line->words[0]) >= sizeof(label)) {
        return false;
    }
    snprintf(label, sizeof(label), "%.*s", (int)strlen(line->words[0]) - 1, line->words[0]);
    act.conn = world_conn(world, label);
    size = strcspn(line->words[1], "{");
    act.verb_rest = line->words[1] + size;
    for (size_t i = 0; i < ARRAY_COUNT(verbs); i++) {
        if (strlen(verbs[i].name) == size && strncmp(verbs[i].name, line->words[1], size) == 0) {
            return verbs[i].run(&act);
        }
    }
    return false;
}
