/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The world of one trace: an arbiter in virtual time, the connections of devices to it, and what it has
 * answered since the last line of the script. Devices do only what the script says, except that they confirm
 * every ACK and send an echo every heartbeat interval (unless silent), and that grants are recorded at once
 * (unless the script does it). One world per scenario; single-threaded; any inconsistency ends the program.
 */
#ifndef QUORATE_TESTS_TRACE_WORLD_H
#define QUORATE_TESTS_TRACE_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/wire/wire.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/server/history.h"
#include "tests/trace/disks.h"

#define WORLD_CONNS_MAX 64
#define WORLD_CLUSTERS_MAX 8
#define WORLD_OUTPUTS_MAX 256
#define WORLD_OUTPUT_SIZE 96
#define WORLD_LABEL_SIZE 24

/* A cluster of the trace: the default INIT of its devices, and its grant record at the arbiter. */
struct world_cluster {
    char name[WORLD_LABEL_SIZE];
    struct wire_init init;
    /* The optional fields that the devices send in INIT, such as WIRE_HAS_LEASE and WIRE_HAS_DEVICE_STATE. */
    uint64_t present;
    char nodes[64];       /* the node list, for `arrives`: "{1,2}" */
    struct q_buf record;  /* the stored grant record; may be empty */
    struct q_buf written; /* the record of the latest PERSIST, before it is stored */
};

struct world_conn {
    char label[WORLD_LABEL_SIZE]; /* "n1", "b.n1", "n1x": cluster, node and instance */
    struct world_cluster *cluster;
    uint32_t node_id;
    uint64_t id; /* 0 while not connected */
    bool ready;  /* INIT was accepted */
    bool silent;
    struct cluster_identity identity; /* the identity in the device's certificate */
    uint32_t heartbeat_ms;
    struct wire_ring_id ring; /* from the accepted INIT, or the latest membership list */
    struct wire_init asked;   /* what the newest INIT said */
    bool reported;            /* lists or options were sent since INIT */
    uint32_t seq;
    uint64_t echo_due_ms;
    uint32_t vote_seq; /* the sequence number of the latest VOTE_INFO */
    enum wire_vote vote;
    char told[VERDICT_REASON_SIZE]; /* the reason in the newest message that named one */
    char cause[FIELDS_SIZE];        /* the latest fields that came with a vote */

    /*
     * The remaining fields model Quorate's device. Like its disk and its process, they outlast a connection.
     */
    bool is_ours;
    struct wire_device_state state;
    struct wire_agreement to_store; /* the agreement being written; its ID is 0 if none is */
    bool disk_hangs;
    bool confirms_late;         /* even ACKs are confirmed only by the script */
    struct wire_extended lease; /* the latest extended lease that the device was offered */
};

struct world {
    struct arbiter *arbiter;
    struct arbiter_settings settings;
    struct actions actions;
    uint64_t now_ms;
    uint64_t line_ms;   /* when the present line began */
    bool timed;         /* outputs carry the time since line_ms */
    bool quiet;         /* outputs are not noted */
    bool manual_record; /* PERSIST is an output, and the script must complete it */
    /* The script is a recording from a running arbiter, so only decisions are compared. */
    bool recorded;
    /* The command `whole` has run. From then on, devices confirm a vote only when the script says so. */
    bool whole;
    struct q_buf decisions; /* the decisions since `whole`, one per line */
    struct q_buf expected;  /* the decisions that the recording expects */
    bool has_our_devices;
    bool shows_agreement; /* set by `show agreement` */
    struct q_buf log;     /* the arbiter's notes, one per line */
    struct disks disks;
    struct history history;
    enum arbiter_persist_result persist_result;
    struct world_cluster *persist_cluster; /* the cluster of the latest PERSIST */
    uint64_t persist_cluster_id;
    uint64_t persist_generation;
    uint64_t conn_generation;
    struct world_cluster clusters[WORLD_CLUSTERS_MAX];
    unsigned cluster_count;
    struct world_conn conns[WORLD_CONNS_MAX];
    unsigned conn_count;
    char outputs[WORLD_OUTPUTS_MAX][WORLD_OUTPUT_SIZE];
    unsigned output_count;
};

enum world_restart {
    WORLD_RECORDS_KEPT, /* the new arbiter finds a complete set of grant records */
    WORLD_RECORDS_LOST, /* only the durable record is left, as after a reboot */
};

void world_init(struct world *world);
void world_fini(struct world *world);

/* Returns the connection with this label, and creates it if it is new. */
struct world_conn *world_conn(struct world *world, const char *label);
struct world_cluster *world_cluster(struct world *world, const char *name);
/* Returns the arbiter's state of a cluster, or NULL if it has none. */
const struct cluster *world_arbiter_cluster(const struct world *world, const struct world_cluster *cluster);

/* These functions pass an event to the arbiter, and add its answers to world->outputs as text. */
void world_connect(struct world *world, struct world_conn *conn);
void world_send(struct world *world, struct world_conn *conn, const struct wire_message *message);
void world_send_bytes(struct world *world, struct world_conn *conn, const uint8_t *bytes, size_t size);
void world_skipped(struct world *world, struct world_conn *conn, enum wire_error error);
void world_tls(struct world *world, struct world_conn *conn, const char *const *names, size_t count);
void world_gone(struct world *world, struct world_conn *conn, enum arbiter_disconnect how);
void world_persisted(struct world *world, enum arbiter_persist_result result);
/* Stores the record of the latest PERSIST, without telling the arbiter. */
void world_put_record(struct world *world);
/* Makes the device send conn->state to the arbiter. */
void world_send_state(struct world *world, struct world_conn *conn);
/* Simulates an administrator who confirms on the arbiter that this node of the first cluster is off. */
void world_confirm_off(struct world *world, uint32_t node_id);
/* Completes the pending writes on all disks that do not hang. */
void world_finish_writes(struct world *world);
void world_pass_time(struct world *world, uint64_t duration_ms);
/* Drops all connections, and starts a new arbiter. */
void world_restart(struct world *world, enum world_restart how);

#endif
