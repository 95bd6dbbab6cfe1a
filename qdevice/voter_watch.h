/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Supervises the voter: a vote ends with its lease only as long as there is a process that can end it. Owned
 * by the device, which tells it what to cast. Every command is answered by a sign of life. A voter that has
 * died is replaced. One that gives no sign in time gets a successor, and is killed (SIGKILL ends a stopped
 * process too) as soon as that has connected to votequorum. Not earlier: the core may only have been slow,
 * and accept no new clients, so that nobody could cast NO any more. The new voter polls at once: votequorum
 * knows a device by its name, not by its connection. The voter is asked several times a second, so that its
 * silence shows before a NO is needed. If it and four successors are silent, for 3.1 s, the core hangs.
 */
#ifndef QUORATE_QDEVICE_VOTER_WATCH_H
#define QUORATE_QDEVICE_VOTER_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/err.h"
#include "qdevice/voter.h"

struct voter_watch_handlers {
    void (*on_carried_out)(void *context, uint64_t sequence);
    /* voters no longer get answers from votequorum; they do again */
    void (*on_core_hung)(void *context, bool hung);
    void (*on_failed)(void *context); /* no voter can be started: the device has to end */
};

struct voter_watch {
    const char *device_name;
    const char *lock_file;
    qb_loop_t *loop;
    const struct voter_watch_handlers *handlers;
    void *context;

    struct voter voter;
    struct voter successor;        /* VOTER_NONE, except while the voter is silent */
    pid_t former;                  /* a killed voter that has not ended yet; 0: none */
    struct voting_command command; /* newest */
    bool unsent;                   /* the socket was full */
    struct voting_report report;   /* newest */
    uint64_t owes_since_ms;        /* when the pending sign of life was requested; 0: none pending */
    uint64_t shut_out_since_ms;    /* it has something to cast, but no connection; 0: not so */
    uint32_t patience_ms;
    bool core_hung;
    qb_loop_timer_handle timer;
};

/* Forks the voter; before there are other descriptors. The texts must stay valid. Q_ERR_IO with errno. */
enum q_err voter_watch_start(struct voter_watch *watch, const char *device_name, const char *lock_file);
void voter_watch_attach(struct voter_watch *watch, qb_loop_t *loop,
                        const struct voter_watch_handlers *handlers, void *context);
/* `number` is filled in here. */
void voter_watch_tell(struct voter_watch *watch, const struct voting_command *command);
bool voter_watch_is_voter(const struct voter_watch *watch, pid_t pid);
/* The device has left votequorum. */
void voter_watch_stop(struct voter_watch *watch, uint32_t timeout_ms);

#endif
