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
    OUTBOX_ANSWER,    /* to conn: the one answer to its request, header first */
    OUTBOX_EVENT,     /* to conn, header first */
    OUTBOX_MULTICAST, /* to all nodes in order, this one too: an exec message from its header on */
    OUTBOX_SYNC_DONE, /* PROCESS of `service` is done */
    OUTBOX_NOTE,      /* head: text, with a terminator that head_size does not count */
    OUTBOX_TASK       /* task, number; head: text, likewise */
};

enum outbox_task {
    OUTBOX_RELOAD, /* read the configuration again; STACK_EV_RELOADED answers */
    OUTBOX_REOPEN_LOGS,
    /* for the stack: a clean shutdown was decided; number 1: this node does not belong in the ring */
    OUTBOX_LEAVE,
    OUTBOX_EXIT,          /* the ring has been left: end with status 0 */
    OUTBOX_DIE,           /* exit now with an error, without leaving the ring; text: why */
    OUTBOX_CRYPTO_USE,    /* knet: send with the new key from now on */
    OUTBOX_CRYPTO_FORGET, /* knet: the previous key is no longer needed */
    /* of cmap, for stack and shell: text: a key of the map that a client has changed */
    OUTBOX_KEY_CHANGED,
    OUTBOX_STORE_EXPECTED, /* number: the highest expected votes seen, to be kept on disk */
    OUTBOX_CLEAR_STATS,    /* text: knet, ipc, totem, schedmiss or all */
    OUTBOX_UNLINK_FILE,    /* text: the path of a client's zero-copy buffer */
    OUTBOX_READY           /* the first synchronisation has ended: clients may connect */
};

struct outbox_item {
    enum outbox_type type;
    int priority;          /* NOTE: of syslog(3) */
    enum outbox_task task; /* TASK */
    uint32_t service;      /* NOTE, SYNC_DONE: an id of services (service.h) */
    bool for_this_ring;    /* MULTICAST: obsolete once the membership has changed */
    uint64_t conn;         /* ANSWER, EVENT */
    uint64_t number;       /* TASK */
    size_t head_offset;
    size_t head_size;
    const uint8_t *body; /* NULL: none */
    size_t body_size;
};

struct outbox {
    /* The list holds items of struct outbox_item, and their heads as its data. */
    struct actions list;
};

void outbox_init(struct outbox *out);
void outbox_fini(struct outbox *out);
/* Empties it for the next step. */
void outbox_reset(struct outbox *out);

/* Zeroed except for the type; valid until the next one. Never NULL. */
struct outbox_item *outbox_add(struct outbox *out, enum outbox_type type);
/* Room for `size` zeroed bytes at the end of the head of the newest item; valid until the next call. Never
 * NULL. */
uint8_t *outbox_head(struct outbox *out, size_t size);
/* Sets the body of the newest item; the bytes are borrowed. */
void outbox_body(struct outbox *out, const uint8_t *body, size_t size);
/* The newest item, an event, for another connection too; the bytes are not copied. */
void outbox_repeat(struct outbox *out, uint64_t conn);
const struct outbox_item *outbox_at(const struct outbox *out, size_t index);

/* The bytes of an item's head. */
const uint8_t *outbox_head_of(const struct outbox *out, const struct outbox_item *item);

/* An answer or event of `size` bytes, zeroed except for its header (docs/spec/corosync-ipc.md section 1.2).
 * Valid until the next call. */
uint8_t *outbox_to_client(struct outbox *out, enum outbox_type type, uint64_t conn, int32_t id, size_t size,
                          enum cs_error error);
/* An answer that is only a header. */
void outbox_answer(struct outbox *out, uint64_t conn, int32_t id, enum cs_error error);
void outbox_note(struct outbox *out, uint32_t service, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* text: NULL for none. The item is valid until the next one. */
struct outbox_item *outbox_task(struct outbox *out, enum outbox_task task, uint64_t number, const char *text);
void outbox_sync_done(struct outbox *out, uint32_t service);

#endif
