/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Validates the names of clusters and nodes. Pure. A cluster's name becomes the common name of its
 * certificate, and part of a file name. So any name that could be mistaken for another in either place is
 * refused (certificates.md, pain points 1 and 7).
 */
#ifndef QUORATE_CERTS_LOGIC_NAME_H
#define QUORATE_CERTS_LOGIC_NAME_H

#include <stdbool.h>
#include <stddef.h>

/* Common names of the arbiter's own certificates; no cluster may have them. */
#define CERTS_CA_NAME "QNet CA"
#define CERTS_SERVER_NAME "Qnetd Server"

/* Nicknames in the databases. */
#define CERTS_NICK_CA "QNet CA"
#define CERTS_NICK_SERVER "QNetd Cert"
#define CERTS_NICK_CLUSTER "Cluster Cert"

/* The longest cluster name, in bytes. "cluster-NAME.crt" must fit into a file name, with room to spare. */
#define CERTS_CLUSTER_NAME_LENGTH_MAX 200

/*
 * Checks a cluster's name. Returns NULL if it is good, or else what is wrong, to be put after "The cluster
 * name ": "is empty", "contains a slash", ... It refuses an empty name, more than
 * CERTS_CLUSTER_NAME_LENGTH_MAX bytes, invalid UTF-8, control characters, slashes, blanks at either end,
 * asterisks (the upstream arbiter takes them for wildcards), and the arbiter's own names in upper or lower
 * case.
 */
const char *certs_name_problem(const char *name);

/*
 * Returns whether two names are equal apart from ASCII case, so that upstream's arbiter would confuse them.
 */
bool certs_name_same(const char *a, const char *b);

#define CERTS_NODE_NAME_LENGTH_MAX 64

/* Checks a node's name like certs_name_problem(), but allows only 64 bytes, and reserves no names. */
const char *certs_node_name_problem(const char *name);

/* Checks the name of a new CA or server certificate like certs_node_name_problem(), and refuses colons. */
const char *certs_nickname_problem(const char *name);

/* Returns false if the name is a list, a pattern or the like: "n1,n2", "n1 n2", "n[1-2]", "root@n1". */
bool certs_names_one_node(const char *name);

enum certs_match {
    CERTS_MATCH_NONE,
    CERTS_MATCH_SHORT, /* one name is the other without its domain */
    CERTS_MATCH_FULL
};

/* Compares the names or addresses of two nodes, ignoring case. */
enum certs_match certs_node_match(const char *a, const char *b);

#endif
