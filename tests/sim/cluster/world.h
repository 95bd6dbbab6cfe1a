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
#include "qdevice/logic/agent.h"
#include "qdevice/logic/voting.h"
#include "qnetd/logic/arbiter.h"
#include "tests/sim/cluster/schedule.h"
#include "tests/sim/prng.h"

#define SIM_CLUSTERS_MAX 6
#define SIM_NODES_MAX 8
#define SIM_FAILURE_SIZE 768
#define SIM_SLOTS_MAX 256 /* connections the arbiter may have at one time */
#define SIM_ARBITERS_MAX 3
#define STORE_ARBITERS_MAX 64 /* keys: lives of arbiters that nobody has evicted yet */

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
    uint32_t delay_ms;        /* least time on the way */
    uint32_t jitter_ms;       /* up to so much more */
    uint32_t split_permille;  /* how often a send arrives in several pieces */
    uint32_t linger_permille; /* how often a piece comes late, holding up what is behind it */
};

struct chunk;

struct pipe {
    struct chunk *head;
    struct chunk *tail;
    uint64_t last_ms; /* arrival of the newest: streams keep their order */
    uint32_t count;
    bool queued; /* an occurrence for the head is scheduled */
};

/* One TCP connection. The two ends live and die separately. */
struct conn {
    struct conn *next; /* all of the run, for the end */
    uint32_t serial;   /* later connections have higher ones */
    struct node *node;
    struct arbiter_host *host;
    struct pipe to_arbiter;
    struct pipe to_device;
    bool device_open;
    bool arbiter_open;
    bool accepted;
    bool arbiter_end_lost; /* the arbiter's host went down under it: bytes sent there bring a reset once it is
                              back */
    bool device_end_lost;
    bool device_handshake;  /* the device's end has said hello */
    bool arbiter_handshake; /* START_TLS was carried out */
    bool hello_seen;
    bool tls;                     /* established, seen from the arbiter */
    bool introduced;              /* INIT has come */
    struct held_back *held_first; /* for it, but not proven yet (owner_host.c) */
    struct held_back *held_last;
    uint64_t arbiter_id;
    struct wire_ring_id init_ring;
    struct wire_lease stated; /* by a device of ours */
    uint64_t heard_ms;        /* last complete message the arbiter took from it */
    uint32_t device_epoch;    /* the process it belongs to */
    struct wire_framer arbiter_framer;
    struct wire_framer device_framer;
};

/* ---- a node -------------------------------------------------------------------------------------------- */

enum ring_state {
    RING_DOWN,       /* the node is not there */
    RING_GATHER,     /* looking for its peers; the old ring delivers nothing any more */
    RING_SYNC,       /* a ring is installed, services synchronise; votequorum may hold this up */
    RING_OPERATIONAL /* serving */
};

/* What both cores (core.h) show of votequorum. */
struct quorum_view {
    bool quorate; /* as told last; frozen outside of RING_OPERATIONAL */
    uint32_t quorum;
    bool cast;         /* the device's vote, as it was taken last */
    bool sync_waiting; /* the synchronisation waits for the device's vote on the new ring */
    /* the modelled core: a withdrawn vote has come back, until the next poll (docs/spec/observed.md) */
    bool relapsed;
    uint64_t relapse_until_ms; /* that poll is due by then */
};

/* Only for the modelled core (model_totem.h, model_votequorum.h). */
struct model_core {
    uint64_t ring_seq;    /* highest seen, survives a restart */
    uint64_t pending_seq; /* ring about to be installed */
    uint64_t gather_ms;   /* since when in RING_GATHER */
    bool registered;
    bool alive;
    bool flag_queued; /* a changed flag was broadcast into a ring that delivers nothing; it arrives in the
                         next one */
    bool queued_cast;
    uint64_t
        stuck_until_ms; /* a NO was cast into a broken ring, whose successor is due by then; 0: none was */
    bool has_paused;    /* since its last synchronisation */
    bool reloaded;      /* the configuration has changed, and not everybody in the ring had read it so far */
    uint32_t expected;  /* own expected votes */
    struct timer timer;
};

