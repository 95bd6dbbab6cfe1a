/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The types that pass between the agent and its shell: the configuration, the events, the actions and the
 * status. agent.h has the functions, and explains how the agent works.
 *
 * The types have a header of their own because agent.h is the agent's top layer, while all layers need them.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONTRACT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONTRACT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/actions.h"
#include "common/base/condition_code.h"
#include "common/base/err.h"
#include "common/base/fields.h"
#include "common/base/node_set.h"
#include "common/base/obstacle.h"
#include "common/base/services_report.h"
#include "common/wire/device_settings.h"
#include "common/wire/wire.h"
#include "qdevice/logic/timing.h"

#define AGENT_NEVER UINT64_MAX
#define AGENT_HOSTS_MAX 8
#define AGENT_ADDRESSES_MAX 16 /* for each host */
#define AGENT_LOOKUPS_MAX 2    /* lookups of one host that run at once */
#define AGENT_ATTEMPTS_MAX 8   /* TCP attempts that are open at once */
#define AGENT_TEXT_SIZE 512
#define AGENT_ELECTION_DELAY_DEFAULT_MS 60000

/* One consistent reading of the configuration. Strings and arrays are copied by the agent. */
struct agent_config {
    const char *cluster_name;
    uint32_t node_id;
    char node_name[WIRE_NODE_NAME_SIZE_MAX + 1]; /* shown in the arbiter's status; may be empty */
    /*
     * A random number that identifies this process. With it, the arbiter can tell a device that reconnects
     * from a second machine with the same node ID.
     */
    uint64_t instance;
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    bool keep_active_partition;
    bool wait_for_all;          /* quorum.wait_for_all; only used for a warning */
    uint32_t without_arbiter_s; /* the longest extended lease; WIRE_FOREVER_S for "always" */
    bool stale_is_set;          /* corosync.conf has stale_node */
    bool stale_waits;           /* stale_node is "wait" */
    /* With "without_arbiter: always": how long the arbiter must be unreachable before a node is elected. */
    uint32_t election_delay_ms;
    enum device_tls tls;
    const char *hosts[AGENT_HOSTS_MAX]; /* arbiters, used in turn */
    size_t host_count;                  /* 1 .. AGENT_HOSTS_MAX */
    /* The port of all hosts. The agent uses it, and ip_version, only to notice that they have changed. */
    uint16_t port;
    int ip_version;                     /* 4, 6, or 0 for either */
    const struct wire_node_info *nodes; /* nodelist, in order of appearance */
    uint32_t node_count;
    bool has_config_version;
    uint64_t config_version;
    bool heuristics_active; /* the mode is "on" or "sync", and there is at least one command */
    uint32_t heuristics_ms; /* how long the arbiter should wait for the heuristics; 0 if they are off */
    struct timing timing;
};

/* What the node keeps on disk. All zero if nothing was ever stored. */
struct agent_stored {
    struct wire_agreement agreement;
    /* The number of the election in which this node promised the vote to the other node, or 0. */
    uint64_t promise;
    /* The node to which the vote is promised, or 0 if that is unknown. */
    uint32_t promised_to;
    /*
     * The number of this node's newest extended lease. It is stored so that a restarted device can report
     * that the lease has ended.
     */
    uint64_t lease_number;
    /*
     * The numbers of the latest extended leases that this node knows to have ended, its own or other nodes'.
     */
    struct wire_numbers ended;
};

/* An administrator says that these nodes are off (confirm_off.c). */
struct agent_confirm_off {
    struct wire_numbers nodes;
    bool force; /* the arbiter is dead too: cast the vote without it */
};

enum agent_off_outcome {
    AGENT_OFF_DONE,
    AGENT_OFF_PENDING,   /* the arbiter is being asked */
    AGENT_OFF_RUNNING,   /* the arbiter knows that one of the nodes is running; nothing was changed */
    AGENT_OFF_UNANSWERED /* the arbiter ignored the request, or the connection or members changed first */
};

/* An IP address in numeric form, such as "192.0.2.1" or "fe80::1%eth0". */
struct agent_address {
    char text[64];
};

/* The result of looking up a host. */
struct agent_lookup {
    uint32_t count; /* 0 if the lookup has failed; `text` then says why */
    struct agent_address addresses[AGENT_ADDRESSES_MAX]; /* in the order of preference */
    char text[128];
};

