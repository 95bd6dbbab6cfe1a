/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shell around qdevice/logic/voter/supervisor.h: the sockets, processes and timer with which the
 * device tells the voter what to cast, and replaces it.
 */
#ifndef QUORATE_QDEVICE_VOTER_WATCH_H
#define QUORATE_QDEVICE_VOTER_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/os/loop_timer.h"
#include "qdevice/logic/voter/supervisor.h"
#include "qdevice/voter/voter.h"

struct voter_watch_handlers {
    void (*on_carried_out)(void *context, uint64_t sequence);
    /* Called when the core stops answering the voter (`hung` is true), and when it answers again. */
    void (*on_core_hung)(void *context, bool hung);
    void (*on_unregistered)(void *context); /* votequorum refuses polls: register the device again */
    void (*on_report)(void *context);       /* called when supervisor.report has been updated */
    void (*on_failed)(void *context);       /* no voter can be started: the device has to end */
};

struct voter_watch {
    const char *device_name;
    const char *lock_file;
    qb_loop_t *loop;
    const struct voter_watch_handlers *handlers;
    void *context;

    struct supervisor supervisor;
    struct voter voter;
    struct voter successor; /* VOTER_NONE, except while the voter is silent */
    bool unsent;            /* the newest command was not sent, because the socket was full */
    bool unsent_poll;       /* one of the unsent commands asked for a poll */
    struct loop_timer timer;
};

/* Forks the voter. Call it before opening descriptors. The texts are borrowed. Q_ERR_IO with errno. */
enum q_err voter_watch_start(struct voter_watch *watch, const char *device_name, const char *lock_file);
/* Starts to supervise the voter in the loop. Q_ERR_IO, with errno. */
enum q_err voter_watch_attach(struct voter_watch *watch, qb_loop_t *loop,
                              const struct voter_watch_handlers *handlers, void *context);
/* Passes a command on to the voter. Its `number` is filled in here. */
void voter_watch_tell(struct voter_watch *watch, const struct voting_command *command);
bool voter_watch_is_voter(const struct voter_watch *watch, pid_t pid);
/* Stops the voter and any successor. Call it once the device has left votequorum. */
void voter_watch_stop(struct voter_watch *watch, uint32_t timeout_ms);

#endif
