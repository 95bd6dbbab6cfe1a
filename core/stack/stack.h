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
    STACK_EV_START, /* u.ring_seq is the stored ring number, or 0 */
    STACK_EV_DATAGRAM,
    STACK_EV_CONNECT, /* an admitted client has connected */
    STACK_EV_REQUEST,
    STACK_EV_GONE,
    STACK_EV_DELAY_ENDED, /* the time of a TOTEM_ACT_DELAY is over */
    STACK_EV_LINK_UP,     /* udp, udpu: the interface has come back */
    STACK_EV_REACHABLE,   /* knet: some node has become reachable */
    /* The files have been read again. u.reloaded.next is NULL if they were refused. */
    STACK_EV_RELOADED,
    STACK_EV_SHUTDOWN, /* a signal has arrived: leave cleanly, without asking clients */
    STACK_EV_TIME
};

struct stack_event {
    enum stack_event_type type;
    uint64_t now_ms;
    uint64_t wall_ms; /* the time of day, only for display */
    uint32_t random;  /* a random number; its quality does not matter */
    /* For DATAGRAM: the sender's address for the log, or NULL if the transport does not provide it. */
    const char *source;
    union {
        uint64_t ring_seq;
        struct {
            const uint8_t *bytes;
            size_t size;
        } datagram;
        struct {
            uint64_t conn;
            enum service_id service;
            bool is_guest;        /* for CONNECT and REQUEST: the client is not root */
            uint32_t pid;         /* for CONNECT: the client's PID */
            const uint8_t *bytes; /* REQUEST: the bytes that have arrived, whatever their size field says */
            size_t size;
            struct link_status_table links; /* REQUEST to cfg: how the transport sees the nodes */
        } client;
        struct {
            struct conf_map *map;
            /*
             * The new configuration, already checked, or NULL if it was refused. The stack keeps the pointer.
             */
            const struct core_config *next;
            bool has_new_key;   /* the result of transport_has_new_key() */
            const char *reason; /* why the files were refused, for the administrator */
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
    /* A configuration that has passed config_start_check(). It must stay valid until a reload replaces it. */
    const struct core_config *config;
    struct conf_map *map;           /* the keys from the configuration files */
    uint32_t stored_expected_votes; /* what OUTBOX_STORE_EXPECTED saved before the restart, or 0 */
};

/* Creates the stack. Returns Q_ERR_INVALID if the configuration has more keys than the map takes. */
enum q_err stack_new(struct stack **stack, const struct stack_start *start);
void stack_free(struct stack *stack);

/* Applies one event, and appends what must be done to `out`. */
void stack_step(struct stack *stack, const struct stack_event *event, struct stack_actions *out);

/* Returns when the next STACK_EV_TIME is due. Delivering that event early or late is harmless. */
uint64_t stack_deadline_ms(const struct stack *stack);

/* Asserts the invariants. It is meant for tests, the simulator and fuzzers. */
void stack_check(const struct stack *stack);

/* ---- what the shell asks ------------------------------------------------------------------------------- */

/* Whether a client may connect, and the error it gets if not (docs/spec/corosync-ipc.md section 1.3). */
enum stack_admission {
    STACK_ADMIT,
    STACK_NOT_YET,    /* the first synchronisation has not ended: -EAGAIN */
    STACK_NOT_LOADED, /* the service is not running: -ENOSYS */
    STACK_REFUSE      /* the user is not allowed: -EACCES */
};
enum stack_admission stack_admits(const struct stack *stack, enum service_id service, uint32_t uid,
                                  uint32_t gid);
bool stack_has_service(const struct stack *stack, enum service_id service);

/*
 * How fast a service's clients may send (docs/spec/corosync-ipc.md section 1.5). The shell asks after each
 * step.
 */
enum stack_flow { STACK_FLOW_OFF, STACK_FLOW_SLOW, STACK_FLOW_NORMAL, STACK_FLOW_FAST };
enum stack_flow stack_flow(const struct stack *stack, enum service_id service);

/*
 * Checks that a reload is safe for the other members of the ring. `next` must have passed
 * config_reload_check(). Fails with Q_ERR_INVALID if the reload is refused, and `report` then says why. May
 * also fail with Q_ERR_NO_MEMORY.
 */
enum q_err stack_check_reload(struct stack *stack, const struct core_config *next, const struct conf_map *map,
                              struct conf_report *report);

/* Returns the running daemon's map of keys. */
const struct cmap_store *stack_keys(const struct stack *stack);
/* Returns the ring's settings in effect. Invalid values that clients have set in the keys are not applied. */
const struct totem_settings *stack_ring_settings(const struct stack *stack);

/*
 * Returns whether the next step will read the statistics, so that the shell has to update its part of them
 * (transport, clients) first. `conn` is the client whose request comes next, or 0 before a TIME event.
 */
bool stack_wants_statistics(const struct stack *stack, uint64_t conn);
struct cmap_store *stack_statistics(struct stack *stack);

void stack_get_ring(const struct stack *stack, struct totem_status *status);
bool stack_is_quorate(const struct stack *stack);
/* Returns whether the next ring has yet to form, or is synchronising and may lack the votes for a quorum. */
bool stack_ring_is_forming(const struct stack *stack);

#endif
