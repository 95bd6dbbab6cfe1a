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
/* The user that the arbiter runs as. */
#define INVITATIONS_USER "coroqnetd"
/* A SHA-256 digest in hexadecimal, with its terminating NUL. */
#define INVITATION_CA_SIZE 65

struct invitation {
    char id[CODE_ID_SIZE];
    char code[CODE_SIZE]; /* empty if this records a renewal */
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    /*
     * Distinguishes clusters with the same name. Unset when a certificate from upstream's procedure is
     * renewed.
     */
    struct cluster_identity identity;
    char node[CERTS_NODE_NAME_LENGTH_MAX + 1]; /* empty if any node may use the code */
    /* The digest of the public key of the CA that the code was made for. Empty if this records a renewal. */
    char ca[INVITATION_CA_SIZE];
    /* The time of creation, in ms since 1970. For a code it comes from certs_ca_now_ms(). */
    int64_t created_ms;
    /* The code is refused from this time on, in seconds since 1970. */
    int64_t expires_s;
    /* The administrator has named the cluster with --identity. */
    bool is_vouched;
    /* When the code was redeemed, or 0. Redeeming it also sets ring, used_from and certificate. */
    int64_t used_s;
    struct enrollee_ring ring; /* the node's description of its cluster */
    char used_from[64];        /* the node's address and port */
    X509 *certificate;         /* the issued certificate, which this struct owns */
    struct invitation *next;
};

void invitation_fini(struct invitation *invitation);

/* Describes the invitation for a revocation check. The result borrows the invitation's strings. */
struct revocation_subject invitation_subject(const struct invitation *invitation);

/* Binds a new invitation to the signing CA. */
enum q_err invitation_bind(struct invitation *invitation, const struct certs_ca *ca, struct q_failure *why);

/*
 * Returns whether the invitation was made for the signing CA. If not, its code must be refused: whoever has
 * stolen the former CA, for example in a backup, has its unused codes too.
 *
 * Deleting the codes when the CA is replaced would not be enough. They are in another directory than the CA,
 * so a crash could leave them behind. And a CA can be replaced without our tools, as when it is copied to the
 * other arbiters of a group.
 */
bool invitation_is_for_ca(const struct invitation *invitation, const struct certs_ca *ca);

/*
 * Opens and locks the directory of invitations. If it is missing, it is created for the arbiter's user.
 * Q_ERR_ACCESS: permission denied.
 */
enum q_err invitations_open(struct certs_directory *directory, struct q_failure *why);

/*
 * Creates the parent of the invitations' directory, which is the part of invitations_open that needs root.
 * Call it before opening a store, which may give up root.
 */
enum q_err invitations_make_parent(struct q_failure *why);

/* Reads the invitation with this ID. Q_ERR_NOT_FOUND: there is none. Q_ERR_INVALID: its file is damaged. */
enum q_err invitation_read(const struct certs_directory *directory, const char *id, struct invitation *out,
                           struct q_failure *why);

/* Creates or replaces the invitation's file. */
enum q_err invitation_write(struct certs_directory *directory, const struct invitation *invitation,
                            struct q_failure *why);

/* Removes the invitation's file, if it exists. */
enum q_err invitation_remove(struct certs_directory *directory, const struct invitation *invitation,
                             struct q_failure *why);

/* Reads all undamaged invitations, in no order. *list is NULL on failure; free it with invitations_free. */
enum q_err invitations_read(const struct certs_directory *directory, struct invitation **list,
                            struct q_failure *why);

/*
 * Reads like invitations_read, but is fast because it decodes little more than the invitations for this name,
 * in any case. The list may have a few others, so the caller still has to compare the names.
 *
 * Unless `ca` is NULL, the list also has all invitations that may need tidying: unused ones, renewals, and
 * those whose certificate `ca` has not recorded.
 */
enum q_err invitations_read_of(const struct certs_directory *directory, const char *cluster,
                               const struct certs_ca *ca, struct invitation **list, struct q_failure *why);

/*
 * Reads the invitations in INVITATIONS_DIR, without a lock: all if `cluster` is NULL, or else as
 * invitations_read_of does. Returns NULL if the caller may not read them.
 */
struct invitation *invitations_readable(const char *cluster);
void invitations_free(struct invitation *list);

/*
 * Lists every certificate that the arbiter has issued. Most are in the store (certs_ca_issued). Recent ones
 * may be only in the invitation files, and are included if the caller may read those files.
 */
enum q_err invitations_issued(const struct certs_ca *ca, STACK_OF(X509) * *out, size_t *unreadable,
                              struct q_failure *why);

#endif
