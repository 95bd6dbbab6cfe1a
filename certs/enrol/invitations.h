/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's enrolment records, in a directory that the arbiter's user may write to. It has three kinds of
 * files:
 *   - one per invitation, which later also holds the certificate that was issued for it;
 *   - one per node with its last renewal, until a command run by root records that certificate;
 *   - one per invited cluster, with its identity.
 * `quorate invite` creates invitations, and the enrolment program redeems them. Both lock the directory.
 */
#ifndef QUORATE_CERTS_ENROL_INVITATIONS_H
#define QUORATE_CERTS_ENROL_INVITATIONS_H

#include <stdint.h>

#include <openssl/x509.h>

#include "certs/enrol/code.h"
#include "certs/logic/enrollee.h"
#include "certs/logic/revocations.h"
#include "certs/store/ca.h"

#define INVITATIONS_PARENT arbiter_path(ARBITER_PATH_DURABLE)
#define INVITATIONS_DIR arbiter_path(ARBITER_PATH_INVITATIONS)
/* The arbiter's. */
#define INVITATIONS_USER "coroqnetd"

struct invitation {
    char id[CODE_ID_SIZE];
    char code[CODE_SIZE]; /* "": the record of a renewal */
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    /* which cluster of that name; none: one of the upstream flow */
    struct cluster_identity identity;
    char node[CERTS_NODE_NAME_LENGTH_MAX + 1]; /* "": whichever has the code */
    /* since 1970, after all revocations of that time (certs_ca_now_ms) */
    int64_t created_ms;
    int64_t expires_s;         /* the first second in which it is not accepted */
    bool is_vouched;           /* the administrator has named the identity */
    int64_t used_s;            /* 0: it was not; else the next three are set */
    struct enrollee_ring ring; /* as the node described it */
    char used_from[64];        /* address and port */
    X509 *certificate;         /* owned */
    struct invitation *next;   /* in a list */
};

void invitation_fini(struct invitation *invitation);

/* Describes the resulting certificate for a revocation check. Borrows its names. */
struct revocation_subject invitation_subject(const struct invitation *invitation);

/*
 * Opens the directory for change; makes it, for the arbiter's user, if it is missing. Q_ERR_ACCESS: this user
 * may not.
 */
enum q_err invitations_open(struct certs_directory *directory, struct q_failure *why);

/*
 * Creates the parent of the invitations' directory, which is the part of invitations_open that needs root.
 * Call it before opening a store, which may give up root.
 */
enum q_err invitations_make_parent(struct q_failure *why);

/* Reads, writes or removes an invitation's file. Q_ERR_NOT_FOUND: no such id. Q_ERR_INVALID: damaged. */
enum q_err invitation_read(const struct certs_directory *directory, const char *id, struct invitation *out,
                           struct q_failure *why);
enum q_err invitation_write(struct certs_directory *directory, const struct invitation *invitation,
                            struct q_failure *why);
enum q_err invitation_remove(struct certs_directory *directory, const struct invitation *invitation,
                             struct q_failure *why);

/* Reads all undamaged invitations, in no order. *list is NULL on failure; free it with invitations_free. */
enum q_err invitations_read(const struct certs_directory *directory, struct invitation **list,
                            struct q_failure *why);
/* Reads the invitations in INVITATIONS_DIR, without a lock. Returns NULL if the caller may not read them. */
struct invitation *invitations_readable(void);
void invitations_free(struct invitation *list);

/*
 * Lists every certificate of an arbiter: those on record (certs_ca_issued), and what nodes have got since
 * root's last command, as far as the caller may read that.
 */
enum q_err invitations_issued(const struct certs_ca *ca, STACK_OF(X509) * *out, size_t *unreadable,
                              struct q_failure *why);

#endif
