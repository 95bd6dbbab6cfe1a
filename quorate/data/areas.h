/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An area is a directory that holds an arbiter's files, with patterns for the names of those files. Backup
 * and restore touch no other file. Each directory may be a mount point, or a link that only root can change.
 */
#ifndef QUORATE_QUORATE_DATA_AREAS_H
#define QUORATE_QUORATE_DATA_AREAS_H

#include "certs/store/directory.h"

/* Parents come before their subdirectories. */
enum area_id {
    AREA_PEM,
    AREA_PEM_ISSUED,
    AREA_NSS,
    AREA_NSS_ISSUED,
    AREA_DURABLE,
    AREA_INVITATIONS,
    AREA_OPTIONS,
    AREA_COUNT
};

#define AREA_OPTIONS_FILE "corosync-qnetd"

/* The patterns are for fnmatch(3) with FNM_EXTMATCH; "" matches no file. */
struct area {
    const char *path;
    /* The area's section in a backup. The NSS and the PEM store share their section names. */
    const char *section;
    /* Matches the files that a backup copies byte for byte. */
    const char *copied;
    /* Matches the files whose contents a backup holds in another form, such as keys. */
    const char *converted;
};

const struct area *area_get(enum area_id id);

/* Returns the area that holds a store of this form: AREA_PEM or AREA_NSS. */
enum area_id area_of_store(enum certs_form form);

/* Returns whether an arbiter whose store has this form uses the area. */
bool area_is_used(enum area_id id, enum certs_form form);

typedef enum q_err area_visitor(const struct certs_directory *directory, const char *name, void *context,
                                struct q_failure *why);

/* Visits the matching names in a directory, which may be missing. Stops at the first failure. */
enum q_err area_visit(const char *path, const char *pattern, area_visitor *visit, void *context,
                      struct q_failure *why);

/*
 * Keeps out the certificate tools, enrolment, and other backups and restores until the process exits. It
 * locks the directories that exist, so call it again after creating them.
 */
enum q_err areas_lock(struct q_failure *why);

#endif
