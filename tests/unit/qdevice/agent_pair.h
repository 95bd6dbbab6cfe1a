/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two agents with their disks, wired together through a ring and a process group. Messages and writes wait
 * until the test lets them finish. Arrays are indexed by node ID.
 */
#ifndef QUORATE_TESTS_UNIT_QDEVICE_AGENT_PAIR_H
#define QUORATE_TESTS_UNIT_QDEVICE_AGENT_PAIR_H

#include "tests/unit/qdevice/agent_driver.h"

#define DELAY_MS 1000
#define OTHER(id) (3 - (id))

extern struct agent_driver d[3];
extern struct agent_stored disk[3];
extern bool disk_fails[3];
extern bool is_whole;
extern uint64_t ring_seq, now_ms;

struct agent_status status(uint32_t id);
bool is_elected(uint32_t id);
/* Tells both agents the members of their process group, and drops all undelivered messages. */
void tell_group(void);
void tell_ring(uint32_t id);
void set_ring(bool whole);
void start(uint32_t id, uint32_t setting_s, bool damaged);
void restart(uint32_t id);
void receive(uint32_t id, const uint8_t *bytes, size_t size);
bool deliver_from(uint32_t id);
/*
 * Asserts that if one node is elected, the other casts NO and has its promise on disk, to survive a restart.
 */
void check_safety(void);
/* Completes up to `count` message deliveries and disk writes. Returns false if there were fewer. */
bool advance(unsigned count);
void settle(void);
void pass(uint64_t ms);
void wait_for_election(void);
void reach_arbiter(uint32_t id);
void set_heuristics(uint32_t id, enum wire_heuristics result);
/* Confirms on node `id` that `off_id` is off. Returns the reason for a refusal, or NULL. */
const char *confirm_off(uint32_t id, uint32_t off_id);
void assert_elected(uint32_t id);
void assert_no_election(void);
int tear_down(void **state);
/* Starts both devices in one ring, without a connection to the arbiter. */
int set_up(void **state);

#endif
