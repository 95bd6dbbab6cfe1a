/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between the daemon and its heuristics worker, over a SOCK_SEQPACKET socket pair. Each is one
 * struct, for some kinds followed by text. Both ends are the same program, so the format can change freely.
 */
#ifndef QUORATE_QDEVICE_HEURISTICS_PROTOCOL_H
#define QUORATE_QDEVICE_HEURISTICS_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#define HEURISTICS_TEXT_MAX 66000 /* room for a command's name and the longest cmap value */

enum heuristics_message_kind {
    HEURISTICS_CLEAR,  /* to the worker: forget the commands */
    HEURISTICS_ADD,    /* to the worker: text is NAME, a zero byte, COMMAND */
    HEURISTICS_RUN,    /* to the worker: run all commands, and abandon any earlier run */
    HEURISTICS_RESULT, /* to the daemon: a run has ended, with the result in `passed` */
    HEURISTICS_LOG     /* to the daemon: text, with the priority in `number` */
};

struct heuristics_message {
    enum heuristics_message_kind kind;
    uint64_t number; /* the run's number, or for HEURISTICS_LOG the syslog priority */
    uint32_t timeout_ms;
    bool passed;
};

/* Runs the worker, and never returns. `fd` is the worker's end of the socket. */
_Noreturn void heuristics_worker_run(int fd, bool use_path, uint32_t processes_max);

#endif
