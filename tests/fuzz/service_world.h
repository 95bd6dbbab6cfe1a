/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The environment of one core service in a fuzz target: clients that connect, send requests and leave, a ring
 * that delivers messages in order, and a clock.
 *
 * After every step it asserts that answers and events are complete and addressed to connected clients, that
 * no client gets more answers than it sent requests, and that ring messages can be sent. All output is
 * hashed, so that two runs of an input can be compared. A target embeds the world, calls world_init, and
 * makes every step through world_step.
 */
#ifndef QUORATE_TESTS_FUZZ_SERVICE_WORLD_H
#define QUORATE_TESTS_FUZZ_SERVICE_WORLD_H

#include "core/services/outbox.h"
#include "core/services/service.h"

#define WORLD_CLIENTS 4
#define WORLD_MESSAGES 64
#define WORLD_MESSAGE_SIZE 512

struct world_client {
    uint64_t conn; /* 0 if the client is not connected */
    unsigned owed; /* the number of unanswered requests */
};

struct world_message {
    uint8_t bytes[WORLD_MESSAGE_SIZE];
    size_t size;
};

struct service_world {
    const uint8_t *input;
    size_t input_size;
    void *service;
    void (*step)(void *service, const struct service_event *event, struct outbox *out);
    enum service_id id;
    uint32_t node_id;

    uint64_t now_ms;
    uint64_t next_conn;
    struct world_client clients[WORLD_CLIENTS];
    struct world_message messages[WORLD_MESSAGES]; /* this node's undelivered messages */
    size_t message_count;
    struct outbox out;
    unsigned sync_done_count; /* how often the service has finished a synchronisation */
    unsigned task_counts[OUTBOX_READY + 1];
    uint8_t answer[32]; /* the first bytes of the latest answer */
    uint64_t hash;
};

void world_init(struct service_world *world, enum service_id id, uint32_t node_id, const uint8_t *input,
                size_t size);
void world_fini(struct service_world *world);

/* Takes one byte from the input. Returns 0 after its end. */
uint8_t world_take(struct service_world *world);
/* Takes a number from the input: usually 0 to 24, and sometimes close to UINT32_MAX. */
uint32_t world_take_number(struct service_world *world);
/* Copies up to `size` bytes from the input, and returns how many. The rest of `bytes` is unchanged. */
size_t world_take_bytes(struct service_world *world, uint8_t *bytes, size_t size);
enum totem_order world_take_order(struct service_world *world);

void world_step(struct service_world *world, struct service_event event);
/* Checks and clears world->out. Use it after calling the service directly, without world_step(). */
void world_check(struct service_world *world);

void world_connect(struct service_world *world, unsigned client);
void world_gone(struct service_world *world, unsigned client);
/*
 * Sends a request, after connecting the client if necessary. `bytes` must have room for a header, whose size
 * field is set here: correctly if `is_whole`, and otherwise perhaps to a wrong value.
 */
void world_ask(struct service_world *world, unsigned client, uint8_t *bytes, size_t size, bool is_whole);
/* Delivers a ring message from `sender` to the service. */
void world_deliver(struct service_world *world, uint32_t sender, enum totem_order order, const uint8_t *bytes,
                   size_t size);

/* Delivers the oldest message that the service itself has sent, if there is one. */
void world_deliver_own(struct service_world *world);
/* Delivers one of the service's own messages if their queue is more than half full. */
void world_make_room(struct service_world *world);
/* Calls `run` twice, and asserts that it returns the same hash. Returns 0, for LLVMFuzzerTestOneInput(). */
int world_run_twice(uint64_t (*run)(const uint8_t *data, size_t size), const uint8_t *data, size_t size);
void world_mix(struct service_world *world, uint64_t number);

#endif
