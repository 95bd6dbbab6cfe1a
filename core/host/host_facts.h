/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out the facts that a configuration asks for (core/config/conf_facts.h): host name, interface
 * addresses, names, accounts, files. Shell, used by config_loader.c alone.
 */
#ifndef QUORATE_CORE_HOST_HOST_FACTS_H
#define QUORATE_CORE_HOST_HOST_FACTS_H

#include "core/config/conf_facts.h"
#include "core/config/core_config.h"

/*
 * Finds the host's own name and addresses. Fails with Q_ERR_IO or Q_ERR_NO_MEMORY.
 *
 * `running`: NULL at start; at a reload the configuration in effect, borrowed for the lookups that follow.
 * All nodes reload at once, and none passes the token on meanwhile. So the lookups of host names may take a
 * quarter of the token timeout in all; later ones get no answer.
 */
enum q_err host_facts_begin(struct conf_facts *facts, const struct core_config *running);
/* Looks up one fact for conf_facts_resolve(). Blocks on files and on the name service. */
conf_lookup_fn host_facts_look_up;

#endif
