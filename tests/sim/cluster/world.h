/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One simulated world: clusters of nodes, the network between them and the arbiter, in virtual time. The map
 * of the simulator: every model works on these structs. A world belongs to one run; nothing here is global,
 * so runs cannot influence one another. Models: network.h (streams), core.h (memberships and quorum on a
 * node), node.h (processes), device.h (between votequorum and the arbiter), arbiter_host.h
 * (the arbiter and its disk), check.h (what must never happen), scenario.h and canon.h (what does happen).
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_WORLD_H
#define QUORATE_TESTS_SIM_CLUSTER_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/wire/framer.h"
#include "common/wire/wire.h"
#include "qdevice/logic/agent/agent.h"
#include "qdevice/logic/voter/voting.h"
#include "qnetd/logic/arbiter.h"
#include "tests/sim/cluster/schedule.h"
#include "tests/sim/prng.h"

#define SIM_CLUSTERS_MAX 6
#define SIM_NODES_MAX 8
#define SIM_FAILURE_SIZE 768
#define SIM_SLOTS_MAX 256 /* connections the arbiter may have at one time */
#define SIM_ARBITERS_MAX 3
#define STORE_ARBITERS_MAX 64 /* the store has a key for each arbiter process until it is evicted */

struct world;
struct sim_cluster;
struct node;
struct conn;
struct device_ops;
struct core_ops;
struct lan_datagram;
struct stack_host;
struct synchrony_log;
struct held_back;
struct owner;
struct store_request;

typedef uint32_t node_mask; /* bit i: nodes[i] of the cluster */

/* ---- the network --------------------------------------------------------------------------------------- */

struct network_profile {
    uint32_t delay_ms;        /* the shortest transit time */
    uint32_t jitter_ms;       /* the most that is randomly added to delay_ms */
    uint32_t split_permille;  /* how often a send arrives in several pieces */
    uint32_t linger_permille; /* how often a piece comes late, holding up what is behind it */
};

/* The arbiters' names and addresses, as our agents see them (site.h). All zero for a tidy site. */
struct site {
    struct prng prng; /* separate, so that the site does not change a seed's clusters */
    bool is_untidy;
    uint32_t silent_count; /* how many silent addresses each name has */
    bool has_unreachable;
    bool has_mute;
    uint32_t distance_ms;    /* the extra delay, each way, at every second address of the arbiters */
    uint32_t fault_permille; /* how often a lookup or an attempt is hit by a fault */
    uint32_t network;        /* the part of the addresses that differs when the records change */
};

struct chunk;

struct pipe {
    struct chunk *head;
    struct chunk *tail;
    uint64_t last_ms; /* when the newest chunk arrives; later chunks must not overtake it */
    uint32_t count;
    bool queued; /* an occurrence for the head is scheduled */
};

/* One TCP connection. Each end is opened and closed separately. */
struct conn {
    struct conn *next;    /* links all connections, so that they can be freed */
    uint32_t serial;      /* later connections have higher numbers */
    uint64_t number;      /* our agent's number for the connection, or 0 */
    uint32_t distance_ms; /* added to the network's delay in each direction */
    struct node *node;
    struct arbiter_host *host;
    struct pipe to_arbiter;
    struct pipe to_device;
    bool device_open;
    bool arbiter_open;
    bool accepted;
    /* The arbiter's host went down while the connection was open. The device gets a reset when it is back. */
    bool arbiter_end_lost;
    bool device_end_lost;
    bool device_handshake;  /* the device has begun the TLS handshake */
    bool arbiter_handshake; /* START_TLS was carried out */
    bool hello_seen;
    bool tls;        /* the arbiter has completed the TLS handshake */
    bool introduced; /* the arbiter has received INIT */
    /*
     * Messages for the device that are held until a keep-alive shows that the arbiter has not been evicted
     * (owner_host.c).
     */
    struct held_back *held_first;
    struct held_back *held_last;
    uint64_t arbiter_id;
    struct wire_ring_id init_ring;
    struct wire_lease stated; /* the lease that our device states in its INIT */
    bool claims_to_cast;      /* that INIT says that the device is casting the vote in a half */
    uint64_t heard_ms;        /* when the arbiter last received a complete message */
    uint32_t device_epoch;    /* node->device_epoch of the process that opened it */
    struct wire_framer arbiter_framer;
    struct wire_framer device_framer;
};