/* What the arbiter must assume about a node's extended lease (check_rights.h). */
struct extended_ledger {
    uint32_t seconds;        /* of the lease that may be in force; 0: none */
    const struct conn *conn; /* whose messages renew it */
    uint64_t number;
    node_mask half;
    uint64_t ring_seq;        /* of that half */
    uint32_t superseded_life; /* of the arbiter to which a majority has reported a later ring; 0: none */
    uint32_t ended_life;      /* of the arbiter that the node itself told of the end; 0: none */
    uint32_t offered_s;       /* in the newest VOTE_INFO */
    uint32_t waits_for;       /* the node whose lease that VOTE_INFO named as the reason for a NACK */
    uint64_t waits_until_ms;
    bool elected; /* as the node has reported */
    /* A majority has reported a later ring. Unlike for superseded_life, the holder may still be connected. */
    bool ring_is_gone;
};

/* What the arbiter must assume about the vote of one node, derived from the messages alone (check.h). */
struct ledger {
    bool held;                   /* an ACK may be in force */
    const struct conn *conn;     /* the connection it was sent on */
    bool gone;                   /* that connection has ended for the arbiter */
    uint64_t end_ms;             /* when its end was seen; 0: it was the arbiter that gave up */
    const struct conn *now_conn; /* the present connection */
    uint32_t vote_seq;           /* of the newest VOTE_INFO on it */
    enum wire_vote vote;         /* that VOTE_INFO's vote */
    bool revoking;               /* it is a NACK sent after the ACK */
    bool reported;               /* a membership list came on the present connection */
    bool configured;             /* a configuration list came */
    enum wire_vote verdict;      /* the newest ACK or NACK pushed, and for which ring */
    struct wire_ring_id verdict_ring;
    node_mask membership;            /* the last one */
    struct wire_ring_id ring;        /* the one a vote must name */
    node_mask config;                /* the last configuration list */
    enum wire_heuristics heuristics; /* as reported last */
    bool quorate;                    /* as its quorum list said last on the present connection */
    /* its NACK is confirmed, but it has not said yet that it is not quorate any more; 0: no */
    uint64_t stuck_until_ms;
    bool clean_shutdown; /* it has shut down cleanly: nothing but stuck_until_ms counts any more */
    node_mask acked;     /* the membership for which the newest ACK was sent, */
    uint32_t acked_life; /* and in which life of the arbiter */
    struct extended_ledger extended;
};

/* What entitles the running agent to vote without the arbiter (check_rights.h). */
struct rights {
    /* From what it was given. The ends of leases are in the node's clock. */
    uint32_t setting_s;
    node_mask config;
    node_mask members;
    uint32_t offered_s;
    const struct conn *conn;
    uint64_t allowed_until_ms; /* the extended lease ends then at the latest, */
    uint64_t owed_until_ms;    /* and at the earliest */

    /* For KEEP. */
    uint64_t owed_since_ms; /* since when the node has had its right, undisturbed; 0: it has not */
    uint64_t alone_since_ms;
    uint64_t operational_ms; /* when its ring was last seen to be operational */
    bool was_quorate;

    /* From its status. */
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
    /* As at the previous look. */
    struct wire_ring_id ring;
    uint32_t epoch;
    const struct conn *conn;
    uint64_t faults;
    uint64_t offered;

    unsigned steady_looks;            /* for which its device has been at work in one ring, */
    unsigned served_looks;            /* and has had the arbiter's ACK too */
    uint64_t held;                    /* the number of the newest lease that it is known to have received */
    uint64_t seen_end[SIM_NODES_MAX]; /* of each node's lease after which they were in one ring */
    bool was_removed; /* with an agreement on its disk, and all nodes have not been served together since */
};

