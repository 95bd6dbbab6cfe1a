/* SPDX-License-Identifier: BSD-3-Clause */
/* Helpers for the commands that manage an arbiter's clusters. On failure, `why` says what is wrong. */
#ifndef QUORATE_QUORATE_COMMANDS_ARBITER_H
#define QUORATE_QUORATE_COMMANDS_ARBITER_H

#include <jansson.h>

#include "certs/store/place.h"
#include "quorate/commands/setup.h"

/*
 * Checks --identity and `names`. That NULL-terminated array holds the cluster's name, followed by node names.
 */
enum q_err setup_check_names(const struct enrol_options *enrol, const char *const *names,
                             struct q_failure *why);

/*
 * Fetches the running arbiter's status, and fails as daemon_ask_json() does. Even on failure, sets *place to
 * the default certificate store (NSS or PEM) that the arbiter uses or would use.
 */
enum q_err setup_find_arbiter(const struct setup_options *options, json_t **status, struct certs_place *place,
                              struct q_failure *why);

#endif
