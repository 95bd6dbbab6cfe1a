/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries the device on this node. Upstream's answers only in text. Ours adds its causes in JSON. */
#include <stdio.h>
#include <string.h>

#include "common/control/json.h"
#include "quorate/gather/gather.h"

static void read_weights(const json_t *status, struct device_facts *device)
{
    const json_t *own = json_object_get(status, "weight"), *all = json_object_get(status, "weights");
    struct wire_weights *weights = &device->weights;

    device->weight = (struct wire_weight){json_is_integer(own), (uint64_t)json_integer_value(own)};
    for (uint32_t i = 0; i < json_array_size(all) && i < WIRE_WEIGHTS_MAX; weights->count = ++i) {
        weights->node_ids[i] =
            (uint32_t)json_integer_value(json_object_get(json_array_get(all, i), "node_id"));
        weights->values[i] = (uint64_t)json_integer_value(json_object_get(json_array_get(all, i), "weight"));
    }
}

static void read_json(const json_t *status, struct device_facts *device)
{
    const json_t *vote = json_object_get(status, "vote"), *arbiter = json_object_get(status, "arbiter");
    const json_t *without = json_object_get(status, "without_arbiter");
    const json_t *available = json_object_get(without, "available");

    /* The text has these too, but they must be of the same moment as the cause. */
    device->connected = strcmp(q_json_string(arbiter, "state"), "connected") == 0;
    device->votes_yes = strcmp(q_json_string(vote, "cast"), "yes") == 0;
    snprintf(device->cause, sizeof(device->cause), "%s", q_json_string(vote, "cause"));
    if (fields_is(device->cause, "vote", "forced")) /* it outlasts the arbiter, and ends with the ring */
        device->extended_left_s = WIRE_FOREVER_S;
    device->arbiter_is_ours = device->connected && json_is_true(json_object_get(arbiter, "honours_leases"));
    device->election_is_blocked = json_is_true(json_object_get(without, "election_blocked"));
    device->has_agreement = (json_is_string(available) || json_integer_value(available) > 0) &&
                            device->extended_left_s == 0 && !device->elected && !device->promised;
    read_weights(status, device);
    snprintf(device->presence, sizeof(device->presence), "%s", q_json_string(arbiter, "presence"));
    snprintf(device->address, sizeof(device->address), "%s", q_json_string(arbiter, "address"));
    device->presence_since = q_json_read_time_s(arbiter, "presence_since");
    device->configured_ms = q_json_read_time_ms(status, "configured");
    device->has_reloaded = json_is_true(json_object_get(status, "reloaded"));
    device->arbiter_is_local = device->connected && json_is_true(json_object_get(arbiter, "is_local"));
    gather_conditions(status, &device->conditions);
}

static bool ask_for_json(struct facts *facts)
{
    static const char request[] = "status json\n";
    size_t budget = CONTROL_JSON_BUDGET;
    struct control_answer answer;
    json_t *status;

    control_ask(DEVICE_SOCKET, request, sizeof(request) - 1, 2 * facts->timeout_ms, &answer);
    status = answer.outcome == CONTROL_OK ? control_json(&answer, &budget) : NULL;
    control_answer_fini(&answer);
    if (status == NULL)
        return false;
    read_json(status, &facts->device);
    json_decref(status);
    return true;
}

void gather_device(struct facts *facts)
{
    static const char request[] = "status verbose \n";
    struct control_answer answer;

    if (!gather_wants_node()) {
        facts->device.state = SOURCE_ABSENT;
        return;
    }
    control_ask(DEVICE_SOCKET, request, sizeof(request) - 1, 2 * facts->timeout_ms, &answer);
    q_buf_append_u8(&answer.body, '\0');
    if (answer.outcome == CONTROL_OK && !answer.body.failed) {
        facts_read_device((const char *)q_buf_bytes(&answer.body), &facts->device);
        if (facts->device.why[0] == '\0' || ask_for_json(facts))
            facts->device.state = SOURCE_ANSWERS;
    } else if (answer.outcome == CONTROL_CANNOT_CONNECT) {
        facts->device.state = answer.is_denied ? SOURCE_DENIED : SOURCE_ABSENT;
    } else if (answer.outcome == CONTROL_REFUSED) {
        facts->device.state = SOURCE_ANSWERS; /* it waits for its configuration */
    }
    control_answer_fini(&answer);
}