/* A node's copy of the replicated data (check_data.h). */
struct node_data {
    uint32_t version;
    struct wire_ring_id ring;  /* in which it has replicated last, */
    bool has_written;          /* and whether it has written there */
    uint64_t current_until_ms; /* it must not be refused as stale before */
    /* The ACK that made it current, until the record of that must have been written. */
    const struct conn *joined_conn;
    uint32_t joined_life;
    uint64_t joined_ms;
    bool is_promoted;  /* as the arbiter has heard last */
    node_mask awaited; /* the current nodes, as its newest verdict names them */
};

/* The partition that got the vote last, which may yet hand the earlier current nodes back. */
struct newest_winner {
    node_mask nodes;
    const struct arbiter_host *host; /* that gave it the vote, */
    uint32_t life;                   /* in this life, */
    uint64_t acked_ms;               /* at this time */
    uint32_t version;                /* of the data then */
    node_mask current;               /* the nodes that had to be served then */
    node_mask left;                  /* with a clean shutdown */
    bool was_promoted;
};

struct cluster_data {
    struct newest_winner winner;
    uint32_t version;  /* of the newest protected write */
    uint64_t acked_ms; /* of the newest ACK */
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
    /* Only the nodes of this ring had grants, and the record was stored. Otherwise `holders` is 0. */
    node_mask holders;
    struct wire_ring_id ring;
    /* A new arbiter has started, and has yet to serve the holders. */
    bool is_returning;
};

struct node_disk {
    struct agent_stored stored;
    struct agent_stored storing; /* of the newest write */
    bool damaged;
    struct disk_faults faults;
    struct rights rights; /* of the previous process, for the mutation lease_on_disk */
};

/* A message of the agents' process group, or its new members (group.h). */
struct group_event {
    uint32_t sender;
    size_t size; /* 0: not a message */
    uint8_t bytes[64];
    node_mask members;
};

#define GROUP_INBOX_SIZE 16

struct group_member {
    bool joined;
    node_mask members;              /* as posted last */
    uint32_t epochs[SIM_NODES_MAX]; /* of their devices */
    struct group_event waiting;     /* to be sent */
    struct group_event inbox[GROUP_INBOX_SIZE];
    uint32_t posted;
    uint32_t taken;
    uint64_t due_ms; /* of the newest in the inbox */
};

struct node {
    struct world *world;
    struct sim_cluster *cluster;
    unsigned index;
    uint32_t id;
    int32_t drift_ppm; /* its clock against the arbiter's */
    bool up;
    bool paused; /* the whole machine stands still */
    uint64_t resume_ms;
    bool core_hangs;         /* the core alone stands still: its device lives, or waits for an answer of it */
    uint64_t core_resume_ms; /* SIM_NEVER: nobody wakes it */
    uint32_t core_hang;      /* which one */
    uint64_t away_until_ms;  /* after a crash: not back before its peers' token timers have run out */
    unsigned color;          /* nodes of one colour reach each other */
    bool path_to_arbiter;
    bool path_to_device;
    uint64_t path_down_ms; /* since when a direction is down */
    node_mask config;      /* as the node has read it */
    uint32_t boot;         /* which life of the node */

    enum ring_state ring_state;
    node_mask members;
    struct wire_ring_id ring; /* of the newest installed ring */
    bool first_ring;          /* has had a ring since it booted */
    struct quorum_view view;
    struct model_core model;
    struct stack_host *host;  /* of the real core (core_stack.c); NULL: it has never run */
    uint64_t shown_since_ms;  /* it shows quorum beside a serving node that has dropped it; 0: not so */
    uint64_t frozen_since_ms; /* beside another quorate partition (check.h); 0: not so */

    /* The voter of our agent, and an older one that its agent has left behind (voter.h). */
    struct voter_host {
        struct node *node;
        bool alive;
        struct voting voting;
        struct timer timer;
    } voters[2];
    unsigned voter_index;

