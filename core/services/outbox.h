/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordered list of the services' actions: answers and events for clients, multicasts, log lines, and tasks
 * for the daemon. Pure; there is one per daemon. Services append to it, the stack sends the multicasts, and
 * the shell carries out the rest and resets it.
 *
 * An item's head is copied into the outbox. Its body, such as a delivered message or a request, is only
 * borrowed. The body must stay valid until the outbox is reset or, for MULTICAST, until the end of the step.
 */
#ifndef QUORATE_CORE_SERVICES_OUTBOX_H
#define QUORATE_CORE_SERVICES_OUTBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/actions.h"
#include "core/cmap/cs_error.h"

enum outbox_type {
    /* Send `conn` the answer to its request. The bytes include the IPC header. */
    OUTBOX_ANSWER,
    /* Send `conn` an event. The bytes include the IPC header. */
    OUTBOX_EVENT,
    /* Send a message to all nodes, including this node. The bytes include the header from service.h. */
    OUTBOX_MULTICAST,
    /* `service` has finished its part of the synchronisation. */
    OUTBOX_SYNC_DONE,
    /* Log a line. The head is the text, with a terminator that head_size does not count. */
    OUTBOX_NOTE,
    /* Carry out `task`. Its arguments are `number` and a text, which is stored as for OUTBOX_NOTE. */
    OUTBOX_TASK
};

enum outbox_task {
    OUTBOX_RELOAD, /* reload the configuration, and answer with STACK_EV_RELOADED */
    OUTBOX_REOPEN_LOGS,
    /* The stack is to shut down cleanly. `number` is 1 if this node does not belong in the ring. */
    OUTBOX_LEAVE,
    OUTBOX_EXIT, /* the ring has been left: end with status 0 */
    /* Exit at once with an error, without leaving the ring. The text gives the reason. */
    OUTBOX_DIE,
    OUTBOX_CRYPTO_USE,    /* knet: send with the new key from now on */
    OUTBOX_CRYPTO_FORGET, /* knet: the previous key is no longer needed */
    /* A client has changed the cmap key that the text names. Both the stack and the shell react. */
    OUTBOX_KEY_CHANGED,
    /* Store `number`, the highest expected votes seen, on disk. */
    OUTBOX_STORE_EXPECTED,
    /* Reset the statistics that the text names: knet, ipc, totem, schedmiss or all. */
    OUTBOX_CLEAR_STATS,
    /* Delete a client's zero-copy buffer. The text is its path. */
    OUTBOX_UNLINK_FILE,
    OUTBOX_READY /* the first synchronisation has ended: clients may connect */
};

struct outbox_item {
    enum outbox_type type;
    int priority;          /* for NOTE: a priority of syslog(3) */
    enum outbox_task task; /* for TASK */
    uint32_t service;      /* for NOTE and SYNC_DONE: an enum service_id */
    bool for_this_ring;    /* MULTICAST: obsolete once the membership has changed */
    uint64_t conn;         /* for ANSWER and EVENT: the recipient */
    uint64_t number;       /* for TASK: its argument */
    size_t head_offset;
    size_t head_size;
    const uint8_t *body; /* may be NULL */
    size_t body_size;
};

struct outbox {
    /* The list holds items of struct outbox_item, and their heads as its data. */
    struct actions list;
};

void outbox_init(struct outbox *out);
void outbox_fini(struct outbox *out);
/* Empties the outbox for the next step. */
void outbox_reset(struct outbox *out);

/* Appends an item that is zeroed except for its type. The result is valid until the next item is added. */
struct outbox_item *outbox_add(struct outbox *out, enum outbox_type type);
/* Extends the newest item's head by `size` zeroed bytes, and returns them. Valid until the next call. */
uint8_t *outbox_head(struct outbox *out, size_t size);
/* Sets the body of the newest item; the bytes are borrowed. */
void outbox_body(struct outbox *out, const uint8_t *body, size_t size);
/* Sends the newest item, an event, to another connection too. The bytes are not copied. */
void outbox_repeat(struct outbox *out, uint64_t conn);
const struct outbox_item *outbox_at(const struct outbox *out, size_t index);

/* Returns the bytes of an item's head. */
const uint8_t *outbox_head_of(const struct outbox *out, const struct outbox_item *item);

/*
 * Appends an answer or event of `size` bytes, zeroed except for its header (docs/spec/corosync-ipc.md section
 * 1.2). Valid until the next call.
 */
uint8_t *outbox_to_client(struct outbox *out, enum outbox_type type, uint64_t conn, int32_t id, size_t size,
                          enum cs_error error);
/* Appends an answer that is only a header. */
void outbox_answer(struct outbox *out, uint64_t conn, int32_t id, enum cs_error error);
void outbox_note(struct outbox *out, uint32_t service, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Appends a task; `text` may be NULL. The result is valid until the next item is added. */
struct outbox_item *outbox_task(struct outbox *out, enum outbox_task task, uint64_t number, const char *text);
void outbox_sync_done(struct outbox *out, uint32_t service);

#endif