enum agent_event_type {
    AGENT_EV_CONFIG,        /* the initial configuration, or a changed one */
    AGENT_EV_RESTORED,      /* the state file was read; sent once, right after the first CONFIG */
    AGENT_EV_STORED,        /* outcome of AGENT_ACT_STORE */
    AGENT_EV_CORE_NODELIST, /* votequorum reports a new ring and its members */
    AGENT_EV_CORE_QUORUM,   /* votequorum reports the quorum, and the states of all nodes */
    AGENT_EV_CORE_LOST,     /* the connection to the core is lost, so no vote can be cast */
    AGENT_EV_CORE_HUNG,     /* the core has stopped answering, or answers again */
    AGENT_EV_RESOLVED,      /* outcome of AGENT_ACT_RESOLVE */
    AGENT_EV_CONNECTED,     /* an attempt has succeeded; this step adopts or closes it */
    AGENT_EV_SECURED,       /* TLS handshake done, the arbiter's identity verified */
    AGENT_EV_MESSAGE,
    AGENT_EV_UNREADABLE,   /* a message was malformed, unknown or too long */
    AGENT_EV_DISCONNECTED, /* connect failed, connection lost, or TLS failed; text says why */
    /* Votequorum has accepted the vote of the AGENT_ACT_CAST with that sequence number. */
    AGENT_EV_CAST_DONE,
    AGENT_EV_HEURISTICS, /* outcome of AGENT_ACT_HEURISTICS, or a regular run's new result */
    AGENT_EV_WEIGHT,     /* the services probe has run */
    AGENT_EV_GROUP,      /* after AGENT_ACT_JOIN: the members of the devices' process group have changed */
    AGENT_EV_GROUP_MESSAGE,
    AGENT_EV_PEER_VOTES,  /* votequorum shows that agent_watched_node() has a device's vote */
    AGENT_EV_CONFIRM_OFF, /* an administrator says that a node is off; see agent_check_confirm_off */
    AGENT_EV_CREDENTIALS, /* the certificates have been reloaded */
    AGENT_EV_SHUTDOWN,
    AGENT_EV_TIME
};

enum agent_run { AGENT_RUN_MEMBERSHIP, AGENT_RUN_CONNECT, AGENT_RUN_REGULAR };

struct agent_event {
    enum agent_event_type type;
    uint64_t now_ms; /* monotonic */
    uint32_t random; /* any value; jitter is drawn from it */
    /*
     * For the events from RESOLVED to DISCONNECTED, this repeats the `conn` of the action that caused them.
     * RESOLVED and DISCONNECTED end that lookup or connection. The agent ignores events of those that have
     * ended.
     */
    uint64_t conn;
    union {
        const struct agent_config *config;
        struct {
            struct wire_weight weight;
            bool is_promoted; /* a promoted resource runs on this node */
            enum services_data data;
        } measured;
        struct {
            struct agent_stored stored;
            bool damaged; /* there is a file, but it cannot be read: `stored` means nothing */
        } restored;
        struct {
            bool ok; /* the state was written, and flushed to the disk */
        } stored;
        struct {
            struct wire_ring_id ring_id;
            const uint32_t *members;
            uint32_t member_count;
        } nodelist;
        struct {
            bool quorate;
            const struct wire_node_info *nodes;
            uint32_t node_count;
        } quorum;
        struct {
            bool ended; /* the core's process is known to have exited, so the vote is gone */
        } core_lost;
        struct {
            bool hung;
        } core_hung;
        const struct agent_lookup *resolved;
        struct {
            bool has_certificate; /* this node has a certificate, even if it is not usable */
        } connected;
        struct {
            const struct wire_message *message;
        } message;
        struct {
            const char *text;
            enum obstacle obstacle;
        } disconnected;
        struct {
            uint64_t sequence;
        } cast_done;
        struct {
            enum agent_run run;
            uint64_t sequence; /* copied from the action; 0 for AGENT_RUN_REGULAR */
            enum wire_heuristics result;
        } heuristics;
        struct {
            const uint32_t *members; /* node IDs */
            uint32_t member_count;   /* 0: this device has dropped out of the group */
        } group;
        struct {
            uint32_t node_id; /* the sender, which may be this node */
            struct wire_bytes bytes;
        } group_message;
        struct agent_confirm_off confirm_off;
        struct {
            bool has_replaced_cas; /* none of the CAs that were trusted before is trusted now */
        } credentials;
        /* For SHUTDOWN: "shutdown" or "leave", for the arbiter's roster. If NULL, the arbiter is not told. */
        const char *stopping;
    } u;
};

enum agent_action_type {
    /* Look up hosts[host]. Answer with RESOLVED. */
    AGENT_ACT_RESOLVE,
    /* Attempt a TCP connection to the address in `data`, a text. Answer with CONNECTED or DISCONNECTED. */
    AGENT_ACT_CONNECT,
    /* Make this attempt, which has just succeeded, the one connection that sends and receives. */
    AGENT_ACT_ADOPT,
    /* Flush the output, then begin the TLS handshake. Answer with SECURED or DISCONNECTED. */
    AGENT_ACT_START_TLS,
    AGENT_ACT_SEND,
    /*
     * Close the lookup, attempt or connection `conn`, and deliver no more of its events. With
     * `clean_shutdown`, send a TLS close_notify first.
     */
    AGENT_ACT_CLOSE,
    /* Tell the voter what to cast (voting.h). Answer with CAST_DONE when that is carried out. */
    AGENT_ACT_CAST,
    /* Run the heuristics now. Answer with HEURISTICS, and the same `sequence`. */
    AGENT_ACT_HEURISTICS,
    /* Replace the state file without blocking. Answer with STORED, however late. Writes never overlap. */
    AGENT_ACT_STORE,
    /* Join the devices' CPG group, and rejoin whenever the core restarts. This action comes only once. */
    AGENT_ACT_JOIN,
    /* Send `data` to the devices' group without blocking. It may replace a message that is still waiting. */
    AGENT_ACT_MULTICAST,
    /* Log the text in `data`, or update a condition with it. */
    AGENT_ACT_NOTE,
    /* Unregister from votequorum, and exit. */
    AGENT_ACT_STOP
};

