/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives a device's agent step by step. A test reports an event from corosync, the network or the clock with
 * one call, and gets the agent's actions back as text. The agent is node 1 of two and uses ffsplit, unless
 * the test changes `config` before the first event.
 */
#ifndef QUORATE_TESTS_UNIT_QDEVICE_AGENT_DRIVER_H
#define QUORATE_TESTS_UNIT_QDEVICE_AGENT_DRIVER_H

#include "qdevice/logic/agent/agent.h"

#define AGENT_DRIVER_OUTPUT_SIZE 8192

#define AGENT_DRIVER_MULTICASTS_MAX 32

struct agent_driver_multicast {
    uint8_t bytes[64];
    size_t size;
};

/*
 * A lookup or TCP attempt that the agent has begun. The driver's addresses are the texts "0", "1" and so on.
 */
struct agent_driver_request {
    uint64_t conn;
    bool is_lookup;
    size_t host;
    uint32_t address;
    uint64_t began_ms;
};

/* A node list that the agent has sent. */
struct agent_driver_list {
    char nodes[32]; /* their IDs, such as "1,2" */
    struct wire_ring_id ring_id;
    uint64_t config_version;
    bool quorate;
};

struct agent_driver {
    struct agent *agent;
    struct agent_config config;
    struct wire_node_info nodes[4];
    uint64_t now_ms;
    uint32_t random;
    /* The requests that are neither answered nor closed, the oldest first. */
    struct agent_driver_request requests[AGENT_HOSTS_MAX * AGENT_LOOKUPS_MAX + AGENT_ATTEMPTS_MAX];
    size_t request_count;
    uint32_t attempt_total;                 /* counts all TCP attempts since the start */
    struct agent_driver_request connection; /* the adopted attempt; its `conn` is 0 once it is closed */
    uint64_t cast_sequence;                 /* the number of the latest CAST */
    uint64_t run_sequence;
    uint32_t seq; /* the number of the latest message, not counting echoes */
    uint32_t echo_seq;
    uint32_t confirmed_seq; /* from the latest VOTE_INFO_REPLY */
    struct wire_init init;  /* the latest INIT; its pointers are no longer valid */
    /* The latest node list of each type. */
    struct agent_driver_list lists[WIRE_LIST_QUORUM + 1];
    enum wire_heuristics list_heuristics; /* from the latest membership list */
    struct wire_weight list_weight;       /* from the latest membership list */
    enum wire_heuristics heuristics;      /* from the latest HEURISTICS_CHANGE */
    struct wire_set_option option;        /* the latest SET_OPTION */
    /* The latest list of nodes that the agent has reported to the arbiter as off. */
    struct wire_numbers off;
    uint32_t off_seq;               /* the number of the message that carried `off` */
    struct wire_device_state state; /* the state that was last sent to the arbiter */
    unsigned times_asked_for_vote;  /* how many of those states asked that stale nodes get the vote */
    struct wire_numbers ended;      /* the ended leases that were last sent to the arbiter */
    bool hold_casts;                /* casts are not completed automatically */
    bool ours;                      /* the arbiter is Quorate's, and confirms the lease */
    uint64_t group;                 /* the group that the arbiter names in INIT_REPLY */
    bool has_certificate;
    bool stopped;
    bool is_storing; /* `storing` is being written, until agent_driver_stored() */
    struct agent_stored storing;
    bool joined;
    /* The agent's messages to its process group, which the test has to deliver. */
    struct agent_driver_multicast multicasts[AGENT_DRIVER_MULTICASTS_MAX];
    size_t multicast_count;
    enum agent_cast cast;                     /* the vote of the latest CAST */
    uint64_t until_ms;                        /* when that vote expires */
    uint64_t next_ring_until_ms;              /* when that vote expires if a new ring forms */
    char log[AGENT_DRIVER_OUTPUT_SIZE];       /* the log since the last agent_driver_logged() */
    uint32_t warning_count;                   /* counts all warnings since the start */
    bool has_condition[CONDITION_CODE_COUNT]; /* which conditions have begun, and not ended */
    struct wire_message message;              /* scratch space for a message from the arbiter */
    /* The agent's latest actions as text: "RESOLVE a; CONNECT 1; SEND PREINIT; YES until 2500; ...". */
    char output[AGENT_DRIVER_OUTPUT_SIZE];
};

