/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the cfg service: shared by cfg.c (setup, messages between nodes, reload, new keys), shutdown.c
 * (the shutdown vote), requests.c (client requests) and status.c (answers about nodes and links).
 */
#ifndef QUORATE_CORE_SERVICES_CFG_MACHINE_H
#define QUORATE_CORE_SERVICES_CFG_MACHINE_H

#include <stdbool.h>

#include "core/services/cfg/cfg.h"

enum cfg_request_type {
    CFG_RING_STATUS,
    CFG_RING_REENABLE,
    CFG_KILL,
    CFG_TRY_SHUTDOWN,
    CFG_REPLY_SHUTDOWN,
    CFG_NODE_ADDRESSES,
    CFG_LOCAL,
    CFG_RELOAD,
    CFG_REOPEN_LOGS,
    CFG_NODE_STATUS,
    CFG_TRACK,
    CFG_TRACK_END,
    CFG_REQUEST_COUNT
};

enum cfg_crypto_phase { CFG_CRYPTO_USE = 1, CFG_CRYPTO_FORGET = 2 };

/* A client that is asked before a shutdown. */
struct cfg_tracker {
    uint64_t conn;
    enum { CFG_NOT_ASKED, CFG_ASKED, CFG_SAID_YES, CFG_SAID_NO } reply;
};

enum cfg_shutdown_flags { CFG_SHUTDOWN_REQUEST = 0, CFG_SHUTDOWN_REGARDLESS = 1, CFG_SHUTDOWN_IMMEDIATE = 2 };

/* ASKING returns to WORKING if the clients refuse the shutdown. There is no way back from ENDING. */
enum cfg_shutdown_state { CFG_WORKING, CFG_ASKING, CFG_ENDING, CFG_ENDED };

/* A request to reload, on its way through the ring or being carried out. */
struct cfg_reload {
    uint64_t conn;   /* the local client that waits for the result, or 0 */
    uint64_t cookie; /* identifies the request when it comes back */
};

struct cfg_reloads {
    struct cfg_reload *items;
    size_t count, capacity;
};

struct cfg {
    uint32_t node_id;
    uint64_t next_cookie;
    const struct core_config *config;
    const struct cmap_store *keys;
    const struct link_status_table *links;

    struct cfg_tracker *trackers; /* oldest first */
    size_t tracker_count, tracker_capacity;

    enum cfg_shutdown_state shutdown;
    uint64_t requester; /* in CFG_ASKING: the client that asked for the shutdown */
    uint32_t flags;     /* in CFG_ASKING: the request's enum cfg_shutdown_flags */
    /*
     * When to stop waiting for the clients' replies (CFG_ASKING), or for the ring (CFG_ENDING). If it is 0,
     * the next SERVICE_EV_TIME sets it.
     */
    uint64_t shutdown_deadline_ms;

    /* The reloads that this node has requested, and that the ring has not delivered yet. */
    struct cfg_reloads ordered;
    /* The reloads that were passed to the shell, and wait for cfg_reloaded(). */
    struct cfg_reloads running;

    /* How many of this node's CFG_CRYPTO_USE and CFG_CRYPTO_FORGET messages are not delivered yet. */
    uint32_t crypto_first_count, crypto_second_count;
    struct node_set crypto_loaded; /* nodes that have loaded the newest key */
    bool crypto_waits;             /* this node has loaded the newest key, but does not use it yet */
    uint32_t crypto_announcements;
    /* When to announce the new key again. If it is 0, the next SERVICE_EV_TIME sets it. */
    uint64_t crypto_deadline_ms;
};

/* Appends the answer to a request of this type, zeroed except for its header. */
uint8_t *cfg_answer(struct outbox *out, enum cfg_request_type type, uint64_t conn, enum cs_error error,
                    size_t size);
void cfg_answer_short(struct outbox *out, enum cfg_request_type type, uint64_t conn, enum cs_error error);
/* Appends a message to all nodes, zeroed except for its header. */
uint8_t *cfg_multicast(struct outbox *out, enum cfg_message message, size_t size);

/* The following functions are defined in cfg.c. */
void cfg_order_reload(struct cfg *cfg, uint64_t conn, struct outbox *out);

/* Tells a node to exit. `reason` need not be terminated; at most 255 bytes of it are read. */
void cfg_send_kill(struct outbox *out, uint32_t node_id, const char *reason, size_t length);

/* The following functions are defined in requests.c. */
void cfg_request(struct cfg *cfg, const struct service_event *event, struct outbox *out);

/* status.c: each of these functions answers a request from `conn`. */
void cfg_tell_rings(const struct cfg *cfg, uint64_t conn, struct outbox *out);
void cfg_tell_addresses(const struct cfg *cfg, uint64_t conn, uint32_t node_id, struct outbox *out);
void cfg_tell_node(const struct cfg *cfg, uint64_t conn, uint32_t node_id, uint32_t version,
                   struct outbox *out);
/* Returns whether the node is a member of the ring. */
bool cfg_has_joined(const struct cfg *cfg, uint32_t node_id);

/* The following functions are defined in shutdown.c. */
void cfg_track(struct cfg *cfg, uint64_t conn, struct outbox *out);
void cfg_untrack(struct cfg *cfg, uint64_t conn, struct outbox *out);
void cfg_try_shutdown(struct cfg *cfg, uint64_t conn, uint32_t flags, uint64_t now_ms, struct outbox *out);
enum cs_error cfg_reply_shutdown(struct cfg *cfg, uint64_t conn, bool yes, struct outbox *out);
/* Forgets a disconnected client, along with its shutdown request or its reply. */
void cfg_shutdown_gone(struct cfg *cfg, uint64_t conn, struct outbox *out);
void cfg_shutdown_delivered(struct cfg *cfg, uint32_t sender, struct outbox *out);
void cfg_shutdown_time(struct cfg *cfg, uint64_t now_ms, struct outbox *out);
uint64_t cfg_shutdown_deadline_ms(const struct cfg *cfg);

#endif
