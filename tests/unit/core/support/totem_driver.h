/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives one ring state machine event by event, for the tests of core/totem. It is node 1 or 2 of two, with a
 * token timeout of 1000 ms. Also provides the datagrams that an upstream node 2 sent when it joined over
 * udpu.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_TOTEM_DRIVER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_TOTEM_DRIVER_H

#include "core/totem/totem.h"

#define TEXT_SIZE 8192
#define SENT_MAX 64

struct sent {
    uint32_t target;
    size_t size;
    uint8_t bytes[4096];
};

extern struct totem *ring;
extern uint32_t next_random; /* the random value that step() passes with each event */
extern uint64_t now_ms;
/* The actions of the last step, except datagrams, as text: "persist 9; transitional 1.9 [1] -[] +[]; ...". */
extern char happened[TEXT_SIZE];
extern char warnings[TEXT_SIZE];   /* the warnings that the last step has logged */
extern struct sent sent[SENT_MAX]; /* the datagrams of the last step */
extern size_t sent_count;
extern uint32_t delay_us;            /* the token delay that the last step has requested, or 0 */
extern struct totem_message message; /* the result of decode_sent() */

extern const char *const node2_join;
extern const char *const node2_commit;
extern const char *const node2_commit_again;

int set_up(void **state);
int set_up_as_2(void **state);
int tear_down(void **state);

enum q_err step(struct totem_event event);
void start(void);
void send_text(const char *text);
void synced(void);
void delay_over(void);
void wait_for_deadline(void);
enum totem_state state_of_ring(void);

void receive_bytes(const uint8_t *bytes, size_t size);
void receive(const char *hex);
/* Receives a token of ring 1.9 from node 2. */
void receive_token(uint32_t token_seq, uint32_t seq, uint32_t aru, uint32_t aru_node);
/* Receives a multicast of ring 1.9 from node 2, whose frame has `text` as its only item. */
void receive_text(uint32_t seq, const char *text);
void receive_text_from(uint32_t sender, uint32_t seq, const char *text);
/* Encodes the datagram that receive_text_from() would deliver, and returns its size. */
size_t encode_text(uint8_t bytes[256], uint32_t sender, uint32_t seq, const char *text);

/*
 * Asserts that datagram `index` of the last step went to `target`, and has these bytes. The header's target
 * field is ignored, because it is garbage in captures from udpu.
 */
void assert_sent(size_t index, uint32_t target, const char *hex);
void decode_sent(size_t index, enum totem_type type);

/* Starts a ring alone and sends eight messages, as node 1 had done in the capture before node 2 joined. */
void be_the_captured_node(void);
/* Replays node 2's captured datagrams, until node 1 forwards its first token in the completed ring. */
void join_node_2(void);

#endif
