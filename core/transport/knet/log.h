/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Forwards libknet's messages from its threads through a pipe to our log. Embedded in the transport. A
 * misconfigured node can cause a line per datagram, so there is a budget: lines beyond it are counted and
 * left out.
 *
 * libknet blocks if its pipe is full, so our own thread keeps emptying the pipe. It drops what does not fit
 * into the loop's queue.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_LOG_H
#define QUORATE_CORE_TRANSPORT_KNET_LOG_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/base/log_budget.h"

#define KNET_LOG_REPEATS 16
#define KNET_LOG_KEY_SIZE 128

/* A warning or error that has been logged, and how often it came again since. */
struct knet_log_repeat {
    char key[KNET_LOG_KEY_SIZE];
    uint64_t seen_ms, logged_ms, interval_ms;
    uint64_t count;
};

struct knet_log {
    qb_loop_t *loop;
    int pipe[2];  /* libknet writes to pipe[1] */
    int queue[2]; /* a pipe from the thread to the loop */
    pthread_t relay;
    bool is_relaying;
    atomic_uint dropped_count;
    struct log_budget budget;
    struct knet_log_repeat repeats[KNET_LOG_REPEATS];
};

/* Creates the pipes and the thread. On Q_ERR_IO, errno says why. Call knet_log_fini() in either case. */
enum q_err knet_log_init(struct knet_log *log, qb_loop_t *loop);
/* Logs what is still in the pipes, and closes them. Call it after libknet's handle has been freed. */
void knet_log_fini(struct knet_log *log);

#endif
