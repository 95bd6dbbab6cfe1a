/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Everything that is known about this host and its cluster at one moment. The shell gathers these facts
 * (quorate/gather/gather.h), and findings, sentences and metrics are derived from them. Unknown values are 0
 * or "".
 *
 * Child processes fill in parts of the struct in shared memory, so it has no pointers, except to the
 * arbiter's clusters and to the history.
 */
#ifndef QUORATE_QUORATE_FACTS_H
#define QUORATE_QUORATE_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/cause.h"
#include "common/base/obstacle.h"
#include "common/base/services_report.h"
#include "common/base/well_known.h"
#include "common/wire/device_settings.h"
#include "common/wire/wire.h"

#define FACTS_NODES_MAX 384 /* as many as a ring can have */
#define FACTS_LINKS_MAX 8   /* as many as libknet can have */
#define FACTS_TEXT_SIZE 256
#define FACTS_WHY_SIZE 1024
#define FACTS_COMMAND_SIZE 320
#define FACTS_SILENCED_MAX 64
#define FACTS_CONDITIONS_MAX 32
#define FACTS_CANDIDATES_MAX 16
#define FACTS_SETTINGS_SIZE 131072

/* The result of asking a daemon over its local socket. */
enum source {
    SOURCE_SILENT,  /* the daemon has not answered in time */
    SOURCE_ABSENT,  /* the daemon is not running */
    SOURCE_DENIED,  /* only root may ask the daemon */
    SOURCE_REFUSES, /* corosync runs, but connections to it fail; other daemons never have this state */
    SOURCE_ANSWERS
};

/* A lasting problem that a daemon reports (common/log/condition.h). */
struct condition_facts {
    char code[48];
    char severity[16];
    int64_t since; /* seconds since 1970 */
    char text[FACTS_WHY_SIZE];
};

struct conditions_facts {
    uint32_t count;
    struct condition_facts list[FACTS_CONDITIONS_MAX];
};

/*
 * The keys that are read from corosync.conf and from the running corosync. conf_key_names[] has their paths.
 */
enum conf_key {
    CONF_CLUSTER_NAME,
    CONF_VERSION,
    CONF_TRANSPORT,
    CONF_CIPHER,
    CONF_HASH,
    CONF_SECAUTH,
    CONF_KEYFILE,
    CONF_TWO_NODE,
    CONF_EXPECTED_VOTES,
    CONF_TIE_BREAKER_NODE,
    CONF_DEVICE_MODEL,
    CONF_DEVICE_VOTES,
    CONF_DEVICE_HOST,
    CONF_DEVICE_PORT,
    CONF_DEVICE_TLS,
    CONF_DEVICE_ALGORITHM,
    CONF_DEVICE_SYNC_TIMEOUT,
    CONF_DEVICE_TIE_BREAKER,
    CONF_DEVICE_HEURISTICS,
    CONF_DEVICE_WITHOUT_ARBITER,
    CONF_DEVICE_STALE_NODE,
    CONF_KEY_COUNT
};

extern const char *const conf_key_names[CONF_KEY_COUNT];

/* All keys of the sections totem, nodelist and quorum (settings.h). */
struct settings_facts {
    bool is_complete;
    uint32_t size;
    char text[FACTS_SETTINGS_SIZE]; /* "KEY\0VALUE\0" for each key */
};

struct config_file_facts {
    bool known;
    char value[CONF_KEY_COUNT][FACTS_TEXT_SIZE]; /* "" if the key is not set */
};

/* Whether the ring's traffic is protected by a key. */
enum encryption { ENCRYPTION_OFF, ENCRYPTION_ON, ENCRYPTION_UNKNOWN };

/* The path from this node to another over one network. */
struct link_facts {
    bool known;
    bool up;
    uint32_t latency_us;
    uint32_t down_count;                 /* how often it has gone down since corosync's start */
    uint64_t pings_heard;                /* pings received from the other node since corosync's start */
    uint64_t pings_sent, pings_answered; /* this node's pings to the other node */
    bool is_one_way;                     /* the link is down, but the other node's pings arrive */
    uint32_t mtu;                  /* bytes of data that fit into one packet, as libknet has measured it */
    char address[FACTS_TEXT_SIZE]; /* the other node's configured address */
};

