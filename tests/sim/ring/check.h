/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs what every node of a simulated ring delivers, and checks the logs at the end of a run. check.c has the
 * rules. world.c fills the logs, and starts a new one each time a node boots.
 */
#ifndef QUORATE_TESTS_SIM_RING_CHECK_H
#define QUORATE_TESTS_SIM_RING_CHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/totem/totem.h"

#define CHECK_NODES_MAX 8
#define CHECK_FAILURE_SIZE 256

/* Identifies a message uniquely within a run. */
struct check_message {
    uint32_t sender;
    uint32_t incarnation;
    uint32_t stream; /* 0: synchronisation, 1: application; each is ordered separately */
    uint32_t number;
    uint32_t size;
};

#define CHECK_STREAMS 2

/* A node's time in one ring. */
struct check_stay {
    struct totem_ring_id ring;
    uint32_t members;   /* a bit for each node ID */
    uint32_t came_with; /* members of the transitional change that led here, as bits */
    /*
     * The messages [first, change) were delivered in the regular configuration, and [change, end) in the
     * transitional configuration that ended it.
     */
    size_t first;
    size_t change;
    size_t end;
    bool changed; /* the transitional change was delivered */
    /* The regular change was delivered too: the node is in the ring `next`, together with `went_with`. */
    bool ended;
    uint32_t went_with;
    struct totem_ring_id next;
};

struct check_log {
    struct check_log *next;
    uint32_t node;
    uint32_t incarnation;
    bool died; /* the node died, so it may not have delivered its last messages */
    struct check_message *messages;
    size_t message_count;
    size_t message_capacity;
    struct check_stay *stays;
    size_t stay_count;
    size_t stay_capacity;
    struct check_message *sent;
    size_t sent_count;
    size_t sent_capacity;
    uint32_t trans_members; /* the members of the transitional change, while in_change */
    bool in_change;
};

struct check {
    struct check_log *logs;
    char failure[CHECK_FAILURE_SIZE]; /* the first failure, or "" */
};

void check_init(struct check *check);
void check_fini(struct check *check);

struct check_log *check_new_log(struct check *check, uint32_t node, uint32_t incarnation);
void check_sent(struct check_log *log, struct check_message message);
void check_delivered(struct check *check, struct check_log *log, struct check_message message);
void check_changed(struct check *check, struct check_log *log, const struct totem_action *change);

void check_fail(struct check *check, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Checks order, virtual synchrony and self-delivery at the end of a run. */
void check_finish(struct check *check);

#endif
