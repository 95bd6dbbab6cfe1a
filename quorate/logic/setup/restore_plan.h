/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Says what follows from restoring a backup, before the administrator confirms it. Whatever could cut off a
 * node, cost it quorum, or let a revoked node back in is a warning. Pure; the plan borrows all its pointers.
 */
#ifndef QUORATE_QUORATE_RESTORE_PLAN_H
#define QUORATE_QUORATE_RESTORE_PLAN_H

#include "certs/logic/revocations.h"
#include "quorate/logic/facts/facts.h"

#define RESTORE_OPTIONS_VARIABLE "COROSYNC_QNETD_OPTIONS"
#define RESTORE_OPTIONS_SIZE 4096

/* The backup's CAs, compared with those on the host. */
enum restore_ca {
    RESTORE_CA_UNKNOWN,  /* the host has none that can be read */
    RESTORE_CA_SAME,     /* every node that is accepted now will be accepted afterwards */
    RESTORE_CA_ROLLOVER, /* they have a CA in common, but are at different steps of a rollover */
    RESTORE_CA_OTHER
};

struct restore_plan {
    const struct arbiter_facts *arbiter; /* as it runs now */
    bool has_data_dir, has_unit;
    enum restore_ca ca;
    bool has_newer_records; /* of certificates, invitations or clusters, which the backup lacks */
    bool has_expired;       /* the backup's certificate, or its CA */
    const struct revocations *revoked_now, *revoked_then;
    const char *options_now, *options_then;
};

/* Appends paragraphs. Returns true if there is a warning among them. */
bool restore_plan_put(const struct restore_plan *plan, struct q_buf *out);

#endif
