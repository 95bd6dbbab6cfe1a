/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/unit/qdevice/agent_driver.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"

#define START_MS 1000000

void agent_driver_init(struct agent_driver *driver, bool ours)
{
    struct timing_input input = {.device_timeout_ms = TIMING_DEVICE_TIMEOUT_DEFAULT_MS,
                                 .sync_timeout_ms = TIMING_SYNC_TIMEOUT_DEFAULT_MS,
                                 .heartbeat_ms_min = 1000,
                                 .heartbeat_ms_max = 120000};

    memset(driver, 0, sizeof(*driver));
    driver->agent = agent_new();
    driver->now_ms = START_MS;
    driver->ours = ours;
    for (uint32_t i = 0; i < ARRAY_COUNT(driver->nodes); i++)
        driver->nodes[i].node_id = i + 1;
    driver->config.cluster_name = "C";
    driver->config.node_id = 1;
    driver->config.instance = 42;
    driver->config.algorithm = WIRE_ALGORITHM_FFSPLIT;
    driver->config.tie_breaker.mode = WIRE_TIE_BREAKER_LOWEST;
    driver->config.keep_active_partition = true;
    driver->config.tls = DEVICE_TLS_ON;
    driver->config.hosts[0] = "a";
    driver->config.host_count = 1;
    driver->config.nodes = driver->nodes;
    driver->config.node_count = 2;
    timing_derive(&input, &driver->config.timing);
}

void agent_driver_fini(struct agent_driver *driver)
{
    agent_free(driver->agent);
}

/* ---- output ---- */

static void print(struct agent_driver *driver, const char *format, ...)
{
    size_t used = strlen(driver->output);
    va_list arguments;

    if (used + 2 >= sizeof(driver->output))
        return; /* full; tests do not read such long output */
    used +=
        (size_t)snprintf(driver->output + used, sizeof(driver->output) - used, "%s", used > 0 ? "; " : "");
    va_start(arguments, format);
    vsnprintf(driver->output + used, sizeof(driver->output) - used, format, arguments);
    va_end(arguments);
}

static void step(struct agent_driver *driver, struct agent_event *event);

static void record_list(struct agent_driver *driver, const struct wire_node_list *sent)
{
    struct agent_driver_list *list = &driver->lists[sent->list_type];

    *list = (struct agent_driver_list){
        .ring_id = sent->ring_id, .config_version = sent->config_version, .quorate = sent->quorate};
    for (uint32_t i = 0; i < sent->node_count; i++) {
        size_t used = strlen(list->nodes);

        snprintf(list->nodes + used, sizeof(list->nodes) - used, "%s%u", i > 0 ? "," : "",
                 sent->nodes[i].node_id);
    }
    if (sent->list_type == WIRE_LIST_MEMBERSHIP) {
        driver->list_heuristics = sent->heuristics;
        driver->list_weight = sent->weight;
    }
}

static void on_send(struct agent_driver *driver, const struct actions *actions,
                    const struct agent_action *action)
{
    struct wire_message *m = malloc(sizeof(*m));

    assert(m != NULL && wire_decode(actions_bytes(actions, action->data), action->data.size, m));
    assert(wire_has_required(m));
    if (m->type == WIRE_ECHO_REQUEST)
        driver->echo_seq = m->seq;
    else if (m->type == WIRE_VOTE_INFO_REPLY)
        driver->confirmed_seq = m->seq;
    else
        driver->seq = m->seq;
    if (m->type == WIRE_PREINIT)
        assert(m->u.preinit.cluster_name.size == strlen(driver->config.cluster_name));
    if (m->type == WIRE_INIT)
        driver->init = m->u.init;
    if (m->type == WIRE_NODE_LIST)
        record_list(driver, &m->u.node_list);
    if (m->type == WIRE_HEURISTICS_CHANGE)
        driver->heuristics = m->u.heuristics_change.heuristics;
    if (m->type == WIRE_SET_OPTION)
        driver->option = m->u.set_option;
    if ((m->present & WIRE_HAS_DEVICE_STATE) != 0) {
        driver->state = m->type == WIRE_INIT ? m->u.init.state : m->u.set_option.state;
        driver->times_asked_for_vote += !driver->state.stale_is_default && !driver->state.stale_waits;
    }
    if ((m->present & WIRE_HAS_ENDED) != 0)
        driver->ended = m->u.set_option.ended;
    if ((m->present & WIRE_HAS_OFF) != 0) {
        driver->off = m->u.set_option.off;
        driver->off_seq = m->seq;
    }
    if (m->type == WIRE_NODE_LIST)
        print(driver, "SEND NODE_LIST %d", (int)m->u.node_list.list_type);
    else
        print(driver, "SEND %s%s", wire_type_name(m->type),
              (m->present & WIRE_HAS_CAN_WAIT) != 0 ? " (can wait)" : "");
    free(m);
}

