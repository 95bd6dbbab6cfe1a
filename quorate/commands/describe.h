/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Describes this node and its cluster for enrolment (certs/logic/enrollee.h). The source is the running
 * corosync, or else corosync.conf, or else only the host's name. Blocks while it looks up names.
 */
#ifndef QUORATE_QUORATE_COMMANDS_DESCRIBE_H
#define QUORATE_QUORATE_COMMANDS_DESCRIBE_H

#include "certs/logic/enrollee.h"
#include "common/base/buf.h"
#include "quorate/logic/facts/facts.h"

/* Describes this node for the arbiter at `host` and `port`, and writes the node's own name to `name`. */
void describe_node(const struct facts *facts, const char *host, uint16_t port, struct enrollee *enrollee,
                   char name[FACTS_TEXT_SIZE]);

/*
 * Computes a digest of the ring's key as it is on disk, given the values and the text of a corosync.conf. The
 * digest is "" if the ring uses no key, or if the key cannot be read.
 */
void describe_key(const struct config_file_facts *file, const struct q_buf *text,
                  char out[ENROLLEE_KEY_SIZE]);

/* Returns the configured port if `host` is the cluster's arbiter, and otherwise 0. */
uint16_t describe_arbiter_port(const struct facts *facts, const char *host);

#endif
