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
 * `running` is NULL at startup. At a reload, it is the configuration in effect, which must stay valid during
 * the lookups that follow. All nodes reload at once, and none passes the token on meanwhile. A reload
 * therefore waits at most a quarter of the token timeout for all host names together. Any further lookup
 * counts as unanswered.
 */
enum q_err host_facts_begin(struct conf_facts *facts, const struct core_config *running);
/* Looks up one fact for conf_facts_resolve(). Blocks on files and on the name service. */
conf_lookup_fn host_facts_look_up;

#endif