/* ---- a node -------------------------------------------------------------------------------------------- */

enum ring_state {
    RING_DOWN,       /* the core is not running */
    RING_GATHER,     /* looking for its peers; the old ring delivers nothing any more */
    RING_SYNC,       /* a ring is installed, services synchronise; votequorum may hold this up */
    RING_OPERATIONAL /* the ring is synchronised, and serves clients */
};

/* Votequorum's state, in the same form for the modelled and the real core (core.h). */
struct quorum_view {
    bool quorate; /* as last reported to clients; frozen outside RING_OPERATIONAL */
    uint32_t quorum;
    bool cast;         /* the device's last accepted vote */
    bool sync_waiting; /* the synchronisation waits for the device's vote on the new ring */
    /*
     * In the modelled core, a withdrawn vote has come back, and counts until the next poll
     * (docs/spec/observed.md).
     */
    bool relapsed;
    uint64_t relapse_until_ms; /* when the poll that ends the relapse is due */
};

/* Only for the modelled core (model_totem.h, model_votequorum.h). */
struct model_core {
    uint64_t ring_seq;    /* the highest ring number seen; survives a restart */
    uint64_t pending_seq; /* the number of the ring that is about to be installed */
    uint64_t gather_ms;   /* when the node entered RING_GATHER */
    bool registered;
    bool alive;
    /*
     * A changed vote, queued_cast, was broadcast into a broken ring. It will be delivered in the next ring.
     */
    bool flag_queued;
    bool queued_cast;
    /*
     * A NO that was cast in a broken ring takes effect only in the next ring. This is when that ring is due,
     * or 0 if no NO is waiting.
     */
    uint64_t stuck_until_ms;
    bool has_paused;   /* the node was paused since its last synchronisation */
    bool reloaded;     /* the configuration has changed, but some members have yet to read it */
    uint32_t expected; /* own expected votes */
    struct timer timer;
};

/* What the arbiter must assume about a node's extended lease (check_rights.h). */
struct extended_ledger {
    uint32_t seconds;        /* the length of the lease that may be in force, or 0 */
    const struct conn *conn; /* the connection whose messages renew the lease */
    uint64_t number;
    node_mask half;
    uint64_t ring_seq; /* the number of the half's ring */
    /* The arbiter's `life` when a majority reported a later ring while the holder was disconnected, or 0. */
    uint32_t superseded_life;
    /*
     * The arbiter's `life` when the holder gave up the lease by a clean shutdown. It is 0 unless the holder
     * had reported its membership on that connection.
     */
    uint32_t ended_life;
    uint32_t offered_s; /* the lease offered in the newest VOTE_INFO */
    uint32_t waits_for; /* the node whose lease is the reason for the newest NACK, or 0 */
    uint64_t waits_until_ms;
    bool elected; /* the node has reported that it is elected */
    /* A majority has reported a later ring. Unlike for superseded_life, the holder may still be connected. */
    bool ring_is_gone;
};

