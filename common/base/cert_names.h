/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a certificate belongs to a cluster, judging by its names (common/tls/peer_names.h): one rule for
 * the arbiter, which decides, and for the tools that predict its decision. A cluster's name must match the
 * first name exactly; the arbiter's may match any, apart from ASCII case. There are no wildcards. Pure.
 *
 * A node names its cluster before TLS begins. If its certificate allowed two names, someone on the path could
 * move it to a cluster of its own, and both partitions of the real one would get a vote.
 */
#ifndef QUORATE_COMMON_BASE_CERT_NAMES_H
#define QUORATE_COMMON_BASE_CERT_NAMES_H

#include <stddef.h>

enum cert_names_match {
    CERT_NAMES_OTHER,
    CERT_NAMES_SAME, /* apart from letter case, or not the first name */
    CERT_NAMES_EXACT
};

/*
 * The best match between NUL-terminated names and the cluster's name of `size` bytes; an empty name matches
 * nothing.
 */
enum cert_names_match cert_names_match(const char *const *names, size_t count, const void *cluster,
                                       size_t size);

#endif
