/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The voter is a small process that does all polling of votequorum, so that no vote outlives its grant.
 *
 * The agent tells it what to cast, for which ring, and until when. The voter casts NO by itself when that
 * time has passed or the agent's socket closes (qdevice/logic/voter/voting.h). It is forked before anything
 * else is opened, and allocates nothing while it runs. It has its own process name, so
 * `killall corosync-qdevice` does not hit it.
 *
 * After the agent has exited, the voter casts NO for as long as votequorum considers the device alive.
 * Otherwise a new ring would wait for a vote that never comes. It exits early if another daemon starts. If
 * corosync restarts, the voter reconnects at its next poll. logic/voter/supervisor.h decides when it is
 * replaced.
 */
#ifndef QUORATE_QDEVICE_VOTER_VOTER_H
#define QUORATE_QDEVICE_VOTER_VOTER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/base/err.h"
#include "qdevice/logic/voter/voting.h"

struct voter {
    pid_t pid;
    /*
     * A non-blocking SOCK_SEQPACKET socket for commands and reports. End of file means that the voter died.
     */
    int fd;
};

#define VOTER_NONE ((struct voter){.pid = -1, .fd = -1})

/*
 * Forks a voter. If the agent dies, the voter checks `lock_file` to see whether another daemon has started.
 * Both strings are copied. On failure it returns Q_ERR_IO, with errno set.
 */
enum q_err voter_start(struct voter *voter, const char *device_name, const char *lock_file);

/*
 * Sends the voter a command. Q_ERR_CLOSED: the voter has died, so start another. Q_ERR_AGAIN: the socket is
 * full, because the voter hangs in votequorum. Send the newest command again when the socket is writable;
 * older ones are obsolete.
 */
enum q_err voter_tell(struct voter *voter, const struct voting_command *command);

/* Receives the next report. Q_ERR_AGAIN: there is none. Q_ERR_CLOSED: the voter has died. */
enum q_err voter_hear(struct voter *voter, struct voting_report *report);

/* Stops and reaps the voter, with SIGKILL after timeout_ms. Call it once the device has left votequorum. */
void voter_stop(struct voter *voter, uint32_t timeout_ms);

/* Kills a voter that has died or does not answer, even if it is stopped. Does not wait for it. */
void voter_kill(struct voter *voter);

#endif
