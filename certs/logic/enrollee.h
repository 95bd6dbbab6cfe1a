/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a node says about itself when it enrols, and whether that fits its code. Pure. This catches accidents:
 * the code of another node, or a second cluster with the same name. The code alone authenticates the node.
 */
#ifndef QUORATE_CERTS_LOGIC_ENROLLEE_H
#define QUORATE_CERTS_LOGIC_ENROLLEE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/cluster_identity.h"

/* A list is a text in which each item is followed by a slash, which no name may contain. */
#define ENROLLEE_LIST_SIZE 1024
#define ENROLLEE_KEY_SIZE 17

/* Leaves out an item that is empty, is already there, or does not fit. */
void enrollee_list_add(char list[ENROLLEE_LIST_SIZE], const char *item);
bool enrollee_lists_overlap(const char *list, const char *other);

/* What all nodes of a cluster have in common. */
struct enrollee_ring {
    char addresses[ENROLLEE_LIST_SIZE]; /* of all nodes and links; "": the node has no node list yet */
    char key[ENROLLEE_KEY_SIZE];        /* a digest of the ring's key; "": the ring uses none */
};

struct enrollee {
    char names[ENROLLEE_LIST_SIZE];       /* this node's name and addresses in corosync.conf */
    char other_names[ENROLLEE_LIST_SIZE]; /* those of the other nodes */
    char host_name[ENROLLEE_LIST_SIZE];
    struct enrollee_ring ring;
    bool has_device; /* its cluster is configured to use this arbiter */
    bool is_served;  /* and a member of its ring has the vote; or the arbiter accepts its certificate */
};

/* Returns whether an administrator who writes `name` means this node, and no other. */
bool enrollee_is_node(const struct enrollee *enrollee, const char *name);

/* One enrolment. The pointers are borrowed. */
struct enrolment_record {
    const char *node;
    char from[64]; /* the node's address, as the arbiter saw it */
    const struct enrollee_ring *ring;
    struct cluster_identity identity;
    int64_t invited_ms; /* the same for all codes of one `quorate invite` */
};

/* What the arbiter knows about the users of a cluster name. */
struct name_users {
    const struct enrolment_record *records; /* without those that are revoked */
    size_t record_count;
    bool has_certificates;            /* valid ones, with the code's identity or with none */
    bool is_connected;                /* a device is connected under this name */
    struct cluster_identity served;   /* the identity of such devices */
    char seen_at[ENROLLEE_LIST_SIZE]; /* where its devices last connected from; "": never */
};

enum enrollee_verdict {
    ENROLLEE_FITS,
    ENROLLEE_NAME_TAKEN,    /* the name is in use, and nothing shows that the node is in that cluster */
    ENROLLEE_OTHER_IDENTITY /* the node's cluster already has another identity than the code */
};

/*
 * Returns whether the enrolment `wanted` may go ahead. With `is_vouched`, the administrator has named the
 * cluster by its identity. *identity becomes the identity of the cluster that is in the way.
 */
enum enrollee_verdict enrollee_check(const struct enrollee *enrollee, const struct enrolment_record *wanted,
                                     bool is_vouched, const struct name_users *holders,
                                     struct cluster_identity *identity);

#endif