    /* The device. */
    const struct device_ops *ops;
    void *device;         /* NULL: no process */
    bool device_wanted;   /* somebody restarts it when it dies */
    bool device_stopping; /* our agent hands the election over before it exits */
    bool device_paused;
    uint64_t device_resume_ms;
    bool device_polls; /* it waits for an answer to this poll, of a core that hangs: */
    bool late_cast;
    struct wire_ring_id late_ring;
    uint32_t device_epoch;
    struct timer device_timer;
    struct conn *conn; /* of the device, open or being opened */
    bool connect_held; /* its connection requests wait to be released (orders of return) */
    bool tainted;      /* its vote has outlived what the upstream device promises; see check.h */

    /* Heuristics. */
    enum wire_heuristics heuristics; /* what a run finds now */
    uint32_t heuristics_run;

    uint32_t without_arbiter_s; /* quorum.device.net.without_arbiter */
    struct node_disk disk;
    struct rights rights;
    struct waits waits;
    struct node_data data;
    struct group_member group;
    node_mask attended; /* those that the administrator has switched off to end its wait */

    struct ledger ledger;
};

/* The contents of corosync.conf, the same on all nodes of a cluster unless stated otherwise. */
struct cluster_settings {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    uint32_t timeout_ms;      /* quorum.device.timeout, T */
    bool timeout_unset;       /* T is 10 s because nobody has set it: devices of ours then have a shorter H */
    uint32_t sync_timeout_ms; /* quorum.device.sync_timeout, S */
    uint32_t heartbeat_ms;    /* H = 0.8 T within 1000 .. 120000; see device_heartbeat_ms */
    uint32_t token_ms;
    uint32_t consensus_ms;
    bool tls;
    bool heuristics_on; /* mode on: regular runs too */
    bool heuristics_used;
    uint32_t heuristics_interval_ms;
    bool has_weights;      /* our agents measure random weights */
    node_mask keep_active; /* nodes with keep_active_partition_tie_breaker on */
};

/* Whose programs the nodes of a cluster run. */
enum programs { PROGRAMS_OURS, PROGRAMS_UPSTREAM_CORE, PROGRAMS_UPSTREAM_DEVICE, PROGRAMS_KINDS };

/* Between real cores (lan.h). */
struct lan {
    uint32_t loss_permille;
    uint32_t duplicate_permille;
    uint32_t late_permille; /* so many take up to late_ms_max, the others 0 or 1 ms */
    uint32_t late_ms_max;
    node_mask blocked[SIM_NODES_MAX]; /* by sender: who does not hear it */
    node_mask narrow[SIM_NODES_MAX];  /* by sender: who receives only its small datagrams */
    uint32_t idle_visits;             /* of the token, before it is held; 0: the default */
};

struct sim_cluster {
    struct world *world;
    unsigned index;
    char name[16];
    struct cluster_settings settings;
    const struct core_ops *core;
    unsigned node_count; /* that exist, configured or not */
    struct node nodes[SIM_NODES_MAX];
    node_mask config; /* what all nodes are to read */
    bool one_address; /* several arbiters: its nodes know only the one that moves (arbiter_host.h) */
    bool dirty;       /* something the safety checker looks at has changed */
    uint32_t election_delay_ms;
    uint32_t group_late_permille;
    struct cluster_data data;
    struct cluster_restart restart;
    struct lan lan;
    node_mask client_nodes; /* those with a client of process groups, if they run the real core */
    bool reformed;          /* real cores were one ring when it was looked at last */
    /* when nodes of real cores came, went, paused or could reach others than before, last */
    uint64_t topology_ms;
    uint64_t
        healed_ms; /* its recovery is timed from here: the last fault, or its administrator's last wait */
    struct synchrony_log *logs;
    uint64_t
        contradiction_ms; /* since when the reports at the arbiter contradict each other; 0: they do not */
};

/* ---- the arbiter's side -------------------------------------------------------------------------------- */

enum arbiter_crash { CRASH_PROCESS, CRASH_HOST };

struct sim_file {
    uint8_t *bytes;
    size_t size; /* 0: there is none */
};

