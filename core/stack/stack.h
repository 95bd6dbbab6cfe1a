/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A whole node of a cluster as one pure machine: the ring (core/totem), the synchronisation and the services
 * (core/services) over one map of keys. The shell turns datagrams, time, local clients and signals into
 * events, hands each to stack_step and carries out the actions that come back. Nothing here reads a clock, a
 * socket or a file, so the daemon, the simulator and the fuzzers run the same node.
 *
 *   datagrams ─► totem ─► messages ─► sync | cmap cfg cpg votequorum ─► answers, events ─► clients
 *                  ▲                              │  └─► quorum ─► events
 *                  └───────── multicasts ─────────┘
 *
 * Contract of the shell:
 *  - START comes first and once; time is monotonic milliseconds and never goes back.
 *  - `ring` is carried out before `services`, each in its order; DELIVER and CHANGE in it have already been
 *    handled and are not for the shell. What items point to stays valid until stack_actions_reset, except for
 *    datagrams and requests of the event, which the shell owns and must keep as long as the actions.
 *  - PERSIST must succeed before the actions after it are carried out; if it fails, stop the process.
 *  - stack_admits decides for each client whether it may connect; service 4 and those that are not loaded
 *    have no listening socket. A client's first event is CONNECT, its last is GONE.
 *  - Each request to cfg comes with the current `links`, so that the answer is up to date.
 *  - OUTBOX_RELOAD is answered by RELOADED, in a later step; OUTBOX_EXIT ends the loop.
 *  - A step that lacks memory does not return, but ends the process (common/base/alloc.h).
 */
#ifndef QUORATE_CORE_STACK_STACK_H
#define QUORATE_CORE_STACK_STACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/conf_map.h"
#include "core/config/core_config.h"
#include "core/services/link_status.h"
#include "core/services/outbox.h"
#include "core/services/service.h"
#include "core/totem/totem.h"

struct stack;

#define STACK_NEVER UINT64_MAX

enum stack_event_type {
    STACK_EV_START, /* ring_seq: as persisted last, 0 if nothing */
    STACK_EV_DATAGRAM,
    STACK_EV_CONNECT, /* a client, which has been admitted */
    STACK_EV_REQUEST,
    STACK_EV_GONE,
    STACK_EV_DELAY_ENDED, /* TOTEM_EV_DELAY_ENDED */
    STACK_EV_LINK_UP,     /* udp, udpu: the interface has come back */
    STACK_EV_REACHABLE,   /* knet: some node has become reachable */
    STACK_EV_RELOADED,    /* the files have been read again; next NULL: they are refused */
    STACK_EV_SHUTDOWN,    /* a signal: leave cleanly, whatever clients say */
    STACK_EV_TIME
};

struct stack_event {
    enum stack_event_type type;
    uint64_t now_ms;
    uint64_t wall_ms;   /* time of day, for people only */
    uint32_t random;    /* any value */
    const char *source; /* DATAGRAM: the sender's address, for the log; NULL: the transport does not say */
    union {
        uint64_t ring_seq;
        struct {
            const uint8_t *bytes;
            size_t size;
        } datagram;
        struct {
            uint64_t conn;
            enum service_id service;
            bool is_guest;        /* CONNECT, REQUEST: a user who was admitted and is not root (service.h) */
            uint32_t pid;         /* CONNECT */
            const uint8_t *bytes; /* REQUEST: the bytes that have arrived, whatever their size field says */
            size_t size;
            struct link_status_table links; /* REQUEST to cfg: how the transport sees the nodes */
        } client;
        struct {
            struct conf_map *map;
            const struct core_config *next; /* checked (config_reload.h); the stack keeps the pointer */
            bool has_new_key;               /* transport_has_new_key() */
            const char *reason;             /* why they are refused, for the administrator */
        } reloaded;
    } u;
};

struct stack_actions {
    struct totem_actions ring;
    struct outbox services;
};

void stack_actions_init(struct stack_actions *actions);
void stack_actions_fini(struct stack_actions *actions);
void stack_actions_reset(struct stack_actions *actions);

struct stack_start {
    /* read without errors and checked for a start; stays until RELOADED or the end */
    const struct core_config *config;
    struct conf_map *map;           /* the keys of its files */
    uint32_t stored_expected_votes; /* OUTBOX_STORE_EXPECTED of a former run, 0: none */
};

/* Creates the stack. Returns Q_ERR_INVALID if the configuration has more keys than the map takes. */
enum q_err stack_new(struct stack **stack, const struct stack_start *start);
void stack_free(struct stack *stack);

/* Applies one event; appends what must be done. */
void stack_step(struct stack *stack, const struct stack_event *event, struct stack_actions *out);

/* When STACK_EV_TIME is due; coming early or late is harmless. */
uint64_t stack_deadline_ms(const struct stack *stack);

/* Asserts the invariants (tests, simulator, fuzzers). */
void stack_check(const struct stack *stack);

/* ---- what the shell asks ------------------------------------------------------------------------------- */

/* Spec corosync-ipc.md section 1.3. */
enum stack_admission {
    STACK_ADMIT,
    STACK_NOT_YET,    /* the first synchronisation has not ended: -EAGAIN */
    STACK_NOT_LOADED, /* -ENOSYS */
    STACK_REFUSE      /* -EACCES */
};
enum stack_admission stack_admits(const struct stack *stack, enum service_id service, uint32_t uid,
                                  uint32_t gid);
bool stack_has_service(const struct stack *stack, enum service_id service);

/* How fast clients of a service may send requests (section 1.5); asked after each step. */
enum stack_flow { STACK_FLOW_OFF, STACK_FLOW_SLOW, STACK_FLOW_NORMAL, STACK_FLOW_FAST };
enum stack_flow stack_flow(const struct stack *stack, enum service_id service);

/*
 * Checks a configuration that has passed config_reload_check against the running members. Q_ERR_INVALID:
 * refused, `report` says why. Q_ERR_NO_MEMORY.
 */
enum q_err stack_check_reload(struct stack *stack, const struct core_config *next, const struct conf_map *map,
                              struct conf_report *report);

/* The live map. */
const struct cmap_store *stack_keys(const struct stack *stack);
/* The ring's settings from the keys, as far as they could be applied. */
const struct totem_settings *stack_ring_settings(const struct stack *stack);

/*
 * Returns whether the next step will read the statistics, so that the shell has to update its part of them
 * (transport, clients) first. `conn` is the client whose request comes next, or 0 before a TIME event.
 */
bool stack_wants_statistics(const struct stack *stack, uint64_t conn);
struct cmap_store *stack_statistics(struct stack *stack);

void stack_get_ring(const struct stack *stack, struct totem_status *status);
bool stack_is_quorate(const struct stack *stack);
/* The next ring has not formed yet, or synchronises and may lack the votes for a quorum. */
bool stack_ring_is_forming(const struct stack *stack);

#endif