struct node_facts {
    uint32_t id;
    uint32_t votes;
    uint32_t configured_votes; /* by the node list; 0 if the node is not in it */
    bool is_configured;        /* the node is in the node list */
    bool is_member;            /* the node is in this host's ring */
    /* The node is a member, and its device is registered and alive. */
    bool has_device;
    /* The node is a member, and its device casts the vote. */
    bool has_device_vote;
    /* The node is a member, and its device is registered, though it may have died since. */
    bool has_registered_device;
    /* The node has left the ring, and had no registered device by then, as after a clean shutdown. */
    bool left_without_device;
    bool is_unseen;             /* the node has not been a member since corosync started here */
    bool master_wins;           /* the node's device has enabled master_wins */
    uint64_t config_version;    /* a member's running totem.config_version, or 0 */
    char name[FACTS_TEXT_SIZE]; /* its name or address in the node list, or "node 7"; never "" */
    /* The addresses that corosync uses for the node: "r(0) ip(10.1.0.1) r(1) ip(10.2.0.1) ". */
    char addresses[FACTS_TEXT_SIZE];
    struct link_facts links[FACTS_LINKS_MAX];
};

/* The local network interface that a link uses. */
struct interface_facts {
    char name[16]; /* "" if unknown */
    uint32_t mtu;
};

/* Corosync's statistics and timeouts for the ring. */
struct ring_facts {
    bool known;
    uint64_t tokens_lost;
    uint64_t messages;
    uint64_t sent_again; /* retransmitted messages */
    uint32_t token_ms;   /* the token timeout */
    uint32_t consensus_ms;
    uint32_t pause_ms; /* corosync's longest scheduling pause in the last 24 hours, or 0 */
};

/* Corosync, as votequorum and cmap see it. */
struct core_facts {
    enum source state;
    struct conditions_facts conditions;
    bool counts_votes; /* false without quorum.provider; the votes are then unknown */
    bool quorate;
    bool waits_for_all; /* quorum is withheld until all nodes have been seen at once */
    bool two_node;
    bool wait_for_all, auto_tie_breaker, allow_downscale,
        last_man_standing; /* the options that are in force */
    /* allow_downscale does not lower the expected votes below this value. */
    uint32_t expected_votes_barrier;
    /*
     * The ID of a former member that is no longer in the node list, or 0 if corosync remembers no such node.
     */
    uint32_t removed_id;
    uint32_t own_id;
    char ring_id[32]; /* "1.1e", as corosync-quorumtool shows it */
    uint32_t own_expected_votes;
    /* The highest expected votes of any member. The quorum is computed from this value. */
    uint32_t expected_votes;
    uint32_t total_votes;  /* the members' votes, plus the device's if it votes yes */
    uint32_t quorum;       /* the votes needed for quorum */
    uint32_t device_votes; /* the votes that the device can cast; 0 if there is no device */
    bool refuses_device;   /* the device that was last configured conflicts with another setting */
    /*
     * If corosync has bound to a 127.x.y.z address in a cluster of several nodes, these hold the configured
     * name and that address. Otherwise they are "".
     */
    char loopback_name[FACTS_TEXT_SIZE];
    char loopback_address[FACTS_TEXT_SIZE];
    bool has_reloaded;
    bool reload_refused;                /* the latest corosync-cfgtool -R failed on this node */
    char reload_error[FACTS_TEXT_SIZE]; /* why the reload failed, if corosync says */
    struct config_file_facts running;
    enum encryption default_encryption; /* found out only if `running` leaves that to the program */
    struct settings_facts settings;
    struct ring_facts ring;
    struct interface_facts interfaces[FACTS_LINKS_MAX]; /* indexed by link number */
    uint32_t node_count;
    struct node_facts nodes[FACTS_NODES_MAX]; /* ascending by id */
};

/* The device's settings that affect the arbiter's decisions. */
struct device_rules {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    bool has_heuristics;
};

