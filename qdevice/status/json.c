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

/* Names come from the configuration and may be any bytes; JSON takes only UTF-8. */
static json_t *text(const char *bytes)
{
    json_t *value = json_string(bytes);

    return value != NULL ? value : json_string("(not UTF-8)");
}

static json_t *configured_nodes(const struct agent_config *config)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < config->node_count; i++)
        json_array_append_new(array,
                              json_pack("{s:I, s:I}", "node_id", (json_int_t)config->nodes[i].node_id,
                                        "data_center_id", (json_int_t)config->nodes[i].data_center_id));
    return array;
}

static json_t *timing(const struct timing *t)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "device_timeout_ms",
                     (json_int_t)t->device_timeout_ms, "sync_timeout_ms", (json_int_t)t->sync_timeout_ms,
                     "heartbeat_ms", (json_int_t)t->heartbeat_ms, "echo_ms", (json_int_t)t->echo_ms,
                     "lease_ms", (json_int_t)t->lease_ms, "hold_ms", (json_int_t)t->hold_ms, "poll_ms",
                     (json_int_t)t->poll_ms, "connect_timeout_ms", (json_int_t)t->connect_timeout_ms);
}

static json_t *vote(const struct device *device, const struct agent_status *status)
{
    static const char *const casts[] = {"nothing", "no", "yes"};
    uint64_t now_ms = clock_monotonic_ms();
    json_int_t left = status->lease_until_ms > now_ms ? (json_int_t)(status->lease_until_ms - now_ms) : 0;

    return json_pack("{s:s, s:s, s:s, s:I, s:s, s:s}", "cast", casts[device_carried_out(device, status)],
                     "wanted", casts[status->cast], "verdict",
                     status->verdict == WIRE_VOTE_UNDEFINED ? "none" : wire_vote_name(status->verdict),
                     "lease_left_ms", left, "why", status->why, "cause", status->cause);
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

    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:b, s:b, s:o, s:o, s:b, s:s}", "setting",
                     q_json_lease(config->without_arbiter_s), "available", q_json_lease(status->available_s),
                     "extended_lease", q_json_lease(status->extended_s), "extended_left",
                     q_json_lease(extended_left_s(status)), "extended_until", wall_time(extended_until_ms),
                     "elected", status->elected, "promised", status->promised, "waits_for_node",
                     waits ? json_integer(status->waits_for) : json_null(), "waits_until",
                     wall_time(waits_until_ms), "election_blocked", status->election_is_blocked, "text",
                     status->without_arbiter);
}

static json_t *arbiter(const struct device *device, const struct agent_status *status)
{
    static const char *const states[] = {"idle",     "resolving", "connecting", "preinit",
                                         "securing", "init",      "connected"};

    return json_pack("{s:o, s:i, s:s, s:s, s:b, s:b, s:o, s:o, s:b, s:s, s:o, s:b}", "host",
                     text(device->config.host_list[status->host]), "port", (int)device->config.port,
                     "address", arbiter_link_peer(&device->link), "state", states[status->link], "tls_active",
                     status->secured, "honours_leases", status->arbiter_is_ours, "connected_since",
                     wall_time(status->connected_ms), "echo_answered", wall_time(status->answered_ms),
                     "is_local", device->hosts_arbiter, "presence", status->presence, "presence_since",
                     wall_time(status->presence_ms), "closed_cleanly", device->link.was_closed_cleanly);
}

static json_t *heuristics(const struct device *device, const struct agent_status *status)
{
    static const char *const modes[] = {"off", "sync", "on"};

    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "mode", modes[device->config.heuristics.mode], "result",
                     wire_heuristics_name(status->heuristics), "regular",
                     wire_heuristics_name(status->heuristics_regular), "membership",
                     wire_heuristics_name(status->heuristics_membership), "connect",
                     wire_heuristics_name(status->heuristics_connect));
}

static json_t *weights(const struct wire_weights *all)
{
    json_t *array = all != NULL ? json_array() : json_null();

    for (uint32_t i = 0; all != NULL && i < all->count; i++)
        q_json_append(&array, json_pack("{s:I, s:I}", "node_id", (json_int_t)all->node_ids[i], "weight",
                                        (json_int_t)all->values[i]));
    return array;
}

/* As in corosync.conf. */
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
    json_t *root;

    device_get_status(device, &status);
    root = json_pack("{s:s, s:I, s:o, s:s, s:o, s:o, s:o, s:b, s:b, s:I, s:o, s:o, s:o, s:o, s:o}", "version",
                     PACKAGE_VERSION, "node_id", (json_int_t)config->node_id, "cluster",
                     text(config->cluster_name), "algorithm", wire_algorithm_name(config->algorithm),
                     "configured_nodes", configured_nodes(config), "ring", q_json_ring(status.ring_id),
                     "members", q_json_nodes(status.members), "quorate", status.quorate, "synchronising",
                     status.in_sync, "expected_votes", (json_int_t)core_expected_votes(device->core),
                     "timing", timing(&config->timing), "vote", vote(device, &status), "arbiter",
                     arbiter(device, &status), "heuristics", heuristics(device, &status), "without_arbiter",
                     without_arbiter(config, &status));
    json_object_set_new(root, "tie_breaker", tie_breaker(config->tie_breaker));
    json_object_set_new(root, "keeps_active_partition", json_boolean(keeps_active(config, &status)));
    json_object_set_new(root, "conditions", q_json_conditions());
    json_object_set_new(root, "weight", q_json_weight(status.weight));
    json_object_set_new(root, "weights", weights(status.weights));
    json_object_set_new(root, "configured", wall_time(device->keys_read_ms));
    json_object_set_new(root, "reloaded", json_boolean(device->has_reloaded));
    q_json_write(root, JSON_INDENT(2), out);
}
