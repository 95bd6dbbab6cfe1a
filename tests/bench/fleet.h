/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The load generator's two-node clusters and their devices, all on one epoll set in one thread. A device that
 * is refused, loses its connection or sees a protocol error counts as failed for the rest of the run.
 *
 * The devices behave like upstream's with default settings, except that their heartbeat interval is long.
 * This lets each phase decide when echoes are sent. A device sends an echo by itself only after a whole
 * interval of silence.
 */
#ifndef QUORATE_TESTS_BENCH_FLEET_H
#define QUORATE_TESTS_BENCH_FLEET_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <openssl/ssl.h>

#include "common/base/buf.h"
#include "common/wire/framer.h"
#include "common/wire/wire.h"
#include "tests/bench/names.h"
#include "tests/bench/process_usage.h"

#define FLEET_NODES 2 /* per cluster, with the IDs 1 and 2 */

enum device_state {
    DEVICE_IDLE,
    DEVICE_CONNECTING, /* waiting for the TCP connection */
    DEVICE_PREINIT,    /* PREINIT sent */
    DEVICE_HANDSHAKE,  /* in the TLS handshake */
    DEVICE_INIT,       /* INIT sent */
    DEVICE_LISTS,      /* lists sent, waiting for the first ACK */
    DEVICE_READY,
    DEVICE_FAILED
};

struct cluster;

struct device {
    struct cluster *cluster;
    SSL *ssl;      /* NULL before the handshake */
    SSL *prepared; /* see device_prepare_hello */
    int fd;
    enum device_state state;
    uint32_t node_id;
    struct wire_framer framer;
    uint32_t seq;
    uint32_t echo_seq;
    bool echo_pending;
    bool can_wait;    /* the device tells the arbiter in PREINIT that it can wait */
    bool tries_again; /* the connection has failed, and the device will reconnect */
    uint64_t started_ns, ready_ns;
    uint64_t sent_ns;         /* when the last message was sent */
    struct wire_ring_id ring; /* the ring that the device last reported */
    enum wire_vote vote;      /* ACK or NACK for `ring`; undefined until the verdict */
    bool vote_confirmed;      /* VOTE_INFO_REPLY has been sent for `vote` */
};

struct cluster {
    struct device nodes[FLEET_NODES];
    unsigned index;
    struct wire_tie_breaker tie_breaker;
    uint64_t ring_seq;
    bool split;
    uint64_t last_report_ns; /* when the last node reported the present membership */
    /* When the winner's ACK arrived, or both ACKs if the cluster is not split. It is 0 until then. */
    uint64_t decided_ns;
};

struct fleet_options {
    uint16_t port;
    pid_t server_pid;
    unsigned cluster_count;
    const char *credentials; /* the directory that bench-credentials has written */
    uint32_t heartbeat_ms;
    unsigned window; /* how many devices may be connecting at a time */
    /* The server is bench-tls-reference, so devices start TLS at once and send only echoes. */
    bool bare;
};

struct fleet {
    struct fleet_options options;
    int epoll_fd;
    /*
     * The epoll set for devices with can_wait. It is served last, because on separate hosts those devices
     * would not delay the others.
     */
    int low_priority_epoll_fd;
    SSL_CTX *tls;
    EVP_PKEY *cluster_key;
    X509 **cluster_certs; /* one per cluster */
    struct cluster *clusters;
    unsigned device_count;
    unsigned started, ready, failed; /* numbers of devices */
    unsigned echoes_answered;
    unsigned decided;         /* the clusters that were decided since a phase reset this */
    unsigned wrong_verdicts;  /* counts ACKs for the side that should lose */
    unsigned early_verdicts;  /* counts ACKs before the loser had confirmed its NACK */
    uint64_t echo_latency_ns; /* the round-trip time of the latest echo */
    unsigned keepalive_next;  /* the index of the next device to check for silence */
    uint64_t keepalive_sent_ns;
    bool one_address; /* devices that start now share one source address */
    void (*on_echo)(struct fleet *fleet);
    /* Scratch memory, valid within one call. */
    struct q_buf out;
    struct wire_message message;
};

void fleet_init(struct fleet *fleet, const struct fleet_options *options); /* exits on errors */
void fleet_fini(struct fleet *fleet);

/* Returns a device by its index, which is below device_count. The devices of a cluster are adjacent. */
struct device *fleet_device(struct fleet *fleet, unsigned index);

/* Starts connecting the next devices, `window` at a time. */
void fleet_start_more(struct fleet *fleet);

/* Waits up to `timeout_ms` for socket events, and handles them. */
void fleet_pump(struct fleet *fleet, int timeout_ms);

/* Handles events until the server's CPU use shows that it is idle, or for `timeout_ms` at most. */
void fleet_settle(struct fleet *fleet, unsigned timeout_ms);

/* Returns the server's CPU time and memory. Exits if the server has died. */
struct process_usage fleet_server_usage(const struct fleet *fleet);

#endif