/* The quorum device on this node. */
struct device_facts {
    enum source state;
    bool is_busy; /* with SOURCE_SILENT: the device is not hung, because it has turned us away */
    struct conditions_facts conditions;
    bool is_ours;   /* false for upstream's device, or if there is no status */
    bool has_rules; /* `rules` is valid; see facts_device_rules() */
    struct device_rules rules;
    bool connected; /* the device is connected to the arbiter */
    bool votes_yes;
    uint32_t lease_left_ms; /* the time left on the lease, or 0 without a lease */
    uint32_t lease_ms;      /* the full length of a lease */
    /* The time left on the extended lease: 0 without one, or WIRE_FOREVER_S if it has no end. */
    uint32_t extended_left_s;
    bool elected;             /* by pre-election, this node keeps the vote without the arbiter */
    bool promised;            /* by pre-election, the other node keeps the vote */
    bool election_is_blocked; /* without_arbiter is "always", but the nodes cannot elect */
    bool has_agreement;       /* a node that is left alone will get an extended lease */
    /* The arbiter is Quorate's. Only our device knows that, and only while it is connected. */
    bool arbiter_is_ours;
    bool keeps_active; /* keep_active_partition_tie_breaker is in force */
    /* The weight of this node's services. */
    struct wire_weight weight;
    /* The weights of all nodes, as far as the arbiter has told the device. */
    struct wire_weights weights;
    /* These facts are a prediction (plan.h), so the arbiter has not seen this configuration yet. */
    bool is_planned;
    /* Set only in a prediction. The services' weights will decide a tie, but are not known yet. */
    bool will_have_weights;
    enum wire_heuristics heuristics; /* the latest result */
    /* Our device's sentence about how this node can vote without the arbiter. */
    char without_arbiter[FACTS_WHY_SIZE];
    char arbiter[FACTS_TEXT_SIZE]; /* host:port */
    /* Our device's sentence about its vote, such as "No: the arbiter refused it (...)". */
    char why[FACTS_WHY_SIZE];
    /* The reason for the vote as codes. Base all conclusions on these, never on `why`. */
    struct cause cause;
    /*
     * What our arbiter reports about the nodes (qnetd/logic/decision/presence.c), or "" if that is unknown.
     */
    char presence[FIELDS_SIZE];
    int64_t presence_since;
    int64_t configured_ms; /* when our device last read the configuration */
    bool has_reloaded;     /* configured_ms is from a reload, not from the device's start */
    char address[64];      /* the arbiter's address and port that the device uses */
    bool arbiter_is_local;
    bool was_closed_cleanly; /* the arbiter closed the latest connection cleanly */
};

/* A unit of systemd. Without systemd nothing is known. */
struct unit_facts {
    bool known;
    bool starts_at_boot;
};

/* An attempt to reach the arbiter as a device would. */
struct connect_test_facts {
    char host[FACTS_TEXT_SIZE];
    bool has_passed; /* nothing was wrong */
    enum obstacle obstacle;
    char why[FACTS_WHY_SIZE]; /* what went wrong and what to do, or "" */
};

/* One of the arbiter addresses that the device may connect to. */
struct candidate_facts {
    char address[64];
    bool has_arbiter;
    /*
     * Identifies the arbiter. The arbiters of an etcd group share one ID, and all upstream arbiters look
     * alike.
     */
    char arbiter_id[32];
};

/* An arbiter that runs in a guest of this Proxmox VE cluster. */
struct guest_facts {
    /* The arbiter's name or address, or "" if it is not known to run in a guest. */
    char host[FACTS_TEXT_SIZE];
    char name[32]; /* the guest, such as "vm:105" */
};

/* The worst results of the test connections to all hosts of the arbiter. */
struct tested_facts {
    char failures[FACTS_WHY_SIZE];
    int64_t not_after; /* when the first of the arbiters' certificates expires */
    /* How far an arbiter's clock is ahead of this node's. Upstream's arbiter does not report its time. */
    int64_t ahead_s;
    /* The arbiter's addresses. They are queried only if there are several. */
    struct candidate_facts candidates[FACTS_CANDIDATES_MAX];
    struct guest_facts guest;
};

struct store_contents {
    char problem[FACTS_WHY_SIZE]; /* what is wrong with the store, apart from an expiry */
    /* When the store's own certificate expires, and when the first of its CAs does. */
    int64_t not_after, ca_not_after;
    bool is_in_rollover;
    /* The problem is that the certificates, although intact, are of a kind that is not accepted. */
    bool is_unsuitable;
    /* Nothing is lost, but a CA lacks its trust or a nickname is wrong. `problem` then says what to do. */
    bool is_repairable;
};

/* The certificate store of this node, or of the arbiter on this host. */
struct store_facts {
    char directory[FACTS_TEXT_SIZE];
    /* The paths of the private keys that all users can access, each as a shell word after a space. */
    char exposed[FACTS_WHY_SIZE];
    struct store_contents contents;
};