void agent_driver_init(struct agent_driver *driver, bool ours);
void agent_driver_fini(struct agent_driver *driver);

/* Defines a FIXTURE() that calls agent_driver_fini() after each case. `set_up` may be NULL. */
#define AGENT_DRIVER_FIXTURE(driver, set_up)                                                                 \
    static int agent_driver_tear_down(void **state)                                                          \
    {                                                                                                        \
        (void)state;                                                                                         \
        agent_driver_fini(&(driver));                                                                        \
        return 0;                                                                                            \
    }                                                                                                        \
    FIXTURE(set_up, agent_driver_tear_down)

/*
 * Each of the following functions gives the agent an event, and returns its actions in driver->output. An
 * event without a `conn` is about the newest lookup, the connection, or the newest attempt, as its type
 * allows.
 */
const char *agent_driver_step(struct agent_driver *driver, struct agent_event *event);
const char *agent_driver_config(struct agent_driver *driver);
const char *agent_driver_nodelist(struct agent_driver *driver, const char *members, uint64_t ring_seq);
const char *agent_driver_quorum(struct agent_driver *driver, bool quorate);
/* Sends an event of this type, with default details. */
const char *agent_driver_event(struct agent_driver *driver, enum agent_event_type type);
/* Reports that corosync's process has exited. */
const char *agent_driver_core_ended(struct agent_driver *driver);
const char *agent_driver_core_hung(struct agent_driver *driver, bool hung);
const char *agent_driver_stored(struct agent_driver *driver, bool ok);
const char *agent_driver_resolved(struct agent_driver *driver, uint32_t address_count);
/* Delivers driver->message from the arbiter, after encoding and decoding it. */
const char *agent_driver_message(struct agent_driver *driver);
const char *agent_driver_preinit_reply(struct agent_driver *driver, enum wire_tls_supported tls);
const char *agent_driver_init_reply(struct agent_driver *driver, enum wire_error error);
const char *agent_driver_vote(struct agent_driver *driver, enum wire_vote vote, uint64_t ring_seq);
/*
 * Sends a vote with an extended lease. In an ACK, `extended` is the lease that is offered. In a NACK, it is
 * the lease that the node has to wait for.
 */
const char *agent_driver_vote_extended(struct agent_driver *driver, enum wire_vote vote, uint64_t ring_seq,
                                       struct wire_extended extended);
const char *agent_driver_echo_reply(struct agent_driver *driver, uint32_t seq);
const char *agent_driver_heuristics(struct agent_driver *driver, enum agent_run run,
                                    enum wire_heuristics result);
const char *agent_driver_cast_done(struct agent_driver *driver);
/* Advances the time by `ms`, and wakes the agent at each of its deadlines. */
const char *agent_driver_pass(struct agent_driver *driver, uint64_t ms);
/* Like agent_driver_pass(), but the arbiter answers every echo at once. */
const char *agent_driver_pass_answered(struct agent_driver *driver, uint64_t ms);

/* Initialises the driver, forms ring 1.8 of nodes 1 and 2, and connects over TLS. No vote has arrived yet. */
void agent_driver_ready(struct agent_driver *driver, bool ours);
/* Drops any connection, and lets the next attempt succeed. The arbiter sends no new vote. */
void agent_driver_reconnect(struct agent_driver *driver);
/* Reloads the configuration with the first `count` of driver->nodes as its node list. */
void agent_driver_list_nodes(struct agent_driver *driver, uint32_t count);

struct agent_status agent_driver_status(const struct agent_driver *driver);
/* Returns how often `text` was logged since the previous call, and clears the log. */
unsigned agent_driver_logged(struct agent_driver *driver, const char *text);

#endif
