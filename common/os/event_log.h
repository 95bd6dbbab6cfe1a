/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The node's event log: what votequorum has notified, and what became of the arbiter's vote. From it,
 * quorate(8) learns of changes that were over before it looked. It is written by the device, and the recorder
 * process of `quorate serve` and `quorate watch`. It is under /run, so writing never waits for a disk;
 * quorate/logic/words/events.h turns it into events.
 *
 * So that a node can explain after a reboot why it was fenced, a thread of each writer also appends its lines
 * to a file on the disk, and flushes them. There each line starts with the result of event_log_boot_ms() and
 * a blank. Readers use that file only for earlier boots, so a disk that is full or hangs costs nothing else.
 * Each file has about 128 KiB at most.
 *
 * Each line starts with the time in milliseconds since 1970:
 *
 *   TIME begin             a writer has started, and there was none before: changes may have been missed
 *   TIME members ID...     the members of a new ring
 *   TIME quorum 0|1
 *   TIME missing FIELDS    why nodes are missing: their IDs under "shut_down" if their device was stopped,
 *                          or else under "lost". The device adds "ring_change_ms" (token + consensus)
 *                          and its cause, which may name the sides of a split
 *   TIME vote 0|1 [WHY]    WHY is the device's cause (common/base/cause.h)
 *   TIME closed            the arbiter has closed the connection cleanly, as it does when it is stopped
 *   TIME stopped           corosync has ended
 *   TIME exited            the exit of corosync was a clean shutdown
 *   TIME end               the last writer was stopped cleanly
 *
 * Each line describes a state, so a repeated line is harmless. But if two writers logged the same brief loss
 * of quorum, and one of them was late, it would look like two losses. So only one writer logs notifications:
 * a recorder if there is one, because it also sees what happens while the device restarts or hangs, or else
 * the device. Locks on a second file tell the writers about each other, and end with their process.
 *
 * The service log is kept in the same way, but in files of its own and with its own thread, so that hundreds
 * of guests cannot push out a loss of quorum. common/probe/service_log.h describes its lines. Its writer is
 * the process that runs the probe for our device, or else the sender of notifications.
 */
#ifndef QUORATE_COMMON_OS_EVENT_LOG_H
#define QUORATE_COMMON_OS_EVENT_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/fields.h"
#include "common/os/saved_log.h"

#define EVENT_LOG_DIRECTORY Q_RUNDIR "/quorate"
#define EVENT_LOG EVENT_LOG_DIRECTORY "/events"
#define EVENT_LOG_SERVICES EVENT_LOG_DIRECTORY "/service-events"
#define EVENT_LOG_SAVED_DIRECTORY Q_STATEDIR "/quorate"
#define EVENT_LOG_SAVED EVENT_LOG_SAVED_DIRECTORY "/events"
#define EVENT_LOG_SAVED_SERVICES EVENT_LOG_SAVED_DIRECTORY "/service-events"
#define EVENT_LOG_OLD SAVED_LOG_OLD

/*
 * Values of WHY in a "vote" line. Only the device logs the last two, since the recorder cannot tell them
 * apart.
 */
#define EVENT_LOG_DEVICE_STOPPED "vote=stopped"
#define EVENT_LOG_GRANTED "vote=granted"
#define EVENT_LOG_FORCED "vote=forced"

enum event_log_role { EVENT_LOG_DEVICE, EVENT_LOG_RECORDER };

/*
 * Makes this process a writer of the event log. Returns false with errno on failure, and the functions that
 * write then do nothing. Those functions never block, and a line that cannot be written is lost.
 */
bool event_log_open(enum event_log_role role);

/* Stops being a writer, and waits up to a second for the disk. Call it before a clean exit. */
void event_log_close(void);

/* The lists of a "missing" line. They start out zeroed. */
struct missing_nodes {
    char shut_down[FIELDS_SIZE], lost[FIELDS_SIZE];
};

/* Adds a node to the lists. `had_device` says whether its device was still registered when it left. */
void event_log_add_missing(struct missing_nodes *nodes, uint32_t id, bool had_device);

/* Each of these writes one of the lines that are listed at the top of this file. */
void event_log_members(const uint32_t *ids, uint32_t count);
void event_log_quorum(bool quorate);
void event_log_missing(const struct missing_nodes *nodes, const char *cause); /* only if there are any */
void event_log_stopped(void);
void event_log_exited(void);
void event_log_arbiter_closed(void);
void event_log_vote(bool has_vote, const char *why); /* `why` is "" if unknown */

/* Returns whether another process writes the event log now. */
bool event_log_has_writer(void);

/*
 * Offers to write the service log, and returns whether this process is the writer. The device has priority.
 */
bool event_log_become_services_writer(enum event_log_role role);

/* Appends whole lines to the service log. */
void event_log_services(const struct q_buf *lines);

/* Waits up to a second for the service log to reach the disk. Call it before a clean exit. */
void event_log_close_services(void);

/* Returns whether any process writes the service log now. */
bool event_log_has_services_writer(void);

/* Returns when the first writer since boot started, in milliseconds since 1970, or 0 if none has. */
int64_t event_log_boot_ms(void);

#endif