/* What keeps the arbiter's user, coroqnetd, from reading its certificates. */
struct access_facts {
    bool lacks_user; /* the user does not exist */
    /* The paths that the user cannot read, each as a shell word after a space. */
    char unreadable[FACTS_WHY_SIZE];
};

/* The validity period of this node's certificate, or of the local arbiter's. */
struct certificate_facts {
    bool known;
    int64_t not_before, not_after; /* seconds since 1970 */
};

/* A node of a cluster, as the arbiter on this host knows it. Times are seconds since 1970. */
struct served_node {
    uint32_t id;
    uint32_t partition;  /* the lowest node ID in its partition */
    uint32_t extended_s; /* the length of the extended lease that the node may hold */
    bool connected;
    /* The node has the vote. If the node is disconnected, this means that its vote may still count. */
    bool has_vote;
    /*
     * The node has not connected since the arbiter restarted, so last_contact is only the time of that start.
     */
    bool before_restart;
    bool was_stopped; /* its device has announced a clean shutdown */
    int64_t last_contact;
    int64_t certificate_expires;
    char name[FACTS_TEXT_SIZE]; /* "" if unknown; see served_name() */
    char address[64];
};

/* The state of a cluster, in order from best to worst. */
enum cluster_state {
    CLUSTER_WHOLE,        /* every node is connected and has the vote */
    CLUSTER_PARTLY,       /* some node is not connected, or lacks the vote */
    CLUSTER_SPLIT,        /* connected nodes are in different partitions */
    CLUSTER_SHUT_DOWN,    /* no node is connected, and all have announced a clean stop */
    CLUSTER_WITHOUT_VOTE, /* no connected node has the vote */
    CLUSTER_VANISHED,     /* no node is connected; an upstream arbiter does not list such a cluster */
    CLUSTER_STATE_COUNT
};

/* A cluster that the arbiter on this host serves, or remembers although no node is connected. */
struct cluster_facts {
    char name[FACTS_TEXT_SIZE];
    /* The latest decision, such as "ffsplit: 1 against 1, ...". Upstream's arbiter does not report it. */
    char decision[FACTS_TEXT_SIZE];
    /* The decision as codes; see overview_cause() in qnetd/status/json.c. */
    struct cause cause;
    /*
     * When a node was last heard, such as "16:07", with the date unless it is today. Set only if no node is
     * connected.
     */
    char last_seen[32];
    uint32_t expected_votes; /* the highest expected votes that a Quorate device has reported */
    uint32_t node_count;
    struct served_node *nodes; /* the configured or connected nodes, ascending by ID */

    /* served_assess() computes the remaining fields. */
    enum cluster_state state;
    bool is_split;
    uint32_t connected;
    uint32_t voting; /* how many connected nodes have the arbiter's vote */
    uint64_t digest; /* changes with the state, and with which nodes are connected or voting */
};

/* The arbiter on this host, if there is one. */
struct arbiter_facts {
    enum source state;
    /* With SOURCE_SILENT: the arbiter is not hung, because it has turned us away, or has answered in part. */
    bool is_busy;
    struct conditions_facts conditions;
    bool is_set_up; /* this host has an arbiter's certificates, or an arbiter's files that we may not read */
    /* The arbiter stopped cleanly while this command was watching. */
    bool was_stopped;
    /* `quorate arbiter` runs the arbiter, not its systemd unit. */
    bool has_data_dir;
    /* The certificate directory that our running arbiter uses, or "". */
    char certificate_directory[FACTS_TEXT_SIZE];
    /* The address on which our arbiter listens, or "" for all addresses. */
    char address[FACTS_TEXT_SIZE];
    uint32_t port;
    int64_t not_after; /* when the running arbiter's certificate expires */
    struct unit_facts unit;
    char etcd_problem[FACTS_WHY_SIZE];  /* why the arbiter cannot use its etcd, or "" */
    char group_warning[FACTS_WHY_SIZE]; /* what is wrong with its group's other arbiters, or "" */
    bool is_ours;                       /* false for upstream's arbiter */
    uint64_t decisions;                 /* decisions since the start; only our arbiter counts them */
    uint32_t node_count;                /* the total over all clusters */
    uint32_t cluster_count;
    size_t cluster_capacity;
    struct cluster_facts *clusters;         /* the worst first */
    uint32_t in_state[CLUSTER_STATE_COUNT]; /* the number of clusters in each state */
    /*
     * The number of the newest entry in the arbiter's decision log. Arrivals and departures are entries too.
     */
    uint64_t newest_entry;
    /*
     * When the arbiter started, in seconds since 1970, or 0 if unknown. started_text has the same time with
     * milliseconds.
     */
    int64_t started;
    char started_text[40];
};

