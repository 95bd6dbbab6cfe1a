/* SPDX-License-Identifier: BSD-3-Clause */
/* `quorate invite`, `join` and `leave`: what they check, ask and print. quorate(8) describes them. */
#ifndef QUORATE_QUORATE_COMMANDS_SETUP_H
#define QUORATE_QUORATE_COMMANDS_SETUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

#define SETUP_EXIT_FAILED 3
#define SETUP_EXIT_WAITING 4

struct facts;

struct setup_options {
    const char *host;       /* invite: how nodes reach this arbiter; NULL: guess */
    uint32_t port;          /* 0: the default */
    const char *stale_node; /* join: the value of that setting; NULL: choose by the services */
    bool yes, force, dry_run, replace, wait, two_node;
    uint32_t timeout_ms; /* for an answer from a daemon */
};

/* Asks a question on the terminal; the default is no. */
bool setup_ask(const char *question);

/*
 * Asks "Continue?", unless --yes or --force answers for the user. A change is risky if the caller has warned
 * that it is unsafe, or that the cluster will survive less; then --yes is not enough. Q_ERR_INVALID: stop.
 */
enum q_err setup_confirm(const struct setup_options *options, bool is_risky, struct q_failure *why);

/* The facts, if root asks on a node whose corosync runs: a copy, which outlives a fork. NULL: see `why`. */
struct facts *setup_check_node(const struct setup_options *options, struct q_failure *why);

/* All of them block. With anything but Q_OK, `why` says what is wrong. */
enum q_err setup_cancel(const struct setup_options *options, struct q_failure *why);
/* `nodes` ends with NULL. Q_ERR_AGAIN: confirmed, but there is still no quorum. */
enum q_err setup_confirm_off(const struct setup_options *options, const char *const *nodes,
                             struct q_failure *why);

/* These may exit, and return in the background (cluster.h). Q_ERR_AGAIN: done, but a vote is missing. */
enum q_err setup_join(const struct setup_options *options, const char *host, struct q_failure *why);
enum q_err setup_leave(const struct setup_options *options, struct q_failure *why);
enum q_err setup_set(const struct setup_options *options, const char *key, const char *word,
                     struct q_failure *why);

#endif
