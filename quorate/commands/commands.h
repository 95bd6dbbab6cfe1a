/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands of quorate, which quorate(8) describes. main.c lists them in a table, with their options and
 * their number of arguments, and checks the command line against that before it calls one.
 *
 * Every command has the same signature. It blocks, and prints its own results. If it returns anything but
 * Q_OK, main() prints `why` and exits with EXIT_NOT_DONE.
 */
#ifndef QUORATE_QUORATE_COMMANDS_COMMANDS_H
#define QUORATE_QUORATE_COMMANDS_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

/* The statuses 0 to 2 are a command's answer. */
#define EXIT_NOT_DONE 3
#define EXIT_WAITING 4

#define SERVE_LISTEN "127.0.0.1:5480"
#define SERVE_USER "quorate"

struct setup_options {
    const char *host;       /* invite: how nodes reach this arbiter; NULL: guess */
    uint32_t port;          /* 0: the default */
    const char *stale_node; /* join: the value of that setting; NULL: choose by the services */
    bool yes, force, dry_run, replace, wait, two_node;
    uint32_t timeout_ms; /* for an answer from a daemon */
};

/* The options of invite, revoke and enrol. NULL: not given. */
struct enrol_options {
    const char *identity, *expires, *cluster, *node;
    bool another, pem;
};

struct serve_options {
    const char *listen; /* ADDRESS:PORT, an IPv6 address in brackets */
    const char *user;   /* the user of the HTTP process */
    bool is_public;     /* other hosts may connect */
};

struct notify_options {
    bool test, remove, run;
};

/* A parsed command line. */
struct call {
    uint32_t timeout_ms; /* for an answer from a daemon */
    bool json, help;
    const char *data;         /* the data directory, or NULL */
    const char *const *words; /* the command and its arguments, then NULL */
    int argument_count;
    struct setup_options setup;
    struct serve_options serve;
    struct enrol_options enrol;
    struct notify_options notify;
    int exit_status; /* for Q_OK; a command whose status is its answer sets it */
};

typedef enum q_err command_function(struct call *call, struct q_failure *why);

/* On any host. */
command_function run_silence, run_unsilence, run_watch, run_notify, run_serve, run_report;

/* On the arbiter. */
command_function run_arbiter, run_invite, run_revoke, run_forget, run_log, run_backup, run_restore;

/* On a node. */
command_function run_enrol, run_cancel;

/*
 * On a node, and able to end with Q_ERR_AGAIN: the change is made, but a vote or quorum is still missing. If
 * join, leave or set has to wait for other nodes, the process forks: the parent exits with EXIT_WAITING, and
 * the call returns in the child (cluster.h).
 */
command_function run_join, run_leave, run_set, run_confirm_off;

#endif