static void on_cast(struct agent_driver *driver, const struct agent_action *action)
{
    struct agent_event event = {.type = AGENT_EV_CAST_DONE, .u.cast_done.sequence = action->sequence};

    driver->cast = action->cast;
    driver->until_ms = action->until_ms;
    driver->next_ring_until_ms = action->next_ring_until_ms;
    driver->cast_sequence = action->sequence;
    if (action->cast == AGENT_CAST_YES)
        print(driver, "%s until +%llu", action->poll ? "YES" : "YES still",
              (unsigned long long)(action->until_ms - driver->now_ms));
    else if (action->poll)
        print(driver, "%s", action->cast == AGENT_CAST_NO ? "NO" : "NOTHING");
    if (!driver->hold_casts)
        step(driver, &event);
}

static void on_multicast(struct agent_driver *driver, const uint8_t *bytes, size_t size)
{
    struct agent_driver_multicast *multicast = &driver->multicasts[driver->multicast_count];

    assert(driver->multicast_count < AGENT_DRIVER_MULTICASTS_MAX && size <= sizeof(multicast->bytes));
    driver->multicast_count++;
    memcpy(multicast->bytes, bytes, size);
    multicast->size = size;
}

static void on_note(struct agent_driver *driver, const struct actions *actions,
                    const struct agent_action *action)
{
    size_t used = strlen(driver->log);

    driver->warning_count += action->priority == LOG_WARNING;
    driver->has_condition[action->condition] = *actions_text(actions, action->data) != '\0';
    snprintf(driver->log + used, sizeof(driver->log) - used, "%s\n",
             (const char *)actions_bytes(actions, action->data));
}

static void add_request(struct agent_driver *driver, const struct agent_action *action, uint32_t address)
{
    assert(driver->request_count < ARRAY_COUNT(driver->requests));
    driver->requests[driver->request_count++] = (struct agent_driver_request){
        action->conn, action->type == AGENT_ACT_RESOLVE, action->host, address, driver->now_ms};
}

/* Removes a request, and returns it. The result is all zero if there is no such request. */
static struct agent_driver_request take_request(struct agent_driver *driver, uint64_t conn)
{
    for (size_t i = 0; i < driver->request_count; i++) {
        struct agent_driver_request request = driver->requests[i];

        if (request.conn == conn) {
            ARRAY_REMOVE(driver->requests, driver->request_count, i);
            return request;
        }
    }
    return (struct agent_driver_request){0};
}

static void on_close(struct agent_driver *driver, const struct agent_action *action)
{
    struct agent_driver_request request = take_request(driver, action->conn);

    if (request.conn == 0) {
        assert(action->conn == driver->connection.conn);
        driver->connection.conn = 0;
        print(driver, action->clean_shutdown ? "CLEAN_SHUTDOWN" : "CLOSE");
    } else if (request.is_lookup) {
        print(driver, "ABANDON LOOKUP");
    } else {
        print(driver, "ABANDON %u", request.address);
    }
}