/* What the arbiter must assume about the vote of one node, derived from the messages alone (check.h). */
struct ledger {
    bool held;                   /* an ACK may be in force */
    const struct conn *conn;     /* the connection on which the ACK was sent */
    bool gone;                   /* that connection has ended for the arbiter */
    uint64_t end_ms;             /* when the arbiter saw it close; 0 if the arbiter closed it */
    const struct conn *now_conn; /* the present connection */
    uint64_t closed_ms;          /* when a connection on which the node reported last ended, or 0 */
    uint32_t vote_seq;           /* the number of the newest VOTE_INFO on now_conn */
    enum wire_vote vote;         /* the vote in the newest VOTE_INFO */
    bool revoking;               /* the newest VOTE_INFO is an unconfirmed NACK */
    bool reported;               /* a membership list came on the present connection */
    bool configured;             /* a configuration list came */
    enum wire_vote verdict;      /* the newest ACK or NACK, which was for verdict_ring */
    struct wire_ring_id verdict_ring;
    node_mask membership;            /* the last membership list */
    struct wire_ring_id ring;        /* the ring that a vote must name */
    node_mask config;                /* the last configuration list */
    enum wire_heuristics heuristics; /* as reported last */
    bool quorate;                    /* from the last quorum list on now_conn */
    /*
     * Until when the vote may still count, if the node has confirmed a NACK but still reports quorum.
     * Otherwise this is 0.
     */
    uint64_t stuck_until_ms;
    bool clean_shutdown; /* the device has shut down cleanly, so only stuck_until_ms counts */
    node_mask acked;     /* the membership for which the newest ACK was sent */
    uint32_t acked_life; /* the arbiter's `life` at the newest ACK */
    struct extended_ledger extended;
};

/* What entitles the running agent to vote without the arbiter (check_rights.h). */
struct rights {
    /* Derived from the agent's configuration and messages. The ends of leases are in the node's clock. */
    uint32_t setting_s;
    node_mask config;
    node_mask members;
    uint32_t offered_s;
    const struct conn *conn;
    uint64_t allowed_until_ms; /* the latest that the extended lease may end */
    uint64_t owed_until_ms;    /* the earliest that the extended lease may end */

    /* The state of the rule KEEP. */
    uint64_t owed_since_ms; /* since when the node may vote without the arbiter, or 0 */
    uint64_t alone_since_ms;
    uint64_t operational_ms; /* when its ring was last seen to be operational */
    bool was_quorate;

    /* Copied from the agent's status. */
    uint64_t extended_until_ms;
    bool elected;
    bool promised;
    bool has_verdict;
};

struct disk_faults {
    uint32_t write_ms_max;
    uint32_t fail_permille;
    uint32_t hang_permille;
    bool has_been_bad; /* slow, failing or damaged at some time in this run */
};

/* What a node has had the time to learn (check_waits.h). */
struct waits {
    /* The node's state at the previous periodic check. */
    struct wire_ring_id ring;
    uint32_t epoch;
    const struct conn *conn;
    uint64_t faults;
    uint64_t offered;

    unsigned steady_looks; /* checks in a row at which the device worked in the same ring */
    unsigned served_looks; /* checks in a row at which it also had the arbiter's ACK */
    uint64_t held;         /* the number of the newest lease that it is known to have received */
    /*
     * For each node, the number of its newest extended lease that this node knows to have ended, because the
     * two nodes have shared a ring since.
     */
    uint64_t seen_end[SIM_NODES_MAX];
    /*
     * The node was removed from the node list while it had an agreement on its disk. The flag is cleared once
     * all nodes have had the vote together.
     */
    bool was_removed;
};

/* A node's copy of the replicated data (check_data.h). */
struct node_data {
    uint32_t version;
    struct wire_ring_id ring;  /* the ring in which the node last replicated */
    bool has_written;          /* the node has written in that ring */
    uint64_t current_until_ms; /* the node must not be refused as stale before this time */
    /*
     * The connection, arbiter process and time of the ACK that made the node current. joined_conn is cleared
     * once the arbiter must have recorded that.
     */
    const struct conn *joined_conn;
    uint32_t joined_life;
    uint64_t joined_ms;
    bool is_promoted;  /* the node last reported a promoted service */
    node_mask awaited; /* the current nodes, as its newest verdict names them */
};

/* The partition that got the vote last. If it shuts down at once, the previous nodes are current again. */
struct newest_winner {
    node_mask nodes;
    const struct arbiter_host *host; /* the arbiter that gave the vote */
    uint32_t life;                   /* that arbiter's `life` */
    uint64_t acked_ms;               /* when the vote was given */
    uint32_t version;                /* the data's version at acked_ms */
    node_mask current;               /* the nodes that were current before the vote */
    node_mask left;                  /* the nodes that have shut down cleanly since */
    bool was_promoted;
};

