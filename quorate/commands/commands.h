/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands of quorate, which quorate(8) describes. main.c lists them in a table, with their options and
 * their number of arguments, and checks the command line against the table before it calls a command.
 *
 * Every command has the same signature. It blocks, and prints its own results. If it returns anything but
 * Q_OK, main() prints `why` and exits with EXIT_NOT_DONE.
 */
#ifndef QUORATE_QUORATE_COMMANDS_COMMANDS_H
#define QUORATE_QUORATE_COMMANDS_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

/* Exit statuses. The statuses 0 to 2 are reserved for a command's own result. */
#define EXIT_NOT_DONE 3
#define EXIT_WAITING 4

#define SERVE_LISTEN "127.0.0.1:5480"
#define SERVE_USER "quorate"

struct setup_options {
    /* For `invite`: the address at which nodes reach this arbiter, or NULL to guess it. */
    const char *host;
    uint32_t port; /* 0 selects the default port */
    /* For `join`: the value of stale_node, or NULL to let it follow the data. */
    const char *stale_node;
    bool yes, force, dry_run, replace, wait, two_node;
    uint32_t timeout_ms; /* how long to wait for a daemon's answer */
};

/* The options of invite, revoke and enrol. A string is NULL if its option was not given. */
struct enrol_options {
    const char *identity, *expires, *cluster, *node;
    bool another, pem;
};

struct serve_options {
    const char *listen; /* ADDRESS:PORT, with an IPv6 address in brackets */
    const char *user;   /* the user of the HTTP process */
    bool is_public;     /* other hosts may connect */
};

struct notify_options {
    bool test, remove, run;
};

/* A parsed command line. */
struct call {
    uint32_t timeout_ms; /* how long to wait for a daemon's answer */
    bool json, help, replication_ok;
    const char *data;         /* the data directory, or NULL */
    const char *const *words; /* the command and its arguments, then NULL */
    int argument_count;
    struct setup_options setup;
    struct serve_options serve;
    struct enrol_options enrol;
    struct notify_options notify;
    /* The exit status to use if the command returns Q_OK. A command sets it to report its result. */
    int exit_status;
};

typedef enum q_err command_function(struct call *call, struct q_failure *why);

/* The commands for any host. */
command_function run_silence, run_unsilence, run_watch, run_notify, run_serve, run_report;

/* The commands for the arbiter's host. */
command_function run_arbiter, run_invite, run_revoke, run_forget, run_log, run_backup, run_restore;

/* The commands for a cluster node. */
command_function run_enrol, run_cancel;

/*
 * These commands for a node may return Q_ERR_AGAIN, which means that the change is made, but a vote or quorum
 * is still missing. If join, leave or set has to wait for other nodes, the process forks: the parent exits
 * with EXIT_WAITING, and the call returns in the child (cluster.h).
 */
command_function run_join, run_leave, run_set, run_confirm_off;

#endif