struct arbiter_host {
    struct world *world;
    const char *name;
    struct arbiter *arbiter; /* NULL: not running */
    struct arbiter_settings settings;
    struct actions actions;
    struct timer timer;
    bool host_up;
    bool paused;
    uint64_t resume_ms;
    uint32_t life;            /* which incarnation */
    uint64_t clock_offset_ms; /* its clock restarts each time */
    uint64_t generation;      /* of connections */
    struct conn *slots[SIM_SLOTS_MAX];

    /* The state directory. */
    bool disk_complete; /* the state directory is there and whole */
    bool disk_volatile; /* in this life something was granted that is not on the disk */
    uint8_t *records[SIM_CLUSTERS_MAX];
    size_t record_sizes[SIM_CLUSTERS_MAX];

    /* The disk that survives a reboot (disk.h). */
    struct sim_file durable[SIM_CLUSTERS_MAX];
    struct sim_file saving[SIM_CLUSTERS_MAX]; /* the newest write */
    struct sim_file spare[SIM_CLUSTERS_MAX];  /* on the other host */
    struct disk_faults disk_faults;

    /* Its faults. */
    uint32_t persist_ms_max;        /* a write takes 0 .. so long */
    uint32_t persist_fail_permille; /* PERSIST_FAILED */
    uint32_t persist_volatile_permille;
    uint64_t points;         /* instants at which it could die, counted */
    uint64_t crash_at_point; /* 0: never */
    enum arbiter_crash crash_kind;
    uint32_t restart_ms; /* how long it stays dead */
    uint64_t started_ms;
    unsigned crashes;

    /* One of several (owner_host.h). */
    struct owner *owner;
    struct timer owner_timer;
    uint64_t id;
    uint64_t group;     /* ID of the store at its first keep-alive */
    bool has_key;       /* it has heard so, */
    bool is_evicted;    /* and the key is gone, whether it knows or not */
    bool store_blocked; /* it does not reach the store */
    bool nodes_blocked; /* no node reaches it */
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
        uint64_t revision; /* 0: there is no such key */
        uint64_t owner;
        uint8_t *record;
        size_t size;
    } clusters[SIM_CLUSTERS_MAX];
    struct store_request *requests;
    unsigned wipes;

    uint32_t delay_ms_max; /* there, and back */
    uint32_t lose_permille;
    uint32_t late_permille; /* carried out after its sender has given it up */
    uint64_t down_until_ms;
};

/* Which membership cores the clusters of a random run have. */
enum sim_cores { CORES_BY_SEED, CORES_MODELLED, CORES_REAL };

/* ---- the world ----------------------------------------------------------------------------------------- */

/* What a run has exercised of voting without the arbiter. */
enum sim_count {
    COUNT_EXTENDED,      /* an extended lease was offered */
    COUNT_KEPT_EXTENDED, /* a lone node was quorate by nothing else */
    COUNT_KEPT_HALF,     /* likewise a half of several nodes */
    COUNT_RELAYED,       /* the arbiter learned of the end of one from another node */
    COUNT_REFUSED,       /* a node was refused because of one */
    COUNT_ELECTED,
    COUNT_KEPT_ELECTED,
    COUNT_CONFIRMED_OFF,
    COUNT_REPLACED,
    COUNT_DISK_RESET,
    COUNT_STALE,       /* a node was refused that lacked a protected write */
    COUNT_HANDED_BACK, /* a winner that was shut down at once had to hand the earlier current nodes back */
    COUNT_RESUMED,     /* RESUME applied to a restart or a takeover */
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
    struct conn *conns;
    struct lan_datagram *datagrams; /* under way */
    void (*receive)(struct node *node, struct lan_datagram *datagram);
    struct sim_cluster clusters[SIM_CLUSTERS_MAX];
    unsigned cluster_count;
    struct arbiter_host hosts[SIM_ARBITERS_MAX]; /* the arbiter, or several */
    bool host_list; /* several: our agents know each arbiter by its own name, not all by one */
    unsigned host_count;
    unsigned address; /* of several: which has the address that upstream devices know */
    struct store store;
    struct wire_message in;  /* decoding */
    struct wire_message out; /* encoding */
    struct q_buf encoded;

