/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to core/stack: the state machines that make up a node (stack.h), and the functions that its files
 * share, grouped by the file that defines them.
 */
#ifndef QUORATE_CORE_STACK_STACK_INTERNAL_H
#define QUORATE_CORE_STACK_STACK_INTERNAL_H

#include "core/services/cfg/cfg.h"
#include "core/services/cmap/service.h"
#include "core/services/cpg/cpg.h"
#include "core/services/message_queue.h"
#include "core/services/quorum.h"
#include "core/services/sync.h"
#include "core/services/votequorum/votequorum.h"
#include "core/stack/stack.h"

#define STACK_FUNCTIONS_MAX 8 /* the most message types that a service may have */

/* The stages of leaving the ring. */
enum stack_leaving {
    STACK_STAYING,
    STACK_ASKED,    /* a shutdown was requested, and waits for a synchronised ring */
    STACK_TELLING,  /* cfg is announcing the shutdown to the other nodes */
    STACK_FLUSHING, /* the queued messages are being sent */
    STACK_GONE
};

/* A time in which this process did not run (stall.c). */
struct stall {
    uint64_t wall_ms; /* when it ended */
    uint64_t delay_ms;
};

#define STALLS_MAX 10

/* An upper bound on the bytes that a service adds to a client's message. */
#define ENVELOPE_SIZE 4096

struct stack {
    uint32_t me;
    const struct core_config *config;
    struct totem_settings settings; /* the ring's settings in effect */
    uint32_t stored_expected_votes;
    uint64_t now_ms;
    uint32_t random;
    struct stack_actions *out; /* the actions of the current step */
    size_t ring_done;          /* items of out->ring that have been handled */
    size_t services_done;      /* items of out->services that have been handled */

    struct cmap_store keys;
    struct cmap_changes changes;

    struct totem *totem;
    struct sync sync;
    struct actions sync_actions;
    struct node_set transitional; /* the members in the last transitional change */
    bool synchronising;           /* from a membership change until its synchronisation ends */
    bool synced_is_due;           /* the ring has yet to get TOTEM_EV_SYNCED */
    bool was_ready;
    /* The time spent on new rings since a synchronisation last ended (overdue.c). */
    uint64_t forming_ms;
    /* After a pause, the time at which the other nodes drop this node (overdue.c). Otherwise STACK_NEVER. */
    uint64_t dropped_ms;

    struct cmap_service *cmap;
    struct cfg *cfg;
    struct cpg *cpg;
    struct quorum *quorum;
    struct votequorum *votequorum; /* NULL if quorum.provider is not set */

    bool is_outdated;                  /* this node leaves because another has a higher config_version */
    struct message_queue backlog;      /* messages that the ring has no room for yet */
    struct message_queue sync_backlog; /* like `backlog`, for the messages of sync.h */
    struct link_status_table links;    /* borrowed from the current request */
    struct {
        uint64_t sent, received;
    } counters[SERVICE_COUNT][STACK_FUNCTIONS_MAX];
    bool counters_changed;
    struct totem_counters cleared;   /* the counters when a client last cleared them */
    struct stall stalls[STALLS_MAX]; /* newest first */
    size_t stall_count;

    enum stack_leaving leaving;
    uint64_t leave_deadline_ms;
    enum stack_flow flow; /* cpg's request rate, which depends on the ring's queue */
};

/* ---- ring.c: between the ring and the services ---- */

void ring_step(struct stack *stack, struct totem_event *event);
void ring_carry_out(struct stack *stack, const struct totem_action *action);
/* Sends a service's OUTBOX_MULTICAST to the ring, or adds it to the backlog if the ring has no room. */
void ring_multicast(struct stack *stack, const struct outbox_item *item);
void ring_send_backlog(struct stack *stack);
/* Sends a message of the synchronisation itself, in the Totem group "sync". */
void ring_send_sync(struct stack *stack, const uint8_t *bytes, size_t size);
void ring_synced(struct stack *stack);

/* ---- sync_driver.c: the synchronisation calls the services ---- */

void sync_driver_begin(struct stack *stack, const struct totem_action *change);
void sync_driver_abort(struct stack *stack);
void sync_driver_on_message(struct stack *stack, uint32_t sender, const uint8_t *bytes, size_t size);
void sync_driver_on_done(struct stack *stack, uint32_t service);

/* ---- keys.c: the map ---- */

/* Fills the map at the start. Returns Q_ERR_INVALID if the keys do not fit. */
enum q_err keys_start(struct stack *stack, const struct stack_start *start);

void keys_tell(struct stack *stack);
void keys_on_changed(struct stack *stack, const char *name);
void keys_on_reloaded(struct stack *stack, const struct stack_event *event);
/* Writes the message counters to the keys runtime.services.*, if they have changed. */
void keys_refresh_counters(struct stack *stack);
/* Passes the configuration and the live keys to votequorum; the first call starts it. */
void keys_configure_votequorum(struct stack *stack);

/* ---- statistics.c: the ring's part of the map of statistics ---- */

void statistics_refresh(struct stack *stack);
/* Resets the statistics that `what`, the text of an OUTBOX_CLEAR_STATS, names. */
void statistics_clear(struct stack *stack, const char *what);

/* ---- stall.c: pauses of this process ---- */

/* Logs and records a pause since the last step. Call it before stack->now_ms is updated. */
void stall_notice(struct stack *stack, uint64_t now_ms, uint64_t wall_ms);
void stall_clear(struct stack *stack);

/* ---- overdue.c: a new ring takes too long ---- */

/* Suspends the quorum after a long pause, or if a ring is overdue. Call it before stack->now_ms changes. */
void overdue_check(struct stack *stack, uint64_t now_ms);
/* Notes that the synchronisation of a new ring has begun. */
void overdue_on_ring(struct stack *stack);
/* Ends a suspension, unless the ring is gone again. Call it before votequorum reports a synchronisation. */
void overdue_on_votes_counted(struct stack *stack);
uint64_t overdue_deadline_ms(const struct stack *stack);

/* ---- requests.c: clients ---- */

/* Tells a service that a client has connected or gone. `type` is SERVICE_EV_CONNECT or SERVICE_EV_GONE. */
void requests_on_client(struct stack *stack, const struct stack_event *event, enum service_event_type type);
void requests_on_request(struct stack *stack, const struct stack_event *event);

/* ---- stack.c ---- */

/* Passes an event to a service. Nothing happens for a service that is not loaded. */
void stack_service_step(struct stack *stack, enum service_id service, struct service_event *event);

#endif
