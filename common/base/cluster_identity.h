/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A random ID that distinguishes clusters with the same name. Pure. All zeros means that there is none, as in
 * certificates from upstream's procedure.
 *
 * The arbiter generates it when it first invites a node of a cluster, and puts it into each certificate as
 * the alternative name "quorate-cluster:UUID". We avoid "urn:uuid:", because an external CA may already use
 * that prefix for a value that differs between nodes.
 */
#ifndef QUORATE_COMMON_BASE_CLUSTER_IDENTITY_H
#define QUORATE_COMMON_BASE_CLUSTER_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLUSTER_IDENTITY_SIZE 16
#define CLUSTER_IDENTITY_TEXT_SIZE 37
#define CLUSTER_IDENTITY_URI "quorate-cluster:"
#define CLUSTER_IDENTITY_URI_SIZE (sizeof(CLUSTER_IDENTITY_URI) - 1 + CLUSTER_IDENTITY_TEXT_SIZE)

struct cluster_identity {
    uint8_t bytes[CLUSTER_IDENTITY_SIZE];
};

bool cluster_identity_is_set(const struct cluster_identity *identity);
bool cluster_identity_equal(const struct cluster_identity *a, const struct cluster_identity *b);

/* Returns whether these are certainly two clusters: both have an identity, and they differ. */
bool cluster_identity_conflict(const struct cluster_identity *a, const struct cluster_identity *b);

/* Writes an identity as "3f2a9c04-5d1e-4b7a-9e02-8c6f1a2b3c4d", or "" if there is none. */
void cluster_identity_text(const struct cluster_identity *identity, char text[CLUSTER_IDENTITY_TEXT_SIZE]);

/* Parses the output of cluster_identity_text(). If it is malformed, zeroes *identity and returns false. */
bool cluster_identity_parse(const char *text, size_t length, struct cluster_identity *identity);

/* Parses an identity that follows CLUSTER_IDENTITY_URI. */
bool cluster_identity_parse_uri(const char *text, size_t length, struct cluster_identity *identity);

#endif
