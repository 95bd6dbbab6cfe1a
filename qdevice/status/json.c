/* SPDX-License-Identifier: BSD-3-Clause */
#include <jansson.h>

#include "common/control/json.h"
#include "common/os/clock.h"
#include "qdevice/device.h"
#include "qdevice/status/status.h"

static json_t *wall_time(uint64_t at_ms)
{
    return at_ms == 0 ? json_null() : q_json_time(clock_wall_ms() - (int64_t)(clock_monotonic_ms() - at_ms));
}

/*
 * Returns a JSON string, or a placeholder if the bytes are not UTF-8. Configured names may contain any bytes.
 */
static json_t *text(const char *bytes)
{
    json_t *value = json_string(bytes);

    return value != NULL ? value : json_string("(not UTF-8)");
}

static json_t *configured_nodes(const struct agent_config *config)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < config->node_count; i++) {
        json_t *node = json_object();

        q_json_set_integer(&node, "node_id", config->nodes[i].node_id);
        q_json_set_integer(&node, "data_center_id", config->nodes[i].data_center_id);
        q_json_append(&array, node);
    }
    return array;
}

static json_t *timing(const struct timing *t)
{
    json_t *object = json_object();

    q_json_set_integer(&object, "device_timeout_ms", t->device_timeout_ms);
    q_json_set_integer(&object, "sync_timeout_ms", t->sync_timeout_ms);
    q_json_set_integer(&object, "heartbeat_ms", t->heartbeat_ms);
    q_json_set_integer(&object, "echo_ms", t->echo_ms);
    q_json_set_integer(&object, "lease_ms", t->lease_ms);
    q_json_set_integer(&object, "hold_ms", t->hold_ms);
    q_json_set_integer(&object, "poll_ms", t->poll_ms);
    q_json_set_integer(&object, "connect_timeout_ms", t->connect_timeout_ms);
    return object;
}

static json_t *vote(const struct device *device, const struct agent_status *status)
{
    static const char *const casts[] = {"nothing", "no", "yes"};
    uint64_t now_ms = clock_monotonic_ms();
    json_int_t left = status->lease_until_ms > now_ms ? (json_int_t)(status->lease_until_ms - now_ms) : 0;
    json_t *object = json_object();

    q_json_set_text(&object, "cast", casts[device_carried_out(device, status)]);
    q_json_set_text(&object, "wanted", casts[status->cast]);
    q_json_set_text(&object, "verdict",
                    status->verdict == WIRE_VOTE_UNDEFINED ? "none" : wire_vote_name(status->verdict));
    q_json_set_integer(&object, "lease_left_ms", left);
    q_json_set_text(&object, "why", status->why);
    q_json_set_text(&object, "cause", status->cause);
    return object;
}

static uint32_t extended_left_s(const struct agent_status *status)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (status->extended_until_ms == AGENT_NEVER)
        return WIRE_FOREVER_S;
    return status->extended_until_ms > now_ms ? (uint32_t)((status->extended_until_ms - now_ms) / 1000) : 0;
}

static json_t *without_arbiter(const struct agent_config *config, const struct agent_status *status)
{
    bool is_limited = status->extended_until_ms != AGENT_NEVER;
    bool waits = status->waits_for != 0;
    uint64_t extended_until_ms = is_limited ? status->extended_until_ms : 0;
    uint64_t waits_until_ms = waits && status->waits_until_ms != AGENT_NEVER ? status->waits_until_ms : 0;
    json_t *object = json_object();

    q_json_set(&object, "setting", q_json_lease(config->without_arbiter_s));
    q_json_set(&object, "available", q_json_lease(status->available_s));
    q_json_set(&object, "extended_lease", q_json_lease(status->extended_s));
    q_json_set(&object, "extended_left", q_json_lease(extended_left_s(status)));
    q_json_set(&object, "extended_until", wall_time(extended_until_ms));
    q_json_set_bool(&object, "elected", status->elected);
    q_json_set_bool(&object, "promised", status->promised);
    q_json_set(&object, "waits_for_node", waits ? json_integer(status->waits_for) : json_null());
    q_json_set(&object, "waits_until", wall_time(waits_until_ms));
    q_json_set_bool(&object, "election_blocked", status->election_is_blocked);
    q_json_set_text(&object, "text", status->without_arbiter);
    return object;
}