enum change_state {
    CHANGE_NONE,
    CHANGE_WAITING,   /* the command waits for other nodes; this node is unchanged */
    CHANGE_FAILED,    /* the command has failed, perhaps in the background */
    CHANGE_UNFINISHED /* this node has neither the old state nor the new one */
};

/* The latest quorate join, leave or set on this node, unless it has succeeded. */
struct change_facts {
    enum change_state state;
    bool is_running;
    char command[FACTS_COMMAND_SIZE];
    char detail[FACTS_WHY_SIZE]; /* which nodes the command waits for, or why it failed */
};

/* The targets of `quorate notify`, and the hooks. */
struct notify_facts {
    uint32_t count;
    bool has_sender;
    bool sender_is_manual;        /* systemd does not start the sender at boot */
    char ignored[FACTS_WHY_SIZE]; /* sentences on which files cannot be used, and why */
    char failing[FACTS_WHY_SIZE]; /* sentences on which targets and hooks keep failing, and why */
};

#define PROXMOX_OWN_FILE "/etc/corosync/corosync.conf"
#define PROXMOX_LOCK PROXMOX_LOCKS "/file-corosync_conf"

/* Proxmox VE's shared corosync.conf, and what else differs on that platform. */
struct proxmox_facts {
    bool is_here;
    bool files_differ;                /* the shared file differs from this node's own */
    uint64_t shared_version;          /* the shared file's config_version */
    char spaced_key[FACTS_TEXT_SIZE]; /* a key in the shared file whose value has a space */
    uint32_t locked_s;                /* for how long the shared file has been locked */
    bool device_stops_early;          /* the device's unit is not ordered before the HA daemons */
};

/* Why this machine might not come back from a reboot as it is now. */
enum boot_problem {
    BOOT_FILE_INVALID, /* corosync.conf or uidgid.d has an error */
    BOOT_KEY_MISSING,  /* the ring's key file is gone */
    BOOT_KEY_CHANGED,
    BOOT_NAME,      /* a name no longer resolves to the address in use */
    BOOT_PORT,      /* corosync does not listen on the configured port */
    BOOT_DIRECTORY, /* a needed directory cannot be written */
    BOOT_HEURISTIC, /* a heuristic cannot be executed */
    BOOT_PROGRAM,   /* a running daemon's program cannot be executed */
    BOOT_MASKED,    /* a running daemon's unit is masked */
    BOOT_OPTIONS,   /* a daemon's options have changed since it started */
    BOOT_RISK_COUNT,

    /* These are found in the same way, but are no reason to put a reboot off. */
    BOOT_OLD_VERSION = BOOT_RISK_COUNT, /* a daemon's program was replaced after it started */
    BOOT_SKIPPED_LINE,                  /* systemd skips the line that sets a daemon's options */
    BOOT_PROBLEM_COUNT
};

#define BOOT_SUBJECTS_MAX 8

struct boot_facts {
    struct boot_finding {
        char subject[FACTS_TEXT_SIZE];      /* a file or a host's name, if the check has subjects */
        char evidence[2 * FACTS_TEXT_SIZE]; /* "" marks an unused entry */
    } found[BOOT_PROBLEM_COUNT][BOOT_SUBJECTS_MAX];
};

/*
 * The facts that can take seconds to gather. Commands that keep running renew them in the background, so they
 * can be two minutes old.
 */
struct examination_facts {
    bool timed_out;  /* the examination has not finished, so it may have missed problems */
    unsigned lacked; /* facts_lacking() at the time of the examination */
    struct connect_test_facts connect_test; /* the test connection to the first arbiter host */
    struct tested_facts tested;
    /* The interface through which this node reaches its arbiter, or "" if that is unknown. */
    char arbiter_interface[16];
    struct store_facts node_store, arbiter_store;
    struct access_facts arbiter_access;
    struct boot_facts boot;
};

#define FACTS_PURGE_COPIES_MAX 3 /* one for each daemon */

struct history;         /* events.h */
struct service_history; /* service_history.h */