static void carry_out(struct agent_driver *driver, const struct actions *actions,
                      const struct agent_action *action)
{
    switch (action->type) {
    case AGENT_ACT_RESOLVE:
        add_request(driver, action, 0);
        print(driver, "RESOLVE %s", driver->config.hosts[action->host]);
        return;
    case AGENT_ACT_CONNECT:
        add_request(driver, action, (uint32_t)atoi(actions_text(actions, action->data)));
        driver->attempt_total++;
        print(driver, "CONNECT %s", actions_text(actions, action->data));
        return;
    case AGENT_ACT_ADOPT:
        assert(driver->connection.conn == 0);
        driver->connection = take_request(driver, action->conn);
        return;
    case AGENT_ACT_START_TLS:
        print(driver, "START_TLS");
        return;
    case AGENT_ACT_SEND:
        on_send(driver, actions, action);
        return;
    case AGENT_ACT_CLOSE:
        on_close(driver, action);
        return;
    case AGENT_ACT_CAST:
        on_cast(driver, action);
        return;
    case AGENT_ACT_HEURISTICS:
        driver->run_sequence = action->sequence;
        print(driver, "HEURISTICS %d", (int)action->run);
        return;
    case AGENT_ACT_NOTE:
        on_note(driver, actions, action);
        return;
    case AGENT_ACT_STORE:
        driver->is_storing = true;
        driver->storing = *action->stored;
        print(driver, "STORE %llx/%u promise %llx", (unsigned long long)action->stored->agreement.id,
              action->stored->agreement.seconds, (unsigned long long)action->stored->promise);
        return;
    case AGENT_ACT_JOIN:
        assert(!driver->joined);
        driver->joined = true;
        return;
    case AGENT_ACT_MULTICAST:
        on_multicast(driver, actions_bytes(actions, action->data), action->data.size);
        return;
    case AGENT_ACT_STOP:
        driver->stopped = true;
        print(driver, "STOP");
        return;
    }
}

/* Returns what an event of this type is about by default, or 0 if nothing of that kind is open. */
static uint64_t default_conn(const struct agent_driver *driver, enum agent_event_type type)
{
    if (type != AGENT_EV_RESOLVED && type != AGENT_EV_CONNECTED && driver->connection.conn != 0)
        return driver->connection.conn;
    for (size_t i = driver->request_count; i-- > 0;) {
        if (driver->requests[i].is_lookup == (type == AGENT_EV_RESOLVED))
            return driver->requests[i].conn;
    }
    return 0;
}

static void step(struct agent_driver *driver, struct agent_event *event)
{
    struct actions actions;

    actions_init(&actions, sizeof(struct agent_action));
    event->now_ms = driver->now_ms;
    event->random = driver->random;
    if (event->conn == 0)
        event->conn = default_conn(driver, event->type);
    if (event->type == AGENT_EV_RESOLVED || event->type == AGENT_EV_DISCONNECTED)
        take_request(driver, event->conn);
    if (event->type == AGENT_EV_DISCONNECTED && event->conn == driver->connection.conn)
        driver->connection.conn = 0;
    agent_step(driver->agent, event, &actions);
    agent_check(driver->agent);
    for (size_t i = 0; i < actions.count; i++)
        carry_out(driver, &actions, actions_at(&actions, i));
    actions_fini(&actions);
}

static const char *run(struct agent_driver *driver, struct agent_event *event)
{
    driver->output[0] = '\0';
    step(driver, event);
    return driver->output;
}

/* ---- events ---- */

const char *agent_driver_step(struct agent_driver *driver, struct agent_event *event)
{
    return run(driver, event);
}

const char *agent_driver_config(struct agent_driver *driver)
{
    struct agent_event event = {.type = AGENT_EV_CONFIG, .u.config = &driver->config};

    return run(driver, &event);
}

const char *agent_driver_nodelist(struct agent_driver *driver, const char *members, uint64_t ring_seq)
{
    struct agent_event event = {.type = AGENT_EV_CORE_NODELIST};
    uint32_t ids[8];
    uint32_t count = 0;

    while (*members != '\0') {
        char *end;

        ids[count++] = (uint32_t)strtoul(members, &end, 10);
        members = *end == ',' ? end + 1 : end;
    }
    event.u.nodelist.ring_id = (struct wire_ring_id){1, ring_seq};
    event.u.nodelist.members = ids;
    event.u.nodelist.member_count = count;
    return run(driver, &event);
}

const char *agent_driver_quorum(struct agent_driver *driver, bool quorate)
{
    struct agent_event event = {.type = AGENT_EV_CORE_QUORUM,
                                .u.quorum = {quorate, driver->nodes, driver->config.node_count}};

    return run(driver, &event);
}