    bool failed;
    char failure[SIM_FAILURE_SIZE];

    enum sim_cores cores;
    bool several;     /* arbiters, in each run */
    bool halves;      /* each run has one cluster: two, four or six nodes with our agent */
    bool stale_waits; /* and they say "stale_node: wait" */
    bool only_safety; /* the ledger is not looked at: what remains is what nodes themselves believe */
    bool tracing;
    char (*lines)[200];
    size_t line_count;
    size_t line_capacity; /* a ring */

    /* Statistics, for the summary at the end. */
    bool done;
    uint64_t no_more_faults_ms;
    uint64_t healed_ms;
    uint64_t recovery_ms;    /* from the last fault to the last node that had to be quorate */
    uint64_t votes;          /* ACKs sent */
    uint32_t first_ack_life; /* the arbiter's incarnation that sent the ACK below, its first */
    const struct node *first_ack;
    const struct node *last_ack;
    uint64_t excused;         /* instants with split brain that the upstream device alone is to blame for */
    uint64_t deliveries;      /* messages that clients of real cores were told */
    uint64_t rings;           /* that real cores formed, counted at each member */
    uint64_t reform_permille; /* the slowest ring after the last fault, of its bound */
    uint64_t core_defects;    /* the same, but votequorum itself is to blame */
    /* The longest time for which a dropped node has shown quorum beside a rival. */
    uint64_t overlap_ms[PROGRAMS_KINDS];
    uint64_t faults;
    uint64_t counts[COUNT_KINDS];
    uint32_t strike_permille; /* scenario_halves_strike */
    unsigned strikes;
    /* Both last until all nodes have been served together for a while. */
    bool records_lost;
    bool image_is_current; /* the spare disk is a copy that the agreement cannot tell from the original */
    bool has_overlay;      /* the arbiter's disk is reset to that copy at each boot */
    void *scenario;        /* of canon.c */
};

void world_init(struct world *world);
void world_fini(struct world *world);
/* Empties it for another run. */
void world_reset(struct world *world, uint64_t seed, bool tracing);

/* Adds a cluster of `node_count` nodes, all configured, none running. */
struct sim_cluster *world_add_cluster(struct world *world, const struct cluster_settings *settings,
                                      unsigned node_count, const struct device_ops *const *ops,
                                      const struct core_ops *core);

/* Takes the next occurrence and checks its effects. False when the run has ended (done, failed, or nothing
 * left). */
bool world_step(struct world *world);

void world_mix(struct world *world, uint64_t value);
void world_fail(struct world *world, const char *rule, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void world_note(struct world *world, const struct node *node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The timeline is written only if somebody will read it. */
#define NOTE(world, ...) ((world)->tracing ? world_note((world), __VA_ARGS__) : (void)0)

node_mask cluster_all(const struct sim_cluster *cluster);
node_mask node_bit(const struct node *node);
unsigned mask_count(node_mask mask);
/* Index of a node id in its cluster, -1 if unknown. */
int cluster_index_of(const struct sim_cluster *cluster, uint32_t id);
node_mask mask_of_list(const struct sim_cluster *cluster, const struct wire_node_list *list);
/* "1,2" into text. */
const char *mask_text(const struct sim_cluster *cluster, node_mask mask, char text[64]);

/* The node's own clock, and the instant at which it will show `local_ms`. */
uint64_t node_clock(const struct node *node);
uint64_t node_clock_reaches(const struct node *node, uint64_t local_ms);

/* Its core is alive and not paused, alone or with its machine. */
bool node_responds(const struct node *node);

/* Serving and quorate, at this instant (README.md, SAFETY). */
bool node_serves(const struct node *node);
/* Whether it would not be quorate without the device's vote. */
bool node_needs_device(const struct node *node);

#endif
