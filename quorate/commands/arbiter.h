/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands that manage an arbiter's clusters: `quorate invite`, `revoke`, `forget` and `log`. quorate(8)
 * describes them. All of them block. With anything but Q_OK, `why` says what is wrong.
 */
#ifndef QUORATE_QUORATE_COMMANDS_ARBITER_H
#define QUORATE_QUORATE_COMMANDS_ARBITER_H

#include <jansson.h>

#include "certs/store/place.h"
#include "quorate/commands/setup.h"

/* The options of invite, revoke and enrol. NULL: not given. */
struct enrol_options {
    const char *identity, *expires, *cluster, *node;
    bool another, pem;
};

/* `names` are the cluster and then its nodes, and end with NULL. */
enum q_err setup_invite(const struct setup_options *options, const struct enrol_options *enrol,
                        const char *const *names, struct q_failure *why);
enum q_err setup_revoke(const struct setup_options *options, const struct enrol_options *enrol,
                        const char *const *names, struct q_failure *why);
enum q_err setup_forget(const struct setup_options *options, const char *cluster, struct q_failure *why);

/* `cluster` NULL: all. */
enum q_err setup_log(const struct setup_options *options, const char *cluster, bool json,
                     struct q_failure *why);

/* What invite and revoke share. */
enum q_err setup_check_names(const struct enrol_options *enrol, const char *const *names,
                             struct q_failure *why);

/*
 * Gets the running arbiter's status; errors as for daemon_ask_json. In any case, *place becomes the one of
 * the two usual stores that the arbiter uses, or would use.
 */
enum q_err setup_find_arbiter(const struct setup_options *options, json_t **status, struct certs_place *place,
                              struct q_failure *why);

#endif
