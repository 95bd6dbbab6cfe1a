/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface between a node and its quorum device: events in, services out. There are two devices: a
 * model of upstream's (device_upstream.c), and our real agent (device_agent.c).
 * A device knows only the event's time (the node's own, drifting clock) and gets randomness
 * only from device_random.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_DEVICE_H
#define QUORATE_TESTS_SIM_CLUSTER_DEVICE_H

#include "tests/sim/cluster/world.h"

enum device_event_type {
    DEVICE_EV_START,      /* the process runs and is registered; a NODELIST and a QUORUM follow at once */
    DEVICE_EV_TIME,       /* the time from deadline_ms() has come */
    DEVICE_EV_NODELIST,   /* votequorum: new ring; polls must carry it from now on */
    DEVICE_EV_QUORUM,     /* votequorum: synchronisation complete, or the state changed */
    DEVICE_EV_CONFIG,     /* node->config has changed */
    DEVICE_EV_HEURISTICS, /* a run of the heuristics has ended */
    DEVICE_EV_RESOLVED,   /* our agent: a lookup has ended */
    DEVICE_EV_CONNECTED,  /* the TCP connection is open */
    DEVICE_EV_SECURED,    /* the TLS handshake is complete */
    DEVICE_EV_MESSAGE,
    DEVICE_EV_UNREADABLE,  /* the framer or the codec refused the received bytes */
    DEVICE_EV_CLOSED,      /* end of stream, reset, or refused; the connection is gone already */
    DEVICE_EV_CORE_LOST,   /* our agent: the core has exited; a NODELIST follows its restart */
    DEVICE_EV_CORE_HUNG,   /* our agent: the core stops or resumes answering; see `hung` */
    DEVICE_EV_CAST_DONE,   /* the voter has carried out all commands up to `sequence` */
    DEVICE_EV_STORED,      /* our agent: disk_store() has finished; see `ok` */
    DEVICE_EV_GROUP,       /* our agent: an event of its process group; see `group` */
    DEVICE_EV_CONFIRM_OFF, /* our agent: the administrator says that a node is off (node_id) */
    DEVICE_EV_SHUTDOWN     /* shut down cleanly: give up the vote, and disconnect */
};

struct device_event {
    enum device_event_type type;
    uint64_t now_ms;
    struct wire_ring_id ring; /* for NODELIST */
    node_mask members;        /* for NODELIST and QUORUM */
    bool quorate;             /* for QUORUM */
    uint32_t run;             /* for HEURISTICS */
    enum wire_heuristics heuristics;
    const struct wire_message *message;
    uint64_t sequence; /* for CAST_DONE */
    bool hung;         /* for CORE_HUNG */
    bool ok;           /* for STORED */
    const struct group_event *group;
    uint32_t node_id;
    uint64_t number;        /* for RESOLVED, CONNECTED and CLOSED: our agent's `conn` */
    enum obstacle obstacle; /* for CLOSED */
};

struct device_ops {
    const char *name;
    bool ours; /* this is our device, which has a separate voter (voter.h) */
    void *(*create)(struct node *node);
    void (*step)(void *device, const struct device_event *event);
    uint64_t (*deadline_ms)(const void *device); /* in the node's clock, or SIM_NEVER */
    /* Returns the time within which the voter withdraws a vote. Only for our device. */
    uint32_t (*hold_ms)(const struct node *node);
    void (*destroy)(void *device); /* the process is gone, whatever it was doing */
};

extern const struct device_ops device_upstream;
extern const struct device_ops device_agent;

/* ---- what a device can call ---- */
/* Returns the arbiter with this index, or the one with the floating address if the cluster uses that. */
struct arbiter_host *device_arbiter(struct node *node, uint32_t address);
/* Connects to the arbiter with this index. DEVICE_EV_CONNECTED or DEVICE_EV_CLOSED follows, or nothing. */
void device_connect(struct node *node, uint32_t address);
/* Returns the index of a random arbiter, as round-robin DNS would. */
uint32_t device_some_address(struct node *node);
void device_start_tls(struct node *node);
void device_send(struct node *node, const struct wire_message *message);
void device_send_bytes(struct node *node, const uint8_t *bytes,
                       size_t size); /* one encoded message, or several */
void device_close(struct node *node, bool clean_shutdown);
/*
 * Polls votequorum. Returns false if the poll is refused (for example for a wrong ring), or if the core
 * hangs. A hung core blocks the device until the core resumes.
 */
bool device_poll(struct node *node, bool cast, struct wire_ring_id ring);
uint32_t device_run_heuristics(struct node *node, uint32_t timeout_ms);
uint32_t device_random(struct node *node, uint32_t below);
/* Unregisters the device from votequorum, which ends its vote. */
void device_unregister(struct node *node);
/* Notes that an upstream device now casts the verdict that it has just received. */
void device_fresh_verdict(struct node *node);
/* Notes that an upstream device keeps its ACK although it has no connection. */
void device_keeps_vote(struct node *node);
/* Fails the run, because the arbiter has sent something that makes an upstream device exit. */
void device_fatal(struct node *node, const char *why);

/* Returns the heartbeat interval of this node's device. */
uint32_t device_heartbeat_ms(const struct node *node);
uint32_t device_agent_heartbeat_ms(const struct node *node);

/* These three functions build the messages that the model of upstream's device sends. */
void device_message(struct wire_message *message, enum wire_type type, uint32_t seq);
void device_init_message(const struct node *node, struct wire_message *message, uint32_t seq,
                         struct wire_ring_id ring);
void device_list_message(const struct node *node, struct wire_message *message, uint32_t seq,
                         enum wire_node_list_type type, node_mask nodes);

#endif