const char *agent_driver_core_ended(struct agent_driver *driver)
{
    struct agent_event event = {.type = AGENT_EV_CORE_LOST, .u.core_lost.ended = true};

    return run(driver, &event);
}

const char *agent_driver_core_hung(struct agent_driver *driver, bool hung)
{
    struct agent_event event = {.type = AGENT_EV_CORE_HUNG, .u.core_hung.hung = hung};

    return run(driver, &event);
}

const char *agent_driver_event(struct agent_driver *driver, enum agent_event_type type)
{
    struct agent_event event = {.type = type};

    if (type == AGENT_EV_DISCONNECTED)
        event.u.disconnected.text = "connection reset";
    if (type == AGENT_EV_CONNECTED)
        event.u.connected.has_certificate = driver->has_certificate;
    return run(driver, &event);
}

const char *agent_driver_stored(struct agent_driver *driver, bool ok)
{
    struct agent_event event = {.type = AGENT_EV_STORED, .u.stored.ok = ok};

    driver->is_storing = false;
    return run(driver, &event);
}

const char *agent_driver_resolved(struct agent_driver *driver, uint32_t address_count)
{
    struct agent_lookup result = {.count = address_count, .text = "no such host"};
    struct agent_event event = {.type = AGENT_EV_RESOLVED, .u.resolved = &result};

    for (uint32_t i = 0; i < address_count; i++)
        snprintf(result.addresses[i].text, sizeof(result.addresses[i].text), "%u", i);
    return run(driver, &event);
}

const char *agent_driver_message(struct agent_driver *driver)
{
    struct agent_event event = {.type = AGENT_EV_MESSAGE};
    struct wire_message *decoded = malloc(sizeof(*decoded));
    struct q_buf bytes;
    const char *output;

    q_buf_init(&bytes);
    wire_encode(&bytes, &driver->message);
    assert(decoded != NULL && wire_decode(q_buf_bytes(&bytes), bytes.size, decoded));
    event.u.message.message = decoded;
    output = run(driver, &event);
    free(decoded);
    q_buf_fini(&bytes);
    return output;
}

static struct wire_message *begin(struct agent_driver *driver, enum wire_type type, uint64_t present)
{
    memset(&driver->message, 0, sizeof(driver->message));
    driver->message.type = type;
    driver->message.present = present | WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    driver->message.seq = driver->seq;
    return &driver->message;
}

const char *agent_driver_preinit_reply(struct agent_driver *driver, enum wire_tls_supported tls)
{
    struct wire_message *m =
        begin(driver, WIRE_PREINIT_REPLY,
              WIRE_HAS(WIRE_TLV_TLS_SUPPORTED) | WIRE_HAS(WIRE_TLV_TLS_CLIENT_CERT_REQUIRED));

    m->u.preinit_reply.tls_supported = tls;
    return agent_driver_message(driver);
}

const char *agent_driver_init_reply(struct agent_driver *driver, enum wire_error error)
{
    static const struct wire_bytes all = {NULL, 1};
    struct wire_message *m =
        begin(driver, WIRE_INIT_REPLY,
              WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE) | WIRE_HAS(WIRE_TLV_SERVER_MAXIMUM_REQUEST_SIZE) |
                  WIRE_HAS(WIRE_TLV_SERVER_MAXIMUM_REPLY_SIZE) | WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) |
                  WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) | WIRE_HAS(WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS) |
                  (driver->ours ? WIRE_HAS_LEASE : 0) | (driver->group != 0 ? WIRE_HAS_GROUP : 0));

    m->u.init_reply =
        (struct wire_init_reply){.error = error,
                                 .group = driver->group,
                                 .lease = {driver->config.timing.lease_ms, driver->config.timing.hold_ms},
                                 .maximum_request_size = WIRE_SIZE_DEFAULT,
                                 .maximum_reply_size = WIRE_SIZE_DEFAULT,
                                 .supported_messages = all,
                                 .supported_options = all,
                                 .supported_algorithms = all};
    return agent_driver_message(driver);
}

const char *agent_driver_vote(struct agent_driver *driver, enum wire_vote vote, uint64_t ring_seq)
{
    return agent_driver_vote_extended(driver, vote, ring_seq, (struct wire_extended){0});
}