struct cluster_data {
    struct newest_winner winner;
    uint32_t version;  /* the version of the newest protected write */
    uint64_t acked_ms; /* when the newest ACK was sent */
    bool is_protected; /* "stale_node: wait" has come into force, and there has been no doubt since */
};

/* What the arbiter that served a cluster last has left to its successor (check_restart.h). */
struct cluster_restart {
    const struct arbiter_host *host;
    uint32_t life;
    /* The newest record names these nodes. */
    node_mask recorded;
    /* The newest write of the record has failed. */
    bool write_failed;
    /*
     * The nodes that were the only holders of grants when the record was stored, and their ring. `holders` is
     * 0 if other grants remained, or the record was not stored.
     */
    node_mask holders;
    struct wire_ring_id ring;
    /* A new arbiter has started, and has yet to serve the holders. */
    bool is_returning;
};

/* The side that was sent ACK last (check_steady.h). */
struct cluster_steady {
    node_mask nodes;
    struct wire_ring_id ring;
    uint64_t acked_ms; /* when one of its nodes last got its first ACK for that ring or connection */
    bool is_refused;   /* one of its nodes has since been sent NACK for that ring */
};

/* How the side with the vote has come by it (check_steady.h). */
struct cluster_grants {
    /* The run of the arbiter that sent the latest verdict. */
    const struct arbiter_host *host;
    uint64_t life;
    /* That run has sent an ACK, and so knows who had the vote last. */
    bool has_granted;
    /* For each node, the ring of its latest NACK from that run, until a new grant has no rival. */
    struct wire_ring_id refused[SIM_NODES_MAX];
    uint64_t highest_refused_seq;
    /* The side is a minority that was refused in its ring, and has the vote because the holders went away. */
    bool is_heir;
    /* The arbiter cannot rule that out, because it knows only the highest refused ring, or has restarted. */
    bool may_be_heir;
};

struct node_disk {
    struct agent_stored stored;
    struct agent_stored storing; /* the data of the newest write */
    bool damaged;
    struct disk_faults faults;
    struct rights rights; /* the previous device's rights, for the mutation lease_on_disk */
};

/* A message of the agents' process group, or its new members (group.h). */
struct group_event {
    uint32_t sender;
    size_t size; /* 0 for a change of the members */
    uint8_t bytes[64];
    node_mask members;
};

#define GROUP_INBOX_SIZE 16

struct group_member {
    bool joined;
    node_mask members;              /* the members last posted to the inbox */
    uint32_t epochs[SIM_NODES_MAX]; /* each member's device_epoch when it joined */
    struct group_event waiting;     /* the message that waits to be sent */
    struct group_event inbox[GROUP_INBOX_SIZE];
    uint32_t posted;
    uint32_t taken;
    uint64_t due_ms; /* when the newest event in the inbox is delivered */
};

struct node {
    struct world *world;
    struct sim_cluster *cluster;
    unsigned index;
    uint32_t id;
    int32_t drift_ppm; /* the drift of the node's clock against the arbiter's */
    bool up;
    bool paused; /* the whole machine stands still */
    uint64_t resume_ms;
    bool core_hangs;         /* only the core is paused; the device runs until it polls */
    uint64_t core_resume_ms; /* SIM_NEVER if the core hangs for good */
    uint32_t core_hang;      /* counts the hangs, so that stale events are recognised */
    uint64_t away_until_ms;  /* a crashed node stays down until its peers' tokens time out */
    unsigned color;          /* nodes of one colour reach each other */
    bool path_to_arbiter;
    bool path_to_device;
    uint64_t path_down_ms; /* since when a direction is down */
    node_mask config;      /* the node list that this node has read */
    uint32_t boot;         /* changes at each boot and crash, so that stale events are recognised */

    enum ring_state ring_state;
    node_mask members;
    struct wire_ring_id ring; /* the newest installed ring */
    bool first_ring;          /* the node has had a ring since it booted */
    struct quorum_view view;
    struct model_core model;
    struct stack_host *host; /* the real core's state; NULL if it has never run */
    /*
     * Since when the node has shown quorum although another quorate node has dropped it from its ring, or 0.
     */
    uint64_t shown_since_ms;
    /*
     * Since when the node has kept showing its old ring's quorum while another partition is quorate, or 0.
     * See FROZEN in check.h.
     */
    uint64_t frozen_since_ms;

