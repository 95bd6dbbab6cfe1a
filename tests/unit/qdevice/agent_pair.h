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
/* A message that is under way when the group changes is lost. */
void tell_group(void);
void tell_ring(uint32_t id);
void set_ring(bool whole);
void start(uint32_t id, uint32_t setting_s, bool damaged);
void restart(uint32_t id);
void receive(uint32_t id, const uint8_t *bytes, size_t size);
bool deliver_from(uint32_t id);
/* The rule that everything rests on. It must hold even if the other node restarts right now. */
void check_safety(void);
/* Delivers at most this many messages and results of writes. False: there were fewer. */
bool advance(unsigned count);
void settle(void);
void pass(uint64_t ms);
void wait_for_election(void);
void reach_arbiter(uint32_t id);
void set_heuristics(uint32_t id, enum wire_heuristics result);
/* Returns the refusal, if there is one. */
const char *confirm_off(uint32_t id, uint32_t off_id);
void assert_elected(uint32_t id);
void assert_no_election(void);
int tear_down(void **state);
/* Both devices have just started, in one ring, and have not reached the arbiter. */
int set_up(void **state);

#endif