struct facts {
    int64_t now;         /* seconds since 1970 */
    char today[16];      /* `now` as a local date: "2026-12-31" */
    uint64_t timeout_ms; /* how long daemons had to answer */
    char host[FACTS_TEXT_SIZE];
    struct core_facts core;
    struct device_facts device;
    struct unit_facts device_unit;
    bool core_is_manual; /* systemd does not start corosync at boot */
    /* This host has systemd, which does not start Pacemaker at boot. */
    bool pacemaker_is_manual;
    bool has_pacemaker_unit; /* Pacemaker's unit is installed */
    struct change_facts change;
    struct notify_facts notify;
    struct services_report services;
    struct proxmox_facts proxmox;
    struct certificate_facts certificate;
    struct certificate_facts arbiter_certificate;
    struct arbiter_facts arbiter;
    struct config_file_facts file; /* corosync.conf */
    bool device_has_process;       /* a corosync-qdevice holds the lock on its PID file */
    bool key_is_public;            /* totem's key file can be read by every user */
    int64_t corosync_started;      /* seconds since 1970; 0: not known */
    bool without_real_time;        /* corosync runs, at an ordinary priority */
    bool without_locked_memory;    /* corosync runs, and its memory may be swapped out */
    bool clock_is_free;            /* the clock is not synchronised; known under systemd only */
    bool clock_is_unknown;         /* the kernel refuses to say whether it is */
    /* Our packages' archives from purges that dpkg did not finish. "" marks an unused entry. */
    char purge_copies[FACTS_PURGE_COPIES_MAX][FACTS_TEXT_SIZE];
    struct settings_facts file_settings;
    struct examination_facts examination;
    bool is_thorough; /* the facts are gathered for `quorate doctor` */
    bool files_timed_out;
    const struct history *history; /* NULL if unknown */
    /* A copy of history->stale_wait, for the sentences of which the history itself is made. */
    char logged_wait[FIELDS_SIZE];
    /* The events from the local arbiter's decision log. It is NULL except in `quorate serve`. */
    const struct history *arbiter_history;
    /* This is NULL unless the command shows the services' history, or last_primary_matters(). */
    const struct service_history *service_history;
    uint32_t silenced_count;
    char silenced[FACTS_SILENCED_MAX][FACTS_TEXT_SIZE]; /* see findings_silence_key() */
};

/* The sources of facts that a check needs in order to detect its problem. */
enum need {
    /* Corosync answers. If it does not, the next six sources count as missing too. */
    NEEDS_CORE = 1 << 0,
    NEEDS_QUORUM = 1 << 1,
    NEEDS_ALL_NODES = 1 << 2,
    NEEDS_PROBE = 1 << 3,
    NEEDS_DEVICE = 1 << 4,
    NEEDS_CONNECTION = 1 << 5, /* the device is connected to its arbiter */
    NEEDS_CERTIFICATE = 1 << 6,
    NEEDS_ARBITER = 1 << 7,     /* the arbiter on this host answers */
    NEEDS_EXAMINATION = 1 << 8, /* the slow checks of the certificate stores and boot files */
    NEEDS_FORECAST = 1 << 9     /* the probe's forecast of a failover */
};

/* Returns the sources (enum need) that this host should have, but lacks now. */
unsigned facts_lacking(const struct facts *facts);

/* Reads the answer of upstream's device to "status verbose" (docs/spec/tools.md section 4). */
void facts_read_upstream_device(const char *text, struct device_facts *device);

/* Parses the rules as corosync.conf spells them. A missing or invalid value gives the default. */
struct device_rules facts_read_rules(const char *algorithm, const char *tie_breaker,
                                     const char *heuristics_mode);

/* Return a setting of the device, as the device reads it. A missing or invalid value gives the default. */
enum device_tls facts_conf_tls(const struct config_file_facts *conf);
uint32_t facts_conf_without_arbiter_s(const struct config_file_facts *conf);
bool facts_conf_stale_waits(const struct config_file_facts *conf);

/*
 * Returns the rules that this node's device has told the arbiter, or the configured ones if the device has
 * not reported them.
 */
struct device_rules facts_device_rules(const struct facts *facts);

/*
 * Returns for how many seconds the device would keep its vote without the arbiter, or WIRE_FOREVER_S if there
 * is no limit. Returns 0 if the device has no vote, or does not report its lease.
 */
uint32_t facts_vote_lasts_s(const struct device_facts *device);

/* Returns whether this host is a node of a cluster, or is meant to be one. */
bool facts_is_node(const struct facts *facts);

/* Returns whether this host runs an arbiter, or is meant to. */
bool facts_is_arbiter(const struct facts *facts);