    /* The voter of the running agent, and possibly an orphaned voter of an earlier agent (voter.h). */
    struct voter_host {
        struct node *node;
        bool alive;
        struct voting voting;
        struct timer timer;
    } voters[2];
    unsigned voter_index;

    /* The device. */
    const struct device_ops *ops;
    void *device;         /* NULL if the device is not running */
    bool device_wanted;   /* the device is meant to be running */
    bool device_stopping; /* our agent hands the election over before it exits */
    bool device_paused;
    uint64_t device_resume_ms;
    /* The device is blocked in a poll of its hung core. late_cast and late_ring are that poll's arguments. */
    bool device_polls;
    bool late_cast;
    struct wire_ring_id late_ring;
    uint32_t device_epoch;
    struct timer device_timer;
    /* Our agent's attempts at arbiters, until they are adopted or closed (attempts.h). */
    struct conn *attempts[AGENT_ATTEMPTS_MAX];
    size_t attempt_count;
    struct conn *conn; /* the device's connection; upstream's may still be connecting */
    bool connect_held; /* connection requests are held until network_release() */
    /* An upstream device's vote may outlast the documented bounds, as after a kill or a pause (check.c). */
    bool tainted;

    /* Heuristics. */
    enum wire_heuristics heuristics; /* the result that a run would give now */
    uint32_t heuristics_run;

    uint32_t without_arbiter_s; /* quorum.device.net.without_arbiter */
    struct node_disk disk;
    struct rights rights;
    struct waits waits;
    struct node_data data;
    struct group_member group;
    node_mask attended;    /* the nodes that the administrator switched off for this node's sake */
    uint64_t confirmed_ms; /* when the administrator last confirmed that on this node */

    struct ledger ledger;
};

/* The contents of corosync.conf, the same on all nodes of a cluster unless stated otherwise. */
struct cluster_settings {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    uint32_t timeout_ms;      /* quorum.device.timeout */
    bool timeout_unset;       /* the timeout is the default of 10 s, so our device has a shorter heartbeat */
    uint32_t sync_timeout_ms; /* quorum.device.sync_timeout */
    uint32_t heartbeat_ms;    /* upstream's: 0.8 * timeout_ms, at least 1000 */
    uint32_t token_ms;
    uint32_t consensus_ms;
    bool tls;
    bool heuristics_on; /* "mode: on": heuristics also run periodically */
    bool heuristics_used;
    uint32_t heuristics_interval_ms;
    bool has_weights;      /* our agents measure random weights */
    node_mask keep_active; /* nodes with keep_active_partition_tie_breaker on */
};

/* Whose programs the nodes of a cluster run. */
enum programs { PROGRAMS_OURS, PROGRAMS_UPSTREAM_CORE, PROGRAMS_UPSTREAM_DEVICE, PROGRAMS_KINDS };

/* The network between real cores (lan.h). */
struct lan {
    uint32_t loss_permille;
    uint32_t duplicate_permille;
    /* This share of the datagrams is delayed by up to late_ms_max. The rest take 0 or 1 ms. */
    uint32_t late_permille;
    uint32_t late_ms_max;
    node_mask blocked[SIM_NODES_MAX]; /* for each sender, the nodes that do not hear it */
    node_mask narrow[SIM_NODES_MAX];  /* for each sender, the nodes that get only its small datagrams */
    uint32_t idle_visits;             /* idle visits before the token is held; 0: the default */
};

