/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An enrollee is a node that asks for a certificate with an invitation code. This module holds the node's
 * description of itself, and checks that the description fits the code. Pure.
 *
 * The check only catches accidents: the code of another node, or a second cluster with the same name. The
 * code alone authenticates the node.
 */
#ifndef QUORATE_CERTS_LOGIC_ENROLLEE_H
#define QUORATE_CERTS_LOGIC_ENROLLEE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/cluster_identity.h"

/* The size of a list of names. In a list, each name is followed by a slash, which no name may contain. */
#define ENROLLEE_LIST_SIZE 1024
#define ENROLLEE_KEY_SIZE 17

/* Appends an item to the list, unless the item is not a valid name, is already there, or does not fit. */
void enrollee_list_add(char list[ENROLLEE_LIST_SIZE], const char *item);
bool enrollee_lists_overlap(const char *list, const char *other);

/* What all nodes of a cluster have in common. */
struct enrollee_ring {
    /* The addresses of all nodes on all links. Empty if the node has no node list yet. */
    char addresses[ENROLLEE_LIST_SIZE];
    /* A digest of the ring's encryption key. Empty if the ring uses no key. */
    char key[ENROLLEE_KEY_SIZE];
};

struct enrollee {
    char names[ENROLLEE_LIST_SIZE];       /* this node's name and addresses in corosync.conf */
    char other_names[ENROLLEE_LIST_SIZE]; /* the names and addresses of the other nodes */
    char host_name[ENROLLEE_LIST_SIZE];
    struct enrollee_ring ring;
    /* The node's cluster is configured to use this arbiter. */
    bool has_device;
    /* A member of the node's ring has this arbiter's vote, or the arbiter accepts the node's certificate. */
    bool is_served;
};

/* Returns whether `name`, as the administrator typed it, refers to this node and to no other node. */
bool enrollee_is_node(const struct enrollee *enrollee, const char *name);

/* One enrolment. The pointers are borrowed. */
struct enrolment_record {
    const char *node;
    char from[64]; /* the node's address, as the arbiter saw it */
    const struct enrollee_ring *ring;
    struct cluster_identity identity;
    /* When the code was created. All codes of one `quorate invite` have the same time. */
    int64_t invited_ms;
};

/* What the arbiter knows about the users of a cluster name. */
struct name_users {
    /* The earlier enrolments under this name, except revoked ones. */
    const struct enrolment_record *records;
    size_t record_count;
    /* Valid certificates exist for this name, with the code's cluster identity or with no identity. */
    bool has_certificates;
    bool is_connected;              /* a device is connected under this name */
    struct cluster_identity served; /* the cluster identity of the connected devices */
    /* The addresses from which devices last connected under this name. Empty if none ever has. */
    char seen_at[ENROLLEE_LIST_SIZE];
};

enum enrollee_verdict {
    ENROLLEE_FITS,
    ENROLLEE_NAME_TAKEN,    /* the name is in use, and nothing shows that the node is in that cluster */
    ENROLLEE_OTHER_IDENTITY /* the node's cluster and the code have different identities */
};

/*
 * Returns whether the enrolment `wanted` may go ahead. With `is_vouched`, the administrator has named the
 * cluster by its identity. After a refusal, *identity is the identity of the cluster that already uses the
 * name.
 */
enum enrollee_verdict enrollee_check(const struct enrollee *enrollee, const struct enrolment_record *wanted,
                                     bool is_vouched, const struct name_users *holders,
                                     struct cluster_identity *identity);

#endif