enum agent_cast { AGENT_CAST_NOTHING, AGENT_CAST_NO, AGENT_CAST_YES };

struct agent_action {
    enum agent_action_type type;
    uint64_t conn; /* numbers a lookup, or an attempt and its connection; never 0, and never reused */
    size_t host;
    bool clean_shutdown;
    /* The bytes for SEND and MULTICAST, or the text for CONNECT and NOTE. */
    struct span data;
    /* For CAST: these five fields are passed on in struct voting_command, which explains them. */
    enum agent_cast cast;
    bool poll;
    struct wire_ring_id ring_id;
    uint64_t until_ms;
    uint64_t next_ring_until_ms;
    enum agent_run run;                /* for HEURISTICS: the reason for the run */
    uint64_t sequence;                 /* for CAST and HEURISTICS: the answer repeats this number */
    const struct agent_stored *stored; /* for STORE: what to write; valid until the answer */
    int priority;                      /* for NOTE: the syslog(3) priority */
    /*
     * For NOTE: the code of a condition (common/log/condition.h), or CONDITION_NONE for a plain log line. An
     * empty text ends the condition.
     */
    enum condition_code condition;
};

/* ---- for status: valid until the next step ---- */

enum agent_link {
    AGENT_IDLE,
    AGENT_RESOLVING,
    AGENT_CONNECTING,
    AGENT_PREINIT,
    AGENT_SECURING,
    AGENT_INIT,
    AGENT_READY
};

struct agent_status {
    enum agent_link link;
    size_t host; /* the index of the host that is in use, or is tried next */
    bool secured;
    bool arbiter_is_ours;     /* the arbiter honours leases, and gives reasons */
    bool arbiter_knows_kap;   /* the arbiter supports keep-active-partition */
    uint64_t connected_ms;    /* when the link became READY; 0 while it is not */
    uint64_t answered_ms;     /* when the newest echo reply arrived, or 0 */
    uint64_t lease_until_ms;  /* when the lease of the present ACK ends, or 0 */
    uint64_t next_attempt_ms; /* in AGENT_IDLE: when the next attempt to connect begins */
    enum agent_cast cast;
    enum wire_vote verdict; /* newest ACK or NACK for the present ring, else WIRE_VOTE_UNDEFINED */
    /* The ring is still synchronising: votequorum has sent a new node list, but no quorum state yet. */
    bool in_sync;
    struct wire_ring_id ring_id;
    const struct node_set *members;
    bool quorate;
    const struct wire_node_info *quorum_nodes;
    uint32_t quorum_node_count;
    enum wire_heuristics heuristics;
    enum wire_heuristics heuristics_membership;
    enum wire_heuristics heuristics_connect;
    enum wire_heuristics heuristics_regular;
    struct wire_weight weight;          /* the weight of this node's services */
    const struct wire_weights *weights; /* all nodes' weights from the arbiter, or NULL */
    struct agent_stored stored;         /* what the state file holds */
    bool store_failed;                  /* the newest write of the state file failed */
    /* The length of the extended lease that the arbiter would offer if this node's half were left alone. */
    uint32_t available_s;
    /* The full length of the extended lease that this node holds, or 0. */
    uint32_t extended_s;
    /* When the extended lease ends unless it is renewed. May be AGENT_NEVER. */
    uint64_t extended_until_ms;
    /* The absent node whose extended lease, or newer data, makes the arbiter withhold the vote; or 0. */
    uint32_t waits_for;
    /* When the wait for the node waits_for ends. May be AGENT_NEVER. */
    uint64_t waits_until_ms;
    /* The result of the newest AGENT_EV_CONFIRM_OFF. */
    enum agent_off_outcome off_outcome;
    /* This node keeps the vote without the arbiter, because the other node has promised to cast NO. */
    bool elected;
    /* This node has promised to cast NO, because the other node may be elected. */
    bool promised;
    char without_arbiter[AGENT_TEXT_SIZE]; /* what happens to the vote if the arbiter is away */
    char why[AGENT_TEXT_SIZE];             /* why the node does, or does not, have the vote: one sentence */
    char cause[FIELDS_SIZE];               /* `why` as a line of fields, for programs (cause.c) */
    const char *presence;                  /* what the arbiter sees of the cluster, as fields; or "" */
    uint64_t presence_ms;                  /* when `presence` last changed */
    bool election_is_blocked;              /* the setting asks for a pre-election, but none is possible */
};

#endif
