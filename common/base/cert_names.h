/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides from a certificate's names (common/tls/peer_names.h) whether it belongs to a cluster or an arbiter.
 * The arbiter and the tools that predict its decision share this rule. Pure.
 *
 * A cluster's name must match the first name exactly. An arbiter's may match any name, ignoring ASCII case.
 * There are no wildcards.
 *
 * For a cluster, only the first name counts, because a node names its cluster before TLS begins. If its
 * certificate allowed two names, an attacker on the path could move the node to a separate cluster, and both
 * partitions of the real cluster would get a vote.
 */
#ifndef QUORATE_COMMON_BASE_CERT_NAMES_H
#define QUORATE_COMMON_BASE_CERT_NAMES_H

#include <stddef.h>

enum cert_names_match {
    CERT_NAMES_OTHER,
    CERT_NAMES_SAME, /* a name matches, but it differs in case or is not the first name */
    CERT_NAMES_EXACT
};

/*
 * Returns the best match between a certificate's names and `cluster`, which has `size` bytes and needs no
 * terminator. An empty cluster name matches nothing.
 */
enum cert_names_match cert_names_match(const char *const *names, size_t count, const void *cluster,
                                       size_t size);

#endif
