/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/unit/qdevice/agent_pair.h"

#include <string.h>

#include "tests/unit/support/unit.h"

struct agent_driver d[3];
struct agent_stored disk[3];
bool disk_fails[3];
bool is_whole;
uint64_t ring_seq, now_ms;
static uint64_t instance;

struct agent_status status(uint32_t id)
{
    return agent_driver_status(&d[id]);
}

bool is_elected(uint32_t id)
{
    return !d[id].stopped && status(id).elected;
}

void tell_group(void)
{
    for (uint32_t id = 1; id <= 2; id++) {
        const uint32_t members[] = {id, OTHER(id)};
        bool has_other = is_whole && d[OTHER(id)].joined && !d[OTHER(id)].stopped;
        struct agent_event event = {.type = AGENT_EV_GROUP, .u.group = {members, has_other ? 2 : 1}};

        d[id].multicast_count = 0;
        if (d[id].joined && !d[id].stopped)
            agent_driver_step(&d[id], &event);
    }
}

void tell_ring(uint32_t id)
{
    agent_driver_nodelist(&d[id], is_whole ? "1,2" : id == 1 ? "1" : "2", ring_seq);
    agent_driver_quorum(&d[id], is_whole);
}

void set_ring(bool whole)
{
    is_whole = whole;
    ring_seq += 4;
    for (uint32_t id = 1; id <= 2; id++)
        if (!d[id].stopped)
            tell_ring(id);
    tell_group();
}

void start(uint32_t id, uint32_t setting_s, bool damaged)
{
    struct agent_event event = {.type = AGENT_EV_RESTORED, .u.restored = {disk[id], damaged}};

    agent_driver_fini(&d[id]);
    agent_driver_init(&d[id], true);
    d[id].now_ms = now_ms;
    d[id].config.node_id = id;
    d[id].config.instance = ++instance;
    d[id].config.without_arbiter_s = setting_s;
    d[id].config.election_delay_ms = DELAY_MS;
    agent_driver_config(&d[id]);
    agent_driver_step(&d[id], &event);
    tell_ring(id);
    tell_group();
}

void restart(uint32_t id)
{
    start(id, WIRE_FOREVER_S, false);
}

void receive(uint32_t id, const uint8_t *bytes, size_t size)
{
    struct agent_event event = {.type = AGENT_EV_GROUP_MESSAGE,
                                .u.group_message = {OTHER(id), {bytes, size}}};

    agent_driver_step(&d[id], &event);
}

bool deliver_from(uint32_t id)
{
    struct agent_driver_multicast first = d[id].multicasts[0];

    if (d[id].multicast_count == 0)
        return false;
    memmove(d[id].multicasts, d[id].multicasts + 1, --d[id].multicast_count * sizeof(first));
    if (!d[OTHER(id)].stopped)
        receive(OTHER(id), first.bytes, first.size);
    return true;
}

static bool finish_write(uint32_t id)
{
    if (!d[id].is_storing || d[id].stopped)
        return false;
    if (!disk_fails[id])
        disk[id] = d[id].storing;
    agent_driver_stored(&d[id], !disk_fails[id]);
    return true;
}

void check_safety(void)
{
    for (uint32_t id = 1; id <= 2; id++) {
        uint32_t other = OTHER(id);

        if (!is_elected(id))
            continue;
        assert_true(disk[other].promise != 0);
        assert_true(!d[other].is_storing || d[other].storing.promise != 0);
        assert_false(status(other).elected);
        assert_int_equal(d[other].cast, AGENT_CAST_NO);
        assert_int_equal(d[other].until_ms, 0);
    }
}

bool advance(unsigned count)
{
    for (; count > 0; count--) {
        if (!deliver_from(1) && !deliver_from(2) && !finish_write(1) && !finish_write(2))
            return false;
        check_safety();
    }
    return true;
}

void settle(void)
{
    assert_false(advance(100));
}

void pass(uint64_t ms)
{
    now_ms += ms;
    for (uint32_t id = 1; id <= 2; id++)
        agent_driver_pass_answered(&d[id], ms);
}

void wait_for_election(void)
{
    settle();
    pass(DELAY_MS);
    settle();
}

void reach_arbiter(uint32_t id)
{
    for (int i = 0; i < 1000 && status(id).link != AGENT_RESOLVING; i++)
        pass(10);
    agent_driver_resolved(&d[id], 1);
    agent_driver_event(&d[id], AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d[id], WIRE_TLS_REQUIRED);
    agent_driver_event(&d[id], AGENT_EV_SECURED);
    agent_driver_init_reply(&d[id], WIRE_ERROR_NONE);
    agent_driver_vote(&d[id], WIRE_VOTE_ACK, ring_seq);
    assert_int_equal(status(id).link, AGENT_READY);
}

void set_heuristics(uint32_t id, enum wire_heuristics result)
{
    d[id].config.heuristics_active = true;
    agent_driver_config(&d[id]);
    agent_driver_heuristics(&d[id], AGENT_RUN_REGULAR, result);
}

const char *confirm_off(uint32_t id, uint32_t off_id)
{
    struct agent_event event = {.type = AGENT_EV_CONFIRM_OFF, .u.confirm_off.nodes = {1, {off_id}}};
    const char *refusal = agent_check_confirm_off(d[id].agent, &event.u.confirm_off);

    agent_driver_step(&d[id], &event);
    return refusal;
}

void assert_elected(uint32_t id)
{
    assert_true(is_elected(id));
    assert_int_equal(d[id].cast, AGENT_CAST_YES);
    assert_false(status(id).promised);
    check_safety();
}

void assert_no_election(void)
{
    for (uint32_t id = 1; id <= 2; id++) {
        assert_false(status(id).elected);
        assert_false(status(id).promised);
        assert_int_equal(disk[id].promise, 0);
        assert_int_equal(disk[id].promised_to, 0);
    }
}

int tear_down(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= 2; id++)
        agent_driver_fini(&d[id]);
    memset(d, 0, sizeof(d));
    return 0;
}

int set_up(void **state)
{
    tear_down(state);
    memset(disk, 0, sizeof(disk));
    memset(disk_fails, 0, sizeof(disk_fails));
    is_whole = true;
    ring_seq = 8;
    now_ms = 1000000;
    for (uint32_t id = 1; id <= 2; id++)
        restart(id);
    settle();
    return 0;
}