static json_t *arbiter(const struct device *device, const struct agent_status *status)
{
    static const char *const states[] = {"idle",          "resolving", "connecting", "preinit",
                                         "tls_handshake", "init",      "connected"};
    json_t *object = json_object();

    q_json_set(&object, "host", text(device->config.host_list[status->host]));
    q_json_set_integer(&object, "port", device->config.port);
    q_json_set_text(&object, "address", arbiter_link_peer(&device->link));
    q_json_set_text(&object, "state", states[status->link]);
    q_json_set_bool(&object, "tls_active", status->secured);
    q_json_set_bool(&object, "honours_leases", status->arbiter_is_ours);
    q_json_set(&object, "connected_since", wall_time(status->connected_ms));
    q_json_set(&object, "echo_answered", wall_time(status->answered_ms));
    q_json_set_bool(&object, "is_local", device->hosts_arbiter);
    q_json_set_text(&object, "presence", status->presence);
    q_json_set(&object, "presence_since", wall_time(status->presence_ms));
    q_json_set_bool(&object, "closed_cleanly", device->link.was_closed_cleanly);
    return object;
}

static json_t *heuristics(const struct device *device, const struct agent_status *status)
{
    static const char *const modes[] = {"off", "sync", "on"};
    json_t *object = json_object();

    q_json_set_text(&object, "mode", modes[device->config.heuristics.mode]);
    q_json_set_text(&object, "result", wire_heuristics_name(status->heuristics));
    q_json_set_text(&object, "regular", wire_heuristics_name(status->heuristics_regular));
    q_json_set_text(&object, "membership", wire_heuristics_name(status->heuristics_membership));
    q_json_set_text(&object, "connect", wire_heuristics_name(status->heuristics_connect));
    return object;
}

static json_t *weights(const struct wire_weights *all)
{
    json_t *array = all != NULL ? json_array() : json_null();

    for (uint32_t i = 0; all != NULL && i < all->count; i++) {
        json_t *node = json_object();

        q_json_set_integer(&node, "node_id", all->node_ids[i]);
        q_json_set_integer(&node, "weight", all->values[i]);
        q_json_append(&array, node);
    }
    return array;
}

/* Returns the tie-breaker as it is written in corosync.conf. */
static json_t *tie_breaker(struct wire_tie_breaker rule)
{
    if (rule.mode == WIRE_TIE_BREAKER_NODE_ID)
        return json_sprintf("%u", (unsigned)rule.node_id);
    return json_string(rule.mode == WIRE_TIE_BREAKER_HIGHEST ? "highest" : "lowest");
}

static bool keeps_active(const struct agent_config *config, const struct agent_status *status)
{
    return config->keep_active_partition && config->algorithm == WIRE_ALGORITHM_FFSPLIT &&
           (status->link != AGENT_READY || status->arbiter_knows_kap);
}

void status_json(const struct device *device, struct q_buf *out)
{
    const struct agent_config *config = &device->config.agent;
    struct agent_status status;
    json_t *root = json_object();

    device_get_status(device, &status);
    q_json_set_text(&root, "version", PACKAGE_VERSION);
    q_json_set_integer(&root, "node_id", config->node_id);
    q_json_set(&root, "cluster", text(config->cluster_name));
    q_json_set_text(&root, "algorithm", wire_algorithm_name(config->algorithm));
    q_json_set(&root, "configured_nodes", configured_nodes(config));
    q_json_set(&root, "ring", q_json_ring(status.ring_id));
    q_json_set(&root, "members", q_json_nodes(status.members));
    q_json_set_bool(&root, "quorate", status.quorate);
    q_json_set_bool(&root, "synchronising", status.in_sync);
    q_json_set_integer(&root, "expected_votes", core_expected_votes(device->core));
    q_json_set(&root, "timing", timing(&config->timing));
    q_json_set(&root, "vote", vote(device, &status));
    q_json_set(&root, "arbiter", arbiter(device, &status));
    q_json_set(&root, "heuristics", heuristics(device, &status));
    q_json_set(&root, "without_arbiter", without_arbiter(config, &status));
    q_json_set(&root, "tie_breaker", tie_breaker(config->tie_breaker));
    q_json_set_bool(&root, "keeps_active_partition", keeps_active(config, &status));
    q_json_set(&root, "conditions", q_json_conditions());
    q_json_set(&root, "weight", q_json_weight(status.weight));
    q_json_set(&root, "weights", weights(status.weights));
    q_json_set(&root, "configured", wall_time(device->keys_read_ms));
    q_json_set_bool(&root, "reloaded", device->has_reloaded);
    q_json_write(root, JSON_INDENT(2), out);
}
