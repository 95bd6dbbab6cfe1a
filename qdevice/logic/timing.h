/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derives all the device's intervals from the configuration, in milliseconds. Pure.
 *
 * The heartbeat interval H follows the ring's timeouts. The other nodes notice a dead node only after the
 * token and consensus timeouts, so a lease that ends before then delays no failover, while a longer lease
 * survives a longer outage of the arbiter. H is two thirds of that detection time, because an upstream
 * arbiter gives a silent node's vote away after 1.5 H. It lies between 2 s and the upstream device's 8 s; a
 * short quorum.device.timeout or sync_timeout lowers it.
 *
 * The lease ends half a second before those 1.5 H, counted from when the newest answered request was sent,
 * and the vote is gone hold_ms after that. With the default token of 3 s: H = 4 s, and the lease is 5.5 s.
 */
#ifndef QUORATE_QDEVICE_LOGIC_TIMING_H
#define QUORATE_QDEVICE_LOGIC_TIMING_H

#include <stdbool.h>
#include <stdint.h>

#define TIMING_DEVICE_TIMEOUT_DEFAULT_MS 10000 /* votequorum's own default */
#define TIMING_SYNC_TIMEOUT_DEFAULT_MS 30000
#define TIMING_HOLD_MS 200

struct timing_input {
    uint32_t token_ms; /* runtime.config.totem.token; 0: not known */
    uint32_t consensus_ms;
    uint32_t device_timeout_ms; /* quorum.device.timeout, or its default */
    uint32_t sync_timeout_ms;   /* quorum.device.sync_timeout, or its default */
    uint32_t heartbeat_ms_min;  /* setting net_heartbeat_interval_min */
    uint32_t heartbeat_ms_max;
    uint32_t connect_timeout_ms; /* quorum.device.net.connect_timeout; 0: not set */
};

struct timing {
    uint32_t token_ms;          /* copied from the input */
    uint32_t device_timeout_ms; /* votequorum drops a vote that is not repeated within this time */
    uint32_t sync_timeout_ms;
    uint32_t heartbeat_ms; /* the heartbeat interval H, which is announced to the arbiter */
    uint32_t echo_ms;      /* the interval between echoes */
    uint32_t lease_ms;
    uint32_t hold_ms;            /* how long the vote can outlive the lease, or the agent */
    uint32_t poll_ms;            /* the interval between polls of votequorum */
    uint32_t connect_timeout_ms; /* for a lookup, a TCP attempt, and each step of the handshake */
    uint32_t attempt_ms;         /* how long a round waits for an attempt, which then stays open */
    /* The pause between rounds of attempts starts at the minimum, and doubles up to the maximum. */
    uint32_t pause_ms_min;
    uint32_t pause_ms_max;
    /* How long to wait for a verdict on a new ring before casting NO, so that the node can continue. */
    uint32_t verdict_timeout_ms;
    /*
     * After a network partition, another node may give up quorum this much later than this node notices the
     * split.
     */
    uint32_t skew_ms;
    uint32_t ring_change_ms; /* the time from a failure to the new ring: token plus consensus */
    /* If this node dies, the others give up waiting for their verdict before its lease has ended. */
    bool lease_is_too_long;
};

void timing_derive(const struct timing_input *input, struct timing *timing);

/*
 * Returns how long the arbiter should wait for heuristics with this timeout. The result is capped, so that
 * the arbiter can still decide before the other nodes give up waiting for their verdict.
 */
uint32_t timing_heuristics_ms(const struct timing *timing, uint32_t timeout_ms);

#endif