struct sim_cluster {
    struct world *world;
    unsigned index;
    char name[16];
    struct cluster_settings settings;
    const struct core_ops *core;
    unsigned node_count; /* includes nodes that are not configured */
    struct node nodes[SIM_NODES_MAX];
    node_mask config; /* the node list that all nodes are to read */
    bool one_address; /* the nodes know only the arbiters' floating address */
    bool dirty;       /* something the safety checker looks at has changed */
    uint32_t election_delay_ms;
    uint32_t group_late_permille;
    struct cluster_data data;
    struct cluster_restart restart;
    struct cluster_steady steady;
    struct cluster_grants grants;
    struct lan lan;
    node_mask client_nodes; /* the nodes with a CPG client (real cores only) */
    bool reformed;          /* at the last check, each partition was one ring */
    /* With real cores: when a node last started, stopped or paused, or the network last changed. */
    uint64_t topology_ms;
    /*
     * Recovery is timed from here: the last fault, or the last time that the administrator had to wait or
     * act.
     */
    uint64_t healed_ms;
    bool recovered_by_lease;    /* check_lease_may_decide() held when it was last seen recovered */
    uint64_t handover_until_ms; /* the end of the one handover that LIVENESS excuses, or 0 before it */
    struct synchrony_log *logs;
    /* Since when the nodes' reports to the arbiter have contradicted each other, or 0 if they agree. */
    uint64_t contradiction_ms;
};

/* ---- the arbiter's side -------------------------------------------------------------------------------- */

enum arbiter_crash { CRASH_PROCESS, CRASH_HOST };

struct sim_file {
    uint8_t *bytes;
    size_t size; /* 0 if the file does not exist */
};

struct arbiter_host {
    struct world *world;
    const char *name;
    struct arbiter *arbiter; /* NULL while the arbiter is not running */
    struct arbiter_settings settings;
    struct actions actions;
    struct timer timer;
    bool host_up;
    bool paused;
    uint64_t resume_ms;
    uint32_t life;            /* identifies the current process, so that stale events are recognised */
    uint64_t clock_offset_ms; /* world time minus the arbiter's clock; new at each start */
    uint64_t generation;      /* counts connections, to make their IDs unique */
    struct conn *slots[SIM_SLOTS_MAX];

    /* The state directory. */
    bool disk_complete; /* the state directory is there and whole */
    bool disk_volatile; /* the current process has granted a vote that is not on disk */
    uint8_t *records[SIM_CLUSTERS_MAX];
    size_t record_sizes[SIM_CLUSTERS_MAX];

    /* The disk that survives a reboot (disk.h). */
    struct sim_file durable[SIM_CLUSTERS_MAX];
    struct sim_file saving[SIM_CLUSTERS_MAX]; /* the newest write */
    struct sim_file spare[SIM_CLUSTERS_MAX];  /* the spare host's disk */
    struct disk_faults disk_faults;

    /* The faults that are injected. */
    uint32_t persist_ms_max;        /* the longest time that a write takes */
    uint32_t persist_fail_permille; /* how often a write fails */
    uint32_t persist_volatile_permille;
    uint64_t points;         /* the possible crash points passed so far */
    uint64_t crash_at_point; /* the value of `points` at which to crash, or 0 for never */
    enum arbiter_crash crash_kind;
    uint32_t restart_ms; /* how long the arbiter stays down */
    uint64_t started_ms;
    unsigned crashes;

    /* Only for an arbiter that is one of several (owner_host.h). */
    struct owner *owner;
    struct timer owner_timer;
    uint64_t id;
    uint64_t group;     /* the store's ID at this arbiter's first keep-alive */
    bool has_key;       /* the arbiter has learned that its key exists */
    bool is_evicted;    /* its key was deleted, whether or not the arbiter knows */
    bool store_blocked; /* the arbiter cannot reach the store */
    bool nodes_blocked; /* no node can reach the arbiter */
};

/* The store that several arbiters share (store.h). */
struct store {
    uint64_t revision;
    struct store_arbiter {
        uint64_t id;
        uint64_t made;
        uint64_t revision;
    } arbiters[STORE_ARBITERS_MAX];
    unsigned arbiter_count;
    struct store_cluster {
        uint64_t revision; /* 0 if the key does not exist */
        uint64_t owner;
        uint8_t *record;
        size_t size;
    } clusters[SIM_CLUSTERS_MAX];
    struct store_request *requests;
    unsigned wipes;

