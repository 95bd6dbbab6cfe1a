/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads what the daemons' options say about their certificates. As in the units, a daemon's file of options
 * in /etc/default overrides the one in /etc/sysconfig. A file that cannot be read counts as empty.
 */
#ifndef QUORATE_CERTS_STORE_DAEMON_OPTIONS_H
#define QUORATE_CERTS_STORE_DAEMON_OPTIONS_H

#include <sys/types.h>

#include "certs/logic/key_kind.h"
#include "certs/logic/nicknames.h"
#include "certs/store/place.h"

/* Gets the nicknames from the command line of an arbiter's process. Returns false if that cannot be read. */
bool daemon_options_nicknames_of(pid_t arbiter, struct nicknames *out);

/* Gets the nicknames that this host's arbiter runs with or, if it is not running, would start with. */
void daemon_options_nicknames(struct nicknames *out);

/*
 * Chooses the kind of a new key for the arbiter or a node, from the options -k, -g and -q and their defaults.
 * Fails with Q_ERR_INVALID if the daemon could not use such a key in a store of this form.
 */
enum q_err daemon_options_key(enum tls_role role, enum certs_form form, const struct key_words *given,
                              struct key_kind *out, struct q_failure *why);

#endif
