/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Says what follows from restoring a backup, before the administrator confirms it. Whatever could cut off a
 * node or cost it quorum is a warning. Pure; the plan borrows all its pointers.
 */
#ifndef QUORATE_QUORATE_RESTORE_PLAN_H
#define QUORATE_QUORATE_RESTORE_PLAN_H

#include "certs/logic/revocations.h"
#include "quorate/logic/facts/facts.h"

#define RESTORE_OPTIONS_VARIABLE "COROSYNC_QNETD_OPTIONS"
#define RESTORE_OPTIONS_SIZE 4096

/* How the backup's CAs compare with the CAs on this host. */
enum restore_ca {
    RESTORE_CA_UNKNOWN,  /* the host has no readable CA */
    RESTORE_CA_SAME,     /* every node that is accepted now will be accepted afterwards */
    RESTORE_CA_ROLLOVER, /* host and backup share a CA, but are at different steps of a rollover */
    RESTORE_CA_REPLACED, /* they share no CA, but are the same arbiter before and after a rollover */
    RESTORE_CA_OTHER
};

struct restore_plan {
    const struct arbiter_facts *arbiter; /* the arbiter before the restore */
    bool has_data_dir, has_unit;
    enum restore_ca ca;
    bool has_newer_records; /* the host has certificates, invitations or clusters that the backup lacks */
    bool has_expired;       /* the backup's certificate or its CA has expired */
    bool has_unread_revocations; /* the host's list is damaged, or cannot be read */
    /* The host's keys that no backup has room for, in words; may be NULL or empty. */
    const char *left_out;
    const struct revocations *revoked_now, *revoked_then;
    const char *options_now, *options_then;
};

/* Returns whether the backup is known to have none of the host's CAs. */
bool restore_changes_ca(enum restore_ca ca);

/*
 * Returns whether the host's revocations are added to the backup's. An entry names a cluster or node, and not
 * a certificate, so under an unrelated CA it would hit certificates that nobody has revoked.
 */
bool restore_keeps_revocations(enum restore_ca ca);

/* Appends the consequences of the restore, in paragraphs. Returns true if any is a warning. */
bool restore_plan_put(const struct restore_plan *plan, struct q_buf *out);

#endif
