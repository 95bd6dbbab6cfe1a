/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends lines to the system's log daemon without blocking. syslog(3) blocks while journald is busy, and an
 * arbiter that waits for it would let leases expire. Lines that the socket does not accept are queued. If the
 * queue is full they are dropped, and their number is logged later. There is one instance, owned by log.c.
 */
#ifndef QUORATE_COMMON_LOG_SYSLOG_SOCKET_H
#define QUORATE_COMMON_LOG_SYSLOG_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"

#define SYSLOG_SOCKET_PATH "/dev/log"
/* The queue's limit in bytes: enough for the lines of thousands of clusters that fail over at once. */
#define SYSLOG_SOCKET_QUEUE_MAX (16u << 20)

struct syslog_socket {
    int fd;              /* -1: not connected */
    const char *path;    /* borrowed */
    const char *ident;   /* borrowed */
    struct q_buf queue;  /* each entry: u32 size, then the datagram */
    uint64_t lost_count; /* dropped lines that have not been reported yet */
    uint64_t retry_ms;   /* do not try to connect again before this time */
};

void syslog_socket_init(struct syslog_socket *log, const char *path, const char *ident);
void syslog_socket_fini(struct syslog_socket *log);

/* Sends one line without blocking. `priority` is as for syslog(3); the default facility is LOG_DAEMON. */
void syslog_socket_write(struct syslog_socket *log, int priority, const char *text);

/* Sends as many queued lines as the socket accepts. Returns whether any are left. */
bool syslog_socket_flush(struct syslog_socket *log);

/* Waits up to wait_ms for the log daemon to take the remaining lines. Call it before the program exits. */
void syslog_socket_drain(struct syslog_socket *log, uint64_t wait_ms);

#endif
