/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out the facts that a configuration asks for (core/config/conf_facts.h): host name, interface
 * addresses, names, accounts, files. Shell, used by config_loader.c alone.
 */
#ifndef QUORATE_CORE_HOST_FACTS_H
#define QUORATE_CORE_HOST_FACTS_H

#include "core/config/conf_facts.h"

/*
 * The host's own name and addresses. The lookups of host names that follow may take `limit_ms` in all; later
 * ones get no answer. 0: no limit. Q_ERR_IO, Q_ERR_NO_MEMORY.
 */
enum q_err host_facts_begin(struct conf_facts *facts, uint32_t limit_ms);
/* For conf_facts_resolve; blocks on files and on the name service. */
conf_lookup_fn host_facts_look_up;

#endif
