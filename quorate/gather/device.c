/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries the device on this node. Ours answers in JSON, and upstream's only in text. */
#include <stdio.h>
#include <string.h>

#include "common/control/json.h"
#include "quorate/gather/gather.h"

static uint32_t number(const json_t *object, const char *key)
{
    return (uint32_t)json_integer_value(json_object_get(object, key));
}

static void read_weights(const json_t *status, struct device_facts *device)
{
    const json_t *own = json_object_get(status, "weight"), *all = json_object_get(status, "weights");
    struct wire_weights *weights = &device->weights;

    device->weight = (struct wire_weight){json_is_integer(own), (uint64_t)json_integer_value(own)};
    for (uint32_t i = 0; i < json_array_size(all) && i < WIRE_WEIGHTS_MAX; weights->count = ++i) {
        weights->node_ids[i] = number(json_array_get(all, i), "node_id");
        weights->values[i] = (uint64_t)json_integer_value(json_object_get(json_array_get(all, i), "weight"));
    }
}

/* Reads a lease length that q_json_lease() has written: a number of seconds, or a string for no limit. */
static uint32_t lease_s(const json_t *object, const char *key)
{
    return json_is_string(json_object_get(object, key)) ? WIRE_FOREVER_S : number(object, key);
}

static void read_rules(const json_t *status, struct device_facts *device)
{
    const json_t *heuristics = json_object_get(status, "heuristics");
    const char *result = q_json_string(heuristics, "result");

    device->has_rules = true;
    device->rules = facts_read_rules(q_json_string(status, "algorithm"), q_json_string(status, "tie_breaker"),
                                     q_json_string(heuristics, "mode"));
    device->keeps_active = json_is_true(json_object_get(status, "keeps_active_partition"));
    if (strcmp(result, wire_heuristics_name(WIRE_HEURISTICS_PASS)) == 0)
        device->heuristics = WIRE_HEURISTICS_PASS;
    if (strcmp(result, wire_heuristics_name(WIRE_HEURISTICS_FAIL)) == 0)
        device->heuristics = WIRE_HEURISTICS_FAIL;
}

static void read_vote(const json_t *status, struct device_facts *device)
{
    const json_t *vote = json_object_get(status, "vote"),
                 *without = json_object_get(status, "without_arbiter");

    device->votes_yes = strcmp(q_json_string(vote, "cast"), "yes") == 0;
    snprintf(device->why, sizeof(device->why), "%s", q_json_string(vote, "why"));
    device->cause = cause_read(q_json_string(vote, "cause"));
    snprintf(device->without_arbiter, sizeof(device->without_arbiter), "%s", q_json_string(without, "text"));
    device->lease_ms = number(json_object_get(status, "timing"), "lease_ms");
    device->lease_left_ms = number(vote, "lease_left_ms");
    device->extended_left_s = lease_s(without, "extended_left");
    if (device->cause.vote == VOTE_FORCED) /* a forced vote lasts until the ring changes */
        device->extended_left_s = WIRE_FOREVER_S;
    device->elected = json_is_true(json_object_get(without, "elected"));
    device->promised = !device->elected && json_is_true(json_object_get(without, "promised"));
    device->election_is_blocked = json_is_true(json_object_get(without, "election_blocked"));
    device->has_agreement = lease_s(without, "available") > 0 && device->extended_left_s == 0 &&
                            !device->elected && !device->promised;
}

static void read_json(const json_t *status, struct device_facts *device)
{
    const json_t *arbiter = json_object_get(status, "arbiter");

    device->is_ours = true;
    read_rules(status, device);
    read_vote(status, device);
    read_weights(status, device);
    device->connected = strcmp(q_json_string(arbiter, "state"), "connected") == 0;
    device->arbiter_is_ours = device->connected && json_is_true(json_object_get(arbiter, "honours_leases"));
    snprintf(device->arbiter, sizeof(device->arbiter), "%s:%u", q_json_string(arbiter, "host"),
             (unsigned)number(arbiter, "port"));
    snprintf(device->presence, sizeof(device->presence), "%s", q_json_string(arbiter, "presence"));
    snprintf(device->address, sizeof(device->address), "%s", q_json_string(arbiter, "address"));
    device->presence_since = q_json_read_time_s(arbiter, "presence_since");
    device->was_closed_cleanly = json_is_true(json_object_get(arbiter, "closed_cleanly"));
    device->configured_ms = q_json_read_time_ms(status, "configured");
    device->has_reloaded = json_is_true(json_object_get(status, "reloaded"));
    device->arbiter_is_local = device->connected && json_is_true(json_object_get(arbiter, "is_local"));
    gather_conditions(status, &device->conditions);
}

/* Parses either device's status. Returns false if the answer is damaged, or there is no memory. */
static bool read_answer(struct control_answer *answer, struct device_facts *device)
{
    size_t budget = CONTROL_JSON_BUDGET;
    json_t *status = control_json(answer, &budget);

    if (status != NULL) {
        read_json(status, device);
        json_decref(status);
        return true;
    }
    q_buf_append_u8(&answer->body, '\0');
    if (!answer->body.failed)
        facts_read_upstream_device((const char *)q_buf_bytes(&answer->body), device);
    return device->has_rules;
}

void gather_device(struct facts *facts)
{
    /* Upstream's device ignores the word "json", and answers in text. */
    static const char request[] = "status verbose json\n";
    struct control_answer answer;

    if (!gather_wants_node()) {
        facts->device.state = SOURCE_ABSENT;
        return;
    }
    /*
     * The caller ends this process after timeout_ms. Wait longer than that for an answer, but give up on a
     * device that turns us away, which takes half of this time, early enough to say so.
     */
    control_ask(DEVICE_SOCKET, request, sizeof(request) - 1, facts->timeout_ms * 3 / 2, &answer);
    if (answer.outcome == CONTROL_OK && read_answer(&answer, &facts->device)) {
        facts->device.state = SOURCE_ANSWERS;
    } else if (answer.outcome == CONTROL_CANNOT_CONNECT) {
        facts->device.state = answer.is_denied ? SOURCE_DENIED : SOURCE_ABSENT;
    } else if (answer.outcome == CONTROL_REFUSED) {
        facts->device.state = SOURCE_ANSWERS; /* the device is still waiting for its configuration */
    }
    facts->device.is_busy = answer.outcome == CONTROL_NO_REPLY;
    control_answer_fini(&answer);
}