/* Returns the running configuration, or the file if corosync does not run. The next two functions use it. */
const struct config_file_facts *facts_conf(const struct facts *facts);
bool facts_device_is_configured(const struct facts *facts);
bool facts_tls_is_off(const struct facts *facts);

/* Returns whether the transport is knet, and none of secauth, crypto_cipher and crypto_hash is set. */
bool facts_leaves_encryption_open(const struct config_file_facts *conf);
/* Returns whether a ring with these settings is encrypted. `by_default` applies if they leave that open. */
enum encryption facts_encryption(const struct config_file_facts *conf, enum encryption by_default);

/*
 * Returns why the device cannot connect to its arbiter, based on a test connection or on the device's own
 * report.
 */
enum obstacle facts_obstacle(const struct facts *facts);

/*
 * Appends a sentence if one of the arbiter's hosts, as device_next_host() gives it, cannot be a name because
 * it has a blank or an invisible character. Returns whether it has.
 */
bool facts_explain_blank(const char *host, char *text, size_t size);

/* Copies the name or address of the first arbiter in facts_conf(); "" if there is none. */
void facts_arbiter_host(const struct facts *facts, char host[FACTS_TEXT_SIZE]);

/* Returns the other node of a two-node cluster, if it is a member; otherwise NULL. */
const struct node_facts *facts_peer(const struct core_facts *core);

/* Returns the node on which the arbiter runs, or NULL if it is not known to run on a node. */
const struct node_facts *facts_arbiter_node(const struct facts *facts);

/* Returns whether our arbiter says that this node is not connected to it. */
bool facts_is_absent(const struct facts *facts, const struct node_facts *node);

/* Returns whether the node is missing from this ring, although our arbiter says that it is connected. */
bool facts_runs_apart(const struct facts *facts, const struct node_facts *node);

/* Returns whether the node has kept casting a vote that cannot be from this node's arbiter. */
bool facts_has_other_arbiter(const struct facts *facts, const struct node_facts *node);

/*
 * Returns a reachable arbiter that is independent of the first reachable one, or NULL. Unless `first` is
 * NULL, *first is set to that first arbiter.
 */
const struct candidate_facts *facts_rival_arbiter(const struct facts *facts,
                                                  const struct candidate_facts **first);

/* These count the nodes that a filter (see below) accepts, or the votes of those nodes. */
uint32_t facts_count_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *));
uint32_t facts_count_votes(const struct core_facts *core, bool (*wanted)(const struct node_facts *));

/* Returns the length of the node list. */
uint32_t facts_count_configured(const struct core_facts *core);

/*
 * Returns the cluster's total votes when all nodes and the device are present. Corosync's expected votes can
 * be lower, because a node that has started alone does not include the device's votes until the others join.
 */
uint32_t facts_all_votes(const struct core_facts *core);

/* Returns whether the vote was forced by quorate confirm-off, without the arbiter. */
bool facts_vote_is_forced(const struct facts *facts);

/* Returns whether a member has more votes than the node list gives it, as when quorum is forced by hand. */
bool facts_has_raised_votes(const struct node_facts *node);

/* Returns the node with this ID, or NULL. */
const struct node_facts *facts_node(const struct core_facts *core, uint32_t id);

/* Filters for lists of nodes. A missing node is in the node list, but not in the ring. */
bool facts_is_configured(const struct node_facts *node);
bool facts_is_member(const struct node_facts *node);
bool facts_is_missing(const struct node_facts *node);

/*
 * Returns whether a node was shut down cleanly. The only sign is that its device unregistered first, so this
 * is always false in a cluster without a device.
 */
bool facts_was_shut_down(const struct facts *facts, const struct node_facts *node);

/* Returns whether nodes are missing, and all of them were shut down cleanly. */
bool facts_missing_were_shut_down(const struct facts *facts);

/* Returns whether the arbiter has closed the connection for a clean shutdown, and is still away. */
bool facts_arbiter_was_shut_down(const struct facts *facts);

/* Finds a node by its name or, failing that, by its ID. Returns NULL if there is no such node. */
const struct node_facts *facts_find_node(const struct core_facts *core, const char *word);

/*
 * Returns whether the probe or the resource manager has failed to answer. A manager that is merely stopped
 * does not count, because the probe then reads its configuration.
 */
bool facts_services_are_unknown(const struct facts *facts);

#endif