    uint32_t delay_ms_max; /* the longest delay in each direction */
    uint32_t lose_permille;
    uint32_t late_permille; /* how often a request is executed after its timeout */
    uint64_t down_until_ms;
};

/* Which membership cores the clusters of a random run have. */
enum sim_cores { CORES_BY_SEED, CORES_MODELLED, CORES_REAL };

/* ---- the world ----------------------------------------------------------------------------------------- */

/* Counters that show which cases a run has reached. */
enum sim_count {
    COUNT_EXTENDED,      /* an extended lease was offered */
    COUNT_KEPT_EXTENDED, /* a lone node was quorate only by an extended lease */
    COUNT_KEPT_HALF,     /* a half of several nodes was quorate only by an extended lease */
    COUNT_RELAYED,       /* another node told the arbiter that an extended lease had ended */
    COUNT_REFUSED,       /* a node was refused because of an extended lease */
    COUNT_ELECTED,
    COUNT_KEPT_ELECTED,
    COUNT_CONFIRMED_OFF,
    COUNT_REPLACED,
    COUNT_DISK_RESET,
    COUNT_STALE,       /* a node was refused, and did lack a protected write */
    COUNT_HANDED_BACK, /* a winner shut down at once, so the previous nodes were current again */
    COUNT_RESUMED,     /* RESUME applied to a restart or a takeover */
    COUNT_HANDOVER,    /* LIVENESS excused a handover at the end of an extended lease */
    COUNT_OLDER_RING,  /* a half with an older ring needed its current node to reach the arbiter */

    /* The exceptions to STEADY: why the vote left a side that worked. */
    COUNT_MOVED_LISTS,    /* the node lists differed */
    COUNT_MOVED_DISPUTED, /* the memberships contradicted each other */
    COUNT_MOVED_BARRED,   /* the side was refused as stale, excluded by an extended lease, or had promised */
    COUNT_MOVED_LAPSED,   /* its vote had run out, or was from an earlier arbiter */
    COUNT_MOVED_CASTING,  /* a rival was still casting a vote */
    COUNT_MOVED_BACK,     /* lms: the side has only inherited the vote, and a rival has the higher score */
    COUNT_MOVED_SCORE,    /* ffsplit: the rival half had better heuristics, or more nodes connected */
    COUNT_MOVED_KEEP_OFF, /* ffsplit: keep-active-partition was off */

    /* How our agents connected. */
    COUNT_OVERLAP,       /* several attempts at arbiters were in flight */
    COUNT_ATTEMPTS_FULL, /* AGENT_ATTEMPTS_MAX attempts were open */
    COUNT_LATE_WINNER,   /* an attempt was adopted after attempt_ms, although a newer one was open */
    COUNT_RUNNER_UP,     /* an attempt succeeded during the handshake of another */
    COUNT_LATE_LOOKUP,   /* a lookup succeeded after the agent had gone on without it */
    COUNT_REMOVED,       /* a lookup removed the address of an open attempt */
    COUNT_EARLY_SWITCH,  /* a silent session was left for an address that had answered */
    COUNT_KINDS
};

struct world {
    uint64_t seed;
    uint64_t now_ms;
    struct schedule schedule;
    struct prng prng;
    uint64_t hash;
    uint64_t events;
    struct network_profile network;
    struct site site;
    struct conn *conns;
    struct lan_datagram *datagrams; /* the datagrams in transit */
    void (*receive)(struct node *node, struct lan_datagram *datagram);
    struct sim_cluster clusters[SIM_CLUSTERS_MAX];
    unsigned cluster_count;
    struct arbiter_host hosts[SIM_ARBITERS_MAX]; /* the arbiter, or several */
    bool host_list; /* our agents list each of several arbiters by its own name */
    unsigned host_count;
    unsigned address; /* the index of the arbiter with the floating address */
    struct store store;
    struct wire_message in;  /* scratch space for decoding */
    struct wire_message out; /* scratch space for encoding */
    struct q_buf encoded;

    bool failed;
    char failure[SIM_FAILURE_SIZE];