const char *agent_driver_vote_extended(struct agent_driver *driver, enum wire_vote vote, uint64_t ring_seq,
                                       struct wire_extended extended)
{
    struct wire_message *m =
        begin(driver, WIRE_VOTE_INFO, WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID));

    if (extended.node_id != 0)
        m->present |= WIRE_HAS_EXTENDED;
    m->u.vote.extended = extended;
    m->u.vote.vote = vote;
    m->u.vote.ring_id = (struct wire_ring_id){1, ring_seq};
    return agent_driver_message(driver);
}

const char *agent_driver_echo_reply(struct agent_driver *driver, uint32_t seq)
{
    begin(driver, WIRE_ECHO_REPLY, 0)->seq = seq;
    return agent_driver_message(driver);
}

const char *agent_driver_heuristics(struct agent_driver *driver, enum agent_run which,
                                    enum wire_heuristics result)
{
    struct agent_event event = {.type = AGENT_EV_HEURISTICS,
                                .u.heuristics = {which, driver->run_sequence, result}};

    return run(driver, &event);
}

const char *agent_driver_cast_done(struct agent_driver *driver)
{
    struct agent_event event = {.type = AGENT_EV_CAST_DONE, .u.cast_done.sequence = driver->cast_sequence};

    return run(driver, &event);
}

static const char *pass(struct agent_driver *driver, uint64_t ms, bool answered)
{
    uint64_t end = driver->now_ms + ms;
    int steps = 0;

    driver->output[0] = '\0';
    while (agent_deadline_ms(driver->agent) <= end) {
        struct agent_event event = {.type = AGENT_EV_TIME};
        uint32_t echo_seq = driver->echo_seq;
        char kept[AGENT_DRIVER_OUTPUT_SIZE];

        assert(++steps < 100000); /* catches a deadline that never advances */
        if (agent_deadline_ms(driver->agent) > driver->now_ms)
            driver->now_ms = agent_deadline_ms(driver->agent);
        step(driver, &event);
        if (!answered || driver->echo_seq == echo_seq)
            continue;
        memcpy(kept, driver->output, sizeof(kept));
        agent_driver_echo_reply(driver, driver->echo_seq);
        memcpy(driver->output, kept, sizeof(kept));
    }
    driver->now_ms = end;
    return driver->output;
}

const char *agent_driver_pass(struct agent_driver *driver, uint64_t ms)
{
    return pass(driver, ms, false);
}

const char *agent_driver_pass_answered(struct agent_driver *driver, uint64_t ms)
{
    return pass(driver, ms, true);
}

void agent_driver_ready(struct agent_driver *driver, bool ours)
{
    agent_driver_init(driver, ours);
    agent_driver_config(driver);
    agent_driver_nodelist(driver, "1,2", 8);
    agent_driver_quorum(driver, true);
    agent_driver_reconnect(driver);
}

void agent_driver_reconnect(struct agent_driver *driver)
{
    agent_driver_event(driver, AGENT_EV_DISCONNECTED);
    while (default_conn(driver, AGENT_EV_RESOLVED) == 0) {
        assert(agent_deadline_ms(driver->agent) != AGENT_NEVER);
        agent_driver_pass(driver, 1);
    }
    agent_driver_resolved(driver, 1);
    agent_driver_event(driver, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(driver, WIRE_TLS_REQUIRED);
    agent_driver_event(driver, AGENT_EV_SECURED);
    agent_driver_init_reply(driver, WIRE_ERROR_NONE);
}

void agent_driver_list_nodes(struct agent_driver *driver, uint32_t count)
{
    driver->config.node_count = count;
    agent_driver_config(driver);
}

/* ---- observations ---- */

struct agent_status agent_driver_status(const struct agent_driver *driver)
{
    struct agent_status status;

    agent_get_status(driver->agent, &status);
    return status;
}

unsigned agent_driver_logged(struct agent_driver *driver, const char *text)
{
    unsigned count = 0;

    assert(strlen(driver->log) + 1 < sizeof(driver->log)); /* nothing was cut off */
    for (const char *at = driver->log; (at = strstr(at, text)) != NULL; at++)
        count++;
    driver->log[0] = '\0';
    return count;
}