    enum sim_cores cores;
    bool several;     /* each run has several arbiters */
    bool halves;      /* each run has one cluster: two, four or six nodes with our agent */
    bool stale_waits; /* the nodes have "stale_node: wait" */
    bool only_safety; /* skip the ledger's rules, and look only for split brain */
    bool tracing;
    char (*lines)[200];
    size_t line_count;
    size_t line_capacity; /* `lines` is a ring buffer */

    /* Statistics, for the summary at the end. */
    bool done;
    uint64_t no_more_faults_ms;
    uint64_t healed_ms;
    uint64_t recovery_ms; /* from the last fault until the required nodes were quorate */
    uint64_t votes;       /* ACKs sent */
    /* first_ack is the first node that got an ACK from the arbiter process with this `life`. */
    uint32_t first_ack_life;
    const struct node *first_ack;
    const struct node *last_ack;
    uint64_t excused;    /* instants with split brain that the upstream device alone is to blame for */
    uint64_t deliveries; /* messages delivered to the CPG clients of real cores */
    uint64_t rings;      /* rings that real cores formed, counted at each member */
    /* The longest time that a ring took to form after the last fault, relative to the time allowed. */
    uint64_t reform_permille;
    uint64_t core_defects; /* instants with split brain that upstream's votequorum is to blame for */
    /* The longest time for which a node still showed quorum after a quorate rival had dropped it. */
    uint64_t overlap_ms[PROGRAMS_KINDS];
    uint64_t faults;
    uint64_t counts[COUNT_KINDS];
    uint32_t strike_permille; /* the chance that scenario_halves_strike() injects a fault */
    unsigned strikes;
    /* These two flags are cleared when all nodes have had the vote together for a while. */
    bool records_lost;
    /* The spare disk is so recent a copy that the agreement's ID would not reveal a swap. */
    bool image_is_current;
    bool has_overlay; /* the arbiter's disk is reset to the spare copy at each boot */
    void *scenario;   /* canon.c's struct run */
};

void world_init(struct world *world);
void world_fini(struct world *world);
/* Empties the world for another run. */
void world_reset(struct world *world, uint64_t seed, bool tracing);

/* Adds a cluster of `node_count` nodes, all configured, none running. */
struct sim_cluster *world_add_cluster(struct world *world, const struct cluster_settings *settings,
                                      unsigned node_count, const struct device_ops *const *ops,
                                      const struct core_ops *core);

/*
 * Runs the next occurrence, and checks its effects. Returns false if the run is done, has failed, or has no
 * occurrences left.
 */
bool world_step(struct world *world);

void world_mix(struct world *world, uint64_t value);
void world_fail(struct world *world, const char *rule, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void world_note(struct world *world, const struct node *node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds a line to the timeline. Does nothing unless the run is traced. */
#define NOTE(world, ...) ((world)->tracing ? world_note((world), __VA_ARGS__) : (void)0)

node_mask cluster_all(const struct sim_cluster *cluster);
node_mask node_bit(const struct node *node);
unsigned mask_count(node_mask mask);
/* Returns the index of a node id in its cluster, -1 if unknown. */
int cluster_index_of(const struct sim_cluster *cluster, uint32_t id);
node_mask mask_of_list(const struct sim_cluster *cluster, const struct wire_node_list *list);
/* Formats the nodes' IDs as "1,2". */
const char *mask_text(const struct sim_cluster *cluster, node_mask mask, char text[64]);

/* Returns the time on the node's own, drifting clock. */
uint64_t node_clock(const struct node *node);

/* Returns the world's time at which the node's clock will show `local_ms`. */
uint64_t node_clock_reaches(const struct node *node, uint64_t local_ms);

/* Returns whether the machine is up and not paused, and its core does not hang. */
bool node_responds(const struct node *node);

/* Returns whether the node responds, is in an operational ring, and is quorate (README.md, SAFETY). */
bool node_serves(const struct node *node);
/* Returns whether the node's ring has too few members to be quorate without the device's vote. */
bool node_needs_device(const struct node *node);

#endif
